/*
 * What is behind struct cell_call, and who brings a call where it goes.
 */
#pragma once

#include "connection.h"
#include "../base/deadline.h"
#include "runtime.h"

#include <cell/arena.h>
#include <cell/call.h>
#include <cell/internal/own_error.h>
#include <cell/linked.h>

struct cell_call {
	struct call_root *root;
	uint64_t deadline_ns;  /* on the coarse clock; UINT64_MAX = none */
	const char *to_cell;   /* cell_to(): overrides references; NULL = no */
	uint64_t to_instance;
	struct cell_pool *pool;  /* of which the member PREFERRED gets it; NULL = no */
	uint64_t preferred;
	const struct call_context *context; /* context.h; NULL = none */
	const struct call_page *page;       /* cell_page(), cell_backwards(); NULL = no */
	const struct cell_bytes *ticket;    /* that its stubs pass on; NULL = none */
	uint32_t max_age_ms; /* cell_stale_ms(); 0 = reads are fresh */
};

/* What a handler's or program's calls share. */
struct call_root {
	struct cell_call call;
	struct runtime *rt;
	struct cell_arena arena;
	struct cell_error error;
	const struct cell_peer *peer;
	struct cell_peer own_peer; /* when a principal was added */
	struct waiter *waiter;     /* its stack waits here */
	struct list pendings;      /* futures not waited for */
	struct list streams;
	struct list payloads;
	uint8_t trace[25];
	bool has_trace;
	bool is_cancelled;
	int cancel_status;
	const uint8_t *idempotency_key;
	size_t idempotency_key_len;
	const struct cell_undecoded *raw; /* the request of a CELL_METHOD_RAW method */
	struct call_tables *tables;       /* tables.h; NULL = it uses none */
	/* call_root_init() leaves these alone, so a root starts as zeros. */
	struct slot *slots;
	struct outcome *outcome; /* outcome.h; NULL = none */
	struct cell_bytes sent_ticket; /* the caller's, if call.ticket points here */
	struct cell_ticket *ticket;    /* the same once it is verified; referenced */
	const char *user;              /* whom the guard let in */
	bool has_extras;         /* tables, slots or an outcome: one test for all */
	bool is_traced;          /* log lines of its stack have had its trace */
	bool is_served;  /* it is the root of a struct served */
	bool is_branch;  /* or of a struct cell_branch */
};

/* Start ROOT for a new call of RT. */
static inline void call_root_init(struct call_root *root, struct runtime *rt,
				  const struct cell_peer *peer, uint64_t deadline_ns)
{
	root->call = (struct cell_call){ .root = root, .deadline_ns = deadline_ns };
	root->rt = rt;
	root->error.code = 0;
	root->error.text[0] = '\0';
	root->peer = peer;
	root->waiter = NULL;
	list_init(&root->pendings);
	list_init(&root->streams);
	list_init(&root->payloads);
	root->has_trace = root->is_cancelled = false;
	root->cancel_status = 0;
	root->idempotency_key = NULL;
	root->idempotency_key_len = 0;
	root->raw = NULL;
	root->tables = NULL;
}
/* End the calls and streams that it started, let go of its payloads. */
void call_root_end_children(struct call_root *root);
/* Cancel what it started, forget what it was given; the arena keeps its first chunk. */
static inline void call_root_reset(struct call_root *root)
{
	if (!list_is_empty(&root->pendings) || !list_is_empty(&root->streams) ||
	    !list_is_empty(&root->payloads) || root->has_extras)
		call_root_end_children(root);
	cell_arena_reset(&root->arena);
}
void call_root_deinit(struct call_root *root);
/* Wake its stack, if it waits, with STATUS. */
void call_root_cancel(struct call_root *root, int status);

/* No status: the call must go through outgoing_hook. It never leaves libcell. */
#define CALL_IS_HOOKED (-2000)

/*
 * The connection that REF means in CALL: made if need be. Or CALL_IS_HOOKED. All methods that
 * are called through one REF must agree in CELL_METHOD_SHIPPED.
 */
int call_connect(struct cell_call *call, struct cell_ref *ref,
		 const struct cell_method *method, uint64_t deadline_ns,
		 struct connection **ret_conn);
/* The same once the hooks have had their turn. */
int call_connect_unhooked(struct cell_call *call, struct cell_ref *ref,
			  const struct cell_method *method, uint64_t deadline_ns,
			  struct connection **ret_conn);
/* A connection to one instance (0: any) of CELL. */
int runtime_connect(struct runtime *rt, struct cell_call *call, const char *cell,
		    uint64_t instance, uint64_t deadline_ns, struct connection **ret_conn);
/* A Unix stream to CELL or CELL@NODE. The caller closes it and calls runtime_say_closed(). */
int runtime_connect_stream(struct cell_call *call, const char *cell, int *ret_fd,
			   uint64_t *ret_connection, bool *ret_passes_ticket);
/* The control connection, said hello and authenticated on. */
int runtime_control(struct runtime *rt, struct cell_call *call, uint64_t deadline_ns,
		    struct connection **ret_conn);
/* A ring (four descriptors) or stream that cellcore gave. Takes the descriptors. */
int runtime_adopt(struct runtime *rt, const int *fds, size_t n_fds, bool is_stream,
		  enum connection_role role, const struct cell_peer *peer, uint64_t id,
		  const uint64_t *channels, size_t n_channels, struct connection **ret_conn,
		  struct cell_error *err);

/* ops.c */
/* The process drains: taps end. */
void taps_wake(struct runtime *rt);
void tap_frame(struct runtime *rt, struct connection *conn, const struct frame *frame,
	       const uint8_t *body, bool outgoing);

/* target.c */
/* Calls to CELL go over CONN from now on; takes the reference. */
int runtime_set_target(struct runtime *rt, const char *cell, struct connection *conn);
/* CONN is no longer where new calls to its target go. */
void target_forget(struct connection *conn);
void targets_free(struct runtime *rt);

/* control.c */
/* Cellcore stops counting the connection ID. */
void runtime_say_closed(struct runtime *rt, uint64_t id);
void runtime_say_answered(struct runtime *rt, uint64_t id);
/* CONN's server had no answer in time; cellcore hears of it now and then. */
void runtime_say_unanswered(struct runtime *rt, struct connection *conn);
/* Why a cell that cellcore started ends: if it never was ready, all who wait for it are told.
 */
void runtime_say_failed(struct runtime *rt, struct cell_call *call, int status,
			const char *text);
const struct cell_method *core_method(const char *name);

/* node.c */
struct core_instance_event;
struct core_introduction;
struct core_resolve_answer;
struct core_resolve_request;
int node_resolve(struct cell_call *call, void *self, const struct core_resolve_request *in,
		 struct core_resolve_answer *out);
void node_instance(struct runtime *rt, const struct core_instance_event *event);
/* Call a METHOD of cellcore whose reply is a connection with one descriptor.
 * RET_PASSES_TICKET may be NULL. */
int node_ask_stream(struct cell_call *call, const struct cell_method *method,
		    const void *request, int *ret_fd, uint64_t *ret_connection,
		    bool *ret_passes_ticket);

/* Ask cellcore for an ANSWER that carries one descriptor. */
int node_ask_descriptor(struct cell_call *call, const struct cell_method *method,
			const void *request, void *answer, int *ret_fd);
/* A client of a cell elsewhere: FD is taken over, or (false) nobody wants it. */
bool node_carry(struct runtime *rt, const struct core_introduction *in,
		const struct cell_peer *peer, int fd);
