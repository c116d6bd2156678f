/*
 * The one document that every transaction of the cell writes first. So the transactions of
 * all instances run one after the other. That rules out write skew and phantoms, which
 * MongoDB's snapshots allow, and it numbers the commits in their order.
 */
#pragma once

#include "server/link.h"

/* The cell's own collections. No table can have such a name. */
#define OWN_HEAD     "cell-head"
#define OWN_TABLES   "cell-tables"
#define OWN_REPLIES  "cell-replies"
#define OWN_CHANGES  "cell-changes"
#define OWN_SERIALS  "cell-serials"
#define OWN_CLAIMS   "cell-claims"
#define OWN_DEPLOYED "cell-deployed"

/* All is zero while the database has no head. */
struct head {
	uint64_t at;        /* the last number that a commit got */
	uint64_t pruned;    /* the changes up to this one are gone */
	int64_t generation; /* of the catalog; random */
};

/* These return as link_run(). */
int head_read(struct link *link, struct head *ret);
/* Apply UPDATE, and free it. RET, which may be NULL, gets the result. */
int head_update(struct link *link, bson_t *update, struct head *ret);
/* Create the cell's own collections, and the head last. */
int head_create(struct link *link);

/* Wait for our turn, and begin a transaction that owns the N numbers up to ret->at. */
int head_lock(struct link *link, size_t n, struct head *ret);
