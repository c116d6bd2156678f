/*
 * One round of work for an account. It reads the tables and the chain anew, and keeps nothing
 * in memory that matters. Each commit fails if anybody has written the account meanwhile. So
 * two nodes never give out one nonce, whatever their clocks say; the lease only saves
 * requests.
 *
 * Each function waits. After an error the round ends, as its account may be half changed.
 */
#pragma once

#include "ethereum.h"
#include "record.h"
#include "state.h"

/* The pool of geth guarantees so many places to one sender. */
#define UNMINED_MAX 16

struct round {
	struct worker *worker;
	struct cell_call *call;
	const struct store *store;
	struct chain_account account;
	struct server server;
	struct block head;
	uint64_t confirmed;    /* the newest block with enough confirmations */
	uint64_t n_mined;      /* nonces up to the head */
	uint64_t n_known;      /* those, and the ones that wait in the server's pool */
	uint64_t marked_nonce; /* this node has sent none from here on */
	bool has_news;         /* of the worker, from before the first read */
	bool has_queued;
	bool is_idle;              /* it looks only for new events */
	bool is_held;              /* nothing is signed or sent */
	bool has_more;             /* the next round follows at once */
	struct cell_error trouble; /* for health; the round goes on */
};

/* Store the account with the N RECORDS, and renew the lease. */
int round_commit(struct round *round, struct chain_record *records, size_t n);
/* Renew the lease if half of it is over. */
int round_renew(struct round *round);
/* Run a round, and set the worker's `due`. */
int round_run(struct round *round);

/* settle.c: record the outcome of each nonce that is confirmed now. */
int settle_all(struct round *round);
/* Give RECORD the contract's error from the server's last answer. */
int settle_take_revert(struct round *round, struct chain_record *record);
/* send.c: repeat or raise the pending transactions, and sign the queued ones. */
int send_all(struct round *round);
/* fence.c: read `marked_nonce`, and raise the account's `fence_nonce` after a restore. */
int fence_update(struct round *round);
/* Note the account's nonces on this node's disk. Call it before a send. */
int fence_note(struct round *round);
/* Give each free nonce below `fence_nonce` to an empty transaction. */
int fence_fill(struct round *round);
/* events.c: publish the logs that are confirmed now. */
int events_publish(struct round *round);
/* Free the readers of WORKER. Never waits. */
void events_forget(struct worker *worker);
/* Create TOPIC, which only this cell may write. */
int events_declare(struct cell_call *call, const char *topic);
