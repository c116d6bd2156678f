/*
 * The runtime of one thread: its loop, its connections and what waits.
 *
 * Watchers only mark what is ready. The outer loop (runtime.c) then takes frames from the
 * connections that are hot, runs handlers on its own stack, publishes what was sent, and
 * spins or sleeps when there is nothing left. Who waits sets its stack aside (task.h).
 */
#pragma once

#include "../base/task.h"
#include "../transport/busy_poll.h"
#include "../transport/wake.h"
#include "../base/wheel.h"

#include <cell/call.h>
#include <cell/codec.h>
#include <cell/error.h>
#include <cell/internal/condition.h>
#include <cell/internal/list.h>
#include <cell/server.h>
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

struct call_root;
struct cell_linked;
struct connection;
struct deployed;
struct linked;
struct method_entry;
struct served;
struct tables;
struct tap;
struct target;
struct transport;

/* Frames a connection may have handled before it is another one's turn. */
#define RUNTIME_FRAMES_PER_TURN 64
/*
 * The same where the end of a turn is dear. Over a socket it is a system call. With a peer on
 * our CPU it is a switch to that peer and back.
 */
#define RUNTIME_FRAMES_PER_LONG_TURN 128
/* Connections that may be polled while spinning; others sleep between their frames. */
#define RUNTIME_HOT_MAX 8
/* Ended calls whose memory is kept for the next ones. */
#define RUNTIME_SERVED_KEPT 64

/* Statuses on the wire, with OK. */
#define WIRE_STATUSES 17

/* A function that a program registered, of the type that its user knows. */
struct runtime_hook {
	void (*fn)(void);
	void *userdata;
};

struct runtime_poll {
	ev_check check; /* active after cell_loop_busy_poll() */
	struct busy_poll policy;
	uint64_t began_ns; /* of the current wait; 0 = there is none */
	bool is_forced;    /* by CELL_WAKE=spin */
	bool has_events;   /* since polling began */
};

struct runtime_stats {
	uint64_t frames_in, frames_out, bytes_in, bytes_out;
	uint64_t refused, unknown, late, broken_peers, schema_differs, wakeups;
	uint64_t turned_away[WIRE_STATUSES]; /* calls that ended before their handler began */
	uint64_t vain_polls; /* nothing came: what followed was a sleep, or late */
};

/* Somebody waits, on a stack of its own, until it is woken or its time is up. */
struct waiter {
	struct task_wait wait;
	struct wheel_timer timer;
	struct runtime *rt;
	bool timed_out;
};

/* Data that the running stack has in shared memory. SWAP takes it out for a wait, and back.
 */
struct runtime_loan {
	void (*swap)(struct runtime_loan *loan);
};

struct runtime {
	struct ev_loop *ev;
	int ev_fd;          /* readable when EV has events; its own */
	int waits;          /* what we sleep on: every bell, and EV_FD unless EV is shared */
	ev_io waits_io;     /* in EV, while that is shared */
	ev_fork remade;     /* EV makes its descriptor anew */
	bool ev_is_remade;
	bool ev_is_shared;  /* the program has it, and its watchers: only ev_run() knows when */
	bool ev_has_changed; /* watchers were started: ev_run() must see it before we sleep */
	struct task_pool *tasks;
	struct wheel wheel;
	ev_timer wheel_timer;
	uint64_t wheel_timer_at; /* when to look at the wheel; UINT64_MAX: never */
	uint64_t epoch;          /* counts switches: lists may have changed if it moved */
	struct runtime_loan *loan; /* of the running stack; or NULL */
	unsigned frames_since_ev;

	char program[64];
	struct list connections; /* all that are open */
	struct list hot;         /* polled on each turn */
	unsigned n_hot;
	struct list dirty;       /* have frames to publish */
	struct list dead;        /* to be freed at a clean point */
	struct runtime_hook batch; /* see cell_on_batch() */
	uint64_t slept_at_ns;
	unsigned poll_ns;        /* what a poll of the hot rings took of late */
	unsigned n_thread_waits; /* handlers in thread_wait() */

	/* client side */
	struct connection *control;
	bool control_connecting;
	struct list control_waiters;
	struct list targets;
	struct target **by_slot; /* by cell_ref.slot */
	unsigned n_slots;
	unsigned n_quick_slots; /* those that call_connect() looks at: 0 if IS_HOOKED */
	bool is_hooked;         /* see outgoing.c */
	struct list pools;
	/* what the program's generated code says, from the first reference that is used */
	const struct cell_linked *const *records, *const *records_end;
	struct linked *linked; /* NULL: not looked at */
	struct tables *tables; /* what calls share that use tables; NULL: none did */
	struct transport *transports;
	struct slot *slots; /* the shared ones */
	struct recorder *recorder; /* recorder.h; NULL: it has measured nothing */
	struct tickets *tickets; /* ticket.h; NULL: it has seen none */

	/* server side */
	struct method_entry **methods; /* open addressing, by hash */
	unsigned n_methods, methods_size;
	const struct cell_service *services[32];
	unsigned n_services;
	struct list spawned;           /* functions to run as handlers */
	struct list tasks_running;     /* those that have begun */
	struct served *served_free;
	unsigned n_served_free;
	unsigned n_serving;            /* handlers begun and not finished */
	unsigned n_idle;               /* of them: see cell_idle_begin() */
	struct {
		size_t max;             /* bytes in each direction; 0 = whatever comes */
		size_t in, out;
		/* Each answer waits for room, and a stream gives its request's room back
		 * at once. Otherwise that is the handlers' job. */
		bool is_automatic;
		uint64_t n_sent;        /* answers that have left */
		struct list starved;    /* connections whose next request has no room */
		struct list senders;    /* handlers whose answer has none */
	} large;                        /* bodies in fragments: large.h */
	uint64_t batch_ns;             /* clock_fast_ns() when the last handler ended; 0 = look */
	uint64_t late_ahead_ns;        /* of clock_now_ns() and a tick before clock_fast_ns() */
	uint64_t late_read_ns;         /* when that was read, by clock_fast_ns() */
	struct list taps;
	bool (*tap_guard)(void *, const struct cell_method *,
			  struct cell_bytes); /* or NULL */
	void *tap_guard_userdata;
	struct guards *guards;           /* guard.h; NULL: no method has one */
	struct tracer *tracer;           /* NULL: it has no rate, and has made no span */
	bool starts_traces;              /* for calls that bring none */
	struct deployed *deployed;       /* NULL: the cell is not deployed */
	struct caller *callers;          /* tally.h */
	struct route_figures *routes;    /* the same */
	struct cell_method stats_method; /* Ops.Stats with the reply of load.h */
	cell_log_source_fn *on_log_source;
	void *log_source_userdata;
	struct {
		struct runtime_hook resolve, instance, carry;
	} part; /* that it plays for the node: node.c */
	struct runtime_hook before_drain, before_health;
	struct runtime_hook on_advance; /* these three: test_node.c */
	struct cell_method settle_method;
	struct cell_service settle_service;

	/* who we are, from Welcome */
	char node[64], cell[64];
	char resolver[64]; /* "" = the node has none */
	uint64_t instance;
	bool is_spawned;
	bool is_development; /* node.conf says so */
	bool is_test;        /* the same */
	bool reaps_children; /* the program does, also as process 1 */
	bool keeps_memfds;   /* of rings, in their carriers */
	bool is_serving;    /* said ready */
	bool is_draining;
	bool clients_have_heard; /* at the last look */
	bool refuses_calls;      /* drain.c */
	bool has_no_grace;
	bool confines_fellows;
	uint64_t refuses_at_ns;
	struct wheel_timer look_timer;
	bool must_stop;         /* drained, or forced */
	int stop_status;        /* why, if not 0 */
	struct waiter *runner;  /* cell_loop_run() */
	struct call_root *root; /* cell_open()'s */
	bool is_closing;
	struct waiter *closer; /* runtime_close() */
	uint64_t started_ns, drain_by_ns, drain_timeout_ns, health_since_ns;
	uint32_t connections_max, calls_max, message_max;
	uint64_t payload_max, call_timeout_ns;
	uint64_t schema; /* fingerprint of what is served */
	char health[CELL_ERROR_TEXT_MAX];
	struct condition health_changed; /* or the drain has begun */
	struct runtime_stats stats;
	enum wake_mode wake_mode;
	struct runtime_poll poll;
	int stop_fd;             /* TERM and INT ring it, while runtime_run() runs */
	ev_io stop_io;
	struct wheel_timer drain_timer;
	struct wheel_timer trim_timer;
	uint64_t tasks_trimmed_ns;
	void *spare_outgoing; /* a large buffer kept for the next one */
	size_t spare_outgoing_size;
	struct cell_peer self;
};

int runtime_new(struct runtime **ret_rt, const char *program, struct cell_error *err);
/*
 * Before it is freed: cancel handlers and tasks, let them unwind, and hand over what clients
 * of this process were told has been sent; all of it within CELL_CLOSE_TIMEOUT_MS. On the
 * first stack.
 */
void runtime_close(struct runtime *rt);
/* Closes every connection; nobody may wait any more. */
void runtime_free(struct runtime *rt);
/* Cancel what cell_spawn_task() started, and what it will. */
void runtime_cancel_tasks(struct runtime *rt);

/*
 * Wait in the name of ROOT (whose cancellation ends it) until somebody calls
 * runtime_wake(*SLOT), at most until DEADLINE_NS. *SLOT points to the waiter meanwhile.
 * Publishes what was sent first; a handler's requests may wait for those of the next
 * handlers. Returns 0, CELL_CANCELLED, CELL_DEADLINE_EXCEEDED, -EDEADLK, -ENOMEM or
 * CELL_RESOURCE_EXHAUSTED.
 */
int runtime_wait(struct runtime *rt, struct call_root *root, struct waiter **slot,
		 uint64_t deadline_ns);
void runtime_wake(struct runtime *rt, struct waiter *waiter);
/* For the text of an error: why runtime_wait() gave STATUS, with the limit if it was one. */
const char *runtime_why(int status);

/* Make everything visible that was committed to links. */
void runtime_flush(struct runtime *rt);

/* Let the outer loop poll CONN from its next turn on. */
void runtime_make_hot(struct runtime *rt, struct connection *conn);
void runtime_make_dirty(struct runtime *rt, struct connection *conn);

/* Something large was kept for reuse: give it back when it has not been wanted for a second. */
void runtime_trim_later(struct runtime *rt);

/* Begin to drain: goaway to all clients, stop when the last handler is done or at the time-out. */
void runtime_drain(struct runtime *rt, uint64_t timeout_ns);
/* Called when a handler ended, a connection closed or all of it left: stop if drained. */
void runtime_check_drained(struct runtime *rt);
/* CONN broke: forget it as a target, tell cellcore. */
void runtime_connection_closed(struct runtime *rt, struct connection *conn);
/* End cell_loop_run() now, with STATUS. */
void runtime_stop(struct runtime *rt, int status);

/* ---- runtime_events.c: what it sleeps on ---- */

/* Of a new runtime, which knows nothing else yet. Returns 0, or -errno. */
int runtime_events_open(struct runtime *rt, struct cell_error *err);
/* Also of one that could not be opened. */
void runtime_events_close(struct runtime *rt);

/* Call whoever is due, and whom something has happened to; if it has not and MAY_SLEEP, wait. */
void runtime_take_events(struct runtime *rt, bool may_sleep);

static inline void runtime_sleep(struct runtime *rt)
{
	rt->stats.wakeups++;
	runtime_take_events(rt, true);
}

/* The same after cell_loop_busy_poll(). It may return without an event, and sleeps next time. */
void runtime_poll_or_sleep(struct runtime *rt);

/* As ev_io_start() for watchers of the library itself. */
void runtime_io_start(struct runtime *rt, ev_io *io);

/* Be woken by CONN's bell, or when there is something on its socket. Returns 0 or -errno. */
int runtime_watch(struct runtime *rt, struct connection *conn, struct cell_error *err);
void runtime_unwatch(struct runtime *rt, struct connection *conn);

/* The program may start watchers and timers in rt->ev from now on. */
void runtime_share_ev(struct runtime *rt);
