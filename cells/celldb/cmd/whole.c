/* The database as a whole: how it is, and its upkeep. */
#include "cmd.h"

#include <cell/cell.h>
#include <inttypes.h>

/* The last commits always keep some free pages. */
#define FREE_BYTES_USUAL (16 << 20)

static json_t *stats_json(const struct celldb_database_stats *s)
{
	return show_value(&celldb_database_stats_type, s,
			  "tables versions rows file_bytes max_bytes free_bytes "
			  "entries version changes changes_from commits refused "
			  "batches sync_ns gets scans queued prepared watches "
			  "readers oldest_reader encrypted key uptime_us trouble copies");
}

static void copies_print(const struct command *command, const struct celldb_database_stats *s)
{
	static const struct show_column columns[] = {
		{ .key = "database" },
		{ .key = "tables" },
		{ .key = "rows" },
		{ "file_bytes", .title = "SIZE" },
		{ .key = "version" },
		{ "key", .none = "-" },
		{ 0 },
	};
	json_t *all = stats_json(s);

	printf("that is the local database; this node also has:\n");
	show_table(&command->out, json_object_get(all, "copies"), columns);
	json_decref(all);
}

static void stats_print(const struct command *command, const struct celldb_database_stats *s)
{
	char used[OUT_NUMBER_SIZE], most[OUT_NUMBER_SIZE], unused[OUT_NUMBER_SIZE];
	char uptime[OUT_NUMBER_SIZE], sync[OUT_NUMBER_SIZE], trouble[CELL_ERROR_TEXT_MAX];

	printf("tables %" PRIu64 ", declarations %" PRIu64 ", rows %" PRIu64
	       ", version %" PRIu64 "\n",
	       s->tables, s->versions, s->rows, s->version);
	printf("%s of %s in use, %s of it free; %" PRIu64 " entries\n",
	       out_bytes(used, s->file_bytes), out_bytes(most, s->max_bytes),
	       out_bytes(unused, s->free_bytes), s->entries);
	printf("in %s: %" PRIu64 " commits (%" PRIu64 " refused) in %" PRIu64
	       " batches, %s each; %" PRIu64 " gets, %" PRIu64 " scans\n",
	       out_duration(uptime, s->uptime_us * 1000), s->commits, s->refused, s->batches,
	       out_duration(sync, s->batches ? s->sync_ns / s->batches : 0), s->gets,
	       s->scans);
	printf("%" PRIu64 " changes kept, after version %" PRIu64 "; %" PRIu32 " watches\n",
	       s->changes, s->changes_from, s->watches);
	printf("now: %" PRIu32 " commits wait, %" PRIu32 " undecided, %" PRIu32
	       " readers, the oldest %" PRIu64 " versions behind\n",
	       s->queued, s->prepared, s->readers, s->oldest_reader);
	if (s->encrypted)
		printf("%" PRIu32 " encrypted column%s, sealed with key %" PRIu32 "\n",
		       s->encrypted, s->encrypted == 1 ? "" : "s", s->key);
	if (s->n_copies)
		copies_print(command, s);
	if (*s->trouble)
		out_print(&command->out, OUT_BAD, "unhealthy: %s\n",
			  out_plain(trouble, sizeof trouble, s->trouble));
}

int db_stats(struct command *command, const struct options *)
{
	struct celldb_database_stats stats;
	int r = celldb_admin_stats(db_call(command, false), &stats);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, stats_json(&stats));
	stats_print(command, &stats);
	return 0;
}

int db_verify(struct command *command, const struct options *)
{
	struct celldb_verified verified;
	int r = celldb_admin_verify(db_call(command, true), &verified);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command,
				    show_value(&celldb_verified_type, &verified, NULL));
	if (verified.copies)
		printf("%" PRIu32 " copies compared; ", verified.copies);
	printf("%" PRIu64 " entries, all good\n", verified.entries);
	return 0;
}

int db_replicas(struct command *command, const struct options *)
{
	static const struct show listing = {
		.rows = "copies",
		.columns = { { "database", .style = OUT_BOLD },
			     { .key = "node" },
			     { .key = "state" },
			     { "index", .none = "-" },
			     { .key = "lag" },
			     { "trouble", .none = "", .style = OUT_BAD,
			       .may_shrink = true } },
		.none = "this node knows no replicated table",
	};
	struct celldb_copy_list list;
	int r = celldb_admin_replicas(db_call(command, false), &list);

	if (r == 0)
		r = show_reply(command, &celldb_copy_list_type, &list, &listing);
	for (size_t i = 0; r == 0 && !command->is_json && i < list.n_troubles; i++) {
		char text[CELL_ERROR_TEXT_MAX];

		out_print(&command->out, OUT_BAD, "%s\n",
			  out_plain(text, sizeof text, list.troubles[i]));
	}
	return r;
}

int db_compact(struct command *command, const struct options *)
{
	char freed[OUT_NUMBER_SIZE], left[OUT_NUMBER_SIZE];
	struct celldb_compacted done;
	int r = celldb_admin_compact(db_call(command, true), &done);

	if (r < 0)
		return r;
	if (*done.trouble)
		return command_fail(command, CELL_UNAVAILABLE,
				    "%s went back to the disk, but old changes stay: %s",
				    out_bytes(freed, done.freed_bytes), done.trouble);
	if (command->is_json)
		return command_json(command, show_value(&celldb_compacted_type, &done,
							"freed_bytes file_bytes free_bytes"));
	printf("%s went back to the disk; the tables on this node take %s\n",
	       out_bytes(freed, done.freed_bytes), out_bytes(left, done.file_bytes));
	if (done.free_bytes > FREE_BYTES_USUAL)
		command_note(command,
			     "running scans or queries keep %s more; run this again later",
			     out_bytes(left, done.free_bytes));
	return 0;
}

int db_rotate_key(struct command *command, const struct options *)
{
	struct celldb_rotated rotated;
	int r = celldb_admin_rotate_key(db_call(command, true), &rotated);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command,
				    show_value(&celldb_rotated_type, &rotated, NULL));
	printf("%" PRIu64 " row%s sealed with ", rotated.rows, rotated.rows == 1 ? "" : "s");
	if (rotated.databases)
		printf("new keys, in %" PRIu32 " databases\n", rotated.databases + 1);
	else
		printf("key %" PRIu32 "\n", rotated.key);
	return 0;
}
