/*
 * Where a call meets the optional parts of libcell: tables, linked services, pools and
 * hooks.
 *
 * The linker does not take a part from libcell.a for a weak hook alone. A program gets such
 * a part, and with it the hook, only if it uses one of the part's functions.
 */
#pragma once

#include "callstate.h"

#include <cell/hook.h>

/* Present in every program that has set call_root.tables or runtime.tables. */
struct tables_hook {
	/* The call did what cannot be taken back: its transaction must not run again. */
	void (*spoil)(struct call_root *root);
	/* The call ends: forget its transaction, end its cursors. */
	void (*end)(struct call_root *root);
	void (*free)(struct runtime *rt);
};
extern const struct tables_hook tables_hook __attribute__((weak));

/* The call is about to call METHOD. */
static inline void call_tables_note(struct call_root *root, const struct cell_method *method)
{
	if (__builtin_expect(root->tables != NULL, 0) &&
	    !(method->flags & CELL_METHOD_IDEMPOTENT))
		tables_hook.spoil(root);
}

/* Present in every program that has an outbox. Its address is NULL in the others. */
struct outbox_hook {
	/* CALL is a database's ping: entries wait there. */
	int (*wake)(struct cell_call *call);
	/* The runtime is about to end: send what has been committed. */
	void (*close)(struct cell_call *call);
};
extern const struct outbox_hook outbox_hook __attribute__((weak));

/* Present in every program of attributes. Each function is for the CALL of a delivery. */
struct sealed_hook {
	int (*open)(struct cell_call *call, struct cell_bytes *request);
	/* *SEALED stays as it is if the type of REPLY has no personal member. */
	int (*seal)(struct cell_call *call, const void *reply, struct cell_bytes *sealed);
	/* The handler has failed with STATUS. */
	void (*redact)(struct cell_call *call, int status);
};
extern const struct sealed_hook sealed_hook __attribute__((weak));

/* Present in every program that has set runtime.recorder. */
struct recorder_hook {
	/* The runtime is about to end: hand over what the collector cannot read yet. */
	void (*close)(struct runtime *rt);
	void (*free)(struct runtime *rt);
};
extern const struct recorder_hook recorder_hook __attribute__((weak));

enum { LINKED_NONE = 1 };

/* Present in every program: the records of an older CELL_LINK() ask the linker for nothing.
 */
struct linked_hook {
	/*
	 * Connect to the service in this program that stands in for CELL. Starts the linked
	 * services at first use. Returns 0, LINKED_NONE if there is none, or an error.
	 */
	int (*connect)(struct runtime *rt, struct cell_call *call, const char *cell,
		       struct connection **ret_conn);
	/*
	 * Check that the stand-in has the same messages for METHOD as the caller. Returns 0,
	 * or CELL_FAILED_PRECONDITION with the difference. Unknown shapes count as the same.
	 */
	int (*check)(const struct runtime *rt, const struct cell_method *method,
		     struct cell_error *err);
	/* Run the health checks, and set the health by them. May wait. */
	void (*check_health)(struct runtime *rt, struct cell_call *call);
	/* Run the stop functions of the services that were started, once. */
	int (*stop)(struct runtime *rt, struct cell_call *call);
	/* The runtime is about to end: let the stand-ins finish. */
	void (*close)(struct runtime *rt, struct cell_call *call);
	void (*free)(struct runtime *rt);
};
extern const struct linked_hook linked_hook;

/* Present in every program that has opened a pool. */
struct pool_hook {
	/* Connect to CALL's preferred member. If that takes no calls, prefer another. */
	int (*connect)(struct cell_pool *pool, struct cell_call *call, uint64_t deadline_ns,
		       struct connection **ret_conn);
	/* An instance of CELL changed its state (enum core_instance_state). */
	void (*event)(struct runtime *rt, const char *cell, uint64_t instance, int state);
	/* Events were lost: forget the instances of CELL. */
	void (*forget)(struct runtime *rt, const char *cell);
};
extern const struct pool_hook pool_hook __attribute__((weak));

struct pending;

/* Present in every program that has a struct cell_hook. */
struct outgoing_hook {
	/* Add the hooks among REF's records. Returns 0 or -ENOMEM. */
	int (*add_linked)(struct cell_call *call, const struct cell_ref *ref);
	/* After CALL_IS_HOOKED: make the call through the hooks. */
	int (*run)(struct cell_call *call, struct cell_ref *ref,
		   const struct cell_method *method, enum cell_outgoing_kind kind,
		   const void *in, void *out);
	/* The same for a future. CALL_IS_HOOKED again if no hook wants it. */
	int (*start)(struct pending *pending, struct cell_call *call, struct cell_ref *ref,
		     struct cell_bytes request);
	/* Such a future is dropped before its end. */
	void (*drop)(struct pending *pending);
	/* What the hooks add to the reply of Ops.Stats. */
	struct cell_bytes (*report)(struct cell_call *call);
};
extern const struct outgoing_hook outgoing_hook __attribute__((weak));
