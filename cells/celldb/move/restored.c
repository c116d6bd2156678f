/*
 * The tables of a restored node go into a cluster all together, or not at all: rows of two
 * moments must not mix. Several such nodes may come at once. Each first claims the stores of
 * its tables, by marks in the raft database. The first claim of a store stays for good. It is
 * RESTORING while the tables move, and GONE afterwards.
 */
#include "restored.h"

#include "inside.h"

#include "../peers.h"
#include "../raft/replica.h"

#include <cell/cell.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <stdlib.h>

/* No table can have this name. */
#define CLAIM_NAME "restored backup"

static const struct folder {
	const char *name;
	enum table_mode mode;
} folders[] = {
	{ .name = LOCATION_ALONE "/" REPLICA_RAFT, .mode = TABLE_RAFT },
	{ .name = LOCATION_ALONE, .mode = TABLE_SHARDED },
};

#define N_FOLDERS (sizeof folders / sizeof *folders)

struct claim {
	struct move_job *job;
	uint64_t id;
	struct move_mark *marks; /* one for each store */
	size_t n_marks;
	bool finds_rows; /* in the cluster, in one of its tables */
};

static const char *id_path(const struct move_job *job)
{
	return location_path(job->mover->modes, job->call, RESTORED_ID_FILE);
}

/* 0 if the node was not restored. */
static uint64_t id_read(const struct move_job *job)
{
	char text[RESTORED_TEXT_SIZE];

	if (file_read(id_path(job), text, sizeof text) <= 0)
		return 0;
	return strtoull(text, NULL, 10);
}

static const struct move_mark *claim_find(const struct move_mark *marks, size_t n,
					  const char *store)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(marks[i].name, CLAIM_NAME) == 0 &&
		    strcmp(marks[i].store, store) == 0)
			return &marks[i];
	return NULL;
}

static int store_add(struct claim *claim, const char *store)
{
	const struct move_mark mark = {
		.store = store,
		.name = CLAIM_NAME,
		.state = MOVE_MARK_STATE_RESTORING,
		.id = claim->id,
		.from = peers_self(claim->job->mover->modes->context->peers),
		.to = REPLICA_RAFT,
	};

	if (claim_find(claim->marks, claim->n_marks, store))
		return 0;
	return cell_append(claim->job->call, claim->n_marks, claim->marks, mark);
}

static int folder_survey(struct claim *claim, const struct folder *folder)
{
	cell_cleanup(location_close) struct location from = { 0 }, to = { 0 };
	struct modes *modes = claim->job->mover->modes;
	struct cell_call *call = claim->job->call;
	struct plan_table *tables;
	size_t n = 0;
	int r = location_open(&from, modes, call, folder->name);

	if (r == 0 && from.n_parts)
		r = location_tables(&from, "", &tables, &n);
	if (r == 0 && n)
		r = location_open(&to, modes, call, table_mode_name(folder->mode));
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = order_has_rows(&to, tables[i].declaration->store,
				   tables[i].declaration->name);
		claim->finds_rows |= r > 0;
		if (r >= 0)
			r = store_add(claim, tables[i].declaration->store);
	}
	return r;
}

/* Write N MARKS in the raft database, and return all that it has then. */
static int marks_exchange(struct move_job *job, const struct move_mark *marks, size_t n,
			  struct move_marks *ret_all)
{
	cell_cleanup(location_close) struct location raft = { 0 };
	const struct move_marking marking = { .marks = marks, .n_marks = n };
	int r = location_open(&raft, job->mover->modes, job->call, REPLICA_RAFT);

	if (r < 0)
		return r;
	return location_ask(&raft, 0, OP_MARKING, &marking, ret_all);
}

/* Returns 1 if the tables may move, and 0 if they must not. */
static int claim_make(const struct claim *claim)
{
	/* Rows may be our own, from before a crash. Then the claim is there already. */
	const size_t n_written = claim->finds_rows ? 0 : claim->n_marks;
	bool is_ours = false, is_lost = false;
	struct move_marks all = { 0 };
	int r = marks_exchange(claim->job, claim->marks, n_written, &all);

	if (r < 0)
		return r;
	for (size_t i = 0; i < claim->n_marks; i++) {
		const struct move_mark *first =
			claim_find(all.marks, all.n_marks, claim->marks[i].store);

		if (!first)
			continue;
		/* Our programs must not write to tables that have yet to arrive. */
		if (first->id != claim->id && first->state == MOVE_MARK_STATE_RESTORING)
			return cell_refuse(
				claim->job->call, CELL_UNAVAILABLE,
				"%s is moving the tables of its own backup there; if that node is gone, remove '%s'",
				first->from, id_path(claim->job));
		is_ours |= first->id == claim->id;
		is_lost |= first->id != claim->id;
	}
	return !is_lost && (is_ours || !claim->finds_rows);
}

static int folder_set_aside(struct move_job *job, const struct folder *folder)
{
	cell_cleanup(location_close) struct location location = { 0 };
	int r = location_open(&location, job->mover->modes, job->call, folder->name);

	if (r < 0 || !location.n_parts)
		return r;
	cell_log(CELL_LOG_WARN, "move", "rows_stay",
		 "folder=%s reason=\"the cluster has these tables from another moment\"",
		 folder->name);
	return location_set_aside(&location, table_mode_name(folder->mode));
}

int restored_claim(struct move_job *job)
{
	struct claim claim = { .job = job, .id = id_read(job) };
	int r = 0;

	for (size_t i = 0; claim.id && r == 0 && i < N_FOLDERS; i++)
		r = folder_survey(&claim, &folders[i]);
	if (r < 0 || !claim.n_marks)
		return r;
	r = claim_make(&claim);
	for (size_t i = 0; r == 0 && i < N_FOLDERS; i++)
		r = folder_set_aside(job, &folders[i]);
	return r < 0 ? r : 0;
}

int restored_finish(struct move_job *job)
{
	const uint64_t id = id_read(job);
	struct move_marks all = { 0 };
	int r = 0;

	if (id)
		r = marks_exchange(job, NULL, 0, &all);
	for (size_t i = 0; r == 0 && i < all.n_marks; i++) {
		struct move_mark mark = all.marks[i];

		if (mark.id != id || mark.state != MOVE_MARK_STATE_RESTORING)
			continue;
		mark.state = MOVE_MARK_STATE_GONE;
		r = marks_exchange(job, &mark, 1, &(struct move_marks){ 0 });
	}
	if (r < 0)
		return r;
	return path_remove(id_path(job), cell_error_slot(job->call));
}
