/* Transactions over several cells: what is promised, and what became of it. */
#include "inside.h"

#include "reply.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <string.h>

/* A cell's name. */
#define ENGINE_COORDINATOR_MAX 63

static int prepared_before(struct engine *engine, const struct participant *participant,
			   const uint8_t *txn, struct table_prepared *out,
			   struct cell_arena *arena, struct cell_error *err)
{
	struct cell_store_bytes reply;
	int r = reply_take(engine->seal, txn, participant->record.reply, &reply, arena, err);

	if (r < 0)
		return r;
	return table_prepared_type.decode(out, reply.at, reply.len, 0, arena, err);
}

static int prepared_write(struct engine *engine, const struct table_prepare_request *in,
			  const struct commit *commit, struct record_prepared *record,
			  const struct table_prepared *out, struct cell_arena *arena,
			  struct cell_error *err)
{
	struct cell_bytes reply = message_encode(arena, &table_prepared_type, out);
	const struct draft *draft = &commit->draft;
	struct cell_store_bytes bytes;
	struct layout_key key;
	int r;

	if (!reply.at)
		return no_memory(err, "a prepared transaction");
	record->coordinator = in->coordinator;
	record->at_us = (uint64_t)engine->now_us;
	record->reply = (struct cell_store_bytes){ reply.at, reply.len };
	r = reply_keep(reply_needs_seal(commit), engine->seal, in->txn, record->reply,
		       &record->reply, arena, err);
	if (r < 0)
		return r;
	record->locks = draft->locks.items;
	record->n_locks = draft->locks.n;
	record->ranges = draft->ranges;
	record->n_ranges = draft->n_ranges;
	bytes = record_prepared_encode(record, arena);
	if (!bytes.at)
		return no_memory(err, "a prepared transaction");
	r = participants_add(engine->participants, in->txn, bytes, err);
	if (r < 0)
		return r;
	engine->has_prepared = engine->is_dirty = engine->grows = true;
	layout_prepared(&key, in->txn);
	return cell_store_put(&engine->txn, layout_bytes(&key), bytes, err);
}

int engine_promise(struct engine *engine, const struct catalog_peer *peer,
		   const struct table_prepare_request *in, const struct promise *promise,
		   struct table_prepared *out, struct cell_arena *arena,
		   struct cell_error *err)
{
	struct draft_moment moment = engine_moment(engine);
	struct record_prepared record = { .id = promise->id,
					  .lease = promise->lease,
					  .timeout_ms = promise->timeout_ms };
	const struct participant *before;
	struct commit commit;
	int r;

	if (in->n_txn != LAYOUT_ID || !in->commit || !*in->coordinator ||
	    strlen(in->coordinator) > ENGINE_COORDINATOR_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a transaction needs its id of %d bytes, its coordinator and a commit",
			LAYOUT_ID);
	before = participants_find(engine->participants, in->txn);
	if (before)
		return prepared_before(engine, before, in->txn, out, arena, err);
	if (engine->now_us < engine->hold.until_us)
		return cell_fail(err, CELL_ABORTED, "a backup is starting; try again");
	r = draft_init(&commit.draft, &engine->view, engine->participants, arena, err);
	commit.draft.quota = &engine->quota;
	commit.draft.takes_locks = true;
	commit.draft.violation = &engine->violation;
	for (size_t i = 0; r == 0 && i < promise->n_holds; i++)
		r = draft_lock(&commit.draft, layout_bytes(&promise->holds[i]), true, err);
	if (r == 0)
		r = commit_check(&commit, in->commit, peer, engine->meta.log_from, &moment,
				 err);
	if (r == 0)
		r = commit_rows(&commit, &out->rows, &out->n_rows, err);
	if (r == 0)
		r = apply_records(&commit.draft, engine->now_us, &record.changes,
				  &record.n_changes, err);
	if (r == 0)
		r = prepared_write(engine, in, &commit, &record, out, arena, err);
	return r;
}

int engine_prepare(struct engine *engine, const struct catalog_peer *peer,
		   const struct table_prepare_request *in, struct table_prepared *out,
		   struct cell_arena *arena, struct cell_error *err)
{
	return engine_promise(engine, peer, in, &(struct promise){ 0 }, out, arena, err);
}

/* A part of a split commit keeps its answer as a whole commit does. */
static int promise_keep(struct engine *engine, const struct participant *participant,
			const struct table_prepared *prepared, struct cell_arena *arena,
			struct cell_error *err)
{
	const struct table_committed committed = { .version = engine->meta.version,
						   .n_rows = prepared->n_rows,
						   .rows = prepared->rows };
	int r = engine_answer(engine, participant->record.id,
			      reply_is_sealed(participant->record.reply), &committed, arena,
			      err);

	/* The rows are written, and it is still prepared: the whole transaction has to go. */
	if (r < 0 && !engine_is_broken(engine))
		engine->txn.failed = r;
	return r;
}

int engine_decide(struct engine *engine, const struct catalog_peer *peer,
		  const struct table_decision *in, struct table_decided *out,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct participant *participant =
		in->n_txn == LAYOUT_ID ? participants_find(engine->participants, in->txn)
				       : NULL;
	struct table_prepared prepared = { 0 };
	struct layout_key key;
	struct draft draft;
	int r = 0;

	if (in->n_txn != LAYOUT_ID)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a transaction's id has %zu bytes, not %d", in->n_txn,
				 LAYOUT_ID);
	if (!participant)
		return 0;
	if (peer && strcmp(peer->cell, participant->record.coordinator) != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the transaction's coordinator is '%s', not '%s'",
				 participant->record.coordinator, peer->cell);
	if (in->commit) {
		r = draft_init(&draft, &engine->view, engine->participants, arena, err);
		if (r == 0 && participant->record.id)
			r = prepared_before(engine, participant, in->txn, &prepared, arena,
					    err);
		if (r == 0)
			r = apply_prepared(&draft, &participant->record, err);
		if (r == 0)
			r = engine_write(engine, &draft, err);
		if (r == 0 && participant->record.id)
			r = promise_keep(engine, participant, &prepared, arena, err);
		if (r < 0)
			return r;
		out->version = engine->meta.version;
	}
	engine->is_dirty = engine->has_prepared = true;
	layout_prepared(&key, in->txn);
	r = cell_store_delete(&engine->txn, layout_bytes(&key), err);
	participants_remove(engine->participants, in->txn);
	return r < 0 ? r : 0;
}
