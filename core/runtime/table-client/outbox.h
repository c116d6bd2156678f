/* What stores the entries of the outbox, and what sends them. */
#pragma once

#include "own.h"

#include <cell/internal/list.h>
#include <cell/internal/table/outbox.h>

/* Entries that one round reads, sends and deletes. */
#define OUTBOX_BATCH 1024
#define OUTBOX_BACKOFF_FIRST_MS 20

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

/* Why entries wait, and for how long. */
struct outbox_trouble {
	uint64_t backoff_ms; /* 0: there is none */
	char text[CELL_ERROR_TEXT_MAX + 32];
};

/* A cell or a topic whose entries are on their way, or wait for another try. */
struct outbox_receiver {
	struct list node;
	struct outbox *outbox;
	struct cell_arena arena; /* has the rows */
	struct outbox_row *rows; /* of one round, until the sender collects them */
	size_t n_rows, rows_bytes;
	size_t n_done;   /* the first rows, which are sent or have failed */
	bool is_sending; /* its task runs */
	bool is_skipped; /* this round reads past its entries */
	bool has_more;   /* further entries may wait behind its rows */
	struct outbox_trouble trouble;
	cell_time held_at; /* the time of the entry that has the trouble */
	uint64_t retry_at_ns;
	uint64_t probe_at_ns;    /* when later entries may next be tried, or 0 */
	uint64_t denied_at_ns;   /* when this instance first lacked the grant for it, or 0 */
	struct cell_bytes topic; /* empty for calls; it lies behind `cell` */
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
	struct list receivers;
	struct condition changed; /* there is news, or a task has ended */
	bool is_running;
	bool has_news;                 /* entries may wait that no round has read */
	bool is_closing;               /* cell_close() waits for it */
	struct outbox_trouble trouble; /* with the database; only the timer starts it then */
	uint64_t read_at_ns;           /* the earliest time to read past entries again */
	uint64_t renew_at_ns; /* 0: it has no lease */
	uint64_t write_ns;    /* how long the last commit of the lease took */
	size_t n_sent;        /* and not yet deleted */
	struct outbox_id sent[OUTBOX_BATCH];
};

/* In a test, a hook may answer for a cell that does not exist. */
static inline bool outbox_may_be_mocked(const struct runtime *rt)
{
	return rt->is_hooked && !rt->is_spawned;
}

/* NULL: the error is in CALL. */
struct outbox *outbox_get(struct cell_call *call);
/* CONN leads to CELL. Returns 0 or CELL_PERMISSION_DENIED. */
int outbox_check_channel(struct cell_call *call, const struct connection *conn,
			 const char *cell, uint8_t channel);
/* TABLE may have new entries. Never waits. */
void outbox_kick(struct outbox *outbox, const struct cell_table *table);
/* Wait for a sender that makes progress. */
void outbox_close(struct cell_call *call, struct outbox *outbox);

/* outbox_receiver.c */
#define outbox_receivers_walk(it, outbox)                                                    \
	list_walk(it, &(outbox)->receivers, struct outbox_receiver, node)
/* The receiver of ROW, which may be new. NULL without memory. */
struct outbox_receiver *outbox_receiver_get(struct outbox *outbox,
					    const struct outbox_row *row);
void outbox_receiver_free(struct outbox_receiver *receiver);
/* Add a copy of ROW. False without memory. */
bool outbox_receiver_add(struct outbox_receiver *receiver, const struct outbox_row *row);
/* Send its rows in a task. Never waits. */
void outbox_receiver_start(struct cell_call *call, struct outbox_receiver *receiver);
/* Keep STATUS and CALL's error in TROUBLE. Returns the milliseconds until the next try. */
uint64_t outbox_trouble_note(struct outbox_trouble *trouble, struct cell_call *call,
			     int status);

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
/* Let any instance take the lease. It still tells the database why entries wait. */
void outbox_lease_offer(struct cell_call *call, struct outbox *outbox,
			const struct cell_table *table);
/* Delete the entries that were sent. The same commit gives the lease up, if it IS_LAST. */
int outbox_delete_sent(struct cell_call *call, struct outbox *outbox,
		       const struct cell_table *table, bool is_last);
