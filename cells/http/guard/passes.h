/*
 * A pass is what the cell `auth` last said of one credential: a ticket, or a refusal. All
 * requests with that credential share it. Passes are found by a keyed hash, so the door keeps
 * no credential beyond its requests.
 */
#pragma once

#include "credential.h"

#include <cell/internal/hash.h>
#include <cell/internal/list.h>
#include <cell/server.h>

struct pass;
struct cell_ticket;

/* Passes, the one used longest ago first. */
struct pass_shelf {
	struct list list;
	size_t n;
};

struct passes {
	struct cell_call *call; /* the root call */
	uint8_t secret[32];
	struct hash by_key;
	struct pass_shelf good, bad; /* apart, so that guesses push out no ticket */
	struct cell_error trouble;   /* why the last trade had no answer, if it had none */
	char troubled_cell[64];      /* whose handler that trade has asked; or "" */
	uint64_t trouble_at_ns, logs_at_ns;
};

/* An open stream. Its pass renews the ticket, and cancels TASK once the credential has none.
 */
struct pass_stream {
	struct list node;
	struct cell_call *task;
	struct credential credential;
	struct pass *pass;     /* NULL unless it is open */
	bool is_cut;           /* TASK was cancelled for that reason */
	bool is_revoked;       /* auth had revoked the ticket; it did not just expire */
	struct cell_event cut; /* set at that moment */
};

void passes_init(struct passes *passes, struct cell_call *call);
/* Call it before cell_close(). Requests that are still running keep their tickets. */
void passes_deinit(struct passes *passes);

/*
 * A reference to a ticket for CREDENTIAL. It is replaced after 3/5 of its life. REFUSED is
 * NULL, or a ticket that a cell did not take: it is not given out again. STREAM is NULL, or
 * opened.
 *
 * May wait for `auth`, even if CALL is cancelled, for 10 s at most. Returns 0,
 * CELL_UNAUTHENTICATED, CELL_UNAVAILABLE or another verdict of identify(); CALL gets no text.
 */
int passes_ticket(struct passes *passes, struct cell_call *call, struct credential credential,
		  const struct cell_ticket *refused, struct pass_stream *stream,
		  struct cell_ticket **ret_ticket);

/* STREAM may be closed already, or zeroed. */
void pass_stream_close(struct pass_stream *stream);

/* Why trades have failed of late; or "". */
const char *passes_trouble(const struct passes *passes);
