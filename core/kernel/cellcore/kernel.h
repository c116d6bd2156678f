/*
 * The kernel's state: the cells, their instances, the links between them, and the requests
 * that wait.
 *
 * It is pure: no socket, no clock, no process. Events and the time go in through step.h and
 * broker.h. Work on instances (step_next_work()) and requests with an outcome
 * (broker_next_outcome()) come out, and the daemon carries them out.
 */
#pragma once

#include "settings.h"
#include "supervise.h"

#include <cell/error.h>
#include <cell/internal/facts.h>
#include <cell/internal/hash.h>
#include <cell/internal/list.h>
#include <cell/internal/manifest.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define MS UINT64_C(1000000)
/* Instances that a connect may leave out. */
#define KERNEL_EXCLUDED_MAX 8
/* A bit beside CELL_PLACE_PREFERRED, from one cellcore to another: do not shed this client.
 */
#define KERNEL_PLACE_STAYS (UINT64_C(1) << 62)
/* Ended instances kept for watchers that have not been told yet. */
#define KERNEL_GONE_MAX 1024
/* An instance waits this long for its permit. */
#define PERMIT_WAIT_NS (8000 * MS)
/* An instance that lost its permit, and is still wanted, tries again after this time. */
#define PERMIT_RETRY_NS (1000 * MS)

/* The numbers of core.proto's InstanceState. */
enum kernel_state {
	KERNEL_STARTING,
	KERNEL_READY,
	KERNEL_DRAINING, /* will end: no new connections */
	KERNEL_GONE,
	KERNEL_FAILED, /* no process: gave up, until its deadline if it has one */
	KERNEL_BACKOFF /* no process: waits to be started again */
};

/* Work for the daemon. If several bits are set, spawn_work() picks one. */
enum kernel_work {
	KERNEL_WORK_SPAWN = 1,
	KERNEL_WORK_DRAIN = 2, /* tell it to drain within drain_ns */
	KERNEL_WORK_TERM = 4,
	KERNEL_WORK_KILL = 8,
	KERNEL_WORK_ASK = 16, /* ask for a sign of life */
	KERNEL_WORK_TELL = 32 /* tell it its cell's shed_ms; done beside any other work */
};

/* The stage of an instance's liveness check: pulse.h. */
enum kernel_pulse { PULSE_QUIET, PULSE_EXPECTED, PULSE_ASKED, PULSE_ASKED_LAST };

/* The stage of ending a process. */
enum kernel_ending { KERNEL_NOT_ENDING, KERNEL_DRAIN, KERNEL_TERM, KERNEL_KILL };

/* One version of a deployed cell: deployment.h. The program around the kernel owns it. */
struct kernel_revision {
	struct list in_cell;
	uint64_t number; /* 0: what ran under that name before the deployment */
	const struct cell_manifest *manifest; /* NULL: it was gone after an upgrade */
	const char *path;
	const char **labels; /* its number, and those of the manifest */
	size_t n_labels;
	uint32_t restarts, clean_restarts; /* as in a cell */
	bool is_listed;                    /* else no instance of it starts */
};

/* The origin of a cell, from the place of its manifest and its facts: cell-facts(5). */
struct kernel_origin {
	unsigned roles;       /* as declared; kernel_cell_roles() has those that count */
	bool is_user;         /* it did not come with Cell */
	bool gives_way;       /* any other manifest of its name replaces it */
	bool yields;          /* to a user's cell on another node: namesake.h */
	bool has_state_apart; /* its folder has SHIPPED_STATE_SUFFIX */
	bool is_second_name;  /* its manifest has its name without SECOND_NAME_SUFFIX */
	bool runs_as_owner;   /* without a sandbox, as cellcore's own user */
	bool may_idle;        /* it has an idle-timeout: <cell/internal/idle.h> */
};

#define KERNEL_HELD_REASON                                                                   \
	"has a network, so it waits in this copy; to end that, run: "                        \
	"cell restore --release network"

struct kernel_cell {
	char name[CELL_NAME_MAX + 1];
	const struct cell_manifest *manifest; /* the last valid one, or NULL */
	char *path; /* of the manifest, links resolved; NULL: there is no file */
	struct kernel_origin origin;
	struct cell_error broken;         /* code < 0: the file is there, but wrong */
	struct list instances;            /* of struct kernel_instance, oldest first */
	struct list waiting;              /* of struct kernel_request */
	struct supervise supervise;       /* of the instance that ended last */
	char reason[CELL_ERROR_TEXT_MAX]; /* why that one ended */
	uint64_t ended_ns;                /* and when */
	bool was_retired;                 /* it ended because somebody asked for that */
	uint32_t restarts;
	uint32_t clean_restarts; /* those of them that followed a clean exit */
	bool was_booted;
	bool is_on_demand; /* a caller has started it, and no Spawn has named it since */
	bool is_gone;      /* the file is gone; MANIFEST stays for the instances that run */
	bool is_disabled;  /* starts for nobody */
	bool is_held;      /* only because the node is a copy */
	bool is_borrowed;  /* this node keeps to another's instance: node_data.h */
	bool is_deployed;  /* it has `start = deployed`, and was deployed here */
	/* The resolver has deployed it. MANIFEST and PATH are the newest revision's. */
	bool has_deployment;
	uint32_t shed_ms;
	struct list revisions;   /* of struct kernel_revision; some are no longer listed */
	uint64_t ended_revision; /* of the instance that ended last */
	unsigned n_users;        /* while stopping: running cells that use it */
	void *userdata;          /* of the program around the kernel */
};

/* A singleton's permit: permit.h. All zero: the instance may run for ever. */
struct kernel_permit {
	bool is_awaited;    /* the process is not spawned before it comes */
	bool is_for_caller; /* if none comes, the caller is told; there is no retry */
	bool retries;       /* the instance ends without one, and starts again */
	uint64_t until_ns;
	uint64_t due_ns; /* of permit_tick(); 0: never */
	uint64_t ticket;
};

#define KERNEL_WANTED_MAX 16

struct kernel_instance {
	uint64_t id; /* from 1, never reused */
	struct kernel_cell *cell;
	struct kernel_revision *revision; /* NULL: it runs from its cell's manifest */
	struct list in_cell, in_all, in_changed, in_work;
	enum kernel_state state;
	enum kernel_ending ending;
	bool has_process; /* spawned (or about to be), and its end not seen */
	bool was_asked_to_end;
	bool was_forced;     /* after that, it got TERM or KILL */
	bool is_late;        /* it was stopped at its ready-timeout */
	bool has_crashed;    /* it has ended badly, and was not forced */
	bool has_finished;   /* it was ready, and has exited with 0 */
	bool has_port_error; /* its program on a port has failed while it ended */
	bool is_replaced;    /* a caller had its successor started before it was gone */
	bool is_retried;  /* its start failed during an upgrade: callers wait for the next */
	uint64_t changed; /* number of its last change */
	uint64_t deadline_ns; /* the timeout of its state; 0: none */
	unsigned work;        /* enum kernel_work */
	uint64_t drain_ns;
	uint64_t started_ns;
	uint64_t ready_ns;   /* 0: never was */
	uint64_t granted;    /* number of the last connection given */
	struct list served;  /* of struct kernel_link */
	uint32_t n_links;    /* connections that neither side has closed */
	uint32_t n_held;     /* connections that the server has not closed */
	uint32_t unanswered; /* timeouts that its clients reported */
	struct supervise supervise;
	char reason[CELL_ERROR_TEXT_MAX];
	pid_t pid; /* the cell's own; 0: not known */
	uint32_t uid;
	bool takes_streams;
	bool no_rings;  /* it takes only streams */
	bool has_pulse; /* it answers when it is asked for a sign of life */
	enum kernel_pulse pulse;
	uint64_t silent_ns; /* since when an answer is expected */
	/* The names under which it has asked for a shipped cell here. NULL after the last. */
	const struct kernel_cell *wanted[KERNEL_WANTED_MAX];
	struct kernel_permit permit;
	bool gives_permits;         /* it is the resolver, and has said so */
	struct kernel_asker *asker; /* its control connection; NULL: none */
	void *userdata;             /* the daemon's */
};

/* A command in a cell's sandbox. All its control connections share this. */
struct kernel_command {
	struct cell_manifest *manifest;
	unsigned refs;
};

/* The sender of requests: a control connection, or a stream. The daemon owns it. */
struct kernel_asker {
	struct kernel_instance *instance; /* NULL: outside */
	struct kernel_command *command;   /* or NULL; only without an instance */
	uint32_t uid;
	bool is_owner;  /* an outside process of the node's user or root */
	bool is_stream; /* it cannot send Closed */
	struct quota *quota;
	struct list requests; /* of struct kernel_request */
	struct list links;    /* of struct kernel_link */
};

/* No user has this uid. An upgrade keeps it, but drops the asker's `command`. */
#define KERNEL_COMMAND_UID UINT32_MAX

/* A connection. Only the server can end it, because it takes the server's resources. */
struct kernel_link {
	uint64_t id;
	struct list in_client, in_server;
	struct hash_link by_id;
	struct kernel_asker *client; /* NULL: gone */
	struct kernel_instance *server;
	struct quota *quota;
	bool is_stream;
	bool client_closed;
	/* An answer on it ties this node to NODE's instance of that cell: node_data.h. */
	const struct facts *borrowed; /* or NULL */
	char node[SETTINGS_NODE_MAX + 1];
};

enum kernel_order { KERNEL_CONNECT, KERNEL_SPAWN, KERNEL_RETIRE };

enum kernel_outcome {
	KERNEL_WAITS,   /* for an instance */
	KERNEL_ASK,     /* the daemon must ask the resolver; then it waits for the answer */
	KERNEL_GRANTED, /* link is set; the daemon makes the ends, or calls link_drop() */
	KERNEL_DONE,    /* instance is the one that was spawned or retired */
	KERNEL_REFUSED  /* err says why */
};

/* Where the resolver says a cell is. */
struct kernel_remote {
	bool is_set;
	char node[SETTINGS_NODE_MAX + 1];
	uint64_t instance; /* 0: any there */
};

/* An order in progress. The daemon allocates it, and frees it after its outcome. */
struct kernel_request {
	enum kernel_order order;
	struct kernel_asker *asker; /* NULL: gone, nobody waits for the outcome */
	struct quota *quota;        /* a reference of its own */
	uint64_t resolve_id;        /* the daemon's call id towards the resolver */
	uint64_t call_id;           /* the asker's */
	char cell_name[CELL_NAME_MAX + 1];
	uint64_t deadline_ns;       /* the asker's; 0: none */
	uint64_t deadline_after_ns; /* saved while it waits for the resolver or gateway */

	/* connect */
	uint64_t instance_id; /* retire, too */
	bool no_spawn;
	bool no_rings;
	bool wants_shipped;   /* a user's cell of that name must not get it */
	bool was_resolved;    /* the resolver has said that it runs nowhere else */
	bool has_no_namesake; /* the resolver knows no user's cell of that name */
	uint64_t excluded[KERNEL_EXCLUDED_MAX];
	size_t n_excluded;
	char node[SETTINGS_NODE_MAX + 1];    /* "": here, or where the resolver says */
	char as_node[SETTINGS_NODE_MAX + 1]; /* "": in its own name */
	char as_cell[CELL_NAME_MAX + 1];     /* "": a program that is not a cell */
	bool as_owner;                       /* that program is run by its node's owner */
	bool as_namesake;                    /* that cell is a user's, with a shipped name */
	bool is_observer;                    /* set by rights_connect() */
	int stream;                          /* an accepted socket, or -1 */
	/* spawn */
	bool only_if_none;
	uint64_t revision; /* 0: the cell is not deployed */
	/* retire */
	uint64_t drain_ns;
	bool kill;

	enum kernel_outcome outcome;
	struct cell_channels channels;
	struct kernel_remote remote;
	struct kernel_link *link;
	uint64_t link_id;                 /* to check that LINK was not dropped meanwhile */
	struct kernel_instance *instance; /* of a spawn or retire */
	struct cell_error err;
	bool is_pending;      /* charged as such */
	bool is_paused;       /* the resolver is asked again at its deadline */
	bool awaits_deployed; /* the resolver has waited for an instance of a deployed cell */
	struct list in_wait, in_asker, in_outcomes;
};

static inline const char *kernel_cell_path(const struct kernel_cell *cell)
{
	return cell->path ? cell->path : "";
}

/* The text after STATEDIR/NAME in the path of CELL's state folder. */
static inline const char *kernel_cell_state_suffix(const struct kernel_cell *cell)
{
	return cell->origin.has_state_apart ? SHIPPED_STATE_SUFFIX : "";
}

/* The manifest that gives INSTANCE its rights and limits, or NULL. */
static inline const struct cell_manifest *kernel_instance_manifest(
	const struct kernel_instance *instance)
{
	return instance->revision ? instance->revision->manifest : instance->cell->manifest;
}

/* The path of that manifest; NULL: there is no file. */
static inline const char *kernel_instance_path(const struct kernel_instance *instance)
{
	return instance->revision ? instance->revision->path : instance->cell->path;
}

/* Whether INSTANCE runs as the node's owner, without a sandbox. No deployed one does. */
static inline bool kernel_instance_is_owners(const struct kernel_instance *instance)
{
	return instance->cell->origin.runs_as_owner && !instance->revision;
}

/* Whether REQUEST connects cells of different nodes. They get a stream, not rings. */
static inline bool kernel_request_crosses(const struct kernel_request *request)
{
	return request->remote.is_set || request->as_node[0];
}

/* Bring the manifest, path and marks of the cell NAME up to date. May change any cell. */
typedef void kernel_lookup_fn(void *userdata, const char *name);

/* The marks behind node_data.h. CELL is a shipped one, and need not be installed. */
struct kernel_data_marks {
	bool (*is_here)(void *userdata, const struct facts *cell);
	/* The node that this one keeps to; not set if there is none. 0, or an error. */
	int (*lender_get)(void *userdata, const struct facts *cell, struct kernel_remote *ret,
			  struct cell_error *err);
	/* NODE has answered for CELL. The first such node is kept. A failure is logged. */
	void (*lender_put)(void *userdata, const struct facts *cell, const char *node);
};

struct kernel {
	const struct settings *conf;
	kernel_lookup_fn *lookup;
	const struct kernel_data_marks *data_marks; /* may be NULL */
	void *userdata;
	bool (*is_traced)(pid_t pid); /* whether a debugger is attached; may be NULL */

	struct kernel_cell **cells; /* by name */
	size_t n_cells, cells_size;
	struct list instances;      /* by id; ended ones too */
	struct list changed;        /* the same, by last change */
	struct list work, outcomes; /* what the daemon has to do */
	struct list resolving;      /* requests that wait for the resolver or the gateway */
	struct list quotas;
	struct hash links; /* by id */

	uint64_t next_instance, next_link, next_change;
	uint64_t forgotten; /* changes up to this one may be missing from the list */
	uint32_t n_gone;
	uint64_t deadline_ns;   /* nothing is due before; 0: nothing at all */
	bool is_deadline_stale; /* kernel_next_due() must search again */
	uint64_t granted, refused;
	unsigned boot_stage;
	bool is_booting, is_stopping;
	uint64_t stop_by_ns;
	uint32_t random; /* a seed for jitter */
};

/* The manifest may have changed. A stopping node does not check. */
static inline void kernel_look_up(struct kernel *kernel, const char *name)
{
	if (kernel->lookup && !kernel->is_stopping)
		kernel->lookup(kernel->userdata, name);
}

/* CONF must outlive KERNEL. LOOKUP may be NULL. */
void kernel_init(struct kernel *kernel, const struct settings *conf, kernel_lookup_fn *lookup,
		 void *userdata);
/* No asker and no process may be left. */
void kernel_deinit(struct kernel *kernel);

/* When step_tick() has something to do next; 0: never. */
uint64_t kernel_next_due(struct kernel *kernel);
/* A deadline at AT_NS was set, or was removed. */
void kernel_due(struct kernel *kernel, uint64_t at_ns);
void kernel_not_due(struct kernel *kernel, uint64_t at_ns);
/* Search for the earliest deadline. */
void kernel_due_renew(struct kernel *kernel);

/* ---- cells ---------------------------------------------------------------------------- */

/* NULL if the kernel has never heard of it. */
struct kernel_cell *kernel_cell_find(const struct kernel *kernel, const char *name);
/* Find it, or add it. NULL without memory. */
struct kernel_cell *kernel_cell_add(struct kernel *kernel, const char *name);
/* The part that CELL plays for the node: "log", "resolver", "gateway", or NULL. */
const char *kernel_cell_part(const struct kernel *kernel, const struct kernel_cell *cell);
/* The roles that CELL holds: enum facts_role. */
unsigned kernel_cell_roles(const struct kernel *kernel, const struct kernel_cell *cell);
/* It has a manifest, good or broken, or is deployed, or it still runs. */
bool kernel_cell_is_known(const struct kernel_cell *cell);
bool kernel_cell_starts_with_node(const struct kernel_cell *cell);
/* A caller does not start it on this node. */
bool kernel_cell_is_passive(const struct kernel *kernel, const struct kernel_cell *cell);
/* MANIFEST may be NULL. */
uint64_t kernel_ready_timeout_ns(const struct cell_manifest *manifest);
/* How many of its instances have a process. */
unsigned kernel_cell_running(const struct kernel_cell *cell);
/* An instance in STATE, or NULL. */
struct kernel_instance *kernel_cell_in_state(const struct kernel_cell *cell,
					     enum kernel_state state);
/* A ready instance of the cell NAME, or NULL. */
struct kernel_instance *kernel_ready(const struct kernel *kernel, const char *name);

/* A reference to the quota of a cell, a user, or another node. NULL without memory. */
struct quota *kernel_quota_cell(struct kernel *kernel, const struct kernel_cell *cell);
struct quota *kernel_quota_uid(struct kernel *kernel, uint32_t uid, bool is_owner);
struct quota *kernel_quota_node(struct kernel *kernel, const char *node);

/* ---- records of instances; instance.h has their life ---------------------------------- */

/* An empty record. ID must be higher than all before it. NULL without memory. */
struct kernel_instance *kernel_instance_add(struct kernel *kernel, struct kernel_cell *cell,
					    uint64_t id);
/* After an upgrade: enter a filled record in the lists of changes, work and deadlines. */
void kernel_instance_restore(struct kernel *kernel, struct kernel_instance *instance);
struct kernel_instance *kernel_instance_find(const struct kernel_cell *cell, uint64_t id);
/* Why it ends or has ended; or else why the one before it did, unless that was retired. */
const char *kernel_instance_reason(const struct kernel_instance *instance);
/* "greeter/3" */
#define KERNEL_INSTANCE_NAME_MAX (CELL_NAME_MAX + 24)
const char *kernel_instance_name(const struct kernel_instance *instance,
				 char out[KERNEL_INSTANCE_NAME_MAX]);

void kernel_instance_set(struct kernel *kernel, struct kernel_instance *instance,
			 enum kernel_state state);
/* AT_NS 0: never. */
void kernel_instance_deadline(struct kernel *kernel, struct kernel_instance *instance,
			      uint64_t at_ns);
void kernel_instance_work(struct kernel *kernel, struct kernel_instance *instance,
			  enum kernel_work work);
/* Note a change that watchers must hear of. */
void kernel_instance_touch(struct kernel *kernel, struct kernel_instance *instance);
/* Every watcher has seen all changes up to CHANGE: free the instances that ended before. */
void kernel_forget(struct kernel *kernel, uint64_t change);
/* No instance has a process. */
bool kernel_is_empty(const struct kernel *kernel);
