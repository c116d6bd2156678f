/*
 * Back-pressure on callers.
 *
 * A busy C cell does not read, so its callers wait. The host is never busy. It would take
 * requests until memory ends, and drop the one-way calls beyond the limit of calls in flight.
 * So it stops reading from a caller that is too far ahead of the program.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/list.h>

struct served;

struct admission {
	unsigned n_calls;    /* in the program */
	size_t bytes;        /* of their large requests */
	struct list holding; /* tickets whose callers are not read from */
};

/* One call in the program. */
struct ticket {
	struct list node;
	const struct served *served;
	size_t bytes;
};

void admission_init(struct admission *admission);

/*
 * Count SERVED, whose request has LEN bytes, until admission_leave(). Never waits. Returns 0
 * or CELL_RESOURCE_EXHAUSTED.
 */
int admission_enter(struct admission *admission, struct ticket *ticket,
		    const struct served *served, size_t len, struct cell_error *err);
void admission_leave(struct admission *admission, struct ticket *ticket);
