#include "account.h"

#include "scan.h"
#include "terms.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <sys/param.h>

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

#define NUMBER(member) CELL_OWN_COLUMN(account, member, UINT64)

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(account, key, TEXT),
	[ACCOUNT_N_BOUGHT] = NUMBER(n_bought),
	[ACCOUNT_BOUGHT] = NUMBER(bought),
	[ACCOUNT_BOUGHT_CHECKSUM] = NUMBER(bought_checksum),
	[ACCOUNT_N_SOLD] = NUMBER(n_sold),
	[ACCOUNT_SOLD] = NUMBER(sold),
	[ACCOUNT_SOLD_CHECKSUM] = NUMBER(sold_checksum),
	[ACCOUNT_SERVED] = NUMBER(served),
	[ACCOUNT_GOOD] = NUMBER(good),
	[ACCOUNT_FAILED] = NUMBER(failed),
	[ACCOUNT_WRONG] = NUMBER(wrong),
	NUMBER(paid),
	NUMBER(received),
	OPTIONAL_COLUMN(account, debt_limit, UINT64),
	OPTIONAL_COLUMN(account, differs, BOOL),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("key", true, 0) };
static const struct cell_own_table accounts = {
	CELL_OWN_TABLE("cell_market_accounts", account, columns, keys),
};

int accounts_open(struct market *market, struct cell_call *call)
{
	return cell_own_table(call, &accounts, &market->accounts);
}

int accounts_list(struct market *market, struct cell_call *call,
		  const struct account **ret_accounts, size_t *ret_n)
{
	struct cell_cursor cursor =
		cell_table_scan(call, market->accounts, &(struct cell_scan){ 0 });
	const struct account *row;
	int err = 0;

	*ret_accounts = NULL;
	*ret_n = 0;
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct account account = *row;

		account.key = cell_arena_strdup(cell_arena(call), row->key);
		if (account.key)
			err = cell_append(call, *ret_n, *ret_accounts, account);
		else
			err = no_memory(cell_error_slot(call), "the accounts");
	}
	return scan_end(&cursor, err);
}

int account_get(struct market *market, struct cell_call *call, const char *key,
		struct account *ret_account)
{
	int err;

	*ret_account = (struct account){ .key = key };
	err = cell_table_get(call, market->accounts, 0, ret_account, ret_account);
	return err == CELL_NOT_FOUND ? 0 : err;
}

int account_create(struct market *market, struct cell_call *call, const char *key)
{
	struct account account = { .key = key };
	int err = cell_table_get(call, market->accounts, 0, &account, &account);

	if (err == CELL_NOT_FOUND)
		err = cell_table_insert(call, market->accounts, &account);
	return err == CELL_ALREADY_EXISTS ? 0 : err;
}

int account_add(struct market *market, struct cell_call *call, const char *key,
		enum account_column column, uint64_t amount)
{
	return cell_table_increment(call, market->accounts, &(struct account){ .key = key },
				    column, (int64_t)amount);
}

int account_subtract(struct market *market, struct cell_call *call, const char *key,
		     const struct market_receipt_line *line)
{
	struct account account;
	const int err = account_get(market, call, key, &account);

	if (err)
		return err;
	if (line->is_sale) {
		account.n_sold--;
		account.sold -= line->credits;
		account.sold_checksum -= receipt_checksum(line->receipt);
		account.served -= MIN(account.served, line->credits);
		account.received = 0;
	} else {
		account.n_bought--;
		account.bought -= line->credits;
		account.bought_checksum -= receipt_checksum(line->receipt);
		account.paid = 0;
	}
	return cell_table_put(call, market->accounts, &account);
}

/* Returns whether it has changed ACCOUNT. */
typedef bool change_fn(struct account *account, const void *value);

static int account_change(struct market *market, struct cell_call *call, const char *key,
			  change_fn *change, const void *value)
{
	struct cell_atomic atomic;
	struct account account;
	int err = account_get(market, call, key, &account);

	/* The transaction conflicts with each sale, so avoid a needless one. */
	if (err || !change(&account, value))
		return err;
	atomic = cell_atomic_begin(call);
	do {
		err = account_get(market, call, key, &account);
		if (!err && change(&account, value))
			err = cell_table_put(call, market->accounts, &account);
	} while (cell_atomic_again(&atomic, &err));
	return err;
}

static bool score_clear(struct account *account, const void *)
{
	account->good = account->failed = account->wrong = 0;
	return true;
}

int account_reset_score(struct market *market, struct cell_call *call, const char *key)
{
	return account_change(market, call, key, score_clear, NULL);
}

struct count {
	const struct account *before, *after;
};

static bool payments_raise(struct account *account, const void *value)
{
	const struct count *count = value;
	const struct account *counted = count->after;

	if (account->paid < count->before->paid ||
	    account->received < count->before->received)
		return false;
	if (account->paid >= counted->paid && account->received >= counted->received)
		return false;
	account->paid = MAX(account->paid, counted->paid);
	account->received = MAX(account->received, counted->received);
	return true;
}

int account_raise_payments(struct market *market, struct cell_call *call,
			   const struct account *before, const struct account *counted)
{
	const struct count count = { .before = before, .after = counted };

	return account_change(market, call, counted->key, payments_raise, &count);
}

static bool limit_set(struct account *account, const void *limit)
{
	account->has_debt_limit = limit;
	if (limit)
		account->debt_limit = *(const uint64_t *)limit;
	return true;
}

int account_set_limit(struct market *market, struct cell_call *call, const char *key,
		      const uint64_t *limit)
{
	return account_change(market, call, key, limit_set, limit);
}

static bool differs_set(struct account *account, const void *value)
{
	const bool before = account->differs;

	account->has_differs = true;
	account->differs = *(const bool *)value;
	return account->differs != before;
}

int account_set_differs(struct market *market, struct cell_call *call, const char *key,
			bool differs)
{
	return account_change(market, call, key, differs_set, &differs);
}

int64_t account_balance(const struct account *account)
{
	return (int64_t)(account->sold + account->paid - account->bought - account->received);
}

int account_totals(struct cell_call *call, const struct account *account,
		   struct market_totals *ret_totals)
{
	const struct market_sum sums[] = {
		{ .receipts = account->n_bought,
		  .credits = account->bought,
		  .checksum = account->bought_checksum },
		{ .receipts = account->n_sold,
		  .credits = account->sold,
		  .checksum = account->sold_checksum },
	};
	const struct market_sum *copy = arena_copy(cell_arena(call), sums, sizeof sums);

	if (!copy)
		return no_memory(cell_error_slot(call), "a statement");
	*ret_totals = (struct market_totals){ .bought = &copy[0],
					      .sold = &copy[1],
					      .paid = account->paid,
					      .received = account->received };
	return 0;
}
