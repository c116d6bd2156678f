/* What an order of `cell db replicate` means: which tables go from where to where. */
#include "inside.h"

#include "../peers.h"
#include "rows.h"
#include "transfer.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

static int report(struct move_job *job, const struct plan_table *table, const char *location)
{
	const struct move_moved moved = { .store = table->declaration->store,
					  .name = table->declaration->name,
					  .place = location,
					  .rows = table->rows,
					  .notes = table->notes,
					  .n_notes = table->n_notes };
	struct move_moved *slot = array_push(job->arena, job->moved, job->n_moved);

	if (!slot)
		return no_memory(cell_error_slot(job->call), "a list of tables");
	return message_copy(job->arena, &move_moved_type, &moved, slot,
			    cell_error_slot(job->call));
}

static int report_all(struct move_job *job, const struct plan_table *tables, size_t n,
		      const char *location)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = report(job, &tables[i], location);
	return r;
}

/* ---- groups ---- */

/* DECLARATION, and the tables of FROM that go with it. */
static int group_find(const struct location *from, const struct table_table *declaration,
		      struct plan_table **ret, size_t *ret_n)
{
	int r = location_tables(from, declaration->store, ret, ret_n);

	if (r)
		return r;
	for (size_t i = 0; i < *ret_n; i++)
		if (strcmp((*ret)[i].declaration->name, declaration->name) == 0) {
			*ret_n = plan_group(*ret, *ret_n, i);
			return 0;
		}
	return cell_refuse(from->call, CELL_NOT_FOUND, "no table '%s'", declaration->name);
}

static int group_drop(const struct location *from, const struct plan_table *group, size_t n)
{
	struct move_mark *names = cell_arena_calloc(cell_arena(from->call), n, sizeof *names);

	if (!names)
		return no_memory(cell_error_slot(from->call), "a list of tables");
	for (size_t i = 0; i < n; i++)
		names[i] = (struct move_mark){ .store = group[i].declaration->store,
					       .name = group[i].declaration->name };
	return location_drop(from, names, n);
}

/*
 * The order's options are for its own table. The others take those that they had before a
 * rename, or that programs have asked for.
 */
static void desired_assign(struct move_job *job, struct plan_table *group, size_t n,
			   const char *mode)
{
	const struct move_order *order = job->order;
	struct move_rename rename;

	if (rename_load(job->mover, job->call, &rename) < 0)
		rename.n_tables = 0;
	for (struct plan_table *table = group; table < group + n; table++) {
		const struct move_order *desired = rename_order(&rename, table->declaration);

		if (!desired)
			desired = mover_desired(job->mover, table->declaration->store,
						table->declaration->name);
		if (order && strcmp(order->name, table->declaration->name) == 0 &&
		    (*order->key || *order->regions || *order->home || order->n_merges))
			table->desired = order;
		else if (desired && strcmp(desired->to, mode) == 0)
			table->desired = message_clone(cell_arena(job->call),
						       &move_order_type, desired);
		table->is_loose = table->desired != order;
	}
}

static int gossip_has_rows(struct modes *modes, struct cell_call *call, const char *store,
			   const char *name)
{
	const struct move_order count = { .action = MOVE_ORDER_ACTION_COUNT,
					  .store = store,
					  .name = name };
	const char *const *nodes;
	size_t n = 0;
	int r = peers_list(modes->context->peers, call, &nodes, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct move_outcome outcome;
		struct cell_call *to;

		if (peers_to(modes->context->peers, cell_within_ms(call, LOCATION_ASK_MS),
			     nodes[i], &to) == 0 &&
		    move_mover_replicate(to, &count, &outcome) == 0)
			r = outcome.n_tables && outcome.tables->rows;
	}
	return r;
}

int order_has_rows(const struct location *to, const char *store, const char *name)
{
	struct plan_table table = { 0 };
	int r = location_table(to, store, name, &table);

	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	if (table.rows || to->mode != TABLE_GOSSIP)
		return table.rows > 0;
	return gossip_has_rows(to->modes, to->call, store, name);
}

/* A table loses rules only on request, or if a program has declared it in MODE. */
static int losses_check(struct move_job *job, struct plan_table *group, size_t n,
			enum table_mode mode)
{
	struct cell_call *call = job->call;
	struct strbuf lost = { .arena = cell_arena(call) };
	int r = plan_declare(group, n, mode, cell_arena(call), cell_error_slot(call));

	for (const struct plan_table *table = group; r == 0 && table < group + n; table++) {
		const struct move_order *desired =
			mover_desired(job->mover, table->declaration->store,
				      table->declaration->name);

		if (desired && table_mode_by_name(desired->to) == (int)mode)
			continue;
		for (size_t i = 0; i < table->n_notes; i++)
			strbuf_put(&lost, "%s%s loses %s", lost.len ? "; " : "",
				   table->declaration->name, table->notes[i]);
	}
	if (lost.failed)
		return no_memory(cell_error_slot(call), "a list of rules");
	if (r || !lost.len)
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this move needs --drop-rules, since %s", lost.text);
}

/* CELL_ALREADY_EXISTS: MODE has rows of one of the tables. */
static int group_move(struct move_job *job, const struct location *from,
		      struct plan_table *group, size_t n, enum table_mode mode)
{
	cell_cleanup(location_close) struct location to = { 0 };
	int r = location_open(&to, from->modes, from->call, table_mode_name(mode));

	for (size_t i = 0; r == 0 && i < n; i++) {
		r = order_has_rows(&to, group[i].declaration->store,
				   group[i].declaration->name);
		if (r > 0)
			return cell_refuse(from->call, CELL_ALREADY_EXISTS,
					   "the %s table '%s' has rows already", to.name,
					   group[i].declaration->name);
	}
	desired_assign(job, group, n, to.name);
	if (r == 0 && job->order && !job->order->drops_rules)
		r = losses_check(job, group, n, mode);
	if (r == 0)
		r = plan_declare(group, n, mode, cell_arena(job->call),
				 cell_error_slot(job->call));
	for (size_t i = 0; r == 0 && i < n; i++)
		r = rows_make_homes(from, &to, group[i].declaration, &group[i].after);
	if (r)
		return r;
	r = transfer_run(from, &to, group, n, mode);
	if (r)
		return r;
	return report_all(job, group, n, to.name);
}

static bool are_empty(const struct plan_table *group, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (group[i].rows)
			return false;
	return true;
}

/* ---- where a table is ---- */

/* Find the first mode, except SKIPPED (-1 = none), that has the table. Own modes go first. */
static int home_find(struct location *ret, struct move_job *job, const char *store,
		     const char *name, int skipped, struct plan_table *ret_table)
{
	static const enum table_mode search_order[] = { TABLE_LOCAL, TABLE_GOSSIP, TABLE_RAFT,
							TABLE_SHARDED };
	struct modes *modes = job->mover->modes;

	for (size_t i = 0; i < TABLE_MODES; i++) {
		int r;

		if ((int)search_order[i] == skipped)
			continue;
		r = modes_has(modes, search_order[i], job->call);
		if (r == 0)
			continue;
		if (r > 0)
			r = location_open(ret, modes, job->call,
					  table_mode_name(search_order[i]));
		if (r == 0)
			r = location_table(ret, store, name, ret_table);
		if (r != CELL_NOT_FOUND)
			return r;
	}
	return cell_refuse(job->call, CELL_NOT_FOUND,
			   "no table '%s'%s%s (see: cell db tables)", name,
			   *store ? " in store " : "", store);
}

static bool is_own(const struct location *location)
{
	return location->mode == TABLE_LOCAL || location->mode == TABLE_GOSSIP;
}

/* ---- folders ---- */

int order_folder_open(struct location *ret, struct mover *mover, struct cell_call *call,
		      const char *name)
{
	const char **names;
	bool has_marks;
	size_t n = 0;
	int r = mover_folders(mover, call, &names, &n);

	if (r == 0 && !strings_have(names, n, name))
		r = cell_refuse(call, CELL_NOT_FOUND,
				"no folder '%.60s' (see: cell db replicate)", name);
	if (r)
		return r;
	r = location_open(ret, mover->modes, call, name);
	if (r)
		return r;
	return transfer_settle(ret, true, &has_marks);
}

/* The tables of JOB from FIRST on are those of FOLDER. */
static void copy_describe(struct move_job *job, const struct location *folder, size_t first)
{
	const int kind = location_compare(folder);

	for (size_t i = first; i < job->n_moved; i++) {
		job->moved[i].is_old_copy = kind == LOCATION_OLD_COPY;
		job->moved[i].is_diverged = kind == LOCATION_DIVERGED_COPY;
	}
}

int order_list(struct move_job *job)
{
	const char **names;
	size_t n = 0;
	int r = mover_folders(job->mover, job->call, &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		cell_cleanup(location_close) struct location folder = { 0 };
		struct plan_table *tables;
		size_t n_tables = 0, first = job->n_moved;

		r = order_folder_open(&folder, job->mover, job->call, names[i]);
		if (r == 0)
			r = location_tables(&folder, "", &tables, &n_tables);
		if (location_is_damaged_copy(&folder, r)) {
			r = mover_warn(job, cell_arena_printf(job->arena, DAMAGED_COPY,
							      names[i], names[i]));
			continue;
		}
		if (r < 0)
			return cell_wrap(
				cell_error_slot(job->call), r,
				"cannot read %s (to drop it: cell db replicate --from %s --drop)",
				names[i], names[i]);
		r = report_all(job, tables, n_tables, names[i]);
		if (r == 0)
			copy_describe(job, &folder, first);
	}
	return r;
}

static int table_add(struct move_job *job, const struct location *from,
		     struct plan_table *table, struct rows_tally *ret)
{
	const struct table_table *declaration = table->declaration;
	cell_cleanup(location_close) struct location to = { 0 };
	struct plan_table theirs;
	int r = home_find(&to, job, declaration->store, declaration->name, -1, &theirs);

	if (r == CELL_NOT_FOUND)
		return cell_refuse(
			job->call, CELL_FAILED_PRECONDITION,
			"this node has no table '%s' to add to: start its program here first",
			declaration->name);
	if (r)
		return r;
	r = rows_make_homes(from, &to, declaration, theirs.declaration);
	if (r)
		return r;
	r = rows_add(from, &to, declaration, theirs.declaration, ret);
	if (r)
		return r;
	r = transfer_counters(from, &to, declaration, theirs.declaration);
	if (r)
		return r;
	return report(job,
		      &(struct plan_table){ .declaration = declaration, .rows = ret->added },
		      to.name);
}

/* Stop at the first conflict: children of that row would get another parent. */
static int group_add(struct move_job *job, const struct location *from,
		     struct plan_table *group, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct rows_tally tally;
		int r = table_add(job, from, &group[i], &tally);

		if (r < 0)
			return r;
		if (tally.left)
			return cell_refuse(job->call, CELL_ALREADY_EXISTS,
					   "%s: %" PRIu64 " added, %" PRIu64
					   " in conflict: %s",
					   group[i].declaration->name, tally.added,
					   tally.left, tally.why_left.text);
	}
	return group_drop(from, group, n);
}

/*
 * The cluster has refused a lone node's table. Its rows may go aside only if the cluster has
 * a table of that name. Else programs would make an empty one, so the move is tried again.
 */
static int refusal_judge(struct move_job *job, const struct table_table *declaration)
{
	struct cell_error refusal = *cell_error(job->call);
	cell_cleanup(location_close) struct location home = { 0 };
	struct plan_table theirs;

	if (home_find(&home, job, declaration->store, declaration->name, -1, &theirs) < 0)
		refusal.code = CELL_UNAVAILABLE;
	/* Its region may lack a member for long, so the other tables go first. */
	if (refusal.code == CELL_UNAVAILABLE && table_home_column(declaration)) {
		(void)cell_fail(&job->unmoved, refusal.code, "%s/%s waits: %s",
				declaration->store, declaration->name, refusal.text);
		return 0;
	}
	*cell_error_slot(job->call) = refusal;
	return refusal.code;
}

/*
 * The mode for the table DECLARATION, which leaves a folder: the one that has such a table
 * now, else the one that the order names, else the one that it had. CELL_ALREADY_EXISTS, with
 * the mode set, if the table there must stay.
 */
static int return_mode_choose(struct move_job *job, const struct table_table *declaration,
			      int *ret_mode)
{
	cell_cleanup(location_close) struct location home = { 0 };
	struct plan_table theirs;
	int r;

	*ret_mode = (int)table_mode_of(declaration);
	if (!job->order)
		return 0;
	r = home_find(&home, job, declaration->store, declaration->name, -1, &theirs);
	if (r == CELL_NOT_FOUND) {
		if (*job->order->to)
			*ret_mode = table_mode_by_name(job->order->to);
		return 0;
	}
	if (r)
		return r;
	*ret_mode = home.mode;
	/* The table that programs use keeps its declaration. */
	if (theirs.rows || home.mode != (int)table_mode_of(declaration))
		return CELL_ALREADY_EXISTS;
	return 0;
}

/* Move a group from a folder back to a mode. */
static int group_return(struct move_job *job, const struct location *from,
			struct plan_table *group, size_t n)
{
	const struct move_order *order = job->order;
	int mode;
	int r = return_mode_choose(job, group->declaration, &mode);

	if (r == 0)
		r = group_move(job, from, group, n, (enum table_mode)mode);
	if (r == CELL_FAILED_PRECONDITION && !order)
		return refusal_judge(job, group->declaration);
	if (r != CELL_ALREADY_EXISTS)
		return r;
	if (are_empty(group, n))
		return group_drop(from, group, n);
	if (order && order->action == MOVE_ORDER_ACTION_ADD)
		return group_add(job, from, group, n);
	return cell_refuse(job->call, r,
			   "the %s table '%s' is in use; --add adds the rows that it lacks",
			   table_mode_name((enum table_mode)mode), group->declaration->name);
}

int order_empty(struct move_job *job, const struct location *from)
{
	struct cell_error first = { 0 };
	struct plan_table *tables;
	size_t n = 0, size;
	int r = location_tables(from, "", &tables, &n);

	if (r)
		return r;
	for (size_t at = 0; at < n; at += size) {
		size = plan_group(tables + at, n - at, 0);
		r = group_return(job, from, tables + at, size);
		if (r == 0)
			continue;
		if (r != CELL_ALREADY_EXISTS && r != CELL_FAILED_PRECONDITION &&
		    r != CELL_INVALID_ARGUMENT)
			return r;
		cell_log(CELL_LOG_WARN, "move", "rows_stay",
			 "folder=%s table=%s reason=\"%s\"", from->name,
			 tables[at].declaration->name, cell_error(job->call)->text);
		if (!first.code)
			first = *cell_error(job->call);
	}
	if (first.code && job->order)
		return cell_refuse(job->call, first.code, "%s", first.text);
	return 0;
}

/* Drop the order's table from the folder FROM, or move it back with its group. */
static int folder_table_order(struct move_job *job, const struct location *from)
{
	const struct move_order *order = job->order;
	struct plan_table table, *group;
	size_t n = 0;
	int r = location_table(from, order->store, order->name, &table);

	if (r)
		return r;
	if (order->action == MOVE_ORDER_ACTION_DROP)
		return group_drop(from, &table, 1);
	r = group_find(from, table.declaration, &group, &n);
	if (r)
		return r;
	return group_return(job, from, group, n);
}

static int folder_order(struct move_job *job, const char *name)
{
	const struct move_order *order = job->order;
	cell_cleanup(location_close) struct location from = { 0 };
	int r = order_folder_open(&from, job->mover, job->call, name);

	/* A damaged folder can be dropped, too. */
	if (order->action == MOVE_ORDER_ACTION_DROP && !*order->name && from.name)
		return location_remove(&from, true);
	if (r)
		return r;
	r = location_resolve(&from);
	if (r == 0 && from.map.n_homes && order->action != MOVE_ORDER_ACTION_DROP)
		r = mover_pass_shards(&from);
	if (r)
		return r;
	if (*order->name)
		r = folder_table_order(job, &from);
	else
		r = order_empty(job, &from);
	if (r == 0 && order->action != MOVE_ORDER_ACTION_DROP)
		r = mover_finish_homes(&from);
	if (r)
		return r;
	return location_remove(&from, false);
}

/* ---- modes ---- */

/* *RET_FOLDER is where the rows are then; NULL if there were none. */
static int group_set_aside(struct move_job *job, const struct location *from,
			   struct plan_table *group, size_t n, const char **ret_folder)
{
	cell_cleanup(location_close) struct location to = { 0 };
	int r = location_create(&to, from);

	*ret_folder = NULL;
	if (r)
		return r;
	for (size_t i = 0; i < n; i++)
		group[i].desired = NULL;
	r = transfer_run(from, &to, group, n, TABLE_LOCAL);
	if (r < 0)
		return r;
	if (are_empty(group, n))
		return location_remove(&to, true);
	*ret_folder = to.name;
	cell_log(CELL_LOG_WARN, "move", "rows_set_aside", "store=%s table=%s folder=%s",
		 group->declaration->store, group->declaration->name, to.name);
	return report_all(job, group, n, to.name);
}

int order_yield(struct move_job *job)
{
	const struct move_order *order = job->order;
	cell_cleanup(location_close) struct location from = { 0 };
	struct plan_table table, *group;
	const char *folder;
	size_t n = 0;
	int r = mover_settle(job->mover, job->call, false);

	if (r == 0)
		r = home_find(&from, job, order->store, order->name,
			      table_mode_by_name(order->to), &table);
	if (r == CELL_NOT_FOUND)
		return 0;
	if (r < 0)
		return r;
	if (!is_own(&from))
		return MOVER_REFUSE;
	r = group_find(&from, table.declaration, &group, &n);
	if (r)
		return r;
	return group_set_aside(job, &from, group, n, &folder);
}

/* The table has left the cluster for one node. With --force, programs may make it anew. */
static int tombstone_remove(const struct location *location, const struct move_order *order)
{
	struct move_marks all = { 0 };
	int r = location_ask(location, 0, OP_MARKS, &(struct move_marks){ 0 }, &all);

	for (const struct move_mark *mark = all.marks;
	     r == 0 && mark < all.marks + all.n_marks; mark++)
		if (strcmp(mark->name, order->name) == 0 &&
		    (!*order->store || strcmp(mark->store, order->store) == 0))
			return location_mark(location,
					     &(struct move_marking){ .marks = mark,
								     .n_marks = 1,
								     .clear = true });
	return r;
}

/* Whether ORDER asks for a shard key or a merge that CURRENT lacks. */
static bool changes_options(const struct move_order *order, const struct move_order *current)
{
	for (size_t i = 0; i < order->n_merges; i++)
		if (!strings_have(current->merges, current->n_merges, order->merges[i]))
			return true;
	return *order->key && strcmp(order->key, current->key) != 0;
}

/* The table is in MODE already, or nowhere. */
static int table_stay(struct move_job *job, const char *mode)
{
	const struct move_order *order = job->order, *current;
	cell_cleanup(location_close) struct location home = { 0 };
	struct plan_table table;
	int r = home_find(&home, job, order->store, order->name, -1, &table);

	if (r == CELL_NOT_FOUND && order->force) {
		r = location_open(&home, job->mover->modes, job->call, mode);
		if (r)
			return r;
		return tombstone_remove(&home, order);
	}
	if (r < 0)
		return r;
	current = plan_order_for(table.declaration, cell_arena(job->call));
	if (!current)
		return no_memory(cell_error_slot(job->call), "a declaration");
	if (*order->home && strcmp(order->home, current->home) != 0)
		return cell_refuse(
			job->call, CELL_FAILED_PRECONDITION,
			"'%s' is sharded already; to give it a home, move it --to raft first",
			table.declaration->name);
	if (changes_options(order, current))
		return cell_refuse(
			job->call, CELL_FAILED_PRECONDITION,
			"'%s' is %s already; to change its %s, move it --to local first",
			table.declaration->name, mode, *order->key ? "shard key" : "merges");
	return report(job, &table, mode);
}

/* Without --to: the mode that other nodes have, or that a program wants for a local table. */
static int mode_choose(struct move_job *job, const char **ret)
{
	const struct move_order *order = job->order, *desired;
	cell_cleanup(location_close) struct location home = { 0 }, other = { 0 };
	struct plan_table table, theirs;
	int r = home_find(&home, job, order->store, order->name, -1, &table);

	if (r < 0)
		return r;
	r = home_find(&other, job, table.declaration->store, order->name, home.mode, &theirs);
	*ret = other.name;
	if (r != CELL_NOT_FOUND)
		return r;
	desired = mover_desired(job->mover, table.declaration->store, order->name);
	if (!desired || home.mode != TABLE_LOCAL ||
	    table_mode_by_name(desired->to) == TABLE_LOCAL)
		return cell_refuse(job->call, CELL_INVALID_ARGUMENT,
				   "'%s' is %s; name its new mode with --to", order->name,
				   home.name);
	*ret = table_mode_name((enum table_mode)table_mode_by_name(desired->to));
	return 0;
}

int order_carry_out(struct move_job *job)
{
	const struct move_order *order = job->order;
	cell_cleanup(location_close) struct location from = { 0 };
	const char *to = order->to, *folder = NULL;
	struct plan_table table, *group;
	size_t n = 0;
	int r = mover_settle(job->mover, job->call, order->force);
	int mode;

	if (strchr(order->from, '/') && (r == 0 || order->action == MOVE_ORDER_ACTION_DROP))
		return folder_order(job, order->from);
	if (r == 0 && !*to)
		r = mode_choose(job, &to);
	if (r < 0)
		return r;
	mode = table_mode_by_name(to);
	r = home_find(&from, job, order->store, order->name, mode, &table);
	if (r == CELL_NOT_FOUND)
		return table_stay(job, to);
	if (r < 0)
		return r;
	r = group_find(&from, table.declaration, &group, &n);
	if (r == 0)
		r = group_move(job, &from, group, n, (enum table_mode)mode);
	if (r != CELL_ALREADY_EXISTS || !is_own(&from) || mode == TABLE_LOCAL)
		return r;
	r = group_set_aside(job, &from, group, n, &folder);
	if (r < 0 || !folder || order->action != MOVE_ORDER_ACTION_ADD)
		return r;
	job->n_moved = 0;
	return folder_order(job, folder);
}
