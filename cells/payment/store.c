#include "store.h"

#include <cell/cell.h>
#include <cell/internal/due_queue.h>
#include <cell/internal/encode.h>
#include <cell/own.h>
#include <stdio.h>

#define LIST_DEFAULT 100
#define LIST_MAX     10000

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

/* The other columns repeat members of `record`, but for `due`. */
struct row {
	const char *id, *reference, *intent, *program;
	uint32_t state;
	bool in_trouble, in_ledger;
	cell_time created, due;
	size_t n_record;
	const uint8_t *record;
};

/* A column's number is its place: append only. */
static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, id, TEXT),        CELL_OWN_COLUMN(row, reference, TEXT),
	CELL_OWN_COLUMN(row, intent, TEXT),    CELL_OWN_COLUMN(row, program, TEXT),
	CELL_OWN_COLUMN(row, state, UINT32),   CELL_OWN_COLUMN(row, in_trouble, BOOL),
	CELL_OWN_COLUMN(row, in_ledger, BOOL), CELL_OWN_TIME(row, created),
	CELL_OWN_COLUMN(row, due, INT64),      CELL_OWN_BYTES(row, record),
};
enum { BY_ID, BY_REFERENCE, BY_INTENT, BY_STATE, BY_TROUBLE, BY_CREATED, BY_DUE };
static const struct cell_table_key keys[] = {
	[BY_ID] = CELL_OWN_KEY("id", true, 0),
	[BY_REFERENCE] = CELL_OWN_KEY("reference", false, 1),
	[BY_INTENT] = CELL_OWN_KEY("intent", false, 2),
	[BY_STATE] = CELL_OWN_KEY("state", false, 4, 7),
	[BY_TROUBLE] = CELL_OWN_KEY("trouble", false, 5, 7),
	[BY_CREATED] = CELL_OWN_KEY("created", false, 7),
	[BY_DUE] = CELL_OWN_KEY("due", false, 8),
};
static const struct cell_own_table payments = {
	CELL_OWN_TABLE("cell_payments", row, columns, keys),
};

struct account_row {
	const char *name;
	size_t n_account;
	const uint8_t *account;
};

static const struct cell_column account_columns[] = {
	CELL_OWN_COLUMN(account_row, name, TEXT),
	CELL_OWN_BYTES(account_row, account),
};
static const struct cell_table_key account_keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table accounts = {
	CELL_OWN_TABLE("cell_payment_accounts", account_row, account_columns, account_keys),
};

const struct cell_own_table store_queue_table = { DUE_QUEUE_TABLE("cell_payment_queue") };

int store_open(struct store *store, struct cell_call *call)
{
	const int err = cell_own_table(call, &store_queue_table, &store->queue);

	if (err)
		return err;
	return cell_own_table(call, &payments, &store->payments)
		       ?: cell_own_table(call, &accounts, &store->accounts);
}

int store_probe(struct cell_call *call)
{
	const struct cell_table *table;

	return cell_own_table_of(call, &accounts, "celldb", PAYMENT_CELL, &table)
		       ?: cell_table_count(call, table, &(uint64_t){ 0 });
}

static int scan_end(struct cell_cursor *cursor, int err)
{
	const int ended = cell_cursor_end(cursor);

	return err ?: ended;
}

/* ---- accounts ---- */

int store_get_accounts(const struct store *store, struct cell_call *call,
		       struct payment_accounts *ret_accounts)
{
	struct cell_cursor cursor =
		cell_table_scan(call, store->accounts, &(struct cell_scan){ 0 });
	const struct account_row *row;
	int err = 0;

	*ret_accounts = (struct payment_accounts){ 0 };
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct payment_account account;

		err = payment_account_type.decode(&account, row->account, row->n_account, 0,
						  cell_arena(call), cell_error_slot(call));
		if (!err)
			err = cell_append(call, ret_accounts->n_accounts,
					  ret_accounts->accounts, account);
	}
	return scan_end(&cursor, err);
}

int store_put_account(const struct store *store, struct cell_call *call,
		      const struct payment_account *account)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &payment_account_type, account);
	const struct account_row row = { .name = account->name,
					 .n_account = bytes.len,
					 .account = bytes.at };

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "an account");
	return cell_table_put(call, store->accounts, &row);
}

/* ---- positions ---- */

static const char *position_id(struct cell_call *call, const char *account,
			       const char *program)
{
	return cell_arena_printf(cell_arena(call), "position/%s/%s", account, program);
}

int store_get_position(const struct store *store, struct cell_call *call, const char *account,
		       const char *program, struct payment_position *ret_position)
{
	struct due_value_row row = { .id = position_id(call, account, program) };
	int err;

	if (!row.id)
		return no_memory(cell_error_slot(call), "a position");
	err = cell_table_get(call, store->queue, 0, &row, &row);
	if (!err)
		return payment_position_type.decode(ret_position, row.value, row.n_value, 0,
						    cell_arena(call), cell_error_slot(call));
	if (err != CELL_NOT_FOUND)
		return err;
	*ret_position = (struct payment_position){ .account = account,
						   .program = program,
						   .after = "" };
	return 0;
}

struct swap {
	const struct store *store;
	struct payment_position next;
	bool is_overtaken;
};

static int position_swap(struct cell_call *call, void *userdata)
{
	struct swap *swap = userdata;
	const struct payment_position *next = &swap->next;
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &payment_position_type, next);
	const struct due_value_row row = { .id = position_id(call, next->account,
							     next->program),
					   .expires = CELL_TIME_MAX,
					   .n_value = bytes.len,
					   .value = bytes.at };
	struct payment_position stored = { 0 };
	int err;

	if (!bytes.at || !row.id)
		return no_memory(cell_error_slot(call), "a position");
	err = store_get_position(swap->store, call, next->account, next->program, &stored);
	swap->is_overtaken = stored.version + 1 != next->version;
	if (err || swap->is_overtaken)
		return err;
	return cell_table_put(call, swap->store->queue, &row);
}

int store_swap_position(const struct store *store, struct cell_call *call,
			struct payment_position *position)
{
	struct swap swap = { .store = store, .next = *position };
	int err;

	swap.next.version++;
	err = cell_atomically(call, position_swap, &swap);
	if (err)
		return err;
	if (swap.is_overtaken)
		return cell_refuse(call, CELL_ABORTED, "the position has changed meanwhile");
	position->version++;
	return 0;
}

/* ---- one payment ---- */

static int row_decode(struct cell_call *call, const struct row *row,
		      struct payment_record *ret_record)
{
	return payment_record_type.decode(ret_record, row->record, row->n_record, 0,
					  cell_arena(call), cell_error_slot(call));
}

int store_get(const struct store *store, struct cell_call *call, const char *id,
	      struct payment_record *ret_record)
{
	struct row row = { .id = id };
	const int err = cell_table_get(call, store->payments, BY_ID, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no such payment; see: cell payment list");
	return err ?: row_decode(call, &row, ret_record);
}

int store_get_by_intent(const struct store *store, struct cell_call *call,
			const char *account, const char *intent,
			struct payment_record *ret_record)
{
	const struct row bound = { .intent = intent };
	const struct cell_scan scan = {
		.key = BY_INTENT, .from = &bound, .n_from = 1, .to = &bound, .n_to = 1
	};
	struct cell_cursor cursor;

	if (!*intent)
		return CELL_NOT_FOUND;
	cursor = cell_table_scan(call, store->payments, &scan);
	/* An account that has got a new name may share an intent with its old one. */
	for (const struct row *row; (row = cell_cursor_next(&cursor));) {
		const int err = row_decode(call, row, ret_record);

		if (err || !account || strcmp(ret_record->account, account) == 0)
			return scan_end(&cursor, err);
	}
	return cell_cursor_end(&cursor) ?: CELL_NOT_FOUND;
}

int store_put(const struct store *store, struct cell_call *call,
	      struct payment_record *record, cell_time due)
{
	struct row row = {
		.id = record->id,
		.reference = record->reference,
		.intent = record->provider_id,
		.program = record->program,
		.state = record->state,
		.in_trouble = record_is_in_trouble(record),
		.in_ledger = record->in_ledger,
		.created = record->created_us,
		.due = due,
	};
	struct cell_bytes bytes;

	if (row.due < record->lease_end_us)
		row.due = record->lease_end_us;
	record->version++;
	bytes = message_encode(cell_arena(call), &payment_record_type, record);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "payment %s", record->id);
	row.record = bytes.at;
	row.n_record = bytes.len;
	return cell_table_put(call, store->payments, &row);
}

/* ---- many payments ---- */

/* It uses one of QUERY's conditions. */
static struct cell_cursor query_scan(const struct store *store, struct cell_call *call,
				     const struct payment_query *query)
{
	const struct row bound = { .reference = query->reference,
				   .state = query->state,
				   .in_trouble = true };
	struct cell_scan scan = {
		.from = &bound, .n_from = 1, .to = &bound, .n_to = 1, .is_backwards = true
	};

	if (query->reference && *query->reference)
		scan.key = BY_REFERENCE;
	else if (query->in_trouble)
		scan.key = BY_TROUBLE;
	else if (query->state)
		scan.key = BY_STATE;
	else
		scan = (struct cell_scan){ .key = BY_CREATED, .is_backwards = true };
	return cell_table_scan(call, store->payments, &scan);
}

int store_list(const struct store *store, struct cell_call *call,
	       const struct payment_query *query, struct payment_listing *ret_listing)
{
	struct cell_cursor cursor = query_scan(store, call, query);
	const size_t limit = query->limit ?: LIST_DEFAULT;
	struct payment_listing listing = { 0 };
	const struct row *row;
	int err = 0;

	while (!err && (row = cell_cursor_next(&cursor))) {
		struct payment_record record;

		if ((query->state && query->state != row->state) ||
		    (query->in_trouble && !row->in_trouble))
			continue;
		err = row_decode(call, row, &record);
		if (err || (query->is_corrected && !record.is_corrected))
			continue;
		listing.more = listing.n_payments == limit || listing.n_payments == LIST_MAX;
		if (listing.more)
			break;
		err = cell_append(call, listing.n_payments, listing.payments, record);
	}
	*ret_listing = listing;
	return scan_end(&cursor, err);
}

int store_list_after(const struct store *store, struct cell_call *call, const char *after,
		     struct payment_listing *ret_listing)
{
	const struct row first = { .id = after };
	const struct cell_scan scan = {
		.key = BY_ID, .from = &first, .n_from = 1, .limit = LIST_DEFAULT
	};
	struct cell_cursor cursor = cell_table_scan(call, store->payments, &scan);
	const struct row *row;
	int err = 0;

	*ret_listing = (struct payment_listing){ 0 };
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct payment_record record;

		if (strcmp(row->id, after) == 0)
			continue;
		err = row_decode(call, row, &record)
			      ?: cell_append(call, ret_listing->n_payments,
					     ret_listing->payments, record);
	}
	return scan_end(&cursor, err);
}

int store_count(const struct store *store, struct cell_call *call,
		const struct payment_query *query, uint64_t *ret_n)
{
	struct cell_cursor cursor = query_scan(store, call, query);

	return cell_cursor_count(&cursor, ret_n);
}

int store_get_due(const struct store *store, struct cell_call *call, const char *id,
		  cell_time *ret_due)
{
	struct row row = { .id = id };
	const int err = cell_table_get(call, store->payments, BY_ID, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_due = err ? NEVER : row.due;
	return 0;
}

int store_next_due(const struct store *store, struct cell_call *call, cell_time from,
		   cell_time *ret_due)
{
	const struct row first = { .due = from };
	const struct cell_scan scan = {
		.key = BY_DUE, .from = &first, .n_from = 1, .limit = 1
	};
	struct cell_cursor cursor = cell_table_scan(call, store->payments, &scan);
	const struct row *row = cell_cursor_next(&cursor);

	*ret_due = row ? row->due : NEVER;
	return cell_cursor_end(&cursor);
}

int store_walk_due(const struct store *store, struct cell_call *call, cell_time now,
		   store_visit_fn *visit, void *userdata)
{
	const struct row last = { .due = now };
	const struct cell_scan scan = { .key = BY_DUE, .to = &last, .n_to = 1 };
	struct cell_cursor cursor = cell_table_scan(call, store->payments, &scan);
	const struct row *row;
	int err = 0;

	while (!err && (row = cell_cursor_next(&cursor))) {
		struct payment_record record;

		if (row_decode(call, row, &record) < 0)
			record.account = "";
		err = visit(call, row->id, record.account, userdata);
	}
	return scan_end(&cursor, err);
}

int store_find_put_off(const struct store *store, struct cell_call *call, cell_time now,
		       char id[static HASH_LEN + 1])
{
	const struct row first = { .due = due_horizon(&payment_rules, now) + 1 };
	const struct row last = { .due = NEVER - 1 };
	const struct cell_scan scan = {
		.key = BY_DUE, .from = &first, .n_from = 1, .to = &last, .n_to = 1
	};
	struct cell_cursor cursor = cell_table_scan(call, store->payments, &scan);
	const struct row *row;
	int err = 0;

	*id = '\0';
	while (!err && !*id && (row = cell_cursor_next(&cursor))) {
		struct payment_record record;

		err = row_decode(call, row, &record);
		/* The others wait for a customer, who may have days. */
		if (!err && (record_has_work(&record) || record_mend_times(&record, now)))
			(void)snprintf(id, HASH_LEN + 1, "%s", row->id);
	}
	return scan_end(&cursor, err);
}

int store_erase(const struct store *store, struct cell_call *call, const char *program,
		bool only_counts, struct erased *erased)
{
	struct cell_cursor cursor =
		cell_table_scan(call, store->payments, &(struct cell_scan){ 0 });
	const struct row *row;
	int err = 0;

	while (!err && (row = cell_cursor_next(&cursor))) {
		if (strcmp(row->program, program) != 0)
			continue;
		if (!row->in_ledger) {
			erased->n_kept++;
			continue;
		}
		erased->n_test++;
		if (!only_counts)
			err = cell_table_delete(call, store->payments, row);
	}
	return scan_end(&cursor, err);
}
