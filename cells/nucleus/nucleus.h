/*
 * The running nucleus. local.c follows this node's instances, peers.c talks to other nuclei,
 * deploy.c starts and stops instances, agent/ runs deployments, and rpc.c answers calls.
 * A part reports what has
 * happened through `events`, and events.c passes that on.
 */
#pragma once

#include "agent/agent.h"
#include "cluster.h"
#include "config/config.h"
#include "directory/directory.h"
#include "server.h"
#include "singleton.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <cell/internal/watchers.h>
#include <ev.h>

/* Each is a waiting handler, and holds 10 KiB. */
#define NUCLEUS_WATCHERS_MAX 1536

struct nucleus_handlers;
/*
 * A node that has just started waits so long to hear from the others. That is less than
 * cellcore waits, so that cellcore learns the reason and can ask again.
 */
#define NUCLEUS_HEAR_MS (CELL_RESOLVE_TIMEOUT_MS - 200)

extern const struct nucleus_handlers nucleus_handlers;

struct nucleus_events {
	/* The directory has changed. */
	void (*on_change)(struct nucleus *nucleus);
	/* A local instance is new, or has changed. NULL: some such reports were lost. */
	void (*on_instance)(struct nucleus *nucleus, const struct core_instance_info *info);
	/* A local instance of CELL is ready. */
	void (*on_ready)(struct nucleus *nucleus, const char *cell);
	/* The servers of the mesh may have changed. */
	void (*on_servers)(struct nucleus *nucleus);
};

struct nucleus {
	struct cell_call *call; /* the root */
	const struct nucleus_events *events;
	struct directory *directory;
	char node[DIRECTORY_NAME_MAX + 1];
	uint64_t incarnation; /* wall time of the start, ms */

	struct hash locals; /* what runs here: local.c */
	bool is_refilling;
	bool wants_refill; /* another one, after this */
	uint64_t refilled_ms;

	struct watchers watchers;
	uint64_t seen; /* index of the last change that watchers were woken for */

	struct agent agent;
	struct cluster cluster;
	struct config config;
	struct server server;
	struct singletons singletons;
	struct peers *peers;
	bool is_retiring;       /* an instance of a singleton that is one too many */
	uint64_t forget_due_ms; /* what ran on dead nodes; UINT64_MAX: nothing */
	uint64_t lease_due_ms;  /* of registrations */

	/* The first and the last check in a row that found no majority; 0: none. */
	uint64_t lacking_since_ms, lacking_until_ms;
	bool has_seen_majority; /* in a check */
};

/* Report on_change, if the directory has changed since the last call. */
void nucleus_changed(struct nucleus *nucleus);
/* Wait until the watchers are woken. False: the time of WITHIN is over. */
bool nucleus_wait(struct nucleus *nucleus, struct cell_call *within);
