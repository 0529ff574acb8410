// SPDX-License-Identifier: GPL-2.0
/* Metrics in the text format of Prometheus. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "prom.h"
#include "output.h"
#include "replace.h"

void prom_open(struct prom *p)
{
	p->out = check_alloc(open_memstream(&p->text, &p->len));
}

static void begin(struct prom *p, const char *name, const char *help,
		  const char *type)
{
	p->name = name;
	fprintf(p->out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

void prom_metric(struct prom *p, const char *name, const char *help)
{
	bool counter = !strcmp(strrchr(name, '_'), "_total");

	begin(p, name, help, counter ? "counter" : "gauge");
}

void prom_histogram(struct prom *p, const char *name, const char *help)
{
	begin(p, name, help, "histogram");
}

/* Valid names are printable ASCII. Any other byte might invalidate the whole file. */
static void put_escaped(FILE *out, const char *text)
{
	for (; *text; text++) {
		if (*text == '\\' || *text == '"')
			fputc('\\', out);
		fputc(*text >= ' ' && *text <= '~' ? *text : '?', out);
	}
}

void prom_labeled(struct prom *p, double value, const char *const *labels)
{
	const char *const *label;

	fputs(p->name, p->out);
	for (label = labels; *label; label += 2) {
		fprintf(p->out, "%c%s=\"", label == labels ? '{' : ',', *label);
		put_escaped(p->out, label[1]);
		fputc('"', p->out);
	}
	fprintf(p->out, "%s %.15g\n", *labels ? "}" : "", value);
}

void prom_single(struct prom *p, const char *name, const char *help,
		 double value)
{
	prom_metric(p, name, help);
	prom_sample(p, value, NULL);
}

double prom_now(void)
{
	return time(NULL);
}

/* The temporary name does not end with ".prom", so node_exporter ignores it. */
static const char *write_metrics(const struct prom *p, const char *path)
{
	struct stat st;
	int err;

	if (!lstat(path, &st) && !S_ISREG(st.st_mode))
		return "not a regular file";

	err = replace_file(path, masked_mode(DEFFILEMODE), p->text, p->len, 0);
	return err ? strerror(-err) : NULL;
}

const char *prom_close(struct prom *p, const char *path)
{
	const char *failure = NULL;

	/* A stream in memory can fail only for lack of memory. */
	if (ferror(p->out) || fclose(p->out))
		p->text = NULL;
	check_alloc(p->text);

	if (path)
		failure = write_metrics(p, path);
	else
		fputs(p->text, stdout);
	free(p->text);
	return failure;
}
