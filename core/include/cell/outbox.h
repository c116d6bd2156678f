/*
 * Calls that commit with a transaction, and handlers that run once for each key. See
 * cell-outbox(7).
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The same call, but its stubs store their request in the outbox:
 *
 *	err = mailer_send(cell_after_commit(call), &mail);
 *
 * The entry commits with CALL's transaction; without one, it commits at once. Then this
 * program sends it, in order and with an idempotency key, until the reply is no transient
 * error. The stub gives an empty reply, or CELL_PERMISSION_DENIED if the program may not make
 * that call. Futures and streams fail. Lives in CALL's arena. Never NULL.
 */
struct cell_call *cell_after_commit(struct cell_call *call);

/*
 * The same for a METHOD whose request is only a list. The outbox joins the requests of
 * entries that follow each other into one call. That call has no key, trace or values, so
 * each item must have its own.
 */
int cell_after_commit_joined(struct cell_call *call, struct cell_ref *ref,
			     const struct cell_method *method, const void *in);

/* --- what generated code calls ------------------------------------------------------ */

/* Create the outbox now, and not for the first entry. REF is one of the program's. Waits. */
int cell_outbox_open(struct cell_call *call, const struct cell_ref *ref);

/*
 * For the wrapper of db::idempotent. IN and OUT are the handler's, or NULL.
 *
 *	struct cell_inbox *inbox = cell_inbox_begin(call, in, out);
 *	int err = 0;
 *
 *	while (cell_inbox_next(inbox, &err))
 *		err = …;
 *	return err;
 *
 * cell_inbox_next() ends a run's transaction. True: a new one is open, so run the function.
 */
struct cell_inbox;
struct cell_inbox *cell_inbox_begin(struct cell_call *call, const void *in, void *out);
bool cell_inbox_next(struct cell_inbox *inbox, int *err);
/* A start function that creates the inbox. */
int cell_inbox_start(struct cell_call *call, void *self);

#ifdef __cplusplus
}
#endif
