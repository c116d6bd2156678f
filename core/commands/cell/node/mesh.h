/*
 * The health of all nodes, as the nucleus of this one sees it. A node may have none: then it
 * stands for itself.
 */
#pragma once

#include "nucleus.cell.h"
#include "ops_checks.cell.h"

#include <cell/internal/command.h>

/* Why a question got no answer, and what to do on the asked node. */
struct mesh_gap {
	const char *reason, *remedy;
};

struct mesh_node {
	const char *name;
	enum nucleus_node_state state;
	/* Its instances. NUCLEUS_HEALTH_UNKNOWN are starting. */
	unsigned by_health[NUCLEUS_HEALTH_CRITICAL + 1];
	unsigned n_untold; /* among the passing ones: only the nucleus says so */
	const struct ops_fault *faults;
	size_t n_faults;
	struct mesh_gap gap; /* zero if all questions got an answer */
	bool is_surveyed;    /* its nucleus has answered */
	const struct ops_reporter *reporters;
	size_t n_reporters;
	bool names_state; /* it has named its cells with state */
	const char **stopped_engines; /* among those */
	size_t n_stopped_engines;
	bool names_deployed; /* it has named the deployments that it knows */
	const struct ops_deployed *deployed;
	size_t n_deployed;
};

/* For the question to CELL that has just failed in CALL. */
struct mesh_gap mesh_gap_of(struct cell_call *call, const char *cell);

/*
 * Ask each node and each instance of CELL (NULL: of all cells). With TIMEOUT_NS 0, ask only
 * this node's nucleus. *ret_nodes lives in CALL.
 */
int mesh_survey(struct cell_call *call, const char *cell, uint64_t timeout_ns,
		struct mesh_node **ret_nodes, size_t *ret_n);

/*
 * Print how many instances of each node are well. Each is asked, and has TIMEOUT_NS to
 * answer. *ret_is_healthy: all are, and all nodes.
 */
int mesh_health(struct command *command, const char *cell, uint64_t timeout_ns,
		bool *ret_is_healthy);

/* One line for people, if a nucleus runs here and knows other nodes. Asks no instance. */
void mesh_note(struct command *command);
