/* cell logs: what cells said, and say. */
#include "cmd.h"

#include "core.cell.h"
#include "ops.cell.h"

#include <cell/internal/clock.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LINES_DEFAULT 50
#define LINES_UNSET   UINT64_MAX

#define TRACE_DIGITS_MIN 4
#define TRACE_DIGITS_MAX 32

struct options {
	bool follow;
	uint64_t lines;
	uint64_t since_ns;
	const char *level;
	uint64_t instance;
	const char *contains;
	const char *trace;
	const char *set;
	bool stats;
	bool mesh;
};

static const struct opts_option options[] = {
	{ 'f', "follow", OPTS_FLAG, offsetof(struct options, follow),
	  .help = "print new lines as they arrive" },
	{ 'n', "lines", OPTS_NUMBER, offsetof(struct options, lines), .value = "N",
	  .help = "the last N lines; 0: all (50)", .max = 1000000 },
	{ 's', "since", OPTS_DURATION, offsetof(struct options, since_ns),
	  .value = "DURATION", .help = "only lines newer than this: 90s, 5m, 1h" },
	{ 'l', "level", OPTS_TEXT, offsetof(struct options, level), .value = "LEVEL",
	  .help = "only this level or worse: err, warn, info or debug",
	  .choices = "err|warn|info|debug" },
	{ 'i', "instance", OPTS_NUMBER, offsetof(struct options, instance), .value = "ID",
	  .help = "only this instance", .min = 1 },
	{ 'g', "grep", OPTS_TEXT, offsetof(struct options, contains), .value = "TEXT",
	  .help = "only lines with this text" },
	{ 't', "trace", OPTS_TEXT, offsetof(struct options, trace), .value = "ID",
	  .help = "only lines of this trace, from all nodes: four digits or more" },
	{ 'm', "mesh", OPTS_FLAG, offsetof(struct options, mesh),
	  .help = "the lines of all nodes" },
	{ 0, "set", OPTS_TEXT, offsetof(struct options, set), .value = "LEVELS",
	  .help = "set the log level of CELL: debug, or warn,link=debug" },
	{ 0, "stats", OPTS_FLAG, offsetof(struct options, stats),
	  .help = "show how many lines were received, dropped and kept" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "only the lines of this cell; CELL@NODE, @NODE: on that node",
	  .words = OPTS_CELL, .may_have_node = true, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell logs -f", "all cells, as it happens" },
	{ "cell logs greeter --since 5m", "one cell, the last five minutes" },
	{ "cell logs -l warn -n 0", "every warning and error in memory" },
	{ "cell logs greeter --set debug", "make greeter log more" },
	{ "cell logs -f greeter@node2", "on another node, if it allows that" },
	{ "cell logs -f --mesh greeter", "wherever it runs" },
	{ "cell logs --trace 3f2a91c0", "what one request logged, on any node" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell logs",
	.summary = "show the logs (stderr) of cells",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

static int show(struct command *command, const struct options *o, const struct place *place)
{
	const struct log_query query = {
		.cell = place->cell,
		.instance = o->instance,
		.level = level_parse(o->level),
		.since_ns = o->since_ns ? clock_ns(CLOCK_REALTIME) - o->since_ns : 0,
		.lines = (uint32_t)o->lines,
		.contains = o->contains ? o->contains : "",
	};

	return o->mesh ? log_read_all(command, &query, o->follow)
		       : log_read(command, place, &query, o->follow);
}

/* Every instance of CELL, or the one that was asked for. */
static int set_levels(struct command *command, const struct options *o,
		      const struct place *place)
{
	const struct ops_log_level level = { .spec = o->set };
	struct core_list_request in = { .cell = place->cell, .after_name = "" };
	struct core_instance_page page = { .more = true };
	struct cell_call *call = command_call(command);
	const char *cell = place_name(call, place, place->cell);
	unsigned n = 0;
	int err = 0;

	if (!place->cell[0])
		return command_fail(command, CELL_INVALID_ARGUMENT, "--set needs a CELL");
	while (!err && page.more) {
		err = place_list_instances(call, place, &in, &page);
		for (size_t i = 0; !err && i < page.n_instances; i++) {
			in.after = page.instances[i].instance;
			if (page.instances[i].state != CORE_INSTANCE_STATE_READY ||
			    (o->instance && o->instance != in.after))
				continue;
			err = ops_set_log_level(cell_to(call, cell, in.after), &level);
			n++;
		}
	}
	if (!err && n == 0 && !place->node)
		err = place_check_cell(call, place->cell);
	if (err)
		return err;
	if (n == 0)
		return command_fail(command, CELL_NOT_FOUND, "no such instance of '%s' runs",
				    cell);
	command_note(command, "%u instance%s of %s log%s at '%s' from now on", n,
		     n == 1 ? "" : "s", cell, n == 1 ? "s" : "", o->set);
	return 0;
}

static int show_stats(struct command *command, const struct place *place)
{
	struct log_log_stats s;
	struct cell_call *log;
	int err = log_of(command_call(command), place, &log);

	if (!err)
		err = log_stats(log, &s);
	if (err)
		return err;
	if (command->is_json)
		return command_json(
			command,
			show_value(&log_log_stats_type, &s,
				   "lines bytes dropped repeated cut write_errors sources "
				   "followers memory_lines memory_bytes"));
	printf("%" PRIu64 " lines taken (%" PRIu64 " bytes) from %u instances\n"
	       "%" PRIu64 " dropped for their rate, %" PRIu64 " repeated, %" PRIu64
	       " cut, %" PRIu64 " not written\n"
	       "%" PRIu64 " lines in memory (%" PRIu64 " bytes), %u followers\n",
	       s.lines, s.bytes, s.sources, s.dropped, s.repeated, s.cut, s.write_errors,
	       s.memory_lines, s.memory_bytes, s.followers);
	return 0;
}

static bool is_trace_id(const char *text)
{
	size_t len = strspn(text, "0123456789abcdefABCDEF");

	return !text[len] && len >= TRACE_DIGITS_MIN && len <= TRACE_DIGITS_MAX;
}

static bool has_resolver(struct cell_call *call)
{
	struct core_node_status status;

	return core_status(call, &status) == 0 && *status.resolver;
}

int main(int argc, char **argv)
{
	struct options o = { .lines = LINES_UNSET };
	char word[sizeof "trace=" + TRACE_DIGITS_MAX];
	struct command command;
	struct place place;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	place = place_of(command_arg(&command, 0));
	if (o.mesh && (place.node || o.set || o.stats))
		return command_usage(
			&command, "--mesh cannot be combined with @NODE, --set or --stats");
	if (o.trace && (o.contains || o.set || o.stats))
		return command_usage(
			&command, "--trace cannot be combined with --grep, --set or --stats");
	if (o.trace && !is_trace_id(o.trace))
		return command_usage(
			&command,
			"--trace takes %d to %d hexadecimal digits, as `cell trace` shows them",
			TRACE_DIGITS_MIN, TRACE_DIGITS_MAX);
	if (o.lines == LINES_UNSET)
		o.lines = o.trace ? 0 : LINES_DEFAULT;
	if (o.trace) {
		(void)snprintf(word, sizeof word, "trace=%s", o.trace);
		for (char *at = word; *at; at++)
			*at = (char)tolower((unsigned char)*at);
		/* A whole id is also found in other forms, such as JSON. */
		o.contains =
			strlen(o.trace) == TRACE_DIGITS_MAX ? word + strlen("trace=") : word;
		o.mesh = !place.node && has_resolver(command_call(&command));
	}
	if (o.set)
		err = set_levels(&command, &o, &place);
	else if (o.stats)
		err = show_stats(&command, &place);
	else
		err = show(&command, &o, &place);
	return command_end(&command, err);
}
