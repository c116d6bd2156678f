/*
 * A server's part in the backup of a mesh. It saves its node as `cell backup` does, but all
 * parts keep that order together:
 *
 *	1. All outboxes are paused. The cells with `order = first` are saved, in turn.
 *	2. Deliveries stop, and then publishers wait.
 *	3. Each part takes a snapshot of its topics, the main part also of the replicated
 *ones.
 *	4. The same for the tables. Then deliveries and publishers go on.
 *	5. The nodes save the files of programs and of drained databases, in turn.
 *	6. The outboxes go on. The nodes read the snapshots and save the rest, in turn.
 */
#include "keep.h"
#include "mesh.h"
#include "record.h"
#include "schedules.h"
#include "signers.h"

#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/command_node.h>
#include <cell/internal/restored.h>
#include <cell/internal/text.h>

/* The hold of steps 2 to 4 ends by itself after this time, and the backup fails. */
#define HOLD_MS 20000
/* A handler that takes longer gets its message again after a restore. */
#define SETTLE_MS 3000
/* The same for a round of changes, which comes often. */
#define ROUND_SETTLE_MS 300
/* A cell may have to open large stores. */
#define START_MS (5 * 60 * 1000)

/* Wait until all parts have come to POINT. */
static int barrier_wait(struct saving *saving, const char *point)
{
	return part_answer(saving->part, json_pack("{s:s}", "point", point));
}

/* The programs of this node may use another's instance of CELL. That node holds it. */
static bool is_left_out(struct saving *saving, const char *cell)
{
	const char *mark =
		command_text(saving->command, "%s/" DISABLED_FOLDER "/%s" BORROWED_SUFFIX,
			     saving->node.statedir, cell);

	if (save_is_without(saving, cell))
		return true;
	return path_exists(mark) && !node_runs(command_call(saving->command), cell);
}

static int cell_start(struct saving *saving, const char *cell)
{
	struct cell_call *to = backup_own_cell(command_call(saving->command), cell);
	struct ops_health_report health;
	int r;

	if (is_left_out(saving, cell))
		return 0;
	r = ops_health(cell_within_ms(to, START_MS), &health);
	return r < 0 ? save_blame(saving, r, cell) : 0;
}

/* ---- turns: while a cell is drained here, it serves on the other nodes ---- */

int part_turn_begin(struct saving *saving, unsigned turn)
{
	const char *point = command_text(saving->command, "order %u", turn);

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
	hooks_each(hooks) {
		const int r = hooks->hold_open ? cell_start(saving, hooks->cell) : 0;

		if (r < 0)
			return r;
	}
	return barrier_wait(saving, "turn");
}

/* ---- one moment ---- */

static void holds_open(struct saving *saving)
{
	struct cell_call *call = cell_within_ms(command_call(saving->command), HOLD_MS);

	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct snapshot *snapshot = &saving->snapshots[i];

		/* In the backup of one node, a cell that is drained needs no hold. */
		if (snapshot->hooks->hold_open && (saving->part || snapshot->stores) &&
		    !is_left_out(saving, snapshot->hooks->cell))
			snapshot->hold = snapshot->hooks->hold_open(call);
	}
}

/* The call keeps the error that it had. */
static void holds_close(struct saving *saving)
{
	struct cell_call *call = command_call(saving->command);
	const struct cell_error before = *cell_error(call);

	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct cell_stream *stream = cell_steal(&saving->snapshots[i].hold);

		if (!stream)
			continue;
		/* Only a call sends the end, so wait for the cell's own. */
		if (cell_stream_close_send(stream) == 0)
			(void)cell_stream_recv(stream);
		(void)cell_stream_end(stream, NULL);
	}
	*cell_error_slot(call) = before;
}

/* Hold WHAT on this node. */
static int hold(struct saving *saving, enum backup_hold what)
{
	const uint32_t settle_ms = saving->after ? ROUND_SETTLE_MS : SETTLE_MS;

	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct snapshot *snapshot = &saving->snapshots[i];
		int r;

		if (!snapshot->hold)
			continue;
		if (snapshot->hooks->hold_send(snapshot->hold, what, settle_ms) == 0 &&
		    cell_stream_recv(snapshot->hold))
			continue;
		r = cell_stream_end(cell_steal(&snapshot->hold), NULL);
		return save_blame(saving, r ?: CELL_ABORTED, snapshot->hooks->cell);
	}
	return 0;
}

static int snapshots_begin(struct saving *saving, enum backup_kind kind)
{
	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct snapshot *snapshot = &saving->snapshots[i];
		int r;

		if (snapshot->hooks->kind != kind)
			continue;
		r = stores_begin(saving, snapshot);
		if (r == 0 && snapshot_is_due(saving, snapshot))
			r = snapshot_begin(saving, snapshot);
		if (r < 0)
			return save_blame(saving, r, snapshot->hooks->cell);
	}
	return 0;
}

static int snapshots_take(struct saving *saving)
{
	int r = hold(saving, BACKUP_HOLD_DELIVERIES) ?: barrier_wait(saving, "deliveries");

	if (r < 0)
		return r;
	r = hold(saving, BACKUP_HOLD_PUBLISHERS) ?: barrier_wait(saving, "publishers");
	if (r < 0)
		return r;
	r = snapshots_begin(saving, BACKUP_TOPICS) ?: barrier_wait(saving, "topics");
	if (r < 0)
		return r;
	r = snapshots_begin(saving, BACKUP_TABLES) ?: barrier_wait(saving, "tables");
	if (r < 0)
		return r;
	cursor_set(saving, "time_ms", json_integer((json_int_t)clock_ms(CLOCK_REALTIME)));
	/* Its answer shows that the hold has lasted. */
	return hold(saving, BACKUP_HOLD_PUBLISHERS);
}

static int snapshots_take_held(struct saving *saving)
{
	int r;

	holds_open(saving);
	r = snapshots_take(saving);
	holds_close(saving);
	return r;
}

/* In this order, no position is ahead of a table. The hold keeps them from lagging. */
static int node_snapshots_take(struct saving *saving)
{
	int r;

	holds_open(saving);
	r = hold(saving, BACKUP_HOLD_DELIVERIES);
	if (r == 0)
		r = snapshots_begin(saving, BACKUP_TOPICS)
			    ?: snapshots_begin(saving, BACKUP_TABLES);
	holds_close(saving);
	return r;
}

static int movables_list(struct saving *saving, json_t *set)
{
	struct cell_call *call = cell_within_ms(command_call(saving->command), START_MS);

	for (size_t i = 0; i < saving->n_snapshots; i++) {
		const struct backup_hooks *hooks = saving->snapshots[i].hooks;
		int r;

		if (!hooks->movables_list || !snapshot_is_due(saving, &saving->snapshots[i]))
			continue;
		r = hooks->movables_list(saving->command, call, set);
		if (r < 0)
			return save_blame(saving, r, hooks->cell);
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
		return node_snapshots_take(saving);
	r = movables_list(saving, before) ?: snapshots_take_held(saving);
	if (r < 0)
		return r;
	r = movables_list(saving, after);
	if (r < 0)
		return r;
	json_object_foreach(before, table, value)
		if (!json_object_get(after, table))
			return command_fail(
				saving->command, CELL_ABORTED,
				"the %s was moved or dropped meanwhile; try again", table);
	cursor_set(saving, "tables", json_incref(after));
	return 0;
}

int part_changes_save(struct saving *saving)
{
	json_auto_t *keys = NULL;
	int r = barrier_wait(saving, "ready") ?: outboxes_pause(saving);

	if (r == 0)
		r = barrier_wait(saving, "outboxes") ?: schedules_begin(saving, &keys);
	if (r == 0)
		r = part_snapshots_take(saving);
	outboxes_resume(saving);
	if (r == 0)
		r = schedules_save(saving, keys) ?: signers_note(saving);
	for (size_t i = 0; r == 0 && i < saving->n_snapshots; i++)
		if (saving->snapshots[i].has_begun)
			r = snapshot_save(saving, &saving->snapshots[i], &(uint64_t){ 0 });
	key_file_note(saving);
	return r;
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
	hooks_each(hooks) {
		if (part->is_main || hooks->hold_open)
			r = cell_start(saving, hooks->cell);
		if (r < 0)
			return r;
	}
	return cursor_begin(saving) ?: save_node(saving, part->file);
}

/* The leader has stored the backup, and its last step says how. */
static void records_update(struct part *part)
{
	const bool is_leader = strcmp(show_text(part->step, "leader"), part->node.node) == 0;
	struct backup_options options;

	if (!is_leader)
		record_replace_at(part->command, part->node.statedir,
				  show_text(part->step, "place"), "");
	if (json_flag(part->step, "is_incomplete"))
		return;
	options_read(part, &options);
	save_record(part->command);
	record_drop(part->command, part->node.statedir, &options.without,
		    is_leader ? NULL : part->step);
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
	saving.tells_cursor = json_flag(part->step, "tells_cursor");
	if (!part->is_round)
		save_verify(&saving);
	r = node_write(&saving);
	if (r < 0)
		return r;
	if (part->is_round)
		return part_answer(part, json_pack("{s:s, s:O}", "point", "done", "contents",
						   saving.contents));
	keep_mark(part->command);
	r = part_answer(part, json_pack("{s:s, s:b, s:O, s:b}", "point", "done",
					"hears_of_overwrite", true, "contents",
					saving.contents, "is_older",
					keep_is_older(part->command, part->node.statedir)));
	if (r == 0 && json_flag(part->step, "will_overwrite")) {
		record_replace_at(part->command, part->node.statedir,
				  show_text(part->step, "place"), "");
		r = part_answer(part, json_object());
	}
	if (r < 0)
		return r;
	records_update(part);
	return part_answer(part, json_object());
}
