/* This mesh's sums and score for each other mesh. KEY is that mesh's. */
#pragma once

#include "state.h"

struct account {
	const char *key;
	uint64_t n_bought, bought, bought_checksum;
	uint64_t n_sold, sold, sold_checksum;
	uint64_t served; /* credits of all work, whether the buyer has signed or not */
	uint64_t good, failed, wrong;
	uint64_t paid, received;
	uint64_t debt_limit;
	bool differs; /* the last comparison with that mesh has found other sums */
	bool has_debt_limit, has_differs;
};

/* The positions of those members. */
enum account_column {
	ACCOUNT_N_BOUGHT = 1,
	ACCOUNT_BOUGHT,
	ACCOUNT_BOUGHT_CHECKSUM,
	ACCOUNT_N_SOLD,
	ACCOUNT_SOLD,
	ACCOUNT_SOLD_CHECKSUM,
	ACCOUNT_SERVED,
	ACCOUNT_GOOD,
	ACCOUNT_FAILED,
	ACCOUNT_WRONG,
};

int accounts_open(struct market *market, struct cell_call *call);
int accounts_list(struct market *market, struct cell_call *call,
		  const struct account **ret_accounts, size_t *ret_n);

/* A missing account is all zeros. */
int account_get(struct market *market, struct cell_call *call, const char *key,
		struct account *ret_account);
/* Create it unless it exists. Not in a transaction. */
int account_create(struct market *market, struct cell_call *call, const char *key);
/* Add to a column of an existing account. Concurrent additions do not conflict. */
int account_add(struct market *market, struct cell_call *call, const char *key,
		enum account_column column, uint64_t amount);
/* In a transaction: take LINE out of the sums. The payments must then be counted anew. */
int account_subtract(struct market *market, struct cell_call *call, const char *key,
		     const struct market_receipt_line *line);
int account_reset_score(struct market *market, struct cell_call *call, const char *key);
/*
 * Store `paid` and `received` of COUNTED, unless the stored ones are larger. The count began
 * at those of BEFORE, and is dropped if they were cleared since.
 */
int account_raise_payments(struct market *market, struct cell_call *call,
			   const struct account *before, const struct account *counted);
/* LIMIT is NULL for none. */
int account_set_limit(struct market *market, struct cell_call *call, const char *key,
		      const uint64_t *limit);
int account_set_differs(struct market *market, struct cell_call *call, const char *key,
			bool differs);

/* The other mesh owes so much. */
int64_t account_balance(const struct account *account);

/* Its sums as a message in CALL. */
int account_totals(struct cell_call *call, const struct account *account,
		   struct market_totals *ret_totals);
