/*
 * Requests to an account's server, through the cell egress. Each function waits, and its
 * results live in the call. All failures are CELL_UNAVAILABLE, unless a comment names
 * another.
 */
#pragma once

#include "answer.h"

#include <chain_admin.cell.h>

/* In place of a block's number. */
#define BLOCK_LATEST  UINT64_MAX
#define BLOCK_PENDING (UINT64_MAX - 1)

struct server {
	struct cell_call *call;
	const struct chain_account *account;
	const char *path; /* from `url_secret`, once it is read */
	/*
	 * A load balancer may choose a server that lags. If this is set, each request goes in
	 * a batch with one for this block, and its answer counts only if the server has the
	 * block.
	 */
	const struct block *required;
	/* Of the last request: */
	bool has_error;   /* the server has sent one */
	bool is_rejected; /* these two as in struct answer */
	const char *revert;
};

/* CELL_FAILED_PRECONDITION if the server has another chain than the account. */
int ethereum_check_chain(struct server *server);
/* `hash` is NULL if there is no such block. */
int ethereum_get_block(struct server *server, uint64_t number, struct block *ret_block);
/* How many nonces the account has used up to BLOCK. */
int ethereum_count_nonces(struct server *server, uint64_t block, uint64_t *ret_n);
int ethereum_get_balance(struct server *server, uint64_t block, const char **ret_wei);
int ethereum_get_tip(struct server *server, uint64_t *ret_wei);
int ethereum_has_code(struct server *server, const char *address, bool *ret_has_code);

/* These two run RECORD without a transaction. A revert is a failure. */
int ethereum_call(struct server *server, const struct chain_record *record, uint64_t block,
		  const char **ret_data);
int ethereum_estimate(struct server *server, const struct chain_record *record,
		      uint64_t *ret_gas);
int ethereum_send(struct server *server, const char *raw);

/* In these two, `hash` is NULL if there is no such transaction. */
int ethereum_find(struct server *server, const char *hash, struct sighting *ret_seen);
int ethereum_search(struct server *server, uint64_t block, uint64_t nonce,
		    struct sighting *ret_seen);
int ethereum_get_outcome(struct server *server, const char *hash,
			 struct outcome *ret_outcome);

struct log_range {
	const char *address;
	const char *witness;  /* NULL, or a contract whose logs only move `unproven` */
	uint64_t first, last; /* blocks */
	uint64_t unproven;    /* the first block after all logs of the answer */
	size_t n_logs;
	const struct contract_log *logs;
};

/* The contract with the fewest logs in BLOCK, or NULL if there is no log. */
int ethereum_find_witness(struct server *server, uint64_t block, const char **ret_address);
/* Fill in the logs of RANGE, and `unproven`. */
int ethereum_get_logs(struct server *server, struct log_range *range);
/* Append those of one block, by its hash. A server that lacks it must fail, by EIP-234. */
int ethereum_add_logs(struct server *server, uint64_t number, struct log_range *range);
