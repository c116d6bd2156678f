/* What stores the entries of the outbox, and what sends them. */
#pragma once

#include "own.h"

#include <cell/internal/table/outbox.h>

/* Entries that one round reads, sends and deletes. */
#define OUTBOX_BATCH 1024

struct outbox_id {
	cell_time at;
	int64_t origin, number;
};

/* A cell that cellcore lets this program call. */
struct outbox_target {
	struct outbox_target *next;
	uint8_t channel;
	char cell[];
};

/* Of a process. */
struct outbox {
	int64_t origin, number;
	struct outbox_target *targets;

	/* The sender's: */
	struct cell_call *root;
	const struct cell_table *table;
	struct cell_timer *timer;
	struct condition stopped;
	bool is_running;
	bool has_news;        /* since the last round began */
	bool is_closing;      /* cell_close() waits for it */
	uint64_t backoff_ms;  /* not 0: it is held up, and only the timer starts it */
	uint64_t renew_at_ns; /* 0: it has no lease */
	size_t n_sent;        /* and not yet deleted */
	char trouble[CELL_ERROR_TEXT_MAX + 32]; /* the lease tells it, until an entry goes */
	struct outbox_id sent[OUTBOX_BATCH];
};

/* In a test, a hook may answer for a cell that does not exist. */
static inline bool outbox_may_be_mocked(const struct runtime *rt)
{
	return rt->is_hooked && !rt->is_spawned;
}

/* NULL: the error is in CALL. */
struct outbox *outbox_get(struct cell_call *call);
/* TABLE may have new entries. Never waits. */
void outbox_kick(struct outbox *outbox, const struct cell_table *table);
/* Wait for a sender that makes progress. */
void outbox_close(struct cell_call *call, struct outbox *outbox);

/* outbox_lease.c */
enum { OUTBOX_TAKEN = 1 };
/*
 * Take the lease or renew it, for MS and a margin.
 * Returns 0, an error, or OUTBOX_TAKEN: another instance has it, and *ret_ms is for how long.
 */
int outbox_lease(struct cell_call *call, struct outbox *outbox,
		 const struct cell_table *table, uint64_t ms, uint64_t *ret_ms);
/* The same, if that is due. */
int outbox_lease_keep(struct cell_call *call, struct outbox *outbox,
		      const struct cell_table *table, uint64_t *ret_ms);
/* Delete the entries that were sent. The same commit gives the lease up, if it IS_LAST. */
int outbox_delete_sent(struct cell_call *call, struct outbox *outbox,
		       const struct cell_table *table, bool is_last);
