/*
 * Copies bytes from one socket to another. It reads no more until the target has taken them.
 */
#pragma once

#include "../../runtime/libcell/call/runtime.h"

#include <cell/internal/frame.h>

enum pump_state {
	PUMP_RUNNING,
	PUMP_FINISHED, /* the source has ended, and the target has all its bytes */
	PUMP_REFUSED   /* the target takes no more */
};

struct pump;

/*
 * Gets each hello, and the first frame of each request with metadata: HEADER, and the body at
 * BODY. It may change both, but not make the body longer.
 */
typedef void pump_edit_fn(struct pump *pump, struct frame *header, uint8_t *body);

struct pump {
	struct runtime *rt;
	ev_io source, target;
	enum pump_state state;
	struct cell_event *ended;
	size_t at, end; /* the bytes that are still to be written */
	size_t have;    /* those from END to here wait for the rest of their frame */
	size_t passing; /* bytes to come of a frame that stays as it is */
	pump_edit_fn *edit; /* NULL: all bytes pass from now on */
	bool passes_fds;    /* once: those that come with the answer to an offer of rings */
	uint8_t bytes[64 * 1024];
};

/* The sockets stay the caller's. ENDED is set when the state changes. */
void pump_start(struct pump *pump, struct runtime *rt, int source, int target,
		struct cell_event *ended, pump_edit_fn *edit);
void pump_stop(struct pump *pump);
