/* cell db: the tables of the embedded database. See cell-db(1). */
#include "cmd/cmd.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <string.h>
#include <unistd.h>

#define LONG_MS  UINT64_C(3600000)
#define OFFER_MS 1000

#define TABLE_ARGUMENT                                                                           \
	{                                                                                        \
		"TABLE",                                                                         \
			.help = "NAME, or STORE/NAME if several programs have one of that name", \
			.words = OPTS_OWN                                                        \
	}

/* ---- options ---- */

#define OPTION_INDEX                                                                         \
	{                                                                                    \
		'i', "index", OPTS_TEXT, offsetof(struct options, index),                    \
			.value = "INDEX", .help = "by this index, not the primary key"       \
	}
#define OPTION_WHERE                                                                         \
	{                                                                                    \
		'w', "where", OPTS_TEXT, offsetof(struct options, where),                    \
			.value = "EXPRESSION",                                               \
			.help = "only rows that match: 'balance > 10 && owner != \"Ada\"'"   \
	}
#define OPTIONS_RANGE                                                                                \
	{ 0,                                                                                         \
	  "from",                                                                                    \
	  OPTS_TEXT,                                                                                 \
	  offsetof(struct options, from),                                                            \
	  .value = "KEY",                                                                            \
	  .help = "start at this key; its first columns are enough: Rome,7" },                       \
		{ 0,                                                                                 \
		  "to",                                                                              \
		  OPTS_TEXT,                                                                         \
		  offsetof(struct options, to),                                                      \
		  .value = "KEY",                                                                    \
		  .help = "end after all keys that begin with KEY" },                                \
	{                                                                                            \
		'p', "prefix", OPTS_TEXT, offsetof(struct options, prefix),                          \
			.value = "KEY",                                                              \
			.help = "only keys that begin with KEY; its last value may be a text prefix" \
	}

#define OPTION_LIMIT                                                                         \
	{                                                                                    \
		'n', "limit", OPTS_NUMBER, offsetof(struct options, limit),                  \
			.value = "N", .help = "at most N rows"                               \
	}

#define OPTION_CSV                                                                           \
	{                                                                                    \
		0, "csv", OPTS_FLAG, offsetof(struct options, csv),                          \
			.help = "CSV: a header line, then one line per row"                  \
	}

#define OPTION_STALE                                                                         \
	{                                                                                    \
		0, "stale", OPTS_DURATION, offsetof(struct options, stale_ns),               \
			.value = "AGE",                                                      \
			.help = "a copy of a replicated table may be this old: 5s"           \
	}

static const struct opts_option get_options[] = { OPTION_INDEX, OPTION_STALE, { 0 } };
static const struct opts_option count_options[] = {
	OPTION_WHERE, OPTION_INDEX, OPTIONS_RANGE, OPTION_STALE, { 0 }
};
static const struct opts_option many_options[] = {
	OPTION_WHERE, OPTION_INDEX, OPTIONS_RANGE, OPTION_LIMIT, { 0 }
};
static const struct opts_option scan_options[] = {
	OPTION_WHERE,
	OPTION_INDEX,
	OPTIONS_RANGE,
	OPTION_LIMIT,
	{ 'o', "order", OPTS_TEXT, offsetof(struct options, order),
	  .value = "COLUMN[,COLUMN]", .help = "sort by these columns (the primary key)" },
	{ 'r', "reverse", OPTS_FLAG, offsetof(struct options, reverse),
	  .help = "reverse the order" },
	OPTION_CSV,
	OPTION_STALE,
	{ 0 },
};
static const struct opts_option sql_options[] = {
	{ 0, "store", OPTS_TEXT, offsetof(struct options, store), .value = "STORE",
	  .help = "use the tables of this program, and shared ones" },
	{ 0, "write", OPTS_FLAG, offsetof(struct options, writes),
	  .help = "allow UPDATE, DELETE and INSERT" },
	OPTION_CSV,
	{ 0 },
};
static const struct opts_option put_options[] = {
	{ 0, "csv", OPTS_FLAG, offsetof(struct options, csv),
	  .help = "rows from stdin as CSV, with a line that names columns" },
	{ 0, "decimal", OPTS_TEXT, offsetof(struct options, decimal), .value = "point|comma",
	  .help = "the decimal mark of the CSV (as its numbers show)" },
	{ 0, "encoding", OPTS_TEXT, offsetof(struct options, encoding), .value = "NAME",
	  .help = "of stdin, such as windows-1252 (UTF-8 or UTF-16)" },
	{ 0, "keep", OPTS_FLAG, offsetof(struct options, keeps),
	  .help = "stored rows keep the columns that stdin leaves out" },
	{ 0, "skip", OPTS_LIST, offsetof(struct options, skip), .value = "NAME",
	  .help = "leave out this column of stdin; may be repeated" },
	{ 0, "zone", OPTS_TEXT, offsetof(struct options, zone), .value = "ZONE",
	  .help = "of the CSV's times that name none: UTC, Europe/Rome" },
	{ 0, "verbatim", OPTS_FLAG, offsetof(struct options, verbatim),
	  .help = "keep the CSV's apostrophe before a formula" },
	{ 0 },
};
static const struct opts_option export_options[] = {
	{ 0, "sqlite", OPTS_TEXT, offsetof(struct options, sqlite), .value = "FILE",
	  .help = "the SQLite database to write", .words = OPTS_FILE },
	{ 0, "store", OPTS_TEXT, offsetof(struct options, store), .value = "STORE",
	  .help = "only the tables of this program or shared store" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "replace FILE if it exists" },
	{ 0 },
};
static const struct opts_option drop_options[] = {
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "even if it has rows" },
	{ 0 },
};
static const struct opts_option copy_options[] = {
	{ 0, "to", OPTS_TEXT, offsetof(struct options, to), .value = "ENGINE",
	  .help = "the cell that gets the rows, such as celldb or postgres" },
	{ 0, "from", OPTS_TEXT, offsetof(struct options, from), .value = "ENGINE",
	  .help = "the cell that has them (celldb, or the other one that runs)" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "replace or delete the rows there that differ" },
	{ 0 },
};
static const struct opts_option replicate_options[] = {
	{ 0, "to", OPTS_TEXT, offsetof(struct options, to),
	  .value = "local|raft|gossip|sharded",
	  .help = "the new mode (the one that a program has asked for)" },
	{ 0, "from", OPTS_TEXT, offsetof(struct options, from), .value = "SOURCE",
	  .help = "the node that has the rows (this one), or a folder: aside/NAME" },
	{ 0, "key", OPTS_TEXT, offsetof(struct options, shard_key), .value = "COLUMN",
	  .help = "the shard key" },
	{ 0, "home", OPTS_TEXT, offsetof(struct options, home), .value = "COLUMN",
	  .help = "it names the region that keeps each row" },
	{ 0, "regions", OPTS_TEXT, offsetof(struct options, regions), .value = "NAME[,NAME]",
	  .help = "the regions of the shards' copies" },
	{ 0, "merge", OPTS_LIST, offsetof(struct options, merges), .value = "COLUMN=HOW",
	  .help = "gossip merges it by sum or max; may be repeated" },
	{ 0, "show", OPTS_FLAG, offsetof(struct options, shows),
	  .help = "print the rows that are set aside" },
	{ 0, "add", OPTS_FLAG, offsetof(struct options, adds),
	  .help = "add the rows whose keys the table lacks" },
	{ 0, "drop", OPTS_FLAG, offsetof(struct options, drops),
	  .help = "drop the rows that are set aside" },
	{ 0, "drop-rules", OPTS_FLAG, offsetof(struct options, drops_rules),
	  .help = "drop the rules that the new mode cannot keep" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "end the moves of nodes that are gone" },
	{ 0 },
};
static const struct opts_option watch_options[] = {
	{ 0, "after", OPTS_NUMBER, offsetof(struct options, after), .value = "VERSION",
	  .help = "start after this version (default: now)" },
	{ 'n', "limit", OPTS_NUMBER, offsetof(struct options, limit), .value = "N",
	  .help = "stop after N changes" },
	{ 0 },
};
static const struct opts_option commits_options[] = {
	{ 0, "since", OPTS_TEXT, offsetof(struct options, since), .value = "TIME",
	  .help = "only later ones: '10 minutes ago'" },
	{ 0, "min-rows", OPTS_NUMBER, offsetof(struct options, min_rows), .value = "N",
	  .help = "only those that changed at least N rows" },
	{ 'n', "limit", OPTS_NUMBER, offsetof(struct options, limit), .value = "N",
	  .help = "the newest N (20)" },
	{ 0 },
};
static const struct opts_option rewind_options[] = {
	{ 0, "to", OPTS_TEXT, offsetof(struct options, to), .value = "TIME",
	  .help = "all changes since: '10 minutes ago', '2031-05-06 07:08 +02:00'" },
	{ 0, "commit", OPTS_TEXT, offsetof(struct options, commits), .value = "N[,N-N]",
	  .help = "the changes of these commits (see: cell db commits)" },
	{ 0, "dry-run", OPTS_FLAG, offsetof(struct options, is_dry),
	  .help = "list every row, and change nothing" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "also the rows that were changed again" },
	{ 'y', "yes", OPTS_FLAG, offsetof(struct options, is_sure), .help = "do not ask" },
	{ 0 },
};
static const struct opts_option backup_options[] = {
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "replace FILE if it exists" },
	{ 0, "keys", OPTS_TEXT, offsetof(struct options, keys), .value = "FILE",
	  .help = "write the keys of encrypted columns to this file", .words = OPTS_FILE },
	{ 0 },
};
static const struct opts_option restore_options[] = {
	{ 0, "into", OPTS_TEXT, offsetof(struct options, into), .value = "DIR",
	  .help = "the cell's state (celldb in the node's state directory)",
	  .words = OPTS_FOLDER },
	{ 0, "keys", OPTS_TEXT, offsetof(struct options, keys), .value = "FILE",
	  .help = "the keys of encrypted columns, from backup --keys", .words = OPTS_FILE },
	{ 0, "only", OPTS_LIST, offsetof(struct options, only), .value = "MODE",
	  .help = "only local, raft, sharded or gossip tables; may be repeated" },
	{ 0, "region", OPTS_TEXT, offsetof(struct options, region), .value = "REGION",
	  .help = "give the running cluster the rows of a region that it waits for" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "even without the keys of encrypted columns" },
	{ 0 },
};

/* ---- arguments ---- */

static const struct opts_argument store_argument[] = {
	{ "STORE", .help = "only the tables of this program or shared store",
	  .is_optional = true },
	{ 0 },
};
static const struct opts_argument table_argument[] = { TABLE_ARGUMENT, { 0 } };
static const struct opts_argument key_arguments[] = {
	TABLE_ARGUMENT,
	{ "KEY", .help = "a value for each column of the key", .is_optional = true,
	  .repeats = true },
	{ 0 },
};
static const struct opts_argument put_arguments[] = {
	TABLE_ARGUMENT,
	{ "COLUMN=VALUE", .is_optional = true, .repeats = true,
	  .help = "the columns to set in one row; others keep their value or get their "
		  "default. Without any, read rows from stdin: JSON objects, or an array of them" },
	{ 0 },
};
static const struct opts_argument update_arguments[] = {
	TABLE_ARGUMENT,
	{ "COLUMN=VALUE", .repeats = true, .help = "new values for these columns" },
	{ 0 },
};
static const struct opts_argument migrations_arguments[] = {
	{ "STORE", .help = "the name of a program" },
	{ 0 },
};
static const struct opts_argument sql_arguments[] = {
	{ "STATEMENT", .help = "a SELECT, or EXPLAIN and a SELECT; - or none is stdin",
	  .is_optional = true },
	{ "VALUE", .help = "for $1, $2 and so on", .is_optional = true, .repeats = true },
	{ 0 },
};
static const struct opts_argument rename_arguments[] = {
	{ "OLD", .help = "the program's former name" },
	{ "NEW", .help = "its present name" },
	{ 0 },
};
static const struct opts_argument rules_arguments[] = {
	TABLE_ARGUMENT,
	{ "PROGRAM", .help = "one that runs on this node" },
	{ 0 },
};
static const struct opts_argument copy_arguments[] = {
	{ "TABLE", .help = "NAME or STORE/NAME; name all that refer to each other",
	  .words = OPTS_OWN, .repeats = true },
	{ 0 },
};
static const struct opts_argument rewind_arguments[] = {
	{ "TABLE", .help = "NAME or STORE/NAME", .words = OPTS_OWN, .repeats = true },
	{ 0 },
};
static const struct opts_argument export_arguments[] = {
	{ "TABLE", .help = "NAME or STORE/NAME (all tables of programs)", .words = OPTS_OWN,
	  .is_optional = true, .repeats = true },
	{ 0 },
};
static const struct opts_option shards_options[] = {
	{ 0, "forget", OPTS_TEXT, offsetof(struct options, forget), .value = "REGION",
	  .help = "give up a region that is empty or lost" },
	{ 0 },
};
static const struct opts_argument shards_argument[] = {
	{ "N", .help = "so many; only before the first sharded table", .is_optional = true },
	{ 0 },
};
static const struct opts_argument replicate_argument[] = {
	{ "TABLE", .help = "NAME or STORE/NAME; without it, list the rows that are set aside",
	  .words = OPTS_OWN, .is_optional = true },
	{ 0 },
};
static const struct opts_argument backup_argument[] = {
	{ "FILE", .help = "where the copy goes; - is stdout", .words = OPTS_FILE },
	{ 0 },
};
static const struct opts_argument restore_argument[] = {
	{ "FILE", .help = "the backup file; - is stdin", .words = OPTS_FILE },
	{ 0 },
};

/* ---- commands ---- */

struct verb {
	struct opts_command command;
	int (*run)(struct command *command, const struct options *options);
};

static const struct verb verbs[] = {
	{ { "tables", "list the tables", .arguments = store_argument }, db_list },
	{ { "describe", "show columns, keys and rules of a table",
	    .arguments = table_argument },
	  db_describe },
	{ { "get", "show the row with a key", .options = get_options,
	    .arguments = key_arguments },
	  db_get },
	{ { "put", "write rows: change one, or take them from stdin", .options = put_options,
	    .arguments = put_arguments },
	  db_put },
	{ { "update", "change columns of all rows that match", .options = many_options,
	    .arguments = update_arguments },
	  db_update },
	{ { "delete", "delete the row with a key, or all that match", .options = many_options,
	    .arguments = key_arguments },
	  db_delete },
	{ { "scan", "show rows, sorted by any columns", .options = scan_options,
	    .arguments = table_argument },
	  db_scan },
	{ { "count", "count rows", .options = count_options, .arguments = table_argument },
	  db_count },
	{ { "sql", "ask or change tables in SQL", .options = sql_options,
	    .arguments = sql_arguments },
	  db_sql },
	{ { "migrations", "list the migrations of data that have run",
	    .arguments = migrations_arguments },
	  db_migrations },
	{ { "watch", "show changes as they are committed", .options = watch_options,
	    .arguments = table_argument },
	  db_watch },
	{ { "commits", "list the recent commits of a table", .options = commits_options,
	    .arguments = table_argument },
	  db_commits },
	{ { "rewind", "take back recent changes", .options = rewind_options,
	    .arguments = rewind_arguments },
	  db_rewind },
	{ { "drop", "delete a table and its rows", .options = drop_options,
	    .arguments = table_argument },
	  db_drop },
	{ { "replicate", "change the mode of a table, with its rows",
	    .options = replicate_options, .arguments = replicate_argument },
	  db_replicate },
	{ { "rename", "give a renamed program its tables and buckets",
	    .arguments = rename_arguments },
	  db_rename },
	{ { "apply-rules", "give a table the rules of a running program",
	    .arguments = rules_arguments },
	  db_apply_rules },
	{ { "copy", "copy rows from one engine to another", .options = copy_options,
	    .arguments = copy_arguments },
	  db_copy },
	{ { "export", "write tables of one moment to an SQLite file",
	    .options = export_options, .arguments = export_arguments },
	  db_export },
	{ { "backup", "write a copy of all tables to a file", .options = backup_options,
	    .arguments = backup_argument },
	  db_backup },
	{ { "restore", "restore a backup into a cell that has no database",
	    .options = restore_options, .arguments = restore_argument },
	  db_restore },
	{ { "verify", .summary = "read everything, and compare checksums and copies" },
	  db_verify },
	{ { "replicas", .summary = "show copies, leaders and lag of replicated tables" },
	  db_replicas },
	{ { "stats", .summary = "show sizes, commits, waits" }, db_stats },
	{ { "compact", .summary = "give free room back to the disk" }, db_compact },
	{ { "rotate-key", .summary = "seal encrypted columns with a new key" },
	  db_rotate_key },
	{ { "shards", "show the shards, or choose their number", .options = shards_options,
	    .arguments = shards_argument },
	  db_shards },
};
#define N_VERBS (sizeof verbs / sizeof verbs[0])

static const struct opts_example examples[] = {
	{ "cell db tables", "which there are" },
	{ "cell db describe account", "columns, keys, checks" },
	{ "cell db get account 9", "one row" },
	{ "cell db put account id=9 owner=Ada", "create or change a row" },
	{ "cell db scan account -w 'balance > 10'", "those that match" },
	{ "cell db scan account --csv >a.csv", "for a spreadsheet" },
	{ "cell db sql 'SELECT count(*) FROM account'", "any question" },
	{ "cell db watch account --json", "every change, for a program" },
	{ "cell db rewind account --to '10 minutes ago'", "take back a mistake" },
	{ "cell db backup today.mdb", "copy the database while it is in use" },
	{ 0 },
};

/* ---- completion ---- */

/* A key pressed must not start a cell. */
static bool is_running(struct cell_call *call)
{
	struct core_instance_page page;

	if (core_list_instances(call, &(struct core_list_request){ .cell = "celldb" },
				&page) < 0)
		return false;
	for (size_t i = 0; i < page.n_instances; i++)
		if (page.instances[i].state == CORE_INSTANCE_STATE_READY)
			return true;
	return false;
}

static void offer_tables(void *, enum opts_words, char **, size_t, FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct cell_call *call = cell_within_ms(root, OFFER_MS);
	struct celldb_table_list list;

	if (is_running(call) &&
	    celldb_admin_list_tables(call, &(struct celldb_tables_query){ .store = "" },
				     &list) == 0)
		for (size_t i = 0; i < list.n_tables; i++) {
			const struct celldb_table_info *table = &list.tables[i];
			bool is_alone = true;

			for (size_t k = 0; k < list.n_tables; k++)
				is_alone = is_alone && (k == i || strcmp(list.tables[k].name,
									 table->name) != 0);
			fprintf(file, "%s%s%s\t%s\n", is_alone ? "" : table->store,
				is_alone ? "" : "/", table->name,
				*table->doc ? table->doc : table->store);
		}
	cell_close(root);
}

/* ---- main ---- */

struct cell_call *db_call(struct command *command, bool is_long)
{
	struct cell_call *call = cell_to(command_call(command), "celldb", 0);

	return is_long ? cell_within_ms(call, LONG_MS) : call;
}

int main(int argc, char **argv)
{
	const struct opts_command *commands[N_VERBS + 1] = { 0 };
	struct opts_command table = {
		.name = "cell db",
		.summary = "show and change the tables of the embedded database",
		.text = "Write values as in C; a single text needs no quotes. --json prints "
			"one document, or one per line for long results.",
		.examples = examples,
		.commands = commands,
		.offer = offer_tables,
		.has_json = true,
		/* Whoever sits there can say what they want now. */
		.stands_alone = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO),
	};
	struct options options = { .after = UINT64_MAX, .limit = UINT64_MAX };
	struct command command;
	int err = 0;

	for (size_t i = 0; i < N_VERBS; i++)
		commands[i] = &verbs[i].command;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	db_audit(&command, &options, argv);
	if (!options.limit)
		err = command_fail(&command, CELL_INVALID_ARGUMENT,
				   "--limit must be at least 1; leave it out for no limit");
	if (command.opts.command == &table)
		err = db_shell(&command);
	for (size_t i = 0; i < N_VERBS && err == 0; i++)
		if (command.opts.command == &verbs[i].command)
			err = verbs[i].run(&command, &options);
	return command_end(&command, err);
}
