#include "txn_origin.h"

#include <cell/bytes.h>
#include <cell/internal/array.h>
#include <cell/internal/table/trial_note.h>
#include <cell/stream.h>

static uint64_t position_of(const struct txn_write *write)
{
	return write ? write->number : 0;
}

static void sent_set(struct txn_origin *origin, const struct txn_write *write)
{
	origin->sent = write;
	cell_store_u64(origin->mark, position_of(write));
}

static struct query_origin told_of(const struct txn_origin *origin)
{
	return (struct query_origin){ .n_id = sizeof origin->id,
				      .id = origin->id,
				      .time_us = origin->time_us,
				      .position = position_of(origin->sent) };
}

struct query_origin *txn_origin_told(const struct txn_party *party, struct cell_arena *arena)
{
	struct query_origin *told = cell_arena_calloc(arena, 1, sizeof *told);

	if (told && party->origin)
		*told = told_of(party->origin);
	return told;
}

/* ---- begin and end ---- */

/* The hold ends at the transaction's deadline. Its first read may have a shorter one. */
static int hold_open(struct cell_call *call, const struct txn_party *party,
		     struct txn_origin *origin, const struct query_request *request)
{
	struct cell_stream *stream;

	origin->call = table_txn_call_to(&call->root->call, party);
	origin->call.deadline_ns = call_txn(call)->deadline_ns;
	stream = cell_stream_open(&origin->call, party->ref, &query_queries_methods[0],
				  request);
	if (!cell_stream_recv(stream))
		return cell_stream_end(stream, NULL)
			       ?: call_refuse(call, CELL_INTERNAL, "%s has opened no hold",
					      party->cell);
	origin->hold = stream;
	return 0;
}

static void hold_close(struct txn_origin *origin)
{
	struct cell_error *slot = &origin->call.root->error;
	const struct cell_error error = *slot;

	(void)cell_stream_end(cell_steal(&origin->hold), NULL);
	/* The hold has locks, and the program may not wait again for a long time. */
	runtime_flush(origin->call.root->rt);
	*slot = error;
}

int txn_origin_open(struct cell_call *call, struct txn_party *party,
		    const struct known_traits *traits)
{
	struct cell_arena *arena = &call->root->tables->arena;
	struct txn_origin *origin = cell_arena_calloc(arena, 1, sizeof *origin);
	uint8_t *mark = cell_arena_calloc(arena, 1, TRIAL_MARK_SIZE);
	const struct table_range_read range = { .n_mark = TRIAL_MARK_SIZE, .mark = mark };
	struct query_origin told;
	const struct query_request request = { .text = "", .origin = &told };
	int r;

	if (!origin || !mark)
		return table_txn_too_large(call);
	*origin = (struct txn_origin){ .time_us = traits->now_us, .mark = mark };
	told = told_of(origin);
	r = table_id_make(call, origin->id);
	if (r == 0 && traits->holds)
		r = table_scans_catch_up(call) ?: table_scans_note(call, party) ?: hold_open(call, party, origin, &request);
	if (r == 0)
		r = table_replay_note(call, party->ref, &request, &range);
	if (r < 0) {
		if (origin->hold)
			hold_close(origin);
		return r;
	}
	call_txn(call)->ranges->mark = mark;
	if (origin->hold)
		call_txn(call)->ranges->scan.limit = TRIAL_RANGE_HOLDS;
	party->origin = origin;
	return 0;
}

void txn_origins_close(struct txn *txn)
{
	for (const struct txn_party *party = txn->parties; party; party = party->next)
		if (txn_party_is_held(party))
			hold_close(party->origin);
}

void txn_origins_rewind(struct txn *txn, const struct txn_write *last)
{
	for (const struct txn_party *party = txn->parties; party; party = party->next) {
		if (!party->origin || position_of(party->origin->sent) <= position_of(last))
			continue;
		sent_set(party->origin, last);
		party->origin->is_in_step = false;
	}
}

/* ---- the writes of a hold ---- */

struct sending {
	struct cell_arena arena;
	struct query_origin told;
	struct table_commit_request joined;
	const struct txn_write *last;
};

/*
 * Choose the writes for one request, before END. It stops where a level begins, since the
 * hold can only go back to the start of a request.
 */
static int writes_choose(struct cell_call *call, const struct txn_party *party,
			 const struct txn_write *end, struct sending *it)
{
	const struct txn *txn = call_txn(call);
	const struct txn_write *sent = party->origin->sent;
	struct table_write *writes = NULL;
	uint64_t *levels = NULL, stop = UINT64_MAX;

	for (const struct txn_level *level = txn->level; level; level = level->outer) {
		if (!array_push(&it->arena, levels, it->told.n_levels))
			return table_txn_too_large(call);
		levels[it->told.n_levels - 1] = position_of(level->last);
		if (position_of(level->last) > position_of(sent))
			stop = position_of(level->last);
	}
	it->last = sent;
	it->joined.n_writes = 0;
	for (const struct txn_write *at = sent ? sent->next : txn->writes;
	     at && at != end && at->number <= stop; at = at->next) {
		it->last = at;
		if (at->row->table->party != party)
			continue;
		if (!array_push(&it->arena, writes, it->joined.n_writes))
			return table_txn_too_large(call);
		writes[it->joined.n_writes - 1] = txn_write_sent(at, at->row->table->number);
	}
	it->joined.writes = writes;
	it->told.levels = levels;
	it->told.from = position_of(sent);
	it->told.position = position_of(it->last);
	return 0;
}

static int writes_send(struct cell_call *call, struct txn_party *party, struct txn_gaps gaps,
		       struct sending *it)
{
	struct txn_origin *origin = party->origin;
	struct query_request request = { .text = "",
					 .origin = &it->told,
					 .joined = &it->joined };
	uint8_t id[TABLE_ID_BYTES] = { 0 };
	struct cell_stream *stream;
	int r;

	it->told = told_of(origin);
	it->told.leaves_out_own = gaps.has_own;
	if (origin->has_begun)
		r = table_txn_tables(call, party, &it->arena, &it->joined);
	else
		r = table_txn_request(call, party, &it->arena, &it->joined);
	if (r == 0)
		r = writes_choose(call, party, gaps.last, it);
	if (r < 0)
		return r;
	/* The hold begins in the transaction's turn, as a commit would. */
	if (call->root->tables->ticket)
		table_ticket_stamp(call->root->tables->ticket, id);
	it->joined.id = id;
	it->joined.n_id = sizeof id;
	request.n_tables = it->joined.n_tables;
	request.tables = it->joined.tables;
	origin->is_in_step = false;
	stream = cell_stream_open(call, party->ref, &query_queries_methods[0], &request);
	while (cell_stream_recv(stream))
		continue;
	r = cell_stream_end(stream, NULL);
	call_txn(call)->has_lost |= r == CELL_ABORTED;
	if (r < 0)
		return r;
	sent_set(origin, it->last);
	origin->is_in_step = origin->has_begun = true;
	if (call_txn(call)->frozen < it->told.position)
		call_txn(call)->frozen = it->told.position;
	return 0;
}

static bool lacks_writes(const struct txn *txn, const struct txn_origin *origin,
			 const struct txn_write *end)
{
	const struct txn_write *next = origin->sent ? origin->sent->next : txn->writes;

	return !origin->is_in_step || (next && next != end);
}

int txn_origin_write(struct cell_call *call, struct txn_party *party, struct txn_gaps gaps)
{
	int r = 0;

	while (r == 0 && lacks_writes(call_txn(call), party->origin, gaps.last)) {
		struct sending it = { 0 };

		r = table_scans_catch_up(call) ?: writes_send(call, party, gaps, &it);
		cell_arena_deinit(&it.arena);
	}
	return r;
}
