/* The tables. Each function waits, and its results live in the call. */
#pragma once

#include <cell/table.h>
#include <cell/time.h>
#include <chain_admin.cell.h>

#define CHAIN_CELL "chain"

struct store {
	const struct cell_table *accounts, *records;
};

/* The table holds these numbers. */
enum stage {
	STAGE_QUEUED,  /* the oldest first */
	STAGE_PENDING, /* the lowest nonce first */
	STAGE_MINED,   /* the highest nonce first */
	STAGE_UNSENT,
};

struct account_row {
	const char *name;
	size_t n_account;
	const uint8_t *account;
};

/* The other columns repeat members of `record`. */
struct record_row {
	const char *account, *id, *reference;
	uint32_t stage;
	int64_t position;
	bool has_alert;
	cell_time created;
	size_t n_record;
	const uint8_t *record;
};

/* Create the tables, unless they exist. */
int store_open(struct store *store, struct cell_call *call);
/* CELL_NOT_FOUND if they do not exist. */
int store_probe(struct cell_call *call);

int store_get_accounts(const struct store *store, struct cell_call *call,
		       struct chain_accounts *ret_accounts);
/* Both may return CELL_NOT_FOUND. */
int store_get_account(const struct store *store, struct cell_call *call, const char *name,
		      struct chain_account *ret_account);
int store_get(const struct store *store, struct cell_call *call, const char *account,
	      const char *id, struct chain_record *ret_record);

/* These two set a new version. Read the old one in the same transaction. */
int store_put_account(const struct store *store, struct cell_call *call,
		      struct chain_account *account);
int store_put(const struct store *store, struct cell_call *call, struct chain_record *record);

/*
 * Write ACCOUNT and the N RECORDS together. CELL_ABORTED if one of them has changed since it
 * was read. A new record has the version 0. After any error, read all of them again.
 */
int store_commit(const struct store *store, struct cell_call *call,
		 struct chain_account *account, struct chain_record *records, size_t n);

/* The first LIMIT records of ACCOUNT in STAGE; 0 means all. */
int store_get_stage(const struct store *store, struct cell_call *call, const char *account,
		    enum stage stage, size_t limit, struct chain_listing *ret_listing);
int store_count(const struct store *store, struct cell_call *call, const char *account,
		enum stage stage, uint64_t *ret_n);
/* The oldest record of ACCOUNT with an alert, if there is one. */
int store_get_alert(const struct store *store, struct cell_call *call, const char *account,
		    struct chain_listing *ret_listing);
int store_list(const struct store *store, struct cell_call *call,
	       const struct chain_query *query, struct chain_listing *ret_listing);

int store_delete_account(const struct store *store, struct cell_call *call, const char *name);
/* Delete the records of an account that is gone. */
int store_delete_records(const struct store *store, struct cell_call *call,
			 const char *account);
