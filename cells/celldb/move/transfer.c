/*
 * Marks keep all others away from the tables in both depots, and say how far the move is:
 *
 *	1. the target gets ARRIVING, if it has no rows; the source gets LEAVING
 *	2. the tables are declared in the target, and their rows are copied
 *	3. part 0 of the target goes from ARRIVING to ARRIVED, or to FAILED: that decides
 *	4. the tables are dropped in the depot that has lost
 *	5. the source's marks go, and then the target's
 *
 * So no program sees both tables, or half of one. After a crash, steps 3 to 5 run from the
 * marks alone: a move that has not arrived has failed.
 */
#include "transfer.h"

#include "../peers.h"
#include "rows.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <replica.cell.h>
#include <sodium.h>

struct transfer {
	const struct depot *from, *to; /* without parts, if they are out of reach for good */
	struct cell_call *call;
	struct move_mark *marks;
	size_t n;
};

static const struct move_marking *marking(struct transfer *transfer,
					  struct move_marking *room,
					  enum move_mark_state state)
{
	for (size_t i = 0; i < transfer->n; i++)
		transfer->marks[i].state = state;
	room->marks = transfer->marks;
	room->n_marks = transfer->n;
	return room;
}

static const struct move_mark *mark_of(const struct move_marks *marks, uint64_t id)
{
	for (size_t i = 0; i < marks->n_marks; i++)
		if (marks->marks[i].id == id)
			return &marks->marks[i];
	return NULL;
}

/* ---- the end ---- */

/* Step 3. Returns 1 if the move has arrived, now or before; 0 if it has failed. */
static int decide(struct transfer *transfer, enum move_mark_state state)
{
	struct move_marks marks = { 0 };
	const struct move_mark *mark;
	int r = 0;

	if (transfer->to->n_parts)
		r = depot_ask(transfer->to, 0, OP_MARKING,
			      marking(transfer, &(struct move_marking){ 0 }, state), &marks);
	mark = r < 0 ? NULL : mark_of(&marks, transfer->marks->id);
	return r < 0 ? r : mark && mark->state == MOVE_MARK_STATE_ARRIVED;
}

/* A part without the mark may have rows of programs. */
static int drop_if_marked(const struct transfer *transfer, const struct depot *depot)
{
	for (uint32_t part = 0; part < depot->n_parts; part++) {
		struct move_marks marks;
		int r = depot_ask(depot, part, OP_MARKS, &(struct move_marks){ 0 }, &marks);

		if (r < 0 || !mark_of(&marks, transfer->marks->id))
			return r;
	}
	return depot->n_parts ? depot_drop(depot, transfer->marks, transfer->n) : 0;
}

static bool is_in_cluster(const struct depot *depot)
{
	return depot->mode == TABLE_RAFT || depot->mode == TABLE_SHARDED;
}

/* Then the source keeps a mark, or programs would make an empty table there. */
static bool goes_out_of_sight(const struct transfer *transfer)
{
	if (is_in_cluster(transfer->from))
		return !is_in_cluster(transfer->to);
	return transfer->from->mode == TABLE_LOCAL && transfer->to->mode < 0;
}

/* Steps 3 to 5. Returns as decide(). */
static int conclude(struct transfer *transfer, enum move_mark_state state)
{
	int has_arrived = decide(transfer, state), r;
	struct move_marking end = { .clear = has_arrived <= 0 ||
					     !goes_out_of_sight(transfer) };

	if (has_arrived < 0)
		return has_arrived;
	r = has_arrived ? drop_if_marked(transfer, transfer->from) : 0;
	r = r ? r : depot_mark(transfer->from, marking(transfer, &end, MOVE_MARK_STATE_GONE));
	if (r == 0 && !has_arrived)
		r = drop_if_marked(transfer, transfer->to);
	end.clear = true;
	r = r ? r : depot_mark(transfer->to, &end);
	if (r == 0)
		cell_log(CELL_LOG_INFO, "move", has_arrived ? "moved" : "move_undone",
			 "store=%s table=%s tables=%zu from=%s to=%s", transfer->marks->store,
			 transfer->marks->name, transfer->n, transfer->from->name,
			 transfer->to->name);
	return r < 0 ? r : has_arrived;
}

/* The depot NAME of the move of MARK. That of another node stays without parts. */
static int other_open(struct depot *ret, const struct depot *depot,
		      const struct move_mark *mark, const char *name)
{
	*ret = (struct depot){ .name = name, .mode = table_mode_by_name(name) };
	if (!is_in_cluster(ret) &&
	    strcmp(mark->node, peers_self(depot->celldb->context.peers)) != 0)
		return 0;
	return depot_open(ret, depot->celldb, depot->call, name);
}

static int settle(const struct depot *depot, const struct move_marks *all,
		  const struct move_mark *mark)
{
	cell_cleanup(depot_close) struct depot other = { 0 };
	bool is_source = mark->state == MOVE_MARK_STATE_LEAVING;
	struct transfer transfer = { is_source ? depot : &other, is_source ? &other : depot,
				     depot->call, NULL, 0 };
	int r = other_open(&other, depot, mark, is_source ? mark->to : mark->from);

	for (size_t i = 0; r == 0 && i < all->n_marks; i++) {
		struct move_mark *slot;

		if (all->marks[i].id != mark->id)
			continue;
		slot = array_push(cell_arena(depot->call), transfer.marks, transfer.n);
		if (!slot)
			return no_memory(cell_error_slot(depot->call), "the marks of tables");
		*slot = all->marks[i];
	}
	r = r ? r : conclude(&transfer, MOVE_MARK_STATE_FAILED);
	return r < 0 ? cell_wrap(cell_error_slot(depot->call), r,
				 "%s/%s is half-way from %s to %s", mark->store, mark->name,
				 mark->from, mark->to)
		     : 0;
}

int transfer_settle(const struct depot *depot, bool force, bool *ret_is_open)
{
	const char *self = peers_self(depot->celldb->context.peers);
	struct move_marks all = { 0 };
	int r = depot->n_parts
			? depot_ask(depot, 0, OP_MARKS, &(struct move_marks){ 0 }, &all)
			: 0;

	for (size_t i = 0; r == 0 && i < all.n_marks; i++) {
		const struct move_mark *mark = &all.marks[i];

		if (mark->state == MOVE_MARK_STATE_GONE ||
		    mark->state == MOVE_MARK_STATE_RESTORING ||
		    mark_of(&all, mark->id) != mark ||
		    (!force && strcmp(mark->node, self) != 0))
			continue;
		*ret_is_open = true;
		r = settle(depot, &all, mark);
	}
	return r;
}

/* ---- copying ---- */

static int counter_read(const struct depot *from, const struct table_table *told,
			uint32_t column, int64_t *ret)
{
	const struct table_table_ref ref = { told->store, told->name, 0 };
	const struct table_next_request in = { &ref, column, 1 };

	*ret = 1;
	for (uint32_t part = 0; part < from->n_parts; part++) {
		struct table_next_reply next;
		int r = depot_ask(from, part, OP_NEXT, &in, &next);

		if (r == CELL_RESOURCE_EXHAUSTED)
			next.first = INT64_MAX;
		else if (r < 0)
			return r;
		*ret = next.first > *ret ? next.first : *ret;
	}
	return 0;
}

int transfer_counters(const struct depot *from, const struct depot *to,
		      const struct table_table *ours, const struct table_table *theirs)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ours->n_columns * theirs->n_columns; i++) {
		const struct table_column *old = &ours->columns[i / theirs->n_columns];
		const struct table_column *new = &theirs->columns[i % theirs->n_columns];
		struct move_counter counter = { theirs->store, theirs->name, new->number, 0 };
		struct move_marks marks;

		if (!old->serial || !new->serial || strcmp(old->name, new->name) != 0)
			continue;
		r = counter_read(from, ours, old->number, &counter.next);
		r = r ? r
		      : depot_ask(to, 0, OP_MARKING,
				  &(struct move_marking){ .counters = &counter,
							  .n_counters = 1 },
				  &marks);
	}
	return r;
}

static int declare(const struct depot *to, const struct plan_table *group, size_t n)
{
	struct cell_arena *arena = cell_arena(to->call);
	struct macro_declared *all = cell_arena_calloc(arena, n, sizeof *all);
	const struct macro_provision_request in = { .declared = all, .n_declared = n };
	struct replica_altered altered;
	int r;

	for (size_t i = 0; i < n; i++) {
		struct cell_bytes body =
			message_encode(arena, &table_table_type, &group[i].after);

		if (!all || !body.at)
			return no_memory(cell_error_slot(to->call), "a declaration");
		all[i] = (struct macro_declared){ .ns = "db",
						  .body = body.at,
						  .n_body = body.len };
	}
	r = depot_ask(to, DEPOT_WHOLE, OP_ALTER, &in, &altered);
	return r == 0 && altered.status
		       ? cell_refuse(to->call, altered.status, "%s", altered.text)
		       : r;
}

/* Only the first sharded table fixes the number of shards. */
static int parts_check(const struct depot *to)
{
	struct depot now = *to;
	int r = to->mode == TABLE_SHARDED ? depot_open(&now, to->celldb, to->call, to->name)
					  : 0;

	return r == 0 && now.n_parts != to->n_parts
		       ? cell_refuse(to->call, CELL_ABORTED,
				     "the number of shards has changed")
		       : r;
}

/* Programs go on with a table that keeps its mode. Their versions and points must not recur.
 */
static int versions_pass(const struct transfer *transfer)
{
	struct move_marking floor = { 0 };

	for (uint32_t part = 0; part < transfer->from->n_parts; part++) {
		struct move_marks marks;
		int r = depot_ask(transfer->from, part, OP_MARKS, &(struct move_marks){ 0 },
				  &marks);

		if (r < 0)
			return r;
		if (marks.version >= floor.version)
			floor.version = marks.version + 1;
	}
	return depot_mark(transfer->to, &floor);
}

/* And older programs go on with older declarations. */
static int past_pass(const struct transfer *transfer, size_t i)
{
	const struct move_mark *mark = &transfer->marks[i];
	struct replica_past past;
	int r = depot_ask(transfer->from, 0, OP_PAST,
			  &(struct table_table_ref){ mark->store, mark->name, 0 }, &past);

	if (r < 0 || past.n_versions < 2)
		return r;
	return depot_mark(transfer->to, &(struct move_marking){ .marks = mark,
								.n_marks = 1,
								.past = past.versions,
								.n_past = past.n_versions });
}

/* Steps 1 and 2. */
static int carry(struct transfer *transfer, struct plan_table *group, enum table_mode mode)
{
	const struct depot *from = transfer->from, *to = transfer->to;
	bool keeps_mode = table_mode_of(group->told) == mode && is_in_cluster(to);
	struct move_marking room = { 0 };
	int r = depot_mark(to, marking(transfer, &room, MOVE_MARK_STATE_ARRIVING));

	r = r ? r : depot_mark(from, marking(transfer, &room, MOVE_MARK_STATE_LEAVING));
	/* Only now they hold still. */
	for (size_t i = 0; r == 0 && i < transfer->n; i++) {
		struct plan_table now = group[i];

		r = depot_table(from, transfer->marks[i].store, transfer->marks[i].name,
				&now);
		group[i].told = now.told;
		group[i].rows = now.rows;
	}
	r = r ? r
	      : plan_declare(group, transfer->n, mode, cell_arena(to->call),
			     cell_error_slot(to->call));
	r = r ? r : depot_drop(to, transfer->marks, transfer->n);
	if (r == 0 && keeps_mode)
		r = versions_pass(transfer);
	r = r ? r : declare(to, group, transfer->n);
	r = r ? r : parts_check(to);
	for (size_t i = 0; r == 0 && i < transfer->n; i++) {
		r = rows_copy(from, to, &group[i]);
		r = r ? r : transfer_counters(from, to, group[i].told, &group[i].after);
		if (r == 0 && keeps_mode)
			r = past_pass(transfer, i);
	}
	return r;
}

/* What can be refused without stopping any program. */
static int check(const struct depot *to, struct plan_table *group, size_t n,
		 enum table_mode mode)
{
	int r = plan_declare(group, n, mode, cell_arena(to->call), cell_error_slot(to->call));

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct plan_table theirs;

		r = depot_table(to, group[i].told->store, group[i].told->name, &theirs);
		if (r == 0 && theirs.rows)
			return cell_refuse(to->call, CELL_ALREADY_EXISTS,
					   "%s has rows of '%s' already", to->name,
					   theirs.told->name);
		r = r == CELL_NOT_FOUND ? 0 : r;
	}
	return r;
}

int transfer_run(const struct depot *from, const struct depot *to, struct plan_table *group,
		 size_t n, enum table_mode mode)
{
	struct cell_call *call = to->call;
	struct transfer transfer = {
		from, to, call,
		cell_arena_calloc(cell_arena(call), n, sizeof(struct move_mark)), n
	};
	struct cell_error why;
	uint64_t id;
	int r = transfer.marks ? check(to, group, n, mode)
			       : no_memory(cell_error_slot(call), "the marks of tables");

	if (r < 0)
		return r;
	randombytes_buf(&id, sizeof id);
	for (size_t i = 0; i < n; i++)
		transfer.marks[i] =
			(struct move_mark){ .store = group[i].told->store,
					    .name = group[i].told->name,
					    .id = id,
					    .node = peers_self(to->celldb->context.peers),
					    .from = from->name,
					    .to = to->name };
	r = carry(&transfer, group, mode);
	if (r == 0) {
		r = conclude(&transfer, MOVE_MARK_STATE_ARRIVED);
		return r ? (r < 0 ? r : 0)
			 : cell_refuse(call, CELL_ABORTED, "another node has ended the move");
	}
	why = *cell_error(call);
	(void)conclude(&transfer, MOVE_MARK_STATE_FAILED);
	return cell_refuse(call, r, "%s", why.text);
}
