#include "store.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/own.h>
#include <sodium.h>

#define LIST_DEFAULT 100
#define LIST_MAX     10000
#define DELETE_ROWS  200

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

/* A column's number is its place: append only. */
static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(record_row, account, TEXT),
	CELL_OWN_COLUMN(record_row, id, TEXT),
	CELL_OWN_COLUMN(record_row, reference, TEXT),
	CELL_OWN_COLUMN(record_row, stage, UINT32),
	CELL_OWN_COLUMN(record_row, position, INT64),
	CELL_OWN_COLUMN(record_row, has_alert, BOOL),
	CELL_OWN_TIME(record_row, created),
	CELL_OWN_BYTES(record_row, record),
};
enum { BY_ID, BY_REFERENCE, BY_STAGE, BY_ALERT, BY_CREATED };
static const struct cell_table_key keys[] = {
	[BY_ID] = CELL_OWN_KEY("id", true, 0, 1),
	[BY_REFERENCE] = CELL_OWN_KEY("reference", false, 2),
	[BY_STAGE] = CELL_OWN_KEY("stage", false, 0, 3, 4),
	[BY_ALERT] = CELL_OWN_KEY("alert", false, 5, 0, 6),
	[BY_CREATED] = CELL_OWN_KEY("created", false, 6),
};
static const struct cell_own_table record_table = {
	CELL_OWN_TABLE("cell_chain_transactions", record_row, columns, keys),
};

static const struct cell_column account_columns[] = {
	CELL_OWN_COLUMN(account_row, name, TEXT),
	CELL_OWN_BYTES(account_row, account),
};
static const struct cell_table_key account_keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table account_table = {
	CELL_OWN_TABLE("cell_chain_accounts", account_row, account_columns, account_keys),
};

int store_open(struct store *store, struct cell_call *call)
{
	return cell_own_table(call, &record_table, &store->records)
		       ?: cell_own_table(call, &account_table, &store->accounts);
}

int store_probe(struct cell_call *call)
{
	const struct cell_table *table;

	return cell_own_table_of(call, &account_table, "celldb", CHAIN_CELL, &table)
		       ?: cell_table_count(call, table, &(uint64_t){ 0 });
}

static int scan_end(struct cell_cursor *cursor, int err)
{
	const int ended = cell_cursor_end(cursor);

	return err ?: ended;
}

/* A counter would repeat its values after a restore. */
static uint64_t version_new(void)
{
	uint64_t version;

	randombytes_buf(&version, sizeof version);
	return version | 1;
}

/* ---- accounts ---- */

static int account_decode(struct cell_call *call, const struct account_row *row,
			  struct chain_account *ret_account)
{
	return chain_account_type.decode(ret_account, row->account, row->n_account, 0,
					 cell_arena(call), cell_error_slot(call));
}

int store_get_accounts(const struct store *store, struct cell_call *call,
		       struct chain_accounts *ret_accounts)
{
	struct cell_cursor cursor =
		cell_table_scan(call, store->accounts, &(struct cell_scan){ 0 });
	const struct account_row *row;
	struct chain_account account;
	int err = 0;

	*ret_accounts = (struct chain_accounts){ 0 };
	while (!err && (row = cell_cursor_next(&cursor)))
		err = account_decode(call, row, &account)
			      ?: cell_append(call, ret_accounts->n_accounts,
					     ret_accounts->accounts, account);
	return scan_end(&cursor, err);
}

int store_get_account(const struct store *store, struct cell_call *call, const char *name,
		      struct chain_account *ret_account)
{
	struct account_row row = { .name = name };
	const int err = cell_table_get(call, store->accounts, 0, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no such account; see: cell chain accounts");
	return err ?: account_decode(call, &row, ret_account);
}

int store_put_account(const struct store *store, struct cell_call *call,
		      struct chain_account *account)
{
	struct cell_bytes bytes;

	account->version = version_new();
	bytes = message_encode(cell_arena(call), &chain_account_type, account);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "an account");
	return cell_table_put(call, store->accounts,
			      &(struct account_row){ .name = account->name,
						     .n_account = bytes.len,
						     .account = bytes.at });
}

int store_delete_account(const struct store *store, struct cell_call *call, const char *name)
{
	return cell_table_delete(call, store->accounts,
				 &(struct account_row){ .name = name });
}

/* ---- one record ---- */

static int record_decode(struct cell_call *call, const struct record_row *row,
			 struct chain_record *ret_record)
{
	return chain_record_type.decode(ret_record, row->record, row->n_record, 0,
					cell_arena(call), cell_error_slot(call));
}

int store_get(const struct store *store, struct cell_call *call, const char *account,
	      const char *id, struct chain_record *ret_record)
{
	struct record_row row = { .account = account, .id = id };
	const int err = cell_table_get(call, store->records, BY_ID, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "no transaction has this reference");
	return err ?: record_decode(call, &row, ret_record);
}

int store_put(const struct store *store, struct cell_call *call, struct chain_record *record)
{
	struct record_row row = { .account = record->account,
				  .id = record->id,
				  .reference = record->reference,
				  .stage = STAGE_UNSENT,
				  .position = record->created_us,
				  .has_alert = record->has_alert,
				  .created = record->created_us };
	struct cell_bytes bytes;

	if (record->state == CHAIN_STATE_QUEUED) {
		row.stage = STAGE_QUEUED;
	} else if (record->state == CHAIN_STATE_PENDING) {
		row.stage = STAGE_PENDING;
		row.position = (int64_t)record->nonce;
	} else if (*record->block_hash) {
		row.stage = STAGE_MINED;
		row.position = -(int64_t)record->nonce;
	}
	record->version = version_new();
	bytes = message_encode(cell_arena(call), &chain_record_type, record);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a transaction");
	row.record = bytes.at;
	row.n_record = bytes.len;
	return cell_table_put(call, store->records, &row);
}

static int overtaken(struct cell_call *call)
{
	return cell_refuse(call, CELL_ABORTED,
			   "the account has changed meanwhile; try again");
}

static int record_swap(const struct store *store, struct cell_call *call,
		       struct chain_record *record)
{
	struct chain_record stored = { 0 };
	const int err = store_get(store, call, record->account, record->id, &stored);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (stored.version != record->version)
		return overtaken(call);
	return store_put(store, call, record);
}

int store_commit(const struct store *store, struct cell_call *call,
		 struct chain_account *account, struct chain_record *records, size_t n)
{
	struct chain_account stored = { 0 };
	int err = cell_txn_begin(call);

	if (err)
		return err;
	err = store_get_account(store, call, account->name, &stored);
	if (!err && stored.version != account->version)
		err = overtaken(call);
	for (size_t i = 0; !err && i < n; i++)
		err = record_swap(store, call, &records[i]);
	return cell_txn_end(call, err ?: store_put_account(store, call, account));
}

/* ---- many records ---- */

/* The rows that have the first N columns of KEY as BOUND has them. */
static struct cell_scan scan_of(unsigned key, const struct record_row *bound, unsigned n)
{
	return (struct cell_scan){
		.key = key, .from = bound, .n_from = n, .to = bound, .n_to = n
	};
}

static int records_get(const struct store *store, struct cell_call *call,
		       struct cell_scan scan, size_t limit, struct chain_listing *ret_listing)
{
	const struct record_row *row;
	struct chain_record record;
	struct cell_cursor cursor;
	int err = 0;

	scan.limit = limit;
	cursor = cell_table_scan(call, store->records, &scan);
	*ret_listing = (struct chain_listing){ 0 };
	while (!err && (row = cell_cursor_next(&cursor)))
		err = record_decode(call, row, &record)
			      ?: cell_append(call, ret_listing->n_transactions,
					     ret_listing->transactions, record);
	return scan_end(&cursor, err);
}

int store_get_stage(const struct store *store, struct cell_call *call, const char *account,
		    enum stage stage, size_t limit, struct chain_listing *ret_listing)
{
	const struct record_row bound = { .account = account, .stage = stage };

	return records_get(store, call, scan_of(BY_STAGE, &bound, 2), limit, ret_listing);
}

int store_get_alert(const struct store *store, struct cell_call *call, const char *account,
		    struct chain_listing *ret_listing)
{
	const struct record_row bound = { .has_alert = true, .account = account };

	return records_get(store, call, scan_of(BY_ALERT, &bound, 2), 1, ret_listing);
}

int store_count(const struct store *store, struct cell_call *call, const char *account,
		enum stage stage, uint64_t *ret_n)
{
	const struct record_row bound = { .account = account, .stage = stage };
	const struct cell_scan scan = scan_of(BY_STAGE, &bound, 2);
	struct cell_cursor cursor = cell_table_scan(call, store->records, &scan);

	return cell_cursor_count(&cursor, ret_n);
}

int store_list(const struct store *store, struct cell_call *call,
	       const struct chain_query *query, struct chain_listing *ret_listing)
{
	const struct record_row bound = { .reference = query->reference, .has_alert = true };
	const size_t limit = query->limit ?: LIST_DEFAULT;
	struct cell_scan scan = { .key = BY_CREATED };
	struct chain_listing listing = { 0 };
	const struct record_row *row;
	struct cell_cursor cursor;
	int err = 0;

	if (*query->reference)
		scan = scan_of(BY_REFERENCE, &bound, 1);
	else if (query->has_alert)
		scan = scan_of(BY_ALERT, &bound, 1);
	scan.is_backwards = true;
	cursor = cell_table_scan(call, store->records, &scan);
	while (!err && !listing.more && (row = cell_cursor_next(&cursor))) {
		const struct cell_arena_mark mark = cell_mark(call);
		struct chain_record record;

		err = record_decode(call, row, &record);
		if (err)
			break;
		if ((query->state && query->state != record.state) ||
		    (query->has_alert && !record.has_alert)) {
			cell_rewind(call, mark);
			continue;
		}
		record.data = record.raw = "";
		listing.more =
			listing.n_transactions == limit || listing.n_transactions == LIST_MAX;
		if (!listing.more)
			err = cell_append(call, listing.n_transactions, listing.transactions,
					  record);
	}
	*ret_listing = listing;
	return scan_end(&cursor, err);
}

int store_delete_records(const struct store *store, struct cell_call *call,
			 const char *account)
{
	struct record_row row = { .account = account };

	for (;;) {
		struct chain_listing some;
		int err =
			records_get(store, call, scan_of(BY_ID, &row, 1), DELETE_ROWS, &some);

		if (err || !some.n_transactions)
			return err;
		err = cell_txn_begin(call);
		if (err)
			return err;
		/* The name may have been set up again meanwhile. */
		err = store_get_account(store, call, account, &(struct chain_account){ 0 });
		if (err != CELL_NOT_FOUND)
			return cell_txn_end(call, err);
		err = 0;
		for (size_t i = 0; !err && i < some.n_transactions; i++) {
			row.id = some.transactions[i].id;
			err = cell_table_delete(call, store->records, &row);
		}
		err = cell_txn_end(call, err);
		if (err)
			return err;
	}
}
