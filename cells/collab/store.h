/*
 * Documents in two raft tables: a head for each, and a log of records.
 *
 * The primary key of a head is a random token, which each commit replaces. A former owner has
 * an old token, so its commits fail. That fence needs neither a lease nor a read.
 */
#pragma once

#include <collab.cell.h>

#define COLLAB_CELL "collab"

struct head {
	uint64_t token; /* 0: there is no such row */
	const char *name;
	const char *owner;    /* a node, or "" */
	uint64_t first, next; /* the numbers of its records */
	uint64_t size_bytes;  /* of all of them */
	int64_t changed;
};

struct commit {
	struct head before;
	struct head after;        /* without a token, the head is deleted */
	struct cell_bytes record; /* gets the number before.next; may be empty */
};

/* A commit that only replaces the token. */
struct commit commit_after(const struct head *head);

/* *ret_head is in CALL. It has no token if the document is unknown. Creates no table. */
int store_get(struct cell_call *call, const char *name, struct head *ret_head);

/* All N COMMITS or none. CELL_ABORTED if the head of one has changed. */
int store_commit(struct cell_call *call, const struct commit *commits, size_t n);

struct log {
	struct collab_record all; /* its records, as one */
	bool has_unsealed;
};

/*
 * The log of HEAD, in CALL. CELL_DATA_LOSS: a record is missing or damaged. CELL_NOT_FOUND:
 * its subject is forgotten.
 */
int store_read(struct cell_call *call, const struct head *head, struct log *ret_log);

/* Call FN for each document whose name has the PREFIX, by name, until it fails. */
int store_each(struct cell_call *call, const char *prefix,
	       int (*fn)(struct cell_call *, const struct head *, void *), void *userdata);
