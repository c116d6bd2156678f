#include "receipts.h"

#include "account.h"
#include "expiry.h"
#include "scan.h"
#include "terms.h"

#include <cell/internal/due_worker.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <sodium.h>

/* A buyer that never signs gets so many calls in that time. */
#define UNSIGNED_MAX 1000
#define UNSIGNED_US  (3600 * CELL_TIME_SECOND)

struct row {
	const char *mesh, *id;
	bool is_sale;
	uint64_t time_ms;
	size_t n_receipt;
	const uint8_t *receipt;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, mesh, TEXT),    CELL_OWN_COLUMN(row, id, TEXT),
	CELL_OWN_COLUMN(row, is_sale, BOOL), CELL_OWN_COLUMN(row, time_ms, UINT64),
	CELL_OWN_BYTES(row, receipt),
};
enum { BY_ID, BY_TIME };
static const struct cell_table_key keys[] = {
	[BY_ID] = CELL_OWN_KEY("mesh, id, is_sale", true, 0, 1, 2),
	[BY_TIME] = CELL_OWN_KEY("time", false, 0, 3),
};
static const struct cell_own_table receipts = {
	CELL_OWN_TABLE("cell_market_receipts", row, columns, keys),
};

/* A receipt that is not complete on both sides. */
struct pending {
	const char *mesh, *id;
	cell_time expires;
	uint64_t cost;
	bool has_cost;
};

static const struct cell_column unsent_columns[] = {
	CELL_OWN_COLUMN(pending, mesh, TEXT),
	CELL_OWN_COLUMN(pending, id, TEXT),
};
static const struct cell_table_key unsent_keys[] = { CELL_OWN_KEY("mesh, id", true, 0, 1) };
static const struct cell_own_table unsent = {
	CELL_OWN_TABLE("cell_market_unsent", pending, unsent_columns, unsent_keys),
};

static const struct cell_column unsigned_columns[] = {
	CELL_OWN_COLUMN(pending, mesh, TEXT),
	CELL_OWN_COLUMN(pending, id, TEXT),
	CELL_OWN_TIME(pending, expires),
	OPTIONAL_COLUMN(pending, cost, UINT64),
};
static const struct cell_table_key unsigned_keys[] = { CELL_OWN_KEY("mesh, id", true, 0, 1),
						       CELL_OWN_EXPIRES(2) };
static const struct cell_own_table unsigned_sales = {
	CELL_OWN_TABLE("cell_market_unsigned", pending, unsigned_columns, unsigned_keys),
};

int receipts_open(struct market *market, struct cell_call *call)
{
	const int err = cell_own_table(call, &receipts, &market->receipts)
				?: cell_own_table(call, &unsent, &market->unsent);

	return err ?: cell_own_table(call, &unsigned_sales, &market->unsigned_sales);
}

static int line_of(struct cell_call *call, const struct market_receipt *receipt,
		   struct market_receipt_line *line)
{
	struct market_terms *terms = cell_arena_calloc(cell_arena(call), 1, sizeof *terms);
	int err;

	*line = (struct market_receipt_line){ .terms = terms, .receipt = receipt };
	if (!terms)
		return no_memory(cell_error_slot(call), "a receipt");
	err = terms_read(receipt, cell_arena(call), terms, cell_error_slot(call));
	line->credits = terms->price * terms->units;
	return err;
}

static int row_decode(struct cell_call *call, const struct row *row,
		      struct market_receipt_line *line)
{
	const struct cell_bytes bytes = { .at = row->receipt, .len = row->n_receipt };
	struct market_receipt *receipt = cell_arena_alloc(cell_arena(call), sizeof *receipt);
	int err;

	if (!receipt)
		return no_memory(cell_error_slot(call), "a receipt");
	err = message_decode(cell_arena(call), &market_receipt_type, bytes, receipt,
			     cell_error_slot(call))
		      ?: line_of(call, receipt, line);
	line->is_sale = row->is_sale;
	return err;
}

/* In a transaction, whose commit would fail if it deleted a missing row. */
static int pending_remove(struct cell_call *call, const struct cell_table *table,
			  struct pending *pending)
{
	const int err = cell_table_get(call, table, 0, pending, pending);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: cell_table_delete(call, table, pending);
}

/* ---- adding ---- */

/* In a transaction: the row, and the account's three sums. */
static int line_store(struct market *market, struct cell_call *call, const char *key,
		      const struct market_receipt_line *line)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &market_receipt_type, line->receipt);
	const enum account_column first = line->is_sale ? ACCOUNT_N_SOLD : ACCOUNT_N_BOUGHT;
	const uint64_t amounts[] = { 1, line->credits, receipt_checksum(line->receipt) };
	struct row row = { .mesh = key,
			   .id = line->terms->id,
			   .is_sale = line->is_sale,
			   .time_ms = line->terms->time_ms,
			   .n_receipt = bytes.len,
			   .receipt = bytes.at };
	int err;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a receipt");
	cell_event_set(&market->traded);
	err = cell_table_insert(call, market->receipts, &row);
	for (unsigned i = 0; !err && i < sizeof amounts / sizeof *amounts; i++)
		err = account_add(market, call, key, first + i, amounts[i]);
	return err;
}

int receipt_add_purchase(struct market *market, struct cell_call *call,
			 const struct market_receipt *receipt)
{
	struct market_receipt_line line;
	struct pending pending;
	const int err = line_of(call, receipt, &line);

	if (err)
		return err;
	pending = (struct pending){ .mesh = line.terms->seller, .id = line.terms->id };
	return line_store(market, call, pending.mesh, &line)
		       ?: cell_table_put(call, market->unsent, &pending);
}

static bool is_between(const struct market_terms *terms, const char *seller,
		       const char *buyer)
{
	return strcmp(terms->seller, seller) == 0 && strcmp(terms->buyer, buyer) == 0;
}

static int receipt_check(struct cell_call *call, const struct peer *peer,
			 const struct market_receipt *receipt,
			 struct market_receipt_line *line)
{
	const int err = line_of(call, receipt, line);

	if (err)
		return err;
	line->is_sale = is_between(line->terms, peer->own_key, peer->key);
	if (!line->is_sale && !is_between(line->terms, peer->key, peer->own_key))
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "the receipt is between other meshes");
	return receipt_verify_seller(call, receipt, line->terms)
		       ?: receipt_verify_buyer(call, receipt, line->terms);
}

static int line_accept(struct market *market, struct cell_call *call, const char *key,
		       const struct market_receipt_line *line)
{
	struct pending pending = { .mesh = key, .id = line->terms->id };
	const int err = line_store(market, call, key, line);

	if (err || !line->is_sale)
		return err;
	return pending_remove(call, market->unsigned_sales, &pending);
}

int receipt_accept(struct market *market, struct cell_call *call, const struct peer *peer,
		   const struct market_receipt *receipt)
{
	struct market_receipt_line line;
	struct cell_atomic atomic;
	int err = receipt_check(call, peer, receipt, &line);

	if (err) {
		market->n_receipts_refused++;
		cell_log(CELL_LOG_WARN, "market", "receipt_refused", "mesh=%s status=%s",
			 peer->name, cell_status_name(err));
		return err;
	}
	err = account_create(market, call, peer->key);
	if (err)
		return err;
	atomic = cell_atomic_begin(call);
	do
		err = line_accept(market, call, peer->key, &line);
	while (cell_atomic_again(&atomic, &err));
	if (err == CELL_ALREADY_EXISTS)
		return cell_refuse(call, err, "the receipt %s is counted already",
				   line.terms->id);
	return err;
}

int receipts_list(struct market *market, struct cell_call *call, const char *key,
		  struct market_receipt_list *ret_list)
{
	const struct row bound = { .mesh = key };
	const struct cell_scan scan = { .key = BY_TIME,
					.from = &bound,
					.n_from = 1,
					.to = &bound,
					.n_to = 1,
					.is_backwards = true };
	struct cell_cursor cursor = cell_table_scan(call, market->receipts, &scan);
	const struct row *row;
	int err = 0;

	*ret_list = (struct market_receipt_list){ 0 };
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct market_receipt_line line = { 0 };

		err = row_decode(call, row, &line)
			      ?: cell_append(call, ret_list->n_receipts, ret_list->receipts,
					     line);
	}
	return scan_end(&cursor, err);
}

/* ---- receipts of an earlier key ---- */

const char *receipt_own_key(const struct market_receipt_line *line)
{
	return line->is_sale ? line->terms->seller : line->terms->buyer;
}

int receipt_check_own_key(struct cell_call *call, const struct peer *peer,
			  const struct market_receipt_line *line)
{
	if (strcmp(receipt_own_key(line), peer->own_key) == 0)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"some receipts have an earlier key of this mesh; restore that key, or see cell-market(1) and run: cell market prune %s",
		peer->name);
}

static int line_remove(struct market *market, struct cell_call *call, const char *key,
		       const struct market_receipt_line *line)
{
	const struct row row = { .mesh = key,
				 .id = line->terms->id,
				 .is_sale = line->is_sale };
	struct pending pending = { .mesh = key, .id = row.id };
	const int err = cell_table_delete(call, market->receipts, &row)
				?: account_subtract(market, call, key, line);

	if (err || line->is_sale)
		return err;
	return pending_remove(call, market->unsent, &pending);
}

int receipt_remove(struct market *market, struct cell_call *call, const char *key,
		   const struct market_receipt_line *line)
{
	struct cell_atomic atomic = cell_atomic_begin(call);
	int err;

	do
		err = line_remove(market, call, key, line);
	while (cell_atomic_again(&atomic, &err));
	return err;
}

/* ---- the buyer's unsent receipts ---- */

int receipt_send(struct market *market, struct cell_call *call, struct cell_call *to,
		 const struct market_receipt *receipt)
{
	struct market_receipt_line line;
	bool is_held = false;
	int err = line_of(call, receipt, &line)
			  ?: due_queue_is_held(&market->queue, call, "", &is_held);

	if (err)
		return err;
	if (is_held)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the queue is held; run: cell market release");
	err = market_peer_submit(to, receipt);
	if (err && err != CELL_ALREADY_EXISTS)
		return err;
	err = row_remove(call, market->unsent,
			 &(struct pending){ .mesh = line.terms->seller,
					    .id = line.terms->id });
	/* Another task has removed it since this call read it. */
	return err == CELL_ABORTED ? 0 : err;
}

static int unsent_list(struct market *market, struct cell_call *call, const char *key,
		       size_t *n, const char *const **ids)
{
	struct cell_cursor cursor =
		scan_like(call, market->unsent, &(struct pending){ .mesh = key });
	const struct pending *pending;
	int err = 0;

	while (!err && (pending = cell_cursor_next(&cursor))) {
		const char *id = cell_arena_strdup(cell_arena(call), pending->id);

		err = id ? cell_append(call, *n, *ids, id)
			 : no_memory(cell_error_slot(call), "an id");
	}
	return scan_end(&cursor, err);
}

static int unsent_send(struct market *market, struct cell_call *call, const struct peer *peer,
		       const char *id)
{
	struct row row = { .mesh = peer->key, .id = id };
	struct market_receipt_line line = { 0 };
	const int err = cell_table_get(call, market->receipts, BY_ID, &row, &row)
				?: row_decode(call, &row, &line);

	if (err)
		return err;
	return receipt_check_own_key(call, peer, &line)
		       ?: receipt_send(market, call, to_peer(call, peer), line.receipt);
}

/* It begins at a random receipt, so a mesh that fails is probed with each of them in time. */
int unsent_flush(struct market *market, struct cell_call *call, const struct peer *peer)
{
	struct cell_error last = { 0 };
	const char *const *ids = NULL;
	size_t n = 0, first;
	int err = unsent_list(market, call, peer->key, &n, &ids);

	if (err || !n)
		return err;
	first = randombytes_uniform((uint32_t)n);
	for (size_t i = 0; i < n; i++) {
		err = unsent_send(market, call, peer, ids[(first + i) % n]);
		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
		    err == CELL_CANCELLED)
			return err;
		if (err)
			last = *cell_error(call);
	}
	return last.code ? cell_refuse(call, last.code, "%s", last.text) : 0;
}

int unsent_count(struct market *market, struct cell_call *call, const char *key,
		 uint64_t *ret_n)
{
	struct cell_cursor cursor =
		scan_like(call, market->unsent, &(struct pending){ .mesh = key });

	return cell_cursor_count(&cursor, ret_n);
}

/* ---- the seller's unsigned receipts ---- */

/* It reads the account last, so it cannot miss an order that is signed meanwhile. */
static int debt_check(struct market *market, struct cell_call *call, const char *key)
{
	const struct pending *pending;
	struct cell_cursor cursor;
	struct account account;
	int64_t debt = 0;
	int err = account_get(market, call, key, &account);

	if (err || !account.has_debt_limit)
		return err;
	cursor = scan_like(call, market->unsigned_sales, &(struct pending){ .mesh = key });
	while ((pending = cell_cursor_next(&cursor)))
		debt += (int64_t)pending->cost;
	err = cell_cursor_end(&cursor) ?: account_get(market, call, key, &account);
	debt += account_balance(&account);
	if (err || debt <= 0 || (uint64_t)debt <= account.debt_limit)
		return err;
	cell_log(CELL_LOG_WARN, MARKET_CELL, "debt_limit_reached", "mesh=%s", key);
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
			   "the buyer may owe at most %" PRIu64
			   " credits; see `cell market statement`",
			   account.debt_limit);
}

/* The row comes before the check of the debt, so concurrent orders see each other. */
int unsigned_add(struct market *market, struct cell_call *call, const char *key,
		 const char *id, uint64_t cost)
{
	struct pending pending = { .mesh = key,
				   .id = id,
				   .expires = due_clock_now() + UNSIGNED_US,
				   .cost = cost,
				   .has_cost = true };
	int err = unsigned_check(market, call, key)
			  ?: cell_table_insert(call, market->unsigned_sales, &pending);

	if (err == CELL_ALREADY_EXISTS)
		return cell_refuse(call, err, "the order %s is taken already", id);
	if (err || !cost)
		return err;
	err = debt_check(market, call, key);
	if (err)
		return unsigned_remove(market, call, key, id) ?: err;
	return 0;
}

int unsigned_remove(struct market *market, struct cell_call *call, const char *key,
		    const char *id)
{
	return row_remove(call, market->unsigned_sales,
			  &(struct pending){ .mesh = key, .id = id });
}

int unsigned_mend(struct market *market, struct cell_call *call)
{
	struct pending row;

	return expiries_mend(call, market->unsigned_sales, &row, &row.expires, UNSIGNED_US);
}

int unsigned_check(struct market *market, struct cell_call *call, const char *key)
{
	struct cell_cursor cursor =
		scan_like(call, market->unsigned_sales, &(struct pending){ .mesh = key });
	uint64_t n;
	const int err = cell_cursor_count(&cursor, &n);

	if (err || n < UNSIGNED_MAX)
		return err;
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
			   "the buyer has left %d receipts unsigned within an hour",
			   UNSIGNED_MAX);
}
