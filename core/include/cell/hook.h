/*
 * For the run-time libraries of providers: hooks around outgoing calls, and branches of a
 * call. See cell_hook(3). A program without hooks runs no instruction for them.
 */
#pragma once

#include <cell/codec.h>
#include <cell/context.h>
#include <cell/linked.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- hooks ----------------------------------------------------------------------------- */

enum cell_outgoing_kind {
	CELL_OUTGOING_CALL,
	/* Only `wants` sees this, without `in`. If one does, it runs as a CALL in a branch.
	 */
	CELL_OUTGOING_FUTURE,
	CELL_OUTGOING_POST, /* without `out` */
	/* Also a payload. It has neither `in` nor `out`, and its last step only connects. */
	CELL_OUTGOING_STREAM
};

/* A call on an application's channel, on its way out. A hook may pass on a copy. */
struct cell_outgoing {
	enum cell_outgoing_kind kind;
	const char *cell; /* "payment", or "payment@node2" */
	const struct cell_method *method;
	const void *in;
	void *out;
	struct cell_bytes key; /* the idempotency key; len 0 = none */
	/* If set, the call avoids this instance of several, and stores its own. 0 at first.
	 */
	uint64_t *instance;

	/* Each cell_outgoing_next() sets these. */
	bool may_have_arrived;
	unsigned n_repeats; /* that libcell made itself */
	struct cell_metadata metadata;

	struct cell_ref *ref; /* these three are libcell's */
	const void *position;
	void *preferred; /* the connection for the first attempt, or NULL */
	void *reserved[1];
};

enum { CELL_LINKED_HOOK = 10 };

/* Static. Each function may be NULL. */
struct cell_hook {
	struct cell_linked linked; /* CELL_HOOK_RECORD */
	unsigned order;            /* a smaller one stands further outside */
	/* Whether `around` shall run for OUTGOING. Must not wait. */
	bool (*wants)(const struct cell_hook *hook, struct cell_call *call,
		      const struct cell_outgoing *outgoing);
	/* Runs in place of the call, and returns as a stub does. May wait. */
	int (*around)(const struct cell_hook *hook, struct cell_call *call,
		      struct cell_outgoing *outgoing);
	/* More encoded fields for the reply of Ops.Stats, in CALL. Must not wait. */
	struct cell_bytes (*report)(struct cell_call *call);
	void *reserved[2];
};

#define CELL_HOOK_RECORD                                                                     \
	{                                                                                    \
		CELL_LINKED_HOOK, sizeof(struct cell_hook)                                   \
	}

/* HOOK holds from the program's first call on. POINTER is a name that is not in use. */
#define CELL_LINK_HOOK(pointer, hook)                                                        \
	static __typeof__(cell_hook_add) *const pointer##_needs __attribute__((used)) =      \
		cell_hook_add;                                                               \
	static const struct cell_linked *const pointer                                       \
		__attribute__((used, retain, section("cell_linked"))) = &(hook).linked

/* HOOK holds from now on, for all calls of this cell_open(). Returns 0 or -ENOMEM. */
int cell_hook_add(struct cell_call *call, const struct cell_hook *hook);

/* In `around`, any number of times: run the hooks further inside, and then the call. */
int cell_outgoing_next(struct cell_call *call, struct cell_outgoing *outgoing);

/*
 * In `around`: let FN answer a CALL or POST as a handler of METHOD would. It gets a branch
 * with the idempotency key, a copy of the request, and an empty reply.
 */
int cell_outgoing_answer(struct cell_call *call, struct cell_outgoing *outgoing,
			 const struct cell_method *method,
			 int (*fn)(struct cell_call *call, const void *in, void *out,
				   void *userdata),
			 void *userdata);

/* --- branches -------------------------------------------------------------------------- */

struct cell_branch;

/*
 * Run FN beside CALL, as soon as CALL waits. Its call has CALL's deadline, caller, user,
 * context and trace. It has its own memory, error and slots, and no transaction. End each
 * branch with one of the last two functions before CALL ends or is rewound. NULL: the error
 * is in CALL.
 */
struct cell_branch *cell_branch_start(struct cell_call *call,
				      int (*fn)(struct cell_call *, void *), void *userdata);

/* End its wait, and all later ones, with CELL_CANCELLED. If FN has not begun, it never does.
 */
void cell_branch_cancel(struct cell_branch *branch);

/*
 * Wait for its end, and return FN's result. CALL gets its memory, error, headers and
 * trailers. If CALL is cancelled meanwhile, so is the branch.
 */
int cell_branch_join(struct cell_call *call, struct cell_branch *branch);

/* Cancel it, wait for its end, and free all that it has. BRANCH may be NULL. */
void cell_branch_drop(struct cell_branch *branch);

#ifdef __cplusplus
}
#endif
