// SPDX-License-Identifier: GPL-2.0
/*
 * A checker for every store of every test: replicas that have executed the same records of a
 * term have logs of the same length, whatever they have computed (R20 in toolkit.rst).
 */
#include "state/replica.h"
#include "shape.h"

/* A follower that lags by more records than this is not compared. */
#define SAMPLES 4096

/* The first replica to acknowledge @position of @term had the last entry @index. */
static struct sample {
	uint64_t term;
	uint64_t position;
	uint64_t index;
} samples[SAMPLES];

void shape_reset(void)
{
	memset(samples, 0, sizeof(samples));
}

void shape_check(const struct kit_sock_config *config, const void *owner,
		 struct rbuf message)
{
	bool is_replica = !config->client && config->readers &&
			  !strncmp(config->group, "store:", strlen("store:"));
	const struct rsm *r = owner;
	struct sample *s;

	/* An ACK is sent between two records. The fuzzer forges records. */
	if (!is_replica || sim->input || get_num(&message, 1) != STORE_ACK ||
	    !r->stream.live)
		return;

	s = &samples[(r->stream.term + r->stream.position) % SAMPLES];
	if (s->term != r->stream.term || s->position != r->stream.position)
		*s = (struct sample){ r->stream.term, r->stream.position,
				      r->disk->index };

	if (s->index != r->disk->index)
		sim_fail("after record %lu, the log of %s ends at %lu, and another at %lu",
			 s->position, r->name, r->disk->index, s->index);
}
