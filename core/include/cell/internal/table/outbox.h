/*
 * The table of a program's outbox. libcell fills it and sends it, the databases look after
 * it, and `cell outbox` shows it.
 */
#pragma once

#include <cell/own.h>
#include <cell/time.h>
#include <table.cell.h>

#define OUTBOX_TABLE "cell_outbox"
/*
 * A program that is no cell has its owner's rights, so it must not send what a cell has
 * stored. Its store has this ending, which no cell's name has.
 */
#define OUTBOX_OUTSIDE ".outside"
/* `cell backup` holds a lock on this file in a database's state folder. */
#define OUTBOX_PAUSE_FILE "outbox.pause"
/* One row for this cell may hold the entries of many commits. */
#define OUTBOX_AUDIT_CELL "audit"

enum outbox_state {
	OUTBOX_LEASE = 1, /* one row, while an instance sends */
	OUTBOX_WAITING,
	OUTBOX_FAILED,
	OUTBOX_HOLD /* one row, while the owner holds the outbox: nobody gets the lease */
};

/* The first four columns are the key. */
struct outbox_row {
	uint32_t state;
	bool has_at;
	cell_time at;       /* of the commit, but after all that wait: this is the order */
	int64_t origin;     /* random, for each process */
	int64_t number;     /* rises in that process */
	cell_time until;    /* of the lease */
	const char *error;  /* why it has failed; in the lease, why the sender is held up */
	const char *cell;   /* to call; in the lease, the origin of its holder */
	const char *method; /* its full name */
	uint32_t channel;   /* and CELL_METHOD_SHIPPED, which older senders cut off */
	bool joins; /* see cell_after_commit_joined(); in the lease, anybody may take it */
	size_t n_request;
	const uint8_t *request;
	size_t n_key; /* 0: origin and number make the idempotency key */
	const uint8_t *key;
	size_t n_context; /* the call's values, encoded */
	const uint8_t *context;
	size_t n_trace;
	const uint8_t *trace;
};

/* Their numbers, which are their positions from 1. */
enum {
	OUTBOX_COLUMN_STATE = 1,
	OUTBOX_COLUMN_AT,
	OUTBOX_COLUMN_UNTIL = 5,
	OUTBOX_COLUMN_ERROR,
	OUTBOX_COLUMN_CELL,
	OUTBOX_COLUMN_METHOD,
	OUTBOX_COLUMN_CHANNEL,
	OUTBOX_COLUMN_JOINS,
	OUTBOX_COLUMN_REQUEST
};

extern const struct cell_own_table outbox_table;

/* No sender takes a longer lease. It covers the longest pause, too. */
#define OUTBOX_LEASE_MAX (5 * CELL_TIME_SECOND)

/* ---- for the databases: core/tables/table-server/outbox.c ---- */

/* How a database reads its own tables. */
struct outbox_reader {
	int (*get)(struct cell_call *, void *self, const struct table_get_request *,
		   struct table_get_reply *);
	int (*count)(struct cell_call *, void *self, const struct table_scan_request *,
		     struct table_counted *);
	void *self;
};

/*
 * Look at the outbox of STORE, and start its program if entries wait for a sender. Waits.
 * Returns what health is to say, in CALL; or NULL.
 */
const char *outbox_look(struct cell_call *call, const struct outbox_reader *reader,
			const char *store);
/* Whether an entry waits there. If none does, only a commit can make a look worth while. */
bool outbox_has_waiting(struct cell_call *call, const struct outbox_reader *reader,
			const char *store);
/* Whether one has a time that lies over a second in the future. */
bool outbox_is_ahead(struct cell_call *call, const struct outbox_reader *reader,
		     const char *store);

/* CELL_UNAVAILABLE if the request reads entries during a backup. Else 0. */
int outbox_check_scan(struct cell_call *call, const struct table_scan_request *in);
/* The same if it deletes entries then, or takes the lease of a held outbox. May wait. */
int outbox_check_commit(struct cell_call *call, const struct outbox_reader *reader,
			const struct table_commit_request *in);
/* The outbox to which IN writes only its one row in STATE; or NULL. */
const struct table_table_ref *outbox_of_commit(const struct table_commit_request *in,
					       enum outbox_state state);
