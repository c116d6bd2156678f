/* cell events: asks a program for its events and states, and has it rebuild a projection. */
#include "core.cell.h"
#include "events.cell.h"
#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/show.h>
#include <cell/json.h>
#include <stdlib.h>
#include <string.h>

/* A replay or a rebuild takes as long as its events are many. */
#define LONG_MS   (24 * UINT64_C(3600000))
#define TYPES_MAX 1024

struct options {
	uint64_t last;
	bool shows_secrets;
};

#define AGGREGATE                                                                            \
	{ "PROGRAM/AGGREGATE", .help = "such as bank/account" },                             \
	{                                                                                    \
		"ID", .help = "its id"                                                       \
	}
#define SECRETS                                                                              \
	{                                                                                    \
		0, "show-secrets", OPTS_FLAG, offsetof(struct options, shows_secrets),       \
			.help = "also print secret members"                                  \
	}

static const struct opts_command show_command = {
	.name = "show",
	.summary = "list the events of one aggregate",
	.options =
		(const struct opts_option[]){ { 'n', "last", OPTS_NUMBER,
						offsetof(struct options, last), .value = "N",
						.help = "so many of the last events (100)",
						.min = 1 },
					      SECRETS,
					      { 0 } },
	.arguments = (const struct opts_argument[]){ AGGREGATE, { 0 } },
	.has_json = true,
};

static const struct opts_command at_command = {
	.name = "at",
	.summary = "print the state of one aggregate",
	.options = (const struct opts_option[]){ SECRETS, { 0 } },
	.arguments = (const struct opts_argument[]){ AGGREGATE,
						     { "VERSION", .is_optional = true,
						       .help = "after so many events (all)" },
						     { 0 } },
	.has_json = true,
};

static const struct opts_command rebuild_command = {
	.name = "rebuild",
	.summary = "compute a projection's table anew, while the old one serves",
	.arguments =
		(const struct opts_argument[]){
			{ "PROGRAM/PROJECTION", .help = "such as bank/keep_totals" }, { 0 } },
	.has_json = true,
};

static const struct opts_command table = {
	.name = "cell events",
	.summary = "show events and states, and rebuild projections",
	.examples =
		(const struct opts_example[]){
			{ "cell events show bank/account 7", "what happened to account 7" },
			{ "cell events at bank/account 7 2", "its state after two events" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &show_command, &at_command,
							  &rebuild_command, NULL },
};

/* The schemas that have come, by the name of their message. */
struct types {
	struct command *command;
	unsigned flags;
	size_t n;
	struct type {
		const char *message;
		struct cell_json_schema *schema;
	} all[TYPES_MAX];
};

static int type_add(struct types *types, const struct events_shown *shown)
{
	struct type *type = &types->all[types->n];
	int r;

	if (types->n == TYPES_MAX)
		return command_fail(types->command, CELL_RESOURCE_EXHAUSTED,
				    "more than %d types of events", TYPES_MAX);
	type->message =
		cell_arena_strdup(cell_arena(command_call(types->command)), shown->message)
			?: "";
	r = cell_json_schema_new(&type->schema, shown->schema, shown->n_schema,
				 &types->command->error);
	types->n += r == 0;
	return r;
}

/* *RET is the caller's. */
static int data_read(struct types *types, const struct events_shown *shown, json_t **ret)
{
	struct command *command = types->command;
	int r = shown->n_schema ? type_add(types, shown) : 0;
	struct cell_bytes data;
	const char *text;
	size_t i = 0;

	while (i < types->n && strcmp(types->all[i].message, shown->message) != 0)
		i++;
	if (r == 0 && (i == types->n || !shown->event))
		return command_fail(command, CELL_INTERNAL,
				    "the program's answer is incomplete");
	if (r != 0)
		return r;
	data = (struct cell_bytes){ .at = shown->event->data, .len = shown->event->n_data };
	r = personal_message_show(command_call(command),
				  !(types->flags & CELL_JSON_HIDE_SECRETS), &data);
	if (r < 0)
		return r;
	r = cell_json_from_bytes(types->all[i].schema, shown->message, data.at, data.len,
				 types->flags, cell_arena(command_call(command)), &text,
				 &command->error);
	if (r == 0)
		*ret = json_loads(text, JSON_ALLOW_NUL, NULL);
	return r;
}

static void data_put(struct out_table *rows, const json_t *row)
{
	char *text = json_dumps(json_object_get(row, "data"), JSON_ENSURE_ASCII);

	out_cell(rows, OUT_PLAIN, "%s", text ?: "");
	free(text);
}

static int show(struct cell_call *call, struct types *types, const struct events_place *place)
{
	static const struct show listing = {
		.rows = "events",
		.columns = { { .key = "version" },
			     { "time_us", "TIME", .as = SHOW_DAY },
			     { .key = "type" },
			     { .key = "user" },
			     { .key = "data", .put = data_put } },
		.none = "it has no events",
	};
	struct events_history_show_cursor cursor = events_history_show(call, place);
	json_t *all = json_array(), *data = NULL;
	const struct events_shown *shown;
	int r = 0, ended;

	while ((shown = events_history_show_next(&cursor)) &&
	       (r = data_read(types, shown, &data)) == 0)
		(void)json_array_append_new(all,
					    json_pack("{s:I, s:I, s:s, s:s, s:o}", "version",
						      (json_int_t)shown->event->version,
						      "time_us",
						      (json_int_t)shown->event->time_us,
						      "type", shown->event->type, "user",
						      shown->event->user, "data", data));
	ended = events_history_show_end(&cursor);
	if (r == 0 && ended == 0)
		return show_json(types->command, json_pack("{s:o}", "events", all), &listing);
	json_decref(all);
	return r ?: ended;
}

static int at(struct cell_call *call, struct types *types, struct events_place *place)
{
	const char *version = command_arg(types->command, 2) ?: "";
	struct events_shown shown;
	json_t *state = NULL;
	int r;

	if (version[strspn(version, "0123456789")] || strlen(version) > 18)
		return command_fail(types->command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a number of events", version);
	place->has_version = *version;
	place->version = strtoull(version, NULL, 10);
	r = events_history_at(call, place, &shown) ?: data_read(types, &shown, &state);
	return r
		       ?: command_json(types->command,
				       json_pack("{s:I, s:o}", "version",
						 (json_int_t)shown.event->version, "state",
						 state));
}

static int rebuild(struct cell_call *call, struct command *command,
		   const struct events_place *place)
{
	struct events_rebuilt done;
	int r = events_history_rebuild(call, place, &done);

	return r ?: show_reply(command, &events_rebuilt_type, &done, &(struct show){ 0 });
}

/* The instances of other nodes do not take the caller for their owner. */
static int target_find(struct command *command, const char *program, const char **ret_target)
{
	struct cell_call *call = command_call(command);
	struct core_node_status status;
	int r;

	if (strchr(program, '@')) {
		*ret_target = program;
		return 0;
	}
	r = core_status(call, &status);
	if (r < 0)
		return r;
	*ret_target = cell_arena_printf(cell_arena(call), "%s@%s", program, status.node);
	if (!*ret_target)
		return -ENOMEM;
	r = ops_ping(cell_to(call, *ret_target, 0), &(struct ops_ping_message){ 0 },
		     &(struct ops_ping_message){ 0 });
	if (r == CELL_NOT_FOUND)
		return command_fail(
			command, r,
			"this node has no cell '%s'; use a node that runs it (see: cell discover %s)",
			program, program);
	return r;
}

static int run(struct command *command, const struct options *options, struct types *types)
{
	const char *path = command_arg(command, 0), *slash = strchr(path, '/');
	struct cell_call *call = command_call(command);
	struct events_place place = { slash ? slash + 1 : "", command_arg(command, 1), true,
				      options->last };
	const char *target = NULL;
	int r;

	if (!slash)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not PROGRAM/NAME, such as bank/account", path);
	path = cell_arena_strndup(cell_arena(call), path, (size_t)(slash - path)) ?: "";
	r = target_find(command, path, &target);
	if (r < 0)
		return r;
	call = cell_within_ms(cell_to(call, target, 0), LONG_MS);
	r = command->opts.command == &show_command ? show(call, types, &place)
	    : command->opts.command == &at_command ? at(call, types, &place)
						   : rebuild(call, command, &place);
	return r == CELL_UNIMPLEMENTED
		       ? command_fail(command, CELL_NOT_FOUND, "%s has no aggregates", path)
		       : r;
}

int main(int argc, char **argv)
{
	struct options options = { .last = 100 };
	struct command command;
	struct types types = { .command = &command };
	int r;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	types.flags = CELL_JSON_DEFAULTS | CELL_JSON_PROTO_NAMES |
		      (options.shows_secrets ? 0 : CELL_JSON_HIDE_SECRETS);
	r = run(&command, &options, &types);
	while (types.n)
		cell_json_schema_free(types.all[--types.n].schema);
	return command_end(&command, r);
}
