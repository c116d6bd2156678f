/*
 * Marks keep all others away from the tables in both locations, and say how far the move is:
 *
 *	1. the target gets ARRIVING, if it has no rows; the source gets LEAVING
 *	2. the tables are declared in the target, and their rows are copied
 *	3. part 0 of the target goes from ARRIVING to ARRIVED, or to FAILED: that decides
 *	4. the tables are dropped in the location that has lost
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
	const struct location *from,
		*to; /* without parts, if they are out of reach for good */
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
	struct move_marking room = { 0 };
	struct move_marks marks = { 0 };
	const struct move_mark *mark;
	int r;

	if (!transfer->to->n_parts)
		return 0;
	r = location_ask(transfer->to, 0, OP_MARKING, marking(transfer, &room, state),
			 &marks);
	if (r < 0)
		return r;
	mark = mark_of(&marks, transfer->marks->id);
	return mark && mark->state == MOVE_MARK_STATE_ARRIVED;
}

/* A part without the mark may have rows of programs. */
static int drop_if_marked(const struct transfer *transfer, const struct location *location)
{
	for (uint32_t part = 0; part < location->n_parts; part++) {
		struct move_marks marks;
		int r = location_ask(location, part, OP_MARKS, &(struct move_marks){ 0 },
				     &marks);

		if (r < 0 || !mark_of(&marks, transfer->marks->id))
			return r;
	}
	if (!location->n_parts)
		return 0;
	return location_drop(location, transfer->marks, transfer->n);
}

static bool is_in_cluster(const struct location *location)
{
	return location->mode == TABLE_RAFT || location->mode == TABLE_SHARDED;
}

/* Whether the source must keep a mark, so that programs make no empty table there. */
static bool goes_out_of_sight(const struct transfer *transfer)
{
	if (is_in_cluster(transfer->from))
		return !is_in_cluster(transfer->to);
	return transfer->from->mode == TABLE_LOCAL && location_is_folder(transfer->to);
}

/* Steps 4 and 5. */
static int clean_up(struct transfer *transfer, bool has_arrived)
{
	struct move_marking end = { .clear = !has_arrived || !goes_out_of_sight(transfer) };
	int r;

	if (has_arrived) {
		r = drop_if_marked(transfer, transfer->from);
		if (r)
			return r;
	}
	r = location_mark(transfer->from, marking(transfer, &end, MOVE_MARK_STATE_GONE));
	if (r)
		return r;
	if (!has_arrived) {
		r = drop_if_marked(transfer, transfer->to);
		if (r)
			return r;
	}
	end.clear = true;
	return location_mark(transfer->to, &end);
}

/* Steps 3 to 5. Returns as decide(). */
static int conclude(struct transfer *transfer, enum move_mark_state state)
{
	int has_arrived = decide(transfer, state);
	int r;

	if (has_arrived < 0)
		return has_arrived;
	r = clean_up(transfer, has_arrived);
	if (r < 0)
		return r;
	cell_log(CELL_LOG_INFO, "move", has_arrived ? "moved" : "move_undone",
		 "store=%s table=%s tables=%zu from=%s to=%s", transfer->marks->store,
		 transfer->marks->name, transfer->n, transfer->from->name,
		 transfer->to->name);
	return has_arrived;
}

/* Open NAME, the other end of MARK's move. If it is on another node, it gets no parts. */
static int other_open(struct location *ret, const struct location *location,
		      const struct move_mark *mark, const char *name)
{
	*ret = (struct location){ .name = name, .mode = table_mode_by_name(name) };
	if (!is_in_cluster(ret) &&
	    strcmp(mark->node, peers_self(location->modes->context->peers)) != 0)
		return 0;
	return location_open(ret, location->modes, location->call, name);
}

static int settle(const struct location *location, const struct move_marks *all,
		  const struct move_mark *mark)
{
	cell_cleanup(location_close) struct location other = { 0 };
	bool is_source = mark->state == MOVE_MARK_STATE_LEAVING;
	struct transfer transfer = { .from = is_source ? location : &other,
				     .to = is_source ? &other : location };
	int r = other_open(&other, location, mark, is_source ? mark->to : mark->from);

	for (size_t i = 0; r == 0 && i < all->n_marks; i++) {
		struct move_mark *slot;

		if (all->marks[i].id != mark->id)
			continue;
		slot = array_push(cell_arena(location->call), transfer.marks, transfer.n);
		if (!slot)
			return no_memory(cell_error_slot(location->call),
					 "the marks of tables");
		*slot = all->marks[i];
	}
	if (r == 0)
		r = conclude(&transfer, MOVE_MARK_STATE_FAILED);
	if (r < 0)
		return cell_wrap(cell_error_slot(location->call), r,
				 "%s/%s is half-way from %s to %s", mark->store, mark->name,
				 mark->from, mark->to);
	return 0;
}

int transfer_settle(const struct location *location, bool force, bool *ret_is_open)
{
	const char *self = peers_self(location->modes->context->peers);
	struct move_marks all = { 0 };
	int r;

	if (!location->n_parts)
		return 0;
	r = location_ask(location, 0, OP_MARKS, &(struct move_marks){ 0 }, &all);
	for (size_t i = 0; r == 0 && i < all.n_marks; i++) {
		const struct move_mark *mark = &all.marks[i];

		if (mark->state == MOVE_MARK_STATE_GONE ||
		    mark->state == MOVE_MARK_STATE_RESTORING ||
		    mark_of(&all, mark->id) != mark ||
		    (!force && strcmp(mark->node, self) != 0))
			continue;
		*ret_is_open = true;
		r = settle(location, &all, mark);
	}
	return r;
}

/* ---- copying ---- */

static int counter_read(const struct location *from, const struct table_table *declaration,
			uint32_t column, int64_t *ret)
{
	const struct table_table_ref ref = { .store = declaration->store,
					     .name = declaration->name };
	const struct table_next_request in = { .table = &ref, .column = column, .n = 1 };

	*ret = 1;
	for (uint32_t part = 0; part < location_parts_of(from, declaration); part++) {
		struct table_next_reply next;
		int r = location_ask(from, part, OP_NEXT, &in, &next);

		if (r == CELL_RESOURCE_EXHAUSTED)
			next.first = INT64_MAX;
		else if (r < 0)
			return r;
		if (next.first > *ret)
			*ret = next.first;
	}
	return 0;
}

/* Raise the counter of the column NUMBER of THEIRS to NEXT. */
static int counter_write(const struct location *to, const struct table_table *theirs,
			 uint32_t number, int64_t next)
{
	const struct move_counter counter = {
		.store = theirs->store, .name = theirs->name, .column = number, .next = next
	};
	const struct move_marking in = { .counters = &counter, .n_counters = 1 };
	struct move_marks marks;

	return location_ask(to, 0, OP_MARKING, &in, &marks);
}

static const struct table_column *serial_column_named(const struct table_table *table,
						      const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].serial && strcmp(table->columns[i].name, name) == 0)
			return &table->columns[i];
	return NULL;
}

int transfer_counters(const struct location *from, const struct location *to,
		      const struct table_table *ours, const struct table_table *theirs)
{
	for (size_t i = 0; i < ours->n_columns; i++) {
		const struct table_column *old = &ours->columns[i];
		const struct table_column *new = serial_column_named(theirs, old->name);
		int64_t next;
		int r;

		if (!old->serial || !new)
			continue;
		r = counter_read(from, ours, old->number, &next);
		if (r)
			return r;
		r = counter_write(to, theirs, new->number, next);
		if (r)
			return r;
	}
	return 0;
}

static int declare(const struct location *to, const struct plan_table *group, size_t n)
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
	r = location_ask(to, LOCATION_WHOLE, OP_ALTER, &in, &altered);
	if (r == 0 && altered.status)
		return cell_refuse(to->call, altered.status, "%s", altered.text);
	return r;
}

/* Only the first sharded table fixes the number of shards. */
static int parts_check(const struct location *to)
{
	struct location now;
	int r;

	if (to->mode != TABLE_SHARDED)
		return 0;
	r = location_open(&now, to->modes, to->call, to->name);
	if (r || now.n_parts == to->n_parts)
		return r;
	return cell_refuse(to->call, CELL_ABORTED, "the number of shards has changed");
}

/* Programs go on using a table that keeps its mode, so its versions must not repeat. */
static int versions_pass(const struct transfer *transfer)
{
	struct move_marking floor = { 0 };

	for (uint32_t part = 0; part < transfer->from->n_parts; part++) {
		struct move_marks marks;
		int r = location_ask(transfer->from, part, OP_MARKS,
				     &(struct move_marks){ 0 }, &marks);

		if (r < 0)
			return r;
		if (marks.version >= floor.version)
			floor.version = marks.version + 1;
	}
	return location_mark(transfer->to, &floor);
}

/* Copy the table's earlier declarations, which older programs still use. */
static int past_pass(const struct transfer *transfer, size_t i)
{
	const struct move_mark *mark = &transfer->marks[i];
	struct replica_past past;
	int r = location_ask(transfer->from, 0, OP_PAST,
			     &(struct table_table_ref){ .store = mark->store,
							.name = mark->name },
			     &past);

	if (r < 0 || past.n_versions < 2)
		return r;
	return location_mark(transfer->to,
			     &(struct move_marking){ .marks = mark,
						     .n_marks = 1,
						     .past = past.versions,
						     .n_past = past.n_versions });
}

/* Step 1. Then the tables no longer change, so GROUP is read again. */
static int freeze(struct transfer *transfer, struct plan_table *group)
{
	struct move_marking room = { 0 };
	int r = location_mark(transfer->to,
			      marking(transfer, &room, MOVE_MARK_STATE_ARRIVING));

	if (r)
		return r;
	r = location_mark(transfer->from, marking(transfer, &room, MOVE_MARK_STATE_LEAVING));
	if (r)
		return r;
	for (size_t i = 0; i < transfer->n; i++) {
		const struct move_mark *mark = &transfer->marks[i];
		struct plan_table now;

		r = location_table(transfer->from, mark->store, mark->name, &now);
		if (r)
			return r;
		group[i].declaration = now.declaration;
		group[i].rows = now.rows;
	}
	return 0;
}

/* Steps 1 and 2. */
static int freeze_and_copy(struct transfer *transfer, struct plan_table *group,
			   enum table_mode mode)
{
	const struct location *from = transfer->from, *to = transfer->to;
	bool keeps_mode = table_mode_of(group->declaration) == mode && is_in_cluster(to);
	int r = freeze(transfer, group);

	if (r)
		return r;
	r = plan_declare(group, transfer->n, mode, cell_arena(to->call),
			 cell_error_slot(to->call));
	if (r)
		return r;
	r = location_drop(to, transfer->marks, transfer->n);
	if (r == 0 && keeps_mode)
		r = versions_pass(transfer);
	if (r)
		return r;
	r = declare(to, group, transfer->n);
	if (r)
		return r;
	r = parts_check(to);
	if (r)
		return r;
	for (size_t i = 0; i < transfer->n; i++) {
		r = rows_copy(from, to, &group[i]);
		if (r)
			return r;
		r = transfer_counters(from, to, group[i].declaration, &group[i].after);
		if (r == 0 && keeps_mode)
			r = past_pass(transfer, i);
		if (r)
			return r;
	}
	return 0;
}

/* The checks that need no marks, and so stop no program. */
static int check(const struct location *to, struct plan_table *group, size_t n,
		 enum table_mode mode)
{
	int r = plan_declare(group, n, mode, cell_arena(to->call), cell_error_slot(to->call));

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct plan_table theirs;

		r = location_table(to, group[i].declaration->store,
				   group[i].declaration->name, &theirs);
		if (r == 0 && theirs.rows)
			return cell_refuse(to->call, CELL_ALREADY_EXISTS,
					   "%s has rows of '%s' already", to->name,
					   theirs.declaration->name);
		if (r == CELL_NOT_FOUND)
			r = 0;
	}
	return r;
}

int transfer_run(const struct location *from, const struct location *to,
		 struct plan_table *group, size_t n, enum table_mode mode)
{
	struct cell_call *call = to->call;
	struct transfer transfer = { .from = from, .to = to, .n = n };
	struct cell_error why;
	uint64_t id;
	int r;

	transfer.marks = cell_arena_calloc(cell_arena(call), n, sizeof *transfer.marks);
	if (!transfer.marks)
		return no_memory(cell_error_slot(call), "the marks of tables");
	r = check(to, group, n, mode);
	if (r < 0)
		return r;
	randombytes_buf(&id, sizeof id);
	for (size_t i = 0; i < n; i++)
		transfer.marks[i] =
			(struct move_mark){ .store = group[i].declaration->store,
					    .name = group[i].declaration->name,
					    .id = id,
					    .node = peers_self(to->modes->context->peers),
					    .from = from->name,
					    .to = to->name };
	r = freeze_and_copy(&transfer, group, mode);
	if (r) {
		why = *cell_error(call);
		(void)conclude(&transfer, MOVE_MARK_STATE_FAILED);
		return cell_refuse(call, r, "%s", why.text);
	}
	r = conclude(&transfer, MOVE_MARK_STATE_ARRIVED);
	if (r < 0)
		return r;
	if (r == 0)
		return cell_refuse(call, CELL_ABORTED, "another node has ended the move");
	return 0;
}
