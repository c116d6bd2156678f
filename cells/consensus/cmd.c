/* cell consensus: the key-value store and its cluster. See cell-consensus(1). */
#include "cmd.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/text.h>
#include <string.h>

#define AT(member) offsetof(struct options, member)

/* clang-format off */
#define OPTION_FILE { 'f', "file", OPTS_TEXT, AT(file), "FILE", \
	.help = "read the value from this file", .words = OPTS_FILE }
#define OPTION_LEASE { 0, "lease", OPTS_NUMBER, AT(lease), "LEASE", \
	.help = "delete the key when this lease ends", .min = 1 }
#define OPTION_REQUEST { 0, "request", OPTS_TEXT, AT(request), "UUID", \
	.help = "repeat the change with this id (a new id)" }
#define OPTION_IF_REVISION { 0, "if-revision", OPTS_NUMBER, AT(if_revision), "N", \
	.help = "only if the key was last put at this revision", .min = 1 }
#define OPTION_STALE { 0, "stale", OPTS_FLAG, AT(stale), \
	.help = "read this node's copy, also without a leader" }
#define OPTION_PREFIX { 'p', "prefix", OPTS_FLAG, AT(prefix), \
	.help = "all keys that begin with KEY" }
#define OPTION_TTL { 0, "ttl", OPTS_DURATION, AT(ttl_ns), "TIME", \
	.help = "how long it lasts unless it is renewed (10s)" }
/* clang-format on */

static const struct opts_option common_options[] = {
	{ 't', "timeout", OPTS_DURATION, AT(timeout_ns), "TIME",
	  .help = "time to wait for an answer (10s; to copy a store, 1h)", .min = NS_PER_MS },
	{ 0, "retry", OPTS_DURATION, AT(retry_ns), "TIME",
	  .help = "time to retry while there is no leader (2s)" },
	{ 0 },
};
static const struct opts_option put_options[] = {
	OPTION_FILE,
	OPTION_LEASE,
	{ 0, "if-absent", OPTS_FLAG, AT(if_absent),
	  .help = "only if the key does not exist" },
	OPTION_IF_REVISION,
	OPTION_REQUEST,
	{ 0 },
};
static const struct opts_option get_options[] = {
	OPTION_STALE,
	{ 0 },
};
static const struct opts_option delete_options[] = {
	OPTION_PREFIX,
	{ 0, "force", OPTS_FLAG, AT(force),
	  .help = "accept a missing key, or an empty prefix" },
	OPTION_IF_REVISION,
	OPTION_REQUEST,
	{ 0 },
};
static const struct opts_option cas_options[] = {
	OPTION_FILE,
	OPTION_LEASE,
	OPTION_REQUEST,
	{ 0 },
};
static const struct opts_option list_options[] = {
	{ 'k', "keys", OPTS_FLAG, AT(keys_only), .help = "leave out the values" },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), "N", .help = "at most N keys", .min = 1,
	  .max = UINT32_MAX },
	OPTION_STALE,
	{ 0 },
};
static const struct opts_option txn_options[] = {
	OPTION_LEASE,
	OPTION_REQUEST,
	{ 0 },
};
static const struct opts_option watch_options[] = {
	OPTION_PREFIX,
	{ 0, "after", OPTS_NUMBER, AT(after), "N",
	  .help = "begin after this revision (the present one)", .min = 1 },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), "N", .help = "stop after N changes",
	  .min = 1 },
	{ 0 },
};
static const struct opts_option grant_options[] = {
	OPTION_TTL,
	{ 0 },
};
static const struct opts_option keep_options[] = {
	{ 0, "once", OPTS_FLAG, AT(once), .help = "renew it once, and end" },
	{ 0 },
};
static const struct opts_option lock_options[] = {
	OPTION_TTL,
	{ 'w', "wait", OPTS_DURATION, AT(wait_ns), "TIME",
	  .help = "time to wait for the lock; 0: do not wait (no limit)" },
	{ 0 },
};
static const struct opts_option add_options[] = {
	{ 0, "replaces", OPTS_TEXT, AT(replaces), "OLD",
	  .help = "remove this node's member in the same change", .words = OPTS_OWN },
	{ 0 },
};
static const struct opts_option place_options[] = {
	{ 0, "copies", OPTS_NUMBER, AT(copies), "N", .help = "on so many members", .min = 1,
	  .max = 16 },
	{ 0, "regions", OPTS_TEXT, AT(regions), "A,B",
	  .help = "on one member in each of these regions" },
	{ 0, "all", OPTS_FLAG, AT(all), .help = "on all members" },
	{ 0 },
};
static const struct opts_option backup_options[] = {
	{ 0, "force", OPTS_FLAG, AT(force), .help = "replace FILE if it exists" },
	OPTION_STALE,
	{ 0 },
};
static const struct opts_option restore_options[] = {
	{ 0, "replace", OPTS_FLAG, AT(replace),
	  .help = "drop the keys and leases that the store has" },
	{ 0 },
};
static const struct opts_option reset_options[] = {
	{ 0, "force", OPTS_FLAG, AT(force), .help = "even if no majority would remain" },
	{ 0 },
};
static const struct opts_option recover_options[] = {
	{ 0, "force", OPTS_FLAG, AT(force), .help = "even if a majority is in reach" },
	{ 0 },
};

static const struct opts_argument key_arguments[] = {
	{ "KEY", .help = "1 to 400 bytes", .words = OPTS_OWN },
	{ 0 },
};
static const struct opts_argument put_arguments[] = {
	{ "KEY", .help = "1 to 400 bytes", .words = OPTS_OWN },
	{ "VALUE", .help = "at most 1 MiB (stdin)", .is_optional = true },
	{ 0 },
};
static const struct opts_argument cas_arguments[] = {
	{ "KEY", .help = "1 to 400 bytes", .words = OPTS_OWN },
	{ "OLD", .help = "the value that it must have" },
	{ "NEW", .help = "its new value (stdin)", .is_optional = true },
	{ 0 },
};
static const struct opts_argument list_arguments[] = {
	{ "PREFIX", .help = "the prefix of the keys (all keys)", .words = OPTS_OWN,
	  .is_optional = true },
	{ 0 },
};
static const struct opts_argument txn_arguments[] = {
	{ "WORD", .help = "comparisons and operations, as above", .repeats = true },
	{ 0 },
};
static const struct opts_argument watch_arguments[] = {
	{ "KEY", .help = "the key to watch (all keys)", .words = OPTS_OWN,
	  .is_optional = true },
	{ 0 },
};
static const struct opts_argument compact_arguments[] = {
	{ "REVISION", .help = "the last revision to forget" },
	{ 0 },
};
static const struct opts_argument lease_arguments[] = {
	{ "LEASE", .help = "the number that grant printed" },
	{ 0 },
};
static const struct opts_argument lock_arguments[] = {
	{ "NAME", .help = "of the lock" },
	{ "PROGRAM", .help = "and its arguments", .words = OPTS_FILE, .repeats = true },
	{ 0 },
};
static const struct opts_argument node_arguments[] = {
	{ "NODE", .help = "a node of the mesh", .words = OPTS_OWN },
	{ 0 },
};
static const struct opts_argument transfer_arguments[] = {
	{ "NODE", .help = "the next leader (the best placed member)", .words = OPTS_OWN,
	  .is_optional = true },
	{ 0 },
};
static const struct opts_argument log_arguments[] = {
	{ "LOG", .help = "the number that logs printed" },
	{ 0 },
};
static const struct opts_argument folder_arguments[] = {
	{ "FOLDER", .help = "a copy of a member's state folder (its own)",
	  .words = OPTS_FOLDER, .is_optional = true },
	{ 0 },
};
static const struct opts_argument file_arguments[] = {
	{ "FILE", .help = "the backup; '-' is stdout or stdin", .words = OPTS_FILE },
	{ 0 },
};

/* The table comes first: opts_parse() gives back its address. */
static const struct verb {
	struct opts_command table;
	cmd_fn *run;
	bool copies_store; /* so it may take long */
} verbs[] = {
	{ { "put", .summary = "set the value of a key", .options = put_options,
	    .arguments = put_arguments },
	  .run = cmd_put },
	{ { "get", .summary = "print the value of a key", .options = get_options,
	    .arguments = key_arguments },
	  .run = cmd_get },
	{ { "delete", .summary = "delete a key, or all with a prefix",
	    .options = delete_options, .arguments = key_arguments },
	  .run = cmd_delete },
	{ { "cas", .summary = "compare the value of a key, and set it",
	    .options = cas_options, .arguments = cas_arguments },
	  .run = cmd_cas },
	{ { "list", .summary = "print keys and their values, in order",
	    .options = list_options, .arguments = list_arguments },
	  .run = cmd_list },
	{ { "txn", .summary = "compare, read and change several keys at once",
	    .text = "The words are: [if FIELD KEY RELATION OPERAND]... [then] OPERATION... [else OPERATION...]. FIELD is value, created, modified, version or lease. RELATION is eq, ne, lt or gt. An OPERATION is get KEY, put KEY VALUE or delete KEY. Under lock, 'if locked $CELL_LOCK_FENCE' checks that the lock is still held.",
	    .options = txn_options, .arguments = txn_arguments },
	  .run = cmd_txn },
	{ { "watch", .summary = "print changes as they happen", .options = watch_options,
	    .arguments = watch_arguments },
	  .run = cmd_watch },
	{ { "compact", .summary = "forget the changes up to a revision",
	    .arguments = compact_arguments },
	  .run = cmd_compact },
	{ { "grant", .summary = "create a lease, and print its number",
	    .options = grant_options },
	  .run = cmd_grant },
	{ { "keep", .summary = "renew a lease until interrupted", .options = keep_options,
	    .arguments = lease_arguments },
	  .run = cmd_keep },
	{ { "revoke", .summary = "end a lease, and delete its keys",
	    .arguments = lease_arguments },
	  .run = cmd_revoke },
	{ { "leases", .summary = "list the leases" }, .run = cmd_leases },
	{ { "lock", .summary = "run a program while holding a lock",
	    .text = "The program gets the fencing token in $CELL_LOCK_TOKEN. The lock is held until it and all its descendants have ended. They are killed before the lock can pass on.",
	    .options = lock_options, .arguments = lock_arguments, .in_order = true },
	  .run = cmd_lock },
	{ { "status", .summary = "show the cluster as this node knows it" },
	  .run = cmd_status },
	{ { "members", .summary = "list the members" }, .run = cmd_members },
	{ { "add", .summary = "make a node a member", .options = add_options,
	    .arguments = node_arguments, .offer = offer_nodes },
	  .run = cmd_add,
	  .copies_store = true },
	{ { "remove", .summary = "take a node's member out of the cluster",
	    .arguments = node_arguments, .offer = offer_nodes },
	  .run = cmd_remove },
	{ { "transfer", .summary = "transfer leadership to another member",
	    .arguments = transfer_arguments, .offer = offer_nodes },
	  .run = cmd_transfer },
	{ { "backup", .summary = "write all keys and leases to a file",
	    .options = backup_options, .arguments = file_arguments },
	  .run = cmd_backup,
	  .copies_store = true },
	{ { "restore", .summary = "fill the store from a backup", .options = restore_options,
	    .arguments = file_arguments },
	  .run = cmd_restore,
	  .copies_store = true },
	{ { "reset", .summary = "set this member's files aside, and join anew",
	    .options = reset_options },
	  .run = cmd_reset },
	{ { "recover", .summary = "make a new cluster from a surviving member",
	    .options = recover_options, .arguments = folder_arguments },
	  .run = cmd_recover,
	  .copies_store = true },
	{ { "logs", .summary = "list the named logs" }, .run = cmd_logs },
	{ { "place", .summary = "say how many members hold a named log",
	    .options = place_options, .arguments = log_arguments },
	  .run = cmd_place },
	{ { "drop", .summary = "delete a named log on all members; data may be lost",
	    .arguments = log_arguments },
	  .run = cmd_drop },
};
#define N_VERBS (sizeof verbs / sizeof verbs[0])

static const struct opts_example examples[] = {
	{ "cell consensus put app/mode fast", "a majority has it on disk" },
	{ "cell consensus get app/mode", "the same answer on every node" },
	{ "cell consensus cas app/mode fast safe", "only if it is still 'fast'" },
	{ "cell consensus watch --prefix app/", "every change, in order" },
	{ "cell consensus lock report ./report.sh", "on one node at a time" },
	{ "cell consensus add d --replaces c", "node c is lost" },
	{ 0 },
};

/* Completion asks the top table, so that takes the offer of the command on the line. */
static opts_offer_fn *offer_find(char **words)
{
	for (; *words; words++)
		for (size_t i = 0; i < N_VERBS; i++)
			if (strcmp(*words, verbs[i].table.name) == 0)
				return verbs[i].table.offer ? verbs[i].table.offer
							    : offer_keys;
	return NULL;
}

int main(int argc, char **argv)
{
	const struct opts_command *commands[N_VERBS + 1] = { 0 };
	const struct opts_command table = {
		.name = "cell consensus",
		.summary = "use the replicated key-value store, and manage its cluster",
		.text = "Without a command: status. Exit status 4 means that a change was not done, 6 that its outcome is unknown, 7 that a comparison failed.",
		.examples = examples,
		.options = common_options,
		.commands = commands,
		.stands_alone = true,
		.has_json = true,
		.offer = offer_find(argv),
	};
	struct options options = {
		.retry_ns = 2 * NS_PER_S,
		.ttl_ns = 10 * NS_PER_S,
		.wait_ns = UINT64_MAX,
	};
	const struct verb *verb = &(const struct verb){ .run = cmd_status };
	struct command command;
	int exit_code;

	if (strcmp(base_name(argv[0]), "cell-recover") == 0)
		return recover_main(argc, argv);
	for (size_t i = 0; i < N_VERBS; i++)
		commands[i] = &verbs[i].table;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command,
		      "consensus.add consensus.remove consensus.restore "
		      "consensus.recover",
		      argv);
	/* Values may be secrets, so these entries have only the key. */
	command_audit(&command, "consensus.put consensus.delete consensus.cas", NULL);
	if (strcmp(command.name, "cell consensus txn") == 0)
		command_audit_about(&command, "");
	/* `cell backup` passes its file as "-", and has an entry of its own. */
	if (strcmp(command_arg(&command, 0) ?: "", "-") != 0)
		command_audit(&command, "consensus.backup", argv);
	if (command.opts.parent)
		verb = (const struct verb *)command.opts.command;
	if (!options.timeout_ns)
		options.timeout_ns = (verb->copies_store ? 3600 : 10) * NS_PER_S;
	exit_code = command_end(&command, verb->run(&command, &options));
	return exit_code ? exit_code : command.exit_code;
}
