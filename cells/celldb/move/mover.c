/* What the mover does by itself: it ends moves that were cut off, and empties alone/. */
#include "inside.h"

#include "../peers.h"
#include "../raft/replica.h"
#include "../shard/home_backups.h"
#include "../shard/homes.h"
#include "restored.h"
#include "transfer.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/timer.h>
#include <celldb.cell.h>
#include <limits.h>
#include <shard.cell.h>
#include <stdio.h>
#include <stdlib.h>

/* Between two checks: while rows wait to be moved, and while other nodes may change modes. */
#define CHECK_SOON_S  1.0
#define CHECK_LATER_S 15.0

static void check_within(struct mover *mover, double after_s)
{
	struct ev_loop *loop;

	if (mover->is_stopped)
		return;
	loop = cell_loop_ev(mover->modes->context->call);
	if (!loop)
		return;
	if (!ev_is_active(&mover->timer) || ev_timer_remaining(loop, &mover->timer) > after_s)
		timer_start_after(loop, &mover->timer, after_s);
}

static int mode_settle(struct mover *mover, struct cell_call *call, enum table_mode mode,
		       bool force, bool *ret_has_marks)
{
	cell_cleanup(location_close) struct location location = { 0 };
	int r = modes_has(mover->modes, mode, call);

	if (r <= 0)
		return r;
	r = location_open(&location, mover->modes, call, table_mode_name(mode));
	if (r)
		return r;
	return transfer_settle(&location, force, ret_has_marks);
}

int mover_settle(struct mover *mover, struct cell_call *call, bool force)
{
	struct health *health = &mover->modes->context->health;
	struct cell_error first = { 0 };
	bool is_open = false;

	for (enum table_mode mode = 0; mode < TABLE_MODES; mode++) {
		bool has_marks = false;

		if (mode_settle(mover, call, mode, force, &has_marks) >= 0)
			continue;
		/* The error of an unfinished move says more than any other. */
		if (!first.code || (has_marks && !is_open))
			first = *cell_error(call);
		is_open |= has_marks;
	}
	if (is_open)
		health_set(health, &mover->unfinished, "%s", first.text);
	else if (!first.code)
		health_clear(health, &mover->unfinished);
	if (first.code)
		return cell_refuse(call, first.code, "%s", first.text);
	return 0;
}

/* ---- from one node to many ---- */

static bool has_alone(const struct mover *mover)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/" LOCATION_ALONE, mover->modes->context->dir);
	if (path_exists(path))
		return true;
	/* A crash may have come before restored_finish(). */
	(void)snprintf(path, sizeof path, "%s/" RESTORED_ID_FILE, mover->modes->context->dir);
	return path_exists(path);
}

/* The cluster takes this node's number of shards, unless it has a number already. */
int mover_pass_shards(const struct location *from)
{
	const struct shard_state none = { 0 };
	struct shard_state ours, theirs;
	struct celldb_shards chosen;
	struct location to;
	int r = location_ask(from, 0, OP_SHARD_STATE, &none, &ours);

	if (r < 0 || !ours.count)
		return r;
	r = location_open(&to, from->modes, from->call, "sharded");
	if (r)
		return r;
	r = location_ask(&to, 0, OP_SHARD_STATE, &none, &theirs);
	if (r == 0)
		r = home_backups_take(from->modes->shards, from->call, &ours);
	if (r || theirs.count)
		return r;
	return shards_choose(from->modes->shards, from->call, ours.count, &chosen);
}

int mover_finish_homes(const struct location *from)
{
	struct plan_table *tables;
	struct shard_state state;
	size_t n = 0;
	int r;

	if (!from->map.n_homes)
		return 0;
	r = location_tables(from, "", &tables, &n);
	if (r)
		return r;
	for (size_t i = 0; i < n; i++)
		if (tables[i].rows && table_home_column(tables[i].declaration))
			return 0;
	return location_ask(from, 0, OP_SHARD_STATE, &(struct shard_state){ 0 }, &state)
		       ?: home_backups_finish(from->modes->shards, from->call, &state);
}

/* Move the folder NAME into the cluster. Tables that cannot move are set aside. */
static int alone_empty(struct move_job *job, const char *name, const char *kind)
{
	cell_cleanup(location_close) struct location from = { 0 };
	bool has_marks;
	int r = location_open(&from, job->mover->modes, job->call, name);

	if (r)
		return r;
	r = location_resolve(&from);
	if (r)
		return r;
	r = transfer_settle(&from, true, &has_marks);
	if (r)
		return r;
	if (from.n_parts) {
		r = mover_pass_shards(&from);
		if (r)
			return r;
	}
	r = order_empty(job, &from) ?: mover_finish_homes(&from);
	if (r)
		return r;
	if (job->unmoved.code) {
		job->mover->lacks_homes = true;
		homes_set_unmoved(from.modes->shards, &job->unmoved);
		return homes_check_moved(from.modes->shards, job->call);
	}
	r = location_remove(&from, false);
	if (r || !from.n_parts)
		return r;
	return location_set_aside(&from, kind);
}

static int alone_move(struct move_job *job)
{
	int r;

	replicas_leave_alone(job->mover->modes->replicas);
	r = restored_claim(job);
	if (r)
		return r;
	r = alone_empty(job, LOCATION_ALONE "/" REPLICA_RAFT, "raft");
	if (r)
		return r;
	r = alone_empty(job, LOCATION_ALONE, "sharded");
	if (r)
		return r;
	r = restored_finish(job);
	if (r)
		return r;
	return mover_settle(job->mover, job->call, false);
}

static int alone_leave(struct move_job *job)
{
	struct mover *mover = job->mover;
	int r = 0;

	if (has_alone(mover))
		r = alone_move(job);
	if (r == 0) {
		mover->is_in_cluster = true;
		homes_set_unmoved(mover->modes->shards, &(struct cell_error){ 0 });
		return 0;
	}
	r = cell_wrap(cell_error_slot(job->call), r,
		      "moving this node's rows into the cluster");
	health_set(&mover->modes->context->health, &mover->unfinished, "%s",
		   cell_error(job->call)->text);
	return r;
}

int mover_admit(struct mover *mover, struct cell_call *call, enum table_mode mode)
{
	int r;

	if (mode != TABLE_RAFT && mode != TABLE_SHARDED)
		return 0;
	if (!ev_is_active(&mover->timer))
		check_within(mover, mover->is_in_cluster ? CHECK_LATER_S : CHECK_SOON_S);
	if (mover->is_in_cluster || mover->lacks_homes)
		return 0;
	/* Without a cluster the request goes on: the database answers or refuses it. */
	r = peers_cluster(mover->modes->context->peers, call);
	if (r == 0 && has_alone(mover)) {
		r = mover_run(&(struct move_job){ .mover = mover, .call = call },
			      alone_leave);
		return mover->lacks_homes ? 0 : r;
	}
	mover->is_in_cluster = r == 0;
	return 0;
}

/* ---- health ---- */

int mover_folders(struct mover *mover, struct cell_call *call, const char ***ret_names,
		  size_t *ret_n)
{
	int r = folder_list(location_path(mover->modes, call, LOCATION_ASIDE), "[a-z]*",
			    cell_arena(call), ret_names, ret_n, cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < *ret_n; i++) {
		(*ret_names)[i] = cell_arena_printf(cell_arena(call), LOCATION_ASIDE "/%s",
						    (*ret_names)[i]);
		if (!(*ret_names)[i])
			r = no_memory(cell_error_slot(call), "a path");
	}
	return r;
}

/* The files of consensus keep old entries of a shard that has left this node. */
static void traces_report(struct mover *mover, struct cell_call *call)
{
	struct context *context = mover->modes->context;
	const char **names;
	size_t n = 0;

	if (folder_list(context->dir, HOME_HELD_PREFIX "*", cell_arena(call), &names, &n,
			cell_error_slot(call)) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		const char *home = names[i] + strlen(HOME_HELD_PREFIX);

		if (homes_is_here(mover->modes->shards, call, home) != 0)
			continue;
		health_set(
			&context->health, &mover->traces,
			"this node has left the region '%s', and its files may keep rows from there: replace it with a wiped node, or accept that and remove %s/%s",
			home, context->dir, names[i]);
		return;
	}
	health_clear(&context->health, &mover->traces);
}

/* Remove the empty folders of aside/. Report the others, except old copies of a database. */
static void aside_report(struct mover *mover, struct cell_call *call)
{
	struct health *health = &mover->modes->context->health;
	const char **names, *first = NULL;
	size_t n = 0, n_troubles = 0;
	bool is_damaged = false, is_diverged = false;

	if (mover_folders(mover, call, &names, &n) < 0 ||
	    (n == mover->n_folders && !mover->is_unsure))
		return;
	mover->n_folders = 0;
	mover->is_unsure = false;
	for (size_t i = 0; i < n; i++) {
		cell_cleanup(location_close) struct location folder = { 0 };
		int r = order_folder_open(&folder, mover, call, names[i]);

		if (r == 0)
			r = location_remove(&folder, false);
		if (r == 0 && !folder.n_parts)
			continue;
		mover->n_folders++;
		if (r == 0) {
			r = location_compare(&folder);
			mover->is_unsure |= r < 0;
		}
		if (r != LOCATION_OLD_COPY && n_troubles++ == 0) {
			first = names[i];
			is_diverged = r == LOCATION_DIVERGED_COPY;
			is_damaged = location_is_damaged_copy(&folder, r);
		}
	}
	if (is_damaged)
		health_set(health, &mover->aside, DAMAGED_COPY, first, first);
	else if (first)
		health_set(health, &mover->aside, "%s in %s%s; see: cell db replicate",
			   is_diverged ? "the cluster may lack commits that are"
				       : "rows that no program uses lie",
			   first, n_troubles > 1 ? " and elsewhere" : "");
	else
		health_clear(health, &mover->aside);
}

static int tables_list(struct mover *mover, struct cell_call *call, enum table_mode mode,
		       struct celldb_table_list *ret)
{
	const struct request request = { .op = OP_LIST,
					 .peer = LOCATION_MOVER,
					 .out = ret,
					 .in = &(struct celldb_tables_query){ .store = "" } };
	int r = modes_has(mover->modes, mode, call);

	*ret = (struct celldb_table_list){ 0 };
	if (r > 0)
		return modes_serve(mover->modes, mode, call, &request);
	return r;
}

static const struct celldb_table_info *table_in_both(const struct celldb_table_list *a,
						     const struct celldb_table_list *b)
{
	for (size_t i = 0; i < a->n_tables; i++)
		for (size_t k = 0; k < b->n_tables; k++)
			if (strcmp(a->tables[i].name, b->tables[k].name) == 0 &&
			    strcmp(a->tables[i].store, b->tables[k].store) == 0)
				return &a->tables[i];
	return NULL;
}

/* Report a local or gossip table that hides a table of the cluster from programs. */
static void shadowed_report(struct mover *mover, struct cell_call *call)
{
	static const enum table_mode own[] = { TABLE_LOCAL, TABLE_GOSSIP };
	static const enum table_mode shared[] = { TABLE_RAFT, TABLE_SHARDED };
	struct health *health = &mover->modes->context->health;
	struct celldb_table_list lists[TABLE_MODES];

	for (enum table_mode mode = 0; mode < TABLE_MODES; mode++)
		if (tables_list(mover, call, mode, &lists[mode]) < 0)
			return;
	for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
		for (size_t k = 0; k < sizeof shared / sizeof *shared; k++) {
			const struct celldb_table_info *table =
				table_in_both(&lists[own[i]], &lists[shared[k]]);
			const char *mode = table_mode_name(shared[k]);

			if (!table)
				continue;
			health_set(
				health, &mover->shadowed,
				"'%s' is %s here, but %s on other nodes; to use theirs and set these rows "
				"aside: cell db replicate %s/%s --to %s",
				table->name, table_mode_name(own[i]), mode, table->store,
				table->name, mode);
			return;
		}
	}
	health_clear(health, &mover->shadowed);
}

/* ---- jobs ---- */

struct running {
	struct move_job *job;
	int (*fn)(struct move_job *job);
};

static int run_and_report(struct cell_call *call, void *userdata)
{
	const struct running *running = userdata;
	struct move_job *job = running->job;
	struct mover *mover = job->mover;
	struct cell_call *caller = job->call;
	struct cell_error error;
	int r;

	job->call = call;
	mover->is_unsure |= job->order != NULL;
	r = running->fn(job);
	error = *cell_error(call);
	aside_report(mover, call);
	if (*mover->shadowed.text)
		shadowed_report(mover, call);
	*cell_error_slot(call) = error;
	job->call = caller;
	if (r < 0)
		check_within(mover, CHECK_SOON_S);
	return r;
}

int mover_run(struct move_job *job, int (*fn)(struct move_job *job))
{
	int r = task_lock_take(&job->mover->lock, job->call);

	if (r < 0)
		return r;
	job->arena = cell_arena(job->call);
	r = cell_call_apart(job->call, run_and_report,
			    &(struct running){ .job = job, .fn = fn });
	task_lock_release(&job->mover->lock);
	return r;
}

int mover_warn(struct move_job *job, const char *text)
{
	const char **slot = NULL;

	if (text)
		slot = array_push(job->arena, job->warnings, job->n_warnings);
	if (!slot)
		return no_memory(cell_error_slot(job->call), "a warning");
	*slot = text;
	return 0;
}

int mover_check(struct move_job *job)
{
	struct mover *mover = job->mover;
	struct peers *peers = mover->modes->context->peers;
	struct health *health = &mover->modes->context->health;
	int r = PEERS_ALONE;

	(void)rename_load(mover, job->call, &(struct move_rename){ 0 });
	if (has_alone(mover))
		r = peers_cluster(peers, job->call);
	if (r == CELL_FAILED_PRECONDITION)
		health_set(health, &mover->stranded, "%s", cell_error(job->call)->text);
	else
		health_clear(health, &mover->stranded);
	if (r == 0)
		r = alone_leave(job);
	else
		r = mover_settle(mover, job->call, false);
	if (r == 0) {
		home_backups_report(mover->modes->shards, job->call);
		shadowed_report(mover, job->call);
	}
	traces_report(mover, job->call);
	peers_refresh(peers, job->call);
	if (r == 0)
		renamed_report(mover, job->call);
	if (has_alone(mover))
		check_within(mover, CHECK_SOON_S);
	else if (peers_are_named(peers) || *mover->renamed.text)
		check_within(mover, CHECK_LATER_S);
	return r;
}

static void check_task(struct cell_call *call, void *userdata)
{
	struct mover *mover = userdata;
	struct move_job job = { .mover = mover, .call = call, .arena = cell_arena(call) };

	/* Not cell_call_apart(): the end of the process must not wait for it. */
	cell_idle_begin(call);
	if (task_lock_take(&mover->lock, call) == 0) {
		(void)run_and_report(call,
				     &(struct running){ .job = &job, .fn = mover_check });
		task_lock_release(&mover->lock);
	}
	cell_idle_end(call);
	mover->is_checking = false;
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct mover *mover = cell_container_of(timer, struct mover, timer);

	if (mover->is_checking) {
		check_within(mover, CHECK_SOON_S);
		return;
	}
	mover->is_checking = true;
	if (cell_spawn_task(mover->modes->context->call, check_task, mover) < 0) {
		mover->is_checking = false;
		check_within(mover, CHECK_SOON_S);
	}
}

/* ---- programs that want another mode ---- */

const struct move_order *mover_desired(const struct mover *mover, const char *store,
				       const char *name)
{
	for (unsigned age = 1; age <= DESIRED_MAX; age++) {
		const struct move_order *desired =
			mover->desired[(mover->n_desired - age) % DESIRED_MAX].order;

		if (desired && strcmp(desired->name, name) == 0 &&
		    (!*store || strcmp(desired->store, store) == 0))
			return desired;
	}
	return NULL;
}

void mover_note(struct mover *mover, const struct table_table *declaration)
{
	struct desired_mode *desired = &mover->desired[mover->n_desired++ % DESIRED_MAX];

	cell_arena_reset(&desired->arena);
	desired->order = plan_order_for(declaration, &desired->arena);
}

int mover_reconcile(struct mover *mover, struct cell_call *call,
		    const struct table_table *declaration, bool only_check)
{
	struct move_job job = { .mover = mover,
				.call = call,
				.order = plan_order_for(declaration, cell_arena(call)) };
	cell_cleanup(location_close) struct location to = { 0 };
	int r;

	if (!job.order)
		return no_memory(cell_error_slot(call), "a declaration");
	if (table_mode_of(declaration) == TABLE_LOCAL)
		return MOVER_REFUSE;
	r = modes_has(mover->modes, table_mode_of(declaration), call);
	if (r > 0 || (r == 0 && table_mode_of(declaration) == TABLE_GOSSIP)) {
		r = location_open(&to, mover->modes, call, job.order->to);
		if (r == 0)
			r = order_has_rows(&to, declaration->store, declaration->name);
	}
	if (r < 0)
		return r;
	if (r == 0)
		return MOVER_REFUSE;
	if (only_check)
		return 0;
	return mover_run(&job, order_yield);
}

/* ---- life ---- */

struct mover *mover_new(struct modes *modes)
{
	struct mover *mover = calloc(1, sizeof *mover);

	if (!mover)
		return NULL;
	mover->modes = modes;
	ev_timer_init(&mover->timer, on_timer, 0., 0.);
	for (size_t i = 0; i < DESIRED_MAX; i++)
		cell_arena_init(&mover->desired[i].arena, 0);
	return mover;
}

void mover_start(struct mover *mover)
{
	check_within(mover, 0.);
}

void mover_stop(struct mover *mover)
{
	if (!mover)
		return;
	if (ev_is_active(&mover->timer))
		ev_timer_stop(cell_loop_ev(mover->modes->context->call), &mover->timer);
	mover->is_stopped = true;
}

void mover_free(struct mover *mover)
{
	if (!mover)
		return;
	health_clear(&mover->modes->context->health, &mover->unfinished);
	health_clear(&mover->modes->context->health, &mover->aside);
	health_clear(&mover->modes->context->health, &mover->shadowed);
	health_clear(&mover->modes->context->health, &mover->stranded);
	health_clear(&mover->modes->context->health, &mover->renaming);
	health_clear(&mover->modes->context->health, &mover->renamed);
	health_clear(&mover->modes->context->health, &mover->traces);
	for (size_t i = 0; i < DESIRED_MAX; i++)
		cell_arena_deinit(&mover->desired[i].arena);
	free(mover);
}
