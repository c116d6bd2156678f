/*
 * Back-pressure on callers.
 *
 * A busy C cell does not read, so its callers wait. The host is never busy. It would take
 * requests until memory ends, and drop the one-way calls beyond the limit of calls in flight.
 * So it stops reading from a caller that is too far ahead of the program, and lets large
 * requests wait until the cell has memory for them.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/list.h>
#include <cell/server.h>

/* The limit of calls bounds the memory of smaller requests. */
#define ADMISSION_LARGE_BYTES 4096u

struct served;

struct admission {
	unsigned n_calls;     /* in the program, or reserved for its loans */
	size_t bytes;         /* of their large requests */
	struct list holding;  /* tickets whose callers are not read from */
	struct list payloads; /* tickets of requests in shared memory, the oldest first */
};

/* One call in the program. */
struct ticket {
	struct list node;
	const struct served *served;
	size_t bytes;
	struct list payload;    /* in the list of payloads */
	struct cell_event turn; /* a payload may go to the program */
};

/* MEMORY_BYTES is the cell's limit, or 0 if it has none. */
void admission_init(struct admission *admission, struct cell_call *call,
		    uint64_t memory_bytes);

/* Whether N_MORE calls would use over half of the limit. */
bool admission_is_crowded(const struct admission *admission, unsigned n_more);

/*
 * Count SERVED, whose request has LEN bytes, until admission_leave(). A payload waits for
 * room. Returns 0, CELL_RESOURCE_EXHAUSTED, CELL_CANCELLED or CELL_DEADLINE_EXCEEDED.
 */
int admission_enter(struct admission *admission, struct ticket *ticket, struct served *served,
		    size_t len, struct cell_error *err);
void admission_leave(struct admission *admission, struct ticket *ticket);
