/*
 * Joins the audit entries of one group commit into one row of their outbox. A row costs far
 * more than its bytes: it is stored, logged, read, deleted and logged again.
 *
 * The request of such an entry is only a list, so several in a row are one valid request.
 * Senders of all releases join them in the same way. The joined row has a version of its own,
 * but is written in the same transaction of the store as its commits.
 */
#pragma once

#include "draft.h"

struct engine;

/* Of one transaction of the store. A zeroed one is ready for use. */
struct outbox_join {
	bool is_allowed; /* for the next engine_commit(); other work must flush first */
	uint32_t table;  /* the outbox that has had an audit entry; 0 = none */
	uint64_t channel;
	bool is_ordered; /* that entry got the present time, so none is later */
	/* The row that waits; `key.at` is NULL if there is none. */
	struct cell_arena arena;
	struct cell_store_bytes key, row;
	uint8_t *requests;
	size_t requests_bytes;
};

/*
 * DRAFT has passed its checks. Take its audit entry out of it, if that can join others.
 * Returns 0, or an error that has spoiled the transaction.
 */
int outbox_join_take(struct engine *engine, struct draft *draft, struct cell_error *err);

/* Write the row that waits, if there is one. Returns the same. */
int outbox_join_flush(struct engine *engine, struct cell_error *err);

/* The same, if IN has read a range of an outbox. That row may lie in it. */
int outbox_join_flush_for(struct engine *engine, const struct table_commit_request *in,
			  struct cell_error *err);

/* Forget that row, and free its memory. */
void outbox_join_reset(struct outbox_join *join);
