/*
 * A server's part in the backup of a mesh. It saves its node as `cell backup` does, but all
 * parts keep that order together:
 *
 *	1. All outboxes are paused, until every cell of every node is saved.
 *	2. The nodes save their own topics, in turn. So no position is ahead of a table.
 *	3. Deliveries stop, and then publishers wait: see cells/stream/backup.c.
 *	4. The main part takes a snapshot of the replicated topics.
 *	5. Each part takes one of its tables, the main part also of the replicated ones.
 *	6. Deliveries and publishers go on. The nodes save the rest, in turn.
 */
#include "mesh.h"

#include "celldb.cell.h"
#include "ops.cell.h"
#include "topics_backup.cell.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/text.h>

/* The hold of steps 3 to 5 ends by itself after this time, and the backup fails. */
#define HOLD_MS 20000
/* A cell may have to open large stores. */
#define START_MS (5 * 60 * 1000)

/* Wait until all parts have come to POINT. */
static int barrier_wait(struct saving *saving, const char *point)
{
	return part_answer(saving->part, json_pack("{s:s}", "point", point));
}

static int cell_start(struct saving *saving, const char *cell)
{
	struct cell_call *to = cell_to(command_call(saving->command), cell, 0);
	struct ops_health_report health;
	int r;

	if (save_is_without(saving, cell))
		return 0;
	r = ops_health(cell_within_ms(to, START_MS), &health);
	return r < 0 ? save_blame(saving, r, cell) : 0;
}

/* ---- turns: while a cell is drained here, it serves on the other nodes ---- */

int part_turn_begin(struct saving *saving, enum treatment_order order)
{
	const char *point = command_text(saving->command, "order %d", order);

	if (!saving->part)
		return 0;
	return part_answer(saving->part,
			   json_pack("{s:s, s:b}", "point", point, "in_turn", true));
}

int part_turn_end(struct saving *saving)
{
	if (!saving->part)
		return 0;
	pause_await(saving->command, saving->awaited);
	(void)json_array_clear(saving->awaited);
	return cell_start(saving, "stream") ?: barrier_wait(saving, "turn");
}

/* ---- the replicated topics ---- */

static int entry_write(struct part *part, const struct topics_entry *entry)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct cell_bytes bytes = message_encode(&arena, &topics_entry_type, entry);
	uint8_t len[4];
	int r;

	if (!bytes.at)
		return no_memory(&part->command->error, "topics");
	cell_store_u32(len, (uint32_t)bytes.len);
	r = fd_write_all(part->topics_file, len, sizeof len);
	if (r == 0)
		r = fd_write_all(part->topics_file, bytes.at, bytes.len);
	return r < 0 ? path_fail(&part->command->error, r, "write in", spool_folder()) : 0;
}

/* Read one item. After the last, `topics` is NULL. */
static int topics_read(struct part *part)
{
	const struct topics_entry *entry = cell_stream_recv(part->topics);

	if (entry)
		return entry_write(part, entry);
	return cell_stream_end(cell_steal(&part->topics), NULL);
}

static int topics_begin(struct saving *saving)
{
	struct cell_call *call = cell_within_ms(command_call(saving->command), MESH_LONG_MS);
	struct part *part = saving->part;
	int r;

	part->topics_file = spool_open(saving->command, saving->folder);
	if (part->topics_file < 0)
		return part->topics_file;
	part->topics = topics_backup_save(call).stream;
	r = topics_read(part);
	if (r < 0 && !saving->command->error.code)
		return save_blame(saving, r, "stream");
	return r;
}

int part_topics_finish(struct part *part)
{
	int r = 0;

	while (r == 0 && part->topics)
		r = topics_read(part);
	return r;
}

/* ---- one moment ---- */

/* *STREAM is NULL after an error, and if nothing is to be held. */
static int hold(struct saving *saving, struct cell_stream **stream,
		enum topics_backup_holding_what what)
{
	if (!*stream)
		return 0;
	if (cell_stream_send(*stream, &(struct topics_backup_holding){ .what = what }) == 0 &&
	    cell_stream_recv(*stream))
		return 0;
	return save_blame(saving, cell_stream_end(cell_steal(stream), NULL) ?: CELL_ABORTED,
			  "stream");
}

/* Hold WHAT on this node, and wait until all nodes hold it. */
static int hold_all(struct saving *saving, struct cell_stream **holding,
		    enum topics_backup_holding_what what, const char *point)
{
	return hold(saving, holding, what) ?: barrier_wait(saving, point);
}

static int snapshots_take(struct saving *saving, struct cell_stream **holding)
{
	int r = hold_all(saving, holding, TOPICS_BACKUP_HOLDING_WHAT_DELIVERIES,
			 "deliveries");

	if (r < 0)
		return r;
	r = hold_all(saving, holding, TOPICS_BACKUP_HOLDING_WHAT_PUBLISHERS, "publishers");
	if (r < 0)
		return r;
	if (*holding && saving->part->is_main) {
		r = topics_begin(saving);
		if (r < 0)
			return r;
	}
	r = barrier_wait(saving, "topics");
	if (r < 0)
		return r;
	if (save_has_tables(saving))
		save_tables_begin(saving);
	r = barrier_wait(saving, "tables");
	if (r < 0)
		return r;
	/* Its answer shows that the hold has lasted. */
	return hold(saving, holding, TOPICS_BACKUP_HOLDING_WHAT_PUBLISHERS);
}

static int snapshots_take_held(struct saving *saving)
{
	struct cell_call *call = command_call(saving->command);
	struct cell_stream *holding = NULL;
	struct cell_error before;
	int r;

	if (!save_is_without(saving, "stream"))
		holding = topics_backup_hold_open(cell_within_ms(call, HOLD_MS)).stream;
	r = snapshots_take(saving, &holding);
	before = *cell_error(call);
	/* Only a call sends the end, so wait for the cell's own. */
	if (holding && cell_stream_close_send(holding) == 0)
		(void)cell_stream_recv(holding);
	if (holding)
		(void)cell_stream_end(holding, NULL);
	*cell_error_slot(call) = before;
	return r;
}

/* Add each table of this node's celldb to SET, as a key that also has its mode. */
static int tables_list(struct saving *saving, json_t *set)
{
	struct cell_call *call = cell_within_ms(command_call(saving->command), START_MS);
	const struct celldb_tables_query all = { .store = "" };
	struct celldb_table_list list;
	int r;

	if (!save_has_tables(saving))
		return 0;
	r = celldb_admin_list_tables(call, &all, &list);
	if (r < 0)
		return save_blame(saving, r, "celldb");
	for (size_t i = 0; i < list.n_tables; i++) {
		const struct celldb_table_info *it = &list.tables[i];
		const char *key = command_text(saving->command, "%s table %s/%s", it->mode,
					       it->store, it->name);

		if (json_object_set_new(set, key, json_true()) < 0)
			return no_memory(&saving->command->error, "the list of tables");
	}
	return 0;
}

/* A table that moves between this node and the cluster could be in neither's snapshot. */
int part_snapshots_take(struct saving *saving)
{
	json_auto_t *before = json_object(), *after = json_object();
	const char *table;
	json_t *value;
	int r;

	if (!saving->part)
		return 0;
	r = tables_list(saving, before) ?: snapshots_take_held(saving);
	if (r < 0)
		return r;
	r = tables_list(saving, after);
	if (r < 0)
		return r;
	json_object_foreach(before, table, value)
		if (!json_object_get(after, table))
			return command_fail(
				saving->command, CELL_ABORTED,
				"the %s was moved or dropped meanwhile; try again", table);
	return 0;
}

/* ---- the steps ---- */

static int first_answer_send(struct part *part)
{
	const bool is_member = path_exists(part_path(part, "consensus/" CELL_DEPLOYED_FILE));
	const char **names;
	struct folder_name folder;
	json_t *cells;
	size_t n = 0;
	int r = backup_list(part->command, part->node.statedir, "*", &names, &n);

	if (r < 0)
		return r;
	if (path_exists(command_text(part->command, "%s/" RESTORING_FILE, part->folder)))
		return command_fail(part->command, CELL_FAILED_PRECONDITION,
				    "a restore is not finished; run it again first");
	cells = json_array();
	for (size_t i = 0; i < n; i++)
		if (folder_name_parse(&folder, names[i]))
			(void)json_array_append_new(cells, json_string(folder.cell));
	return part_answer(part,
			   json_pack("{s:b, s:o}", "is_member", is_member, "cells", cells));
}

static void options_read(struct part *part, struct backup_options *ret)
{
	const json_t *without = json_object_get(part->step, "without");

	*ret = (struct backup_options){ 0 };
	for (size_t i = 0; i < json_array_size(without) && i < OPTS_LIST_MAX; i++)
		ret->without.items[ret->without.n++] =
			command_text(part->command, "%s",
				     json_string_value(json_array_get(without, i)) ?: "");
}

static int node_write(struct saving *saving)
{
	struct part *part = saving->part;
	int r = first_answer_send(part);

	if (r < 0)
		return r;
	part->is_main = strcmp(show_text(part->step, "main"), part->node.node) == 0;
	/* A cell that has not run here has no folder yet, but may have replicated data. */
	if (part->is_main)
		r = cell_start(saving, "celldb");
	if (r < 0)
		return r;
	r = cell_start(saving, "stream");
	if (r < 0)
		return r;
	return save_node(saving, part->file);
}

int part_save(struct part *part)
{
	cell_cleanup(saving_deinit) struct saving saving = { 0 };
	struct backup_options options;
	int r;

	options_read(part, &options);
	part->may_offer = json_flag(part->step, "may_offer");
	r = saving_init(&saving, part->command, &options);
	if (r < 0)
		return r;
	saving.part = part;
	saving.folder = spool_folder();
	(void)json_object_set_new(saving.contents, "is_part", json_true());
	save_verify(&saving);
	r = node_write(&saving);
	if (r < 0)
		return r;
	r = part_answer(part, json_pack("{s:s, s:O}", "point", "done", "contents",
					saving.contents));
	if (r < 0)
		return r;
	if (!json_flag(part->step, "is_incomplete"))
		save_record(part->command);
	return part_answer(part, json_object());
}
