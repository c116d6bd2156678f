/* The tables. Each function waits, and its results live in the call. */
#pragma once

#include "record.h"

#include <cell/table.h>

struct store {
	const struct cell_table *payments, *accounts, *queue;
};

/* It has the hold, and the positions. */
extern const struct cell_own_table store_queue_table;

/* Create the tables, unless they exist. */
int store_open(struct store *store, struct cell_call *call);
/* CELL_NOT_FOUND if they do not exist. */
int store_probe(struct cell_call *call);

int store_get_accounts(const struct store *store, struct cell_call *call,
		       struct payment_accounts *ret_accounts);
int store_put_account(const struct store *store, struct cell_call *call,
		      const struct payment_account *account);

/* A position that was never stored has the version 0. */
int store_get_position(const struct store *store, struct cell_call *call, const char *account,
		       const char *program, struct payment_position *ret_position);
/* Write POSITION as its next version. CELL_ABORTED if somebody else has done so. */
int store_swap_position(const struct store *store, struct cell_call *call,
			struct payment_position *position);

/* Both may return CELL_NOT_FOUND. An ACCOUNT of NULL means any. */
int store_get(const struct store *store, struct cell_call *call, const char *id,
	      struct payment_record *ret_record);
int store_get_by_intent(const struct store *store, struct cell_call *call,
			const char *account, const char *intent,
			struct payment_record *ret_record);
/* Write RECORD as its next version, for a look at DUE. Read it in the same transaction. */
int store_put(const struct store *store, struct cell_call *call,
	      struct payment_record *record, cell_time due);

int store_list(const struct store *store, struct cell_call *call,
	       const struct payment_query *query, struct payment_listing *ret_listing);
/* Some payments whose ids follow AFTER, in their order. None at the end. */
int store_list_after(const struct store *store, struct cell_call *call, const char *after,
		     struct payment_listing *ret_listing);
/* QUERY must have only one condition. */
int store_count(const struct store *store, struct cell_call *call,
		const struct payment_query *query, uint64_t *ret_n);
/* *RET_DUE is NEVER if the payment ID is gone. */
int store_get_due(const struct store *store, struct cell_call *call, const char *id,
		  cell_time *ret_due);
/* The first due time that is not before FROM, or NEVER. */
int store_next_due(const struct store *store, struct cell_call *call, cell_time from,
		   cell_time *ret_due);

/* ACCOUNT is "" if the record is damaged. An error ends the walk. */
typedef int store_visit_fn(struct cell_call *call, const char *id, const char *account,
			   void *userdata);
/* Visit the payments that are due at NOW, the oldest first. */
int store_walk_due(const struct store *store, struct cell_call *call, cell_time now,
		   store_visit_fn *visit, void *userdata);
/* A payment with a time from a clock that was ahead. ID is "" if there is none. */
int store_find_put_off(const struct store *store, struct cell_call *call, cell_time now,
		       char id[static HASH_LEN + 1]);

struct erased {
	uint64_t n_test, n_kept;
};

/* Delete PROGRAM's payments in the test ledger, and count its others. */
int store_erase(const struct store *store, struct cell_call *call, const char *program,
		bool only_counts, struct erased *erased);
