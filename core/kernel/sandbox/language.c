#include "language.h"

#include <cell/internal/manifest.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* A runtime starts several threads for each CPU that it believes to have. */
#define TASKS_PER_CPU 8

struct variables {
	struct language_variable *at;
	size_t n;
};

/* Set NAME. If it was the last one set, append an option to it. */
__attribute__((format(printf, 3, 4))) static void add(struct variables *all, const char *name,
						      const char *format, ...)
{
	struct language_variable *last;
	va_list args;
	size_t len;

	if (all->n == 0 || strcmp(all->at[all->n - 1].name, name) != 0)
		all->at[all->n++] =
			(struct language_variable){ name, .is_options = format[0] == '-' };
	last = &all->at[all->n - 1];
	len = strlen(last->value);
	if (len > 0)
		last->value[len++] = ' ';
	va_start(args, format);
	(void)vsnprintf(last->value + len, sizeof last->value - len, format, args);
	va_end(args);
}

static unsigned usable_cpus(const struct cell_manifest *manifest, unsigned cpus)
{
	if (manifest->cpu_percent)
		cpus = MIN(cpus, (manifest->cpu_percent + 99) / 100);
	if (manifest->tasks)
		cpus = MIN(cpus, manifest->tasks / TASKS_PER_CPU);
	return MAX(cpus, 1);
}

size_t language_variables(struct language_variable ret[static LANGUAGE_VARIABLES_MAX],
			  const struct cell_manifest *manifest, unsigned cpus)
{
	struct variables all = { .at = ret };
	uint64_t mib = manifest->memory_bytes >> 20;

	cpus = usable_cpus(manifest, cpus);
	/* A heap gets half. Code, stacks, buffers and cell-host need the rest. */
	switch (manifest->language) {
	case CELL_LANGUAGE_C:
		/* A server on a port may be in any language, and Python would hold back its log. */
		if (manifest->port != CELL_PORT_NONE)
			add(&all, "PYTHONUNBUFFERED", "1");
		return all.n;
	case CELL_LANGUAGE_PYTHON: add(&all, "PYTHONUNBUFFERED", "1"); break;
	case CELL_LANGUAGE_GO:
		add(&all, "GOMAXPROCS", "%u", cpus);
		/* Go counts its stacks and buffers, too. */
		if (mib)
			add(&all, "GOMEMLIMIT", "%" PRIu64 "MiB", mib * 3 / 4);
		break;
	case CELL_LANGUAGE_TYPESCRIPT:
		if (mib)
			add(&all, "NODE_OPTIONS", "--max-old-space-size=%" PRIu64, mib / 2);
		break;
	case CELL_LANGUAGE_RUST: add(&all, "TOKIO_WORKER_THREADS", "%u", cpus); break;
	case CELL_LANGUAGE_JAVA:
		add(&all, "JAVA_TOOL_OPTIONS", "-XX:ActiveProcessorCount=%u", cpus);
		add(&all, "JAVA_TOOL_OPTIONS", "-XX:+ExitOnOutOfMemoryError");
		if (mib)
			add(&all, "JAVA_TOOL_OPTIONS", "-Xmx%" PRIu64 "m", mib / 2);
		break;
	}
	if (manifest->tasks)
		add(&all, "CELL_TASKS_MAX", "%" PRIu32, manifest->tasks);
	if (manifest->memory_bytes)
		add(&all, "CELL_MEMORY_MAX", "%" PRIu64, manifest->memory_bytes);
	return all.n;
}

const char *language_config(const struct cell_manifest *manifest)
{
	switch (manifest->language) {
	case CELL_LANGUAGE_PYTHON: return "/etc/python3*";
	case CELL_LANGUAGE_JAVA: return "/etc/java*";
	default: return NULL;
	}
}
