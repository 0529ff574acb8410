// SPDX-License-Identifier: GPL-2.0
/*
 * Added to a module that is built with the simulator's mutants. Writing a name of
 * sim/mutants/mutants.h, or NONE, to the parameter "mutant" selects one.
 */
#include <linux/moduleparam.h>
#include <linux/string.h>

#define GPE_X(name, rule, property, defect) #name,
static const char *const names[] = { "NONE", GPE_MUTANT_LIST(GPE_X) };

int gpe_mutant;

static int gsk_mutant_set(const char *name, const struct kernel_param *param)
{
	int nr = sysfs_match_string(names, name);

	if (nr < 0)
		return nr;
	WRITE_ONCE(gpe_mutant, nr);
	return 0;
}

module_param_call(mutant, gsk_mutant_set, NULL, NULL, 0200);
