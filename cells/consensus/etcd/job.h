/*
 * One call of a client, and how the store is laid out in etcd. Below the prefix:
 *
 *	base, base.id    the generation, the offset and the id of the store, see base.h
 *	restore          marks the restore that began last
 *	data/G/k/KEY     a key of generation G
 *	data/G/l/LEASE   marks a lease as ours, and ends with it; the value is its time in ms
 *	data/G/r/ID      the receipt of a request, see commit.c
 *
 * A restore fills a new generation and then switches the base to it. Our revisions are etcd's
 * plus OFFSET, so they go on above those of the backup. Each transaction checks the base.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/memory.h>

#include "../kv/inside.h"
#include "client.h"

/* What all calls share. */
struct etcd {
	struct etcd_client client;
	struct etcd_base base; /* as last seen */
	struct {
		uint64_t lease, granted_at_ms;
		unsigned uses;
	} receipts;
};

/*
 * Functions that take a job may wait, and leave the text of an error in its call. Beside the
 * errors of etcd_client_ask() they return -ESTALE: the job has learned a new base, start
 * again. Their revisions are etcd's, except in the structs of kv.proto.
 */
struct job {
	struct cell_call *call;
	struct etcd *etcd;
	struct etcd_base base;
	uint64_t id;   /* of the store; 0 = it has none yet */
	bool mends;    /* a backup or restore: it takes whatever store etcd has */
	bool in_doubt; /* a change may have been done */
};

/* ---- Keys ---- */

enum etcd_area { ETCD_KEYS = 'k', ETCD_LEASES = 'l', ETCD_RECEIPTS = 'r' };

struct etcd_key {
	size_t len;
	uint8_t at[CONF_TEXT_MAX + 32 + KV_KEY_MAX];
};

/* From KEY up to END, without it. An empty END means only KEY. */
struct etcd_span {
	struct etcd_key key, end;
};

/* The fields of a message of etcd.proto that name a key, or a span. */
#define ETCD_KEY(k)  .n_key = (k)->len, .key = (k)->at
#define ETCD_SPAN(s) ETCD_KEY(&(s)->key), .n_end = (s)->end.len, .end = (s)->end.at

/* The prefix, and a short text behind it. */
void job_name(const struct job *job, struct etcd_key *ret_key, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* A NUL follows the key. */
void job_key(const struct job *job, enum etcd_area area, const void *name, size_t len,
	     struct etcd_key *ret_key);
void job_span(const struct job *job, const struct kv_span *span, struct etcd_span *ret_span);
void job_area(const struct job *job, enum etcd_area area, struct etcd_span *ret_span);

/* PAIR as clients see it, pointing into PAIR. CELL_DATA_LOSS: we did not write it. */
int job_pair(const struct job *job, const struct etcd_pair *pair, struct kv_pair *ret_pair);
/* The N decimal numbers of a value that we wrote, or CELL_DATA_LOSS. */
int job_numbers(const struct job *job, const uint8_t *value, size_t len,
		uint64_t *ret_numbers, size_t n);

/* ---- Asking ---- */

int job_ask(struct job *job, const struct etcd_request *request);
/* Ask with the flags of HOW. On success, each operation has a reply of its kind. */
int job_txn(struct job *job, const struct etcd_txn *txn, struct etcd_request how,
	    struct etcd_txn_reply *ret_reply);

#define BASE_GUARDS 2

/* The parts of a transaction that check the base. It must not move. */
struct base_guard {
	struct etcd_key key, id_key, end;
	char value[48], id[24];
	struct etcd_compare is_same[BASE_GUARDS];
	struct etcd_range read; /* for the other branch; give its reply to job_base_check() */
	struct etcd_put stamp; /* for a branch that changes something, if the job has an id */
};
void job_guard(const struct job *job, struct base_guard *ret_guard);
int job_base_check(struct job *job, const struct etcd_range_reply *reply);

/* Tell the witness of a REVISION that the guard has vouched for, before a client learns it.
 */
void job_witness(const struct job *job, uint64_t revision, bool is_stamped);
/* Put the stamp, after a change that was no transaction. A failure does not count. */
void job_stamp(struct job *job);

/* One read, into ARENA (NULL = the call's). The reply has a header. */
int job_read(struct job *job, const struct etcd_range *range, struct cell_arena *arena,
	     struct etcd_range_reply *ret_reply);
int job_put(struct job *job, const struct etcd_put *put, uint64_t *ret_revision);

/* The latest revision; STALE = as one member knows it. Also checks the base. */
int job_revision(struct job *job, bool stale, uint64_t *ret_revision);
