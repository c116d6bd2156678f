/* cell influx: time series, and their server. See cell-influx(1). */
#include "cmd.h"

#include <cell/internal/command_audit.h>

#define AT(member)  offsetof(struct options, member)
#define MEASUREMENT "MEASUREMENT", .help = "as `cell influx list` shows it"

static const struct opts_option read_options[] = {
	{ 0, "from", OPTS_TEXT, AT(from), .value = "TIME",
	  .help = "from this time on, or for so long: 2h" },
	{ 0, "to", OPTS_TEXT, AT(to), .value = "TIME", .help = "before this time" },
	{ 0, "every", OPTS_DURATION, AT(every_ns), .value = "TIME", .min = NS_PER_US,
	  .help = "summarize windows of this length" },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N", .min = 1, .max = READ_MAX,
	  .help = "at most so many points or windows (100)" },
	{ 0 },
};
static const struct opts_argument read_arguments[] = {
	{ MEASUREMENT },
	{ "TAG=VALUE", .help = "only points with this tag", .is_optional = true,
	  .repeats = true },
	{ 0 },
};
static const struct opts_option server_options[] = {
	{ 0, "database", OPTS_TEXT, AT(database), .value = "NAME",
	  .help = "an existing database" },
	{ 0, "user", OPTS_TEXT, AT(user), .value = "NAME", .help = "log in as this user" },
	{ 0, "password-secret", OPTS_TEXT, AT(password_secret), .value = "NAME",
	  .help = "the secret that has the password or token" },
	{ 0, "table", OPTS_FLAG, AT(wants_table),
	  .help = "use no server; keep points in the table" },
	{ 0 },
};
static const struct opts_argument server_arguments[] = {
	{ "URL", .help = "https://HOST:8086", .is_optional = true },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list the measurements, and tell of points that are not stored",
};
static const struct opts_command read_verb = {
	.name = "read",
	.summary = "print points or windows, the newest first",
	.options = read_options,
	.arguments = read_arguments,
};
static const struct opts_command flush_verb = {
	.name = "flush",
	.summary = "wait until the written points are stored or refused",
};
static const struct opts_command drop_verb = {
	.name = "drop",
	.summary = "delete a measurement from the table",
	.arguments = (const struct opts_argument[]){ { MEASUREMENT }, { 0 } },
};
static const struct opts_command server_verb = {
	.name = "server",
	.summary = "show or set the InfluxDB server of the mesh",
	.options = server_options,
	.arguments = server_arguments,
};
static const struct opts_command allow_verb = {
	.name = "allow",
	.summary = "let this node reach the server that another has set",
};

static const struct opts_command table = {
	.name = "cell influx",
	.summary = "read time series, and set their server",
	.text = "Programs write them with influx-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell influx", "list the measurements" },
			{ "cell influx read load --every 5m",
			  "summarize every five minutes" },
			{ "cell influx server", "see where points go" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &list_verb, &read_verb, &flush_verb,
							  &drop_verb, &server_verb,
							  &allow_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static json_t *names_of(const json_t *shape, const char *key)
{
	const json_t *members = json_object_get(shape, key);
	json_t *names = json_array();

	for (size_t i = 0; i < json_array_size(members); i++)
		(void)json_array_append(names,
					json_object_get(json_array_get(members, i), "name"));
	return names;
}

static int list(struct command *command)
{
	static const struct show listing = {
		.rows = "measurements",
		.columns = { { .key = "name" },
			     { .key = "tags" },
			     { "fields", .may_shrink = true },
			     { .key = "programs" } },
		.none = "no program has written a point",
	};
	struct influx_status status;
	json_t *json, *row;
	size_t i;
	int err = influx_admin_get_status(command_call(command), &status);

	if (err)
		return err;
	json = show_value(&influx_status_type, &status, NULL);
	json_array_foreach(json_object_get(json, "measurements"), i, row) {
		const json_t *shape = json_object_get(row, "shape");

		(void)json_object_set_new(row, "tags", names_of(shape, "tags"));
		(void)json_object_set_new(row, "fields", names_of(shape, "fields"));
		(void)json_object_del(row, "shape");
	}
	err = show_json(command, json, &listing);
	if (err || command->is_json)
		return err;
	if (status.waiting_batches)
		command_note(command, "batches that wait: %" PRIu64, status.waiting_batches);
	if (*status.trouble)
		command_note(command, "warning: %s", status.trouble);
	return 0;
}

static int drop(struct command *command, struct cell_call *call)
{
	const struct influx_measurement measurement = { .name = command_arg(command, 0) };
	struct influx_server server;
	const int err = influx_admin_get_server(call, &server)
				?: influx_admin_drop(call, &measurement);

	if (!err && *server.url)
		command_note(command, "its points on InfluxDB stay there");
	return err;
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;

	if (verb == &read_verb)
		return cmd_read(command, options);
	if (verb == &server_verb)
		return cmd_server(command, options);
	if (verb == &allow_verb)
		return cmd_allow(command);
	if (verb == &flush_verb)
		return influx_flush(cell_within_ms(command_call(command), WAIT_MS));
	if (verb == &drop_verb)
		return drop(command, cell_within_ms(command_call(command), WAIT_MS));
	return list(command);
}

int main(int argc, char **argv)
{
	struct options options = { .limit = 100 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command, "influx.drop", argv);
	return command_end(&command, act(&command, &options));
}
