#include "tracing.h"

#include "core.cell.h"
#include "spawn.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/text.h>
#include <string.h>

/*
 * These cells call each other all day, and every command calls them. Their own traces would
 * hide those of requests, so they only continue a trace.
 */
static bool starts_no_traces(const char *cell)
{
	static const char *const cells[] = {
		"auth",     "autoscaler", "celldb",  "codegen", "consensus", "coord",
		"dht",      "egress",     "gateway", "log",     "macro",     "nucleus",
		"postgres", "registry",   "secret",  "txn",     "telemetry", "validate",
		"vivaldi",  "resilience", "search",  "test",
	};

	return strings_have(cells, sizeof cells / sizeof *cells, cell);
}

void tracing_tell(struct daemon *daemon, struct kernel_instance *instance)
{
	const struct core_tracing_note note = {
		.rate = daemon->conf.trace_sample,
		.not_for_handlers = strcmp(instance->cell->name, HTTP_CELL) == 0,
	};

	if (!starts_no_traces(instance->cell->name))
		spawn_tell(instance, FRAME_ONE_WAY, "Tracing", &note);
}

void tracing_tell_all(struct daemon *daemon)
{
	struct kernel_instance *instance;

	list_walk(instance, &daemon->kernel.instances, struct kernel_instance, in_all)
		if (instance->state == KERNEL_READY)
			tracing_tell(daemon, instance);
}
