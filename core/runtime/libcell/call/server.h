/*
 * The server's side of a connection: requests that are received or handled, and what the
 * process serves.
 */
#pragma once

#include "callstate.h"
#include "outcome.h"
#include <cell/internal/latency.h>

/* A method that is served, and how it goes. */
struct method_stats {
	uint64_t calls, errors;
	uint64_t failed[WIRE_STATUSES]; /* by the status that the caller sees */
	struct latency latency;         /* of the calls that have ended */
};

struct method_entry {
	const struct cell_service *service;
	const struct cell_method *method;
	cell_invoke_fn *invoke;
	cell_invoke_fn *plain_invoke; /* once deployed.c has wrapped it */
	const void *handlers;
	void *self;
	const struct guard *guard; /* guard.h; NULL = none */
	const char *deliverer;     /* the one cell that calls it: see deliver.c; or NULL */
	uint8_t channel; /* the method's own, unless it has a deliverer */
	bool is_control; /* only on the control connection */
	bool is_first;   /* of its service: the array is freed through it */
	bool is_exposed; /* also served on the channel http: see expose.c */
	bool is_timed;   /* it streams, but its time counts as that of a plain call */
	struct method_stats stats;
	struct method_faults *faults; /* server_fault.c; from malloc(), or NULL */
};

/* Whether ENTRY, which may be NULL, is part of the cell's own work. */
static inline bool method_is_load(const struct method_entry *entry)
{
	return entry && !entry->is_control && entry->method->channel != CELL_CHANNEL_OPS;
}

/* A request being received or handled. */
struct served {
	struct call_root root;
	struct connection *conn; /* referenced; it may be broken */
	struct served *next;     /* in the connection's bucket, or in the free list */
	struct method_entry *entry;
	uint64_t id;             /* of the call, and of its request's frame the rest */
	uint16_t flags;
	uint8_t channel;
	struct assembly assembly;
	size_t large; /* what large_give() is to be told */
	struct cell_payload *payload;
	struct cell_payload *reply_payload;
	struct cell_stream *stream;
	struct hold *hold; /* guard.h: of a stream with a ticket; else NULL */
	struct trace_span *span; /* tracer.h: while its handler is recorded; else NULL */
	struct cell_undecoded undecoded;
	uint64_t started_ns;
	uint64_t resumed_ns; /* when its handler began, or last ended a wait */
	bool is_running;
	bool is_reply_raw; /* it is a struct cell_raw */
	bool is_one_way;
	bool has_small_arena; /* which no later call must inherit */
	int fds[SOCK_FDS_MAX];   /* control */
	size_t n_fds;
};

/* Give back memory that ended calls keep for the next ones. */
void server_trim(struct runtime *rt);
void server_free(struct runtime *rt);

/* A handler has returned RESULT, which is no status. Returns an error. */
int server_refuse_positive(struct served *served, int result) __attribute__((cold));
/* deliver.c: run the handler of a delivery, whose REQUEST may be sealed. */
int delivery_handle(struct served *served, struct cell_undecoded *request,
		    const void **ret_out);

/* --- what is served: server_methods.c ------------------------------------------------ */

/* NULL: it is not served. */
struct method_entry *server_find(struct runtime *rt, uint8_t channel, uint32_t hash);
/* SERVICE, HANDLERS and SELF must stay. IS_CONTROL: for cellcore alone. */
int server_register(struct runtime *rt, const struct cell_service *service, const void *handlers,
		    void *self, bool is_control, struct cell_error *err);
/* OPS (ops.c) and Instance (control_handlers.c), which every process serves. */
int server_register_builtin(struct runtime *rt, struct cell_error *err);
extern const struct ops_handlers ops_handlers;
/* 0, or CELL_PERMISSION_DENIED for a caller from another mesh. */
int ops_may_read_figures(struct cell_call *call);
extern const struct core_instance_handlers control_handlers;
void server_methods_free(struct runtime *rt);

/* Serve the marked methods on the channel http. */
int server_expose(struct runtime *rt, struct cell_call *call, bool *ret_has_routes);

/*
 * Tell `http`, `stream` and `jobs` of the methods that have their marks, if there are any.
 * `http` fails it only by refusing a route. Waits.
 */
int server_register_marks(struct runtime *rt, struct cell_call *call, bool has_routes);

/* Serve the folders that REPORT marks. If there are any, the memory of CALL must stay. */
struct ops_schema_report;
int server_expose_folders(struct runtime *rt, struct cell_call *call,
			  const struct ops_schema_report *report, bool *ret_has_any);

/* --- for connection.c ---------------------------------------------------------------- */

/*
 * A frame of a call we serve. BODY is in the carrier; the frame is consumed in here, before
 * any handler runs.
 */
int server_frame(struct connection *conn, const struct frame *frame, const uint8_t *body,
		 struct cell_error *err);
/* The connection broke. */
void server_broken(struct connection *conn);

/* Decode BYTES into IN, the request of METHOD. Returns 0, or an error that ROOT keeps. */
static inline int request_decode(struct call_root *root, const struct cell_method *method,
				 void *in, const struct cell_undecoded *bytes)
{
	int r = method->in->decode(in, bytes->bytes, bytes->len, bytes->flags, &root->arena,
				   &root->error);

	if (r == 0)
		return 0;
	(void)cell_wrap(&root->error, r, "request of %s", method->full_name);
	/* It names a bad field of the request, which the web may see. */
	outcome_claim(root);
	return r;
}
