/*
 * Tickets, for the programs that get them from the cell `auth`, or carry them for others.
 * proto/ticket.proto has their format. A thread verifies each once, and keeps it until it
 * ends.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <cell/internal/list.h>
#include <cell/internal/text.h>

#define AUTH_CELL "auth"

/* The numbers of the options in proto/auth_marks.proto. */
enum { MARK_GUARD = 211040, MARK_SERVICE_GUARD };

/* On the channel http, a reply has this trailer if a guard kept the handler from running. */
#define GUARD_TRAILER "cell-guard"

#define TICKET_SIGNATURE_BYTES 64
#define TICKET_MAX_BYTES       8192
#define TICKET_LIFE_MAX_MS     300000
#define TICKET_TRUST_MAX_MS    60000

struct cell_ticket;

/*
 * Verify BYTES. This waits if the signer's key is new to us. The caller gets a reference.
 * Returns 0, CELL_UNAUTHENTICATED, or CELL_UNAVAILABLE if the signer cannot be asked.
 */
int ticket_verify(struct cell_call *call, struct cell_bytes bytes,
		  struct cell_ticket **ret_ticket);
struct cell_ticket *ticket_ref(struct cell_ticket *ticket);
/* Accepts NULL. */
void ticket_unref(struct cell_ticket *ticket);

/* These live as long as the reference. The grants end with a NULL. */
const char *ticket_user(const struct cell_ticket *ticket);
const char *const *ticket_grants(const struct cell_ticket *ticket);
struct cell_bytes ticket_bytes(const struct cell_ticket *ticket);

/* How long it still holds: 0 if it has expired or was revoked, or its signer is silent. */
uint64_t ticket_left_ms(const struct cell_ticket *ticket);
/* Whether its signer has ended it before its time. */
bool ticket_is_revoked(const struct cell_ticket *ticket);

/*
 * Wait until this thread has taken the revocations that TICKET's signer has sent, if that is
 * on this node. TICKET may end meanwhile. Returns as cell_event_wait().
 */
int ticket_catch_up(struct cell_call *call, const struct cell_ticket *ticket);

/* Somebody who must know when a ticket stops holding. */
struct ticket_listener {
	struct list node;
	/* It runs once, in a callback of the loop, and the listener is then unlinked. */
	void (*on_end)(struct ticket_listener *listener);
};
/* TICKET must still hold. Keep a reference, and stop with list_unlink(&listener->node). */
void ticket_listen(struct cell_ticket *ticket, struct ticket_listener *listener);

/*
 * The same call, whose stubs send TICKET where [uses] says so. The caller keeps its reference
 * until those calls have ended. It lives in CALL's arena. Never NULL.
 */
struct cell_call *cell_with_ticket(struct cell_call *call, struct cell_ticket *ticket);

/* The ticket that the guard of a handler's CALL let in, or NULL. A renewal replaces it. */
struct cell_ticket *call_ticket(const struct cell_call *call);

/* The roles and permissions of auth_may(), in CALL's arena. They end with a NULL. */
const char *const *call_grants(struct cell_call *call);
