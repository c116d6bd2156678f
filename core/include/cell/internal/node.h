/*
 * For the cells that play a part for their node: its resolver, and its gateway. node.conf
 * says who they are; for all others these functions register what is never called.
 */
#pragma once

#include <cell/codec.h>
#include <cell/extend.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * When the process is told to stop, FN runs as a task. The process serves as before until FN
 * returns, and drains then. For a cell that must hand over a role first.
 */
void cell_before_drain(struct cell_call *call, void (*fn)(struct cell_call *, void *),
		       void *userdata);

/*
 * When it drains, refuse new calls at once: clients repeat them at the next instance. A stream
 * that is opened just then fails. For a cell whose successor must wait for its end.
 */
void cell_drain_without_grace(struct cell_call *call);

/*
 * Instances of this cell on other nodes get only the channel `consensus`. Otherwise a line
 * `remote =` in the manifest opens every channel to them. Call it before cell_loop_run().
 */
void cell_confine_fellows(struct cell_call *call);

/*
 * For a cell whose fields of type bytes may hold secrets. Taps get them blanked, unless FN
 * says of a frame that the call is plain. REQUEST is empty unless the frame is the whole
 * request. FN must not wait.
 */
typedef bool cell_tap_guard_fn(void *userdata, const struct cell_method *method,
			       struct cell_bytes request);
void cell_guard_taps(struct cell_call *call, cell_tap_guard_fn *fn, void *userdata);

/*
 * Work in batches. A batch ends when no handler is ready to run, or after 64 frames. Then FN
 * runs, and what the handlers have sent is published with one system call for each peer. FN
 * must not wait; it returns whether it has more to do. For cells whose handlers are short.
 */
typedef bool cell_batch_fn(void *userdata);
void cell_on_batch(struct cell_call *call, cell_batch_fn *fn, void *userdata);

/*
 * Poll for events before sleeping, while they come quickly. For a process that passes calls on
 * through sockets. It must have no ev_check watcher, which would count as an event.
 */
void cell_loop_busy_poll(struct cell_call *call);

/* Frames that this process has read so far, from all peers. */
uint64_t cell_frames_read(const struct cell_call *call);
/* Whether a frame of any peer waits to be read, or to be sent. Takes one system call at most. */
bool cell_frames_wait(const struct cell_call *call);

/*
 * How many bytes of its connection the caller of the handler CALL has read; *ret_sent, how
 * many it was sent. A caller that is stopped reads nothing. Both are 0 if it uses no ring.
 */
uint64_t cell_caller_has_read(const struct cell_call *call, uint64_t *ret_sent);

/*
 * As cell_invoke_wait(), but it never waits and never repeats the call: for a caller that
 * chooses the next server itself. A call without an answer is cancelled: CELL_UNAVAILABLE.
 * So is one whose connection broke, whatever status a gateway gave for that.
 * *ret_was_sent is always written; false = no handler has seen the request.
 */
int cell_future_take(struct cell_future *future, void *out, bool *ret_was_sent);

/* In the state folder of a cell with `start = deployed`: it starts with this node. */
#define CELL_DEPLOYED_FILE "deployed"
/* In that of an engine: it has tables. See `node-data` in cell-facts(5). */
#define CELL_PROVISIONED_FILE "provisioned"
/* There too: the tables that programs use. Earlier releases wrote only this one. */
#define CELL_RUNNING_FILE "running"

/* ---- the resolver ------------------------------------------------------------------- */

struct cell_place {
	char node[64];     /* where the cell runs */
	uint64_t instance; /* 0 = any there */
};

/*
 * A bit of a place's instance, for a deployed cell. If that instance takes no connection,
 * another one stands in, or the client is placed again. The node may be this one.
 */
#define CELL_PLACE_PREFERRED (UINT64_C(1) << 63)

/*
 * Where is CELL, which does not run here or is deployed?
 * "tax@mesh:acme" asks for a node of another mesh. CALLER is the cell that connects, or "".
 * Runs as a handler, and may wait; cellcore gives up after 2 s. Returns 0 and *ret_place,
 * CELL_NOT_FOUND, CELL_DEADLINE_EXCEEDED to be asked again, or another status that says why
 * not.
 */
typedef int cell_resolve_fn(struct cell_call *call, void *userdata, const char *cell,
			    const char *caller, struct cell_place *ret_place);
void cell_on_resolve(struct cell_call *call, cell_resolve_fn *fn, void *userdata);

/* ---- what runs on this node ------------------------------------------------------------ */

/*
 * An instance's state has changed (enum core_instance_state); INFO is good during the call. NULL:
 * changes of CELL ("" = of all) were lost; what exists is told again. Must not wait.
 */
struct core_instance_info;
typedef void cell_instance_fn(void *userdata, const struct core_instance_info *info,
			      const char *cell);
/* Register FN; core_watch(call, &(struct core_watch_request){ .cell = "" }) starts it. */
void cell_on_instance(struct cell_call *call, cell_instance_fn *fn, void *userdata);

/* ---- the front door ---------------------------------------------------------------------- */

/* Core.BindPort. The caller closes *ret_fd. Waits. */
struct core_bind_request;
int cell_bind_port(struct cell_call *call, const struct core_bind_request *request,
		   int *ret_fd);

/* ---- the gateway ------------------------------------------------------------------------- */

/* A client of this node that wants a cell of another one. The strings are good during the call. */
struct cell_carried {
	uint64_t connection;          /* cellcore's number: for cell_carried_closed() */
	const char *node, *cell;      /* where it wants to go */
	uint64_t instance;            /* 0 = any there */
	const struct cell_peer *peer; /* who it is */
	const uint64_t *channels;     /* four words: bit N = it may use channel N */
	bool is_namesake, wants_shipped; /* as in struct cell_principal */
};

/*
 * FD is a Unix stream of frames (cell-protocol(7)), non-blocking and the function's own. Must
 * not wait.
 */
typedef void cell_carry_fn(void *userdata, const struct cell_carried *carried, int fd);
void cell_on_carry(struct cell_call *call, cell_carry_fn *fn, void *userdata);

/* In whose name the gateway connects: as the node NODE says, which proved that it is NODE. */
struct cell_principal {
	const char *node;
	const char *cell; /* "" = a program that is no cell */
	bool is_owner;    /* such a one, of NODE's owner */
	bool is_namesake; /* CELL is a user's, and has the name of a shipped cell */
	bool wants_shipped; /* it must not reach a user's cell */
};

/*
 * Connect to CELL of this node in the name of AS. *ret_fd is such a stream. Waits. 0, or what
 * cellcore says: CELL_PERMISSION_DENIED if CELL does not serve it.
 */
int cell_connect_as(struct cell_call *call, const char *cell, uint64_t instance,
		    const struct cell_principal *as, int *ret_fd, uint64_t *ret_connection);

/* A connection from either function above has ended: cellcore stops counting it. */
void cell_carried_closed(struct cell_call *call, uint64_t connection);
/* The remote cell has answered a client's call: see Answered in core.proto. */
void cell_carried_answered(struct cell_call *call, uint64_t connection);

#ifdef __cplusplus
}
#endif
