/* cell dht: values and services in the distributed hash table. See cell-dht(1). */
#include "cmd.h"

#include <sodium.h>

#define AT(member) offsetof(struct options, member)

/* clang-format off */
#define OPTION_TTL { 0, "ttl", OPTS_DURATION, AT(ttl_ns), "TIME", \
	.help = "how long it lasts: whole seconds, up to 168h (1h)" }
#define OPTION_MINE { 'm', "mine", OPTS_FLAG, AT(mine), \
	.help = "the value that only this node may write" }
#define OPTION_OWNER { 'o', "owner", OPTS_TEXT, AT(owner), "KEY", \
	.help = "the value that only this key may write" }
#define OPTION_IMMUTABLE { 'i', "immutable", OPTS_FLAG, AT(immutable), \
	.help = "NAME is the hash of an immutable value" }
#define OPTION_IF_SEQUENCE { 0, "if-sequence", OPTS_NUMBER, AT(expected), "N", \
	.help = "only if this is its sequence number; 0: it is absent", .max = INT64_MAX }
/* clang-format on */

static const struct opts_option put_options[] = {
	OPTION_TTL,
	{ 'f', "file", OPTS_TEXT, AT(file), "FILE", .help = "read the value from this file",
	  .words = OPTS_FILE },
	OPTION_MINE,
	{ 'i', "immutable", OPTS_FLAG, AT(immutable),
	  .help = "without NAME: name it by its hash, and print that" },
	OPTION_IF_SEQUENCE,
	{ 0 },
};
static const struct opts_option get_options[] = {
	OPTION_MINE,
	OPTION_OWNER,
	OPTION_IMMUTABLE,
	{ 0, "fresh", OPTS_FLAG, AT(fresh), .help = "ask all holders, and no cache" },
	{ 0 },
};
static const struct opts_option delete_options[] = {
	OPTION_MINE,
	OPTION_IF_SEQUENCE,
	{ 0 },
};
static const struct opts_option watch_options[] = {
	OPTION_MINE,
	OPTION_OWNER,
	OPTION_IMMUTABLE,
	{ 0, "interval", OPTS_DURATION, AT(interval_ns), "TIME",
	  .help = "between two looks (2s)" },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), "N", .help = "stop after N lines", .min = 1 },
	{ 0 },
};
static const struct opts_option announce_options[] = {
	OPTION_TTL,
	{ 0 },
};
static const struct opts_option bootstrap_options[] = {
	{ 'l', "listen", OPTS_TEXT, AT(listen), "ADDRESS",
	  .help = "this node's UDP address, such as 0.0.0.0:7511" },
	{ 0 },
};

static const struct opts_argument name_arguments[] = {
	{ "NAME", .help = "1 to 255 bytes" },
	{ 0 },
};
static const struct opts_argument put_arguments[] = {
	{ "NAME", .help = "1 to 255 bytes", .is_optional = true },
	{ "VALUE", .help = "at most 1,000 bytes (stdin)", .is_optional = true },
	{ 0 },
};
static const struct opts_argument announce_arguments[] = {
	{ "NAME", .help = "1 to 255 bytes" },
	{ "DATA", .help = "at most 128 bytes, shown by `cell dht find`",
	  .is_optional = true },
	{ 0 },
};
static const struct opts_argument bootstrap_arguments[] = {
	{ "ADDRESS", .help = "HOST:PORT of a node of the DHT (none: start a new DHT)",
	  .is_optional = true, .repeats = true },
	{ 0 },
};
static const struct opts_argument ping_arguments[] = {
	{ "ADDRESS", .help = "HOST:PORT of a node" },
	{ 0 },
};

/* The table comes first: opts_parse() gives back its address. */
static const struct verb {
	struct opts_command table;
	cmd_fn *run;
} verbs[] = {
	{ { "put", "store a value", .options = put_options, .arguments = put_arguments },
	  cmd_put },
	{ { "get", "print a value", .options = get_options, .arguments = name_arguments },
	  cmd_get },
	{ { "delete", "delete a value", .options = delete_options,
	    .arguments = name_arguments },
	  cmd_delete },
	{ { "watch", "print a value, and then each change", .options = watch_options,
	    .arguments = name_arguments },
	  cmd_watch },
	{ { "announce", "list this node under a name, until Ctrl-C",
	    .options = announce_options, .arguments = announce_arguments },
	  cmd_announce },
	{ { "find", "list the nodes that announce a name", .arguments = name_arguments },
	  cmd_find },
	{ { "stats", .summary = "show this node and its counters" }, cmd_stats },
	{ { "peers", .summary = "list the nodes that this one knows" }, cmd_peers },
	{ { "bootstrap", "join a DHT, or start a new one", .options = bootstrap_options,
	    .arguments = bootstrap_arguments },
	  cmd_bootstrap },
	{ { "leave", .summary = "leave the DHT, and close the port" }, cmd_leave },
	{ { "ping", "ask one node for its identity", .arguments = ping_arguments },
	  cmd_ping },
};
#define N_VERBS (sizeof verbs / sizeof verbs[0])

static const struct opts_example examples[] = {
	{ "cell dht bootstrap 192.0.2.1:7511", "join the DHT of that node" },
	{ "cell dht put my-key my-value --ttl 10m", "anyone who knows the name can read it" },
	{ "cell dht get my-key", "on any node of the DHT" },
	{ "cell dht find greeter", "where that service is announced" },
	{ 0 },
};

char *id_text(char out[2 * HASH_SIZE + 1], const uint8_t *id, size_t len)
{
	return sodium_bin2hex(out, 2 * HASH_SIZE + 1, id, len == HASH_SIZE ? len : 0);
}

char *key_text(char out[IDENTITY_TEXT_SIZE], const uint8_t *key, size_t len)
{
	out[0] = '\0';
	if (len == IDENTITY_KEY_SIZE)
		identity_print(out, key);
	return out;
}

void cmd_warn(struct command *command, bool with_names)
{
	struct cell_call *call = command_call(command);
	struct cell_error kept = *cell_error(call);
	struct dht_warning_list list;

	if (dht_doctor_warnings(call, &list) == 0) {
		if (*list.clock)
			command_note(command, "%s", list.clock);
		for (size_t i = 0; with_names && i < list.n_names; i++)
			command_note(command, "%s", list.names[i]);
	}
	*cell_error_slot(call) = kept;
}

int main(int argc, char **argv)
{
	const struct opts_command *commands[N_VERBS + 1] = { 0 };
	const struct opts_command table = {
		.name = "cell dht",
		.summary = "put and find values in a distributed hash table",
		.text = "Without a command: stats. Anyone who knows a name may write its "
			"value, unless it was put with --mine.",
		.examples = examples,
		.commands = commands,
		.stands_alone = true,
		.has_json = true,
	};
	struct options options = { .ttl_ns = NOT_GIVEN,
				   .interval_ns = NOT_GIVEN,
				   .expected = NOT_GIVEN };
	struct command command;
	cmd_fn *run = cmd_stats;
	int err;

	for (size_t i = 0; i < N_VERBS; i++)
		commands[i] = &verbs[i].table;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.parent)
		run = ((const struct verb *)command.opts.command)->run;
	err = run(&command, &options);
	/* A wrong clock can spoil a result, and can hide a value. */
	if (command.call && (err == 0 || err == CELL_NOT_FOUND))
		cmd_warn(&command,
			 run == cmd_stats || run == cmd_peers || run == cmd_bootstrap);
	return command_end(&command, err);
}
