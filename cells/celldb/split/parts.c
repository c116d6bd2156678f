#include "parts.h"

#include "../dispatch.h"
#include "../engine/commit.h"
#include "../peers.h"
#include "../raft/replica.h"
#include "../shard/shards.h"
#include "../storage/layout.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/transient.h>
#include <txn.cell.h>

/* The time to prepare. Rows stay locked for this long if this node is lost. */
#define TIMEOUT_MS       2600
#define PIECE_TIMEOUT_MS 200
#define ROWS_PER_MS      8
#define BYTES_PER_MS     4096
#define TIMEOUT_MAX_MS   30000

#define ABORT_TIMEOUT_MS 1000
/* Between two questions about a transaction that is not decided. */
#define ASK_FIRST_MS 2
#define ASK_MAX_MS   100

/* The id is prepared by another transaction, or committed. */
#define WAS_SENT 1

static int place_serve(struct parts *parts, uint32_t place, const struct request *request)
{
	struct celldb *celldb = parts->celldb;
	struct cell_call *call = parts->call;
	char name[SHARD_NAME_SIZE];
	struct replica *replica;
	int r;

	if (!place_is_replica(place))
		return celldb_serve(celldb, place == PLACE_LOCAL ? TABLE_LOCAL : TABLE_GOSSIP,
				    call, request);
	r = replicas_get(celldb->modes.replicas, call, place_name(&parts->map, place, name),
			 &replica);
	if (r < 0)
		return r;
	return replica_serve(replica, call, request);
}

static int serve(struct parts *parts, size_t i, enum op op, const void *in, void *out)
{
	return place_serve(parts, parts->plan.pieces[i].place,
			   &(struct request){
				   .op = op, .peer = parts->peer, .in = in, .out = out });
}

/* Send piece I. The answer is its promise. */
static int part_send(struct parts *parts, size_t i, enum split_part_step step,
		     const struct split_joined *joined)
{
	const struct piece *piece = &parts->plan.pieces[i];
	const struct table_commit_request id = { .n_id = piece->commit.n_id,
						 .id = piece->commit.id };
	const struct split_part part = {
		.step = step,
		.commit = step == SPLIT_PART_STEP_ASK ? &id : &piece->commit,
		.n_fences = place_is_replica(piece->place) ? parts->plan.n_fences : 0,
		.fences = parts->tokens,
		.joined = joined,
	};
	struct split_promise *promise = &parts->promises[i];
	int r;

	*promise = (struct split_promise){ 0 };
	r = serve(parts, i, OP_PART, &part, promise);
	if (r == 0 && promise->newer)
		return fences_refuse(parts->celldb->fences, parts->call, promise->newer);
	return r;
}

/* The rows of all promises, in the order of the writes. */
static int rows_gather(struct parts *parts, const struct cell_bytes **ret_rows, size_t *ret_n)
{
	size_t n = parts->whole->want_rows ? parts->whole->n_writes : 0;
	struct cell_bytes *rows = cell_arena_calloc(cell_arena(parts->call), n, sizeof *rows);

	if (!rows)
		return no_memory(cell_error_slot(parts->call), "an answer");
	for (size_t i = 0; n && i < parts->plan.n_pieces; i++) {
		const struct piece *piece = &parts->plan.pieces[i];

		if (parts->promises[i].n_rows != piece->n_origins)
			return cell_refuse(parts->call, CELL_DATA_LOSS,
					   "the commit succeeded, but its answer is lost");
		for (size_t j = 0; j < piece->n_origins; j++)
			rows[piece->origins[j]] = parts->promises[i].rows[j];
	}
	*ret_rows = rows;
	*ret_n = n;
	return 0;
}

/* Each database counts its own versions. The answer has that of the first that writes. */
static int answer(struct parts *parts, struct table_committed *out)
{
	size_t i = 0;

	while (i + 1 < parts->plan.n_pieces && !parts->plan.pieces[i].n_origins)
		i++;
	out->version = parts->promises[i].version;
	return rows_gather(parts, &out->rows, &out->n_rows);
}

/* ---- one phase ---- */

static int commit_one(struct parts *parts, size_t i,
		      const struct table_commit_request *commit)
{
	struct table_committed committed = { 0 };
	int r;

	if (parts->plan.n_fences && place_is_replica(parts->plan.pieces[i].place)) {
		r = part_send(parts, i, SPLIT_PART_STEP_COMMIT, NULL);
		if (r == 0 && parts->promises[i].state == SPLIT_PROMISE_STATE_BUSY)
			r = cell_refuse(parts->call, CELL_UNAVAILABLE,
					"a commit with this id is not decided");
		return r;
	}
	r = serve(parts, i, OP_COMMIT, commit, &committed);
	parts->promises[i] = (struct split_promise){ .version = committed.version,
						     .n_rows = committed.n_rows,
						     .rows = committed.rows };
	return r;
}

/*
 * The transaction's reads of other databases are stale. Returns REFUSAL, unless the gossip
 * piece I was committed before. An invalid commit with its id finds that out, and writes
 * nothing: a database answers a known id before it checks the request.
 */
static int gossip_refuse(struct parts *parts, size_t i, int refusal)
{
	struct table_commit_request hopeless = parts->plan.pieces[i].commit;
	const struct table_row_read read = { .table = UINT32_MAX };
	struct cell_error error = *cell_error(parts->call);

	hopeless.n_reads = 1;
	hopeless.reads = &read;
	if (commit_one(parts, i, &hopeless) == 0)
		return 0;
	*cell_error_slot(parts->call) = error;
	return refusal;
}

/* Only the last piece may write. The others need no locks: their reads held at one time. */
static int commit_each(struct parts *parts)
{
	size_t last = parts->plan.n_pieces - 1;

	for (size_t i = 0; i <= last; i++) {
		int r = commit_one(parts, i, &parts->plan.pieces[i].commit);

		if (r < 0 && i < last && parts->whole->n_writes)
			return gossip_refuse(parts, last, r);
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- two phases ---- */

static struct cell_call *coordinator(struct cell_call *call)
{
	return cell_to(call, "txn", 0);
}

static uint32_t timeout_of(const struct parts *parts)
{
	const struct table_commit_request *whole = parts->whole;
	size_t ms = TIMEOUT_MS + parts->plan.n_pieces * PIECE_TIMEOUT_MS +
		    (whole->n_writes + whole->n_reads) / ROWS_PER_MS +
		    table_commit_request_type.bound(whole) / BYTES_PER_MS;

	return ms < TIMEOUT_MAX_MS ? (uint32_t)ms : TIMEOUT_MAX_MS;
}

/* Name the databases of TXN; NULL: of a new transaction. */
static int join(struct parts *parts, const uint8_t *txn, struct split_joined *ret)
{
	struct cell_call *call = parts->call;
	char texts[PLACE_END][SHARD_NAME_SIZE];
	const char *names[PLACE_END];
	struct split_join_request request = { .n_txn = txn ? LAYOUT_ID : 0,
					      .txn = txn,
					      .n_databases = parts->plan.n_pieces,
					      .databases = names,
					      .timeout_ms = timeout_of(parts) };
	int r = peers_cluster(parts->celldb->context.peers, call);

	if (r < 0)
		return r;
	request.is_replicated = r != PEERS_ALONE;
	for (size_t i = 0; i < parts->plan.n_pieces; i++)
		names[i] = place_name(&parts->map, parts->plan.pieces[i].place, texts[i]);
	r = split_coordinator_join(coordinator(call), &request, ret);
	if (r == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the cell txn is older than celldb (run: cell retire txn)");
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "a transaction over several databases");
	return 0;
}

/*
 * Piece I has refused a write. That counts only if the transaction's reads still hold. The
 * pieces up to I have checked theirs.
 */
static int refusal_check(struct parts *parts, size_t i, int refusal)
{
	const struct cell_error error = *cell_error(parts->call);

	if (table_status_is_transient(refusal) || refusal == COMMIT_HELD)
		return refusal;
	while (++i < parts->plan.n_pieces) {
		struct table_commit_request reads = parts->plan.pieces[i].commit;
		int r;

		if (!reads.n_reads && !reads.n_ranges)
			continue;
		reads.n_writes = 0;
		r = serve(parts, i, OP_COMMIT, &reads, &(struct table_committed){ 0 });
		if (r < 0)
			return r;
	}
	*cell_error_slot(parts->call) = error;
	return refusal;
}

/* With all locks held: a home that came since the plan may have rows that the reads missed.
 */
static int homes_check(struct parts *parts)
{
	struct shard_map now;
	int r;

	if (!parts->plan.needs_all_homes)
		return 0;
	r = shards_map(parts->celldb->modes.shards, parts->call, &now);
	if (r < 0 || memcmp(now.homes, parts->map.homes, sizeof now.homes) == 0)
		return r;
	return cell_refuse(parts->call, CELL_ABORTED,
			   "a region has got its first row meanwhile");
}

/*
 * One after the other, so of two transactions on the same rows one wins. *ret_n are prepared.
 * Returns 0, WAS_SENT, or the first refusal.
 */
static int prepare_all(struct parts *parts, const struct split_joined *joined, size_t *ret_n)
{
	*ret_n = 0;
	for (size_t i = 0; i < parts->plan.n_pieces; i++) {
		int r = part_send(parts, i, SPLIT_PART_STEP_PREPARE, joined);

		if (r < 0)
			return refusal_check(parts, i, r);
		if (parts->promises[i].state != SPLIT_PROMISE_STATE_PREPARED)
			return WAS_SENT;
		*ret_n = i + 1;
	}
	return homes_check(parts);
}

/* txn tells the N prepared pieces too, but the caller may try again before that. */
static void give_up(struct parts parts, const struct split_joined *joined, size_t n)
{
	const struct table_decision decision = { .n_txn = joined->n_txn, .txn = joined->txn };
	const struct txn_abort_request request = { .n_txn = joined->n_txn,
						   .txn = joined->txn };
	struct cell_error error = *cell_error(parts.call);

	parts.call = cell_within_ms(parts.call, ABORT_TIMEOUT_MS);
	for (size_t i = 0; i < n; i++)
		(void)serve(&parts, i, OP_SETTLE, &decision, &(struct table_decided){ 0 });
	(void)txn_abort(parts.call, &request, &(struct txn_aborted){ 0 });
	*cell_error_slot(parts.call) = error;
}

/* Ask piece I about the commit's id until it is decided. *PAUSE_MS grows with each wait. */
static int ask_until_decided(struct parts *parts, size_t i, uint64_t *pause_ms)
{
	for (;;) {
		int r = part_send(parts, i, SPLIT_PART_STEP_ASK, NULL);

		if (r || parts->promises[i].state != SPLIT_PROMISE_STATE_BUSY)
			return r;
		*pause_ms = backoff_next(*pause_ms, ASK_FIRST_MS, ASK_MAX_MS);
		r = cell_sleep_ms(parts->call, *pause_ms);
		if (r)
			return r;
	}
}

/* Wait until no piece is prepared with the commit's id. *ret_n have committed it. */
static int ask_all(struct parts *parts, size_t *ret_n)
{
	uint64_t pause_ms = 0;

	*ret_n = 0;
	for (size_t i = 0; i < parts->plan.n_pieces; i++) {
		int r = ask_until_decided(parts, i, &pause_ms);

		if (r)
			return r;
		if (parts->promises[i].state == SPLIT_PROMISE_STATE_COMMITTED)
			++*ret_n;
	}
	return 0;
}

/* Whether the id is committed, once that is known. The promises then have its answer. */
static int recall(struct parts *parts, bool *ret_is_committed)
{
	size_t n;
	int r = ask_all(parts, &n);

	/* The first pieces may have been asked before it began. */
	if (r == 0 && n && n < parts->plan.n_pieces)
		r = ask_all(parts, &n);
	*ret_is_committed = n;
	return r;
}

static int decide(struct parts *parts, const struct split_joined *joined)
{
	const struct txn_commit_request request = { .n_txn = joined->n_txn,
						    .txn = joined->txn };
	struct txn_committed committed;
	struct cell_error error;
	bool is_committed;
	int r = txn_commit(parts->call, &request, &committed);
	size_t n = 0;
	int known;

	for (; r == 0 && n < committed.n_told && committed.told[n].version; n++)
		parts->promises[n].version = committed.told[n].version;
	if (n == parts->plan.n_pieces || (r < 0 && r != CELL_ABORTED))
		return r;
	/* The databases know best: another node may have told them. */
	error = *cell_error(parts->call);
	known = recall(parts, &is_committed);
	if (known < 0 || is_committed)
		return known;
	*cell_error_slot(parts->call) = error;
	return r;
}

static int commit_all(struct parts *parts)
{
	for (;;) {
		struct split_joined joined;
		bool is_committed;
		size_t n;
		int r = join(parts, NULL, &joined);

		if (r < 0)
			return r;
		r = prepare_all(parts, &joined, &n);
		parts->was_prepared = r == 0;
		if (r == 0)
			return decide(parts, &joined);
		give_up(*parts, &joined, n);
		if (r < 0)
			return r;
		r = recall(parts, &is_committed);
		if (r < 0 || is_committed)
			return r;
	}
}

/* Clients do not know COMMIT_HELD. They retry after CELL_ABORTED. */
static int held_restate(struct parts *parts, int status)
{
	if (status != COMMIT_HELD)
		return status;
	cell_error_slot(parts->call)->code = CELL_ABORTED;
	return CELL_ABORTED;
}

int parts_commit(struct parts *parts, struct table_committed *out)
{
	const struct plan *plan = &parts->plan;
	bool has_one_phase = (plan->n_pieces == 1 && !plan->needs_all_homes) ||
			     !parts->whole->n_writes ||
			     plan->pieces[plan->n_pieces - 1].place == PLACE_GOSSIP;
	uint64_t pause_ms = 0;
	int r;

	/* It waits for a migration with nothing prepared, as the migration waits for that. */
	for (;;) {
		if (has_one_phase)
			r = commit_each(parts);
		else
			r = commit_all(parts);
		if (r != COMMIT_HELD || cell_call_left_ns(parts->call) <= PARTS_LEFT_NS)
			break;
		pause_ms = backoff_next(pause_ms, ASK_FIRST_MS, ASK_MAX_MS);
		r = cell_sleep_ms(parts->call, pause_ms);
		if (r < 0)
			return r;
	}
	if (r < 0)
		return held_restate(parts, r);
	return answer(parts, out);
}

/* After a refusal the caller may prepare again, so only it or txn may give the pieces up. */
int parts_prepare(struct parts *parts, const uint8_t *txn, struct table_prepared *out)
{
	struct split_joined joined;
	size_t n;
	int r = join(parts, txn, &joined);

	if (r == 0)
		r = prepare_all(parts, &joined, &n);
	if (r == WAS_SENT)
		return cell_refuse(parts->call, CELL_ALREADY_EXISTS,
				   "another transaction has had this commit's id");
	if (r < 0)
		return held_restate(parts, r);
	return rows_gather(parts, &out->rows, &out->n_rows);
}
