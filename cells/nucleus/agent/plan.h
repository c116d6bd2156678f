/* Which versions of a deployed cell have a say in this node's routes, jobs and topics. Pure.
 */
#pragma once

#include <cell/internal/release.h>

struct agent;
struct holding;

struct plan {
	uint64_t serial; /* of the accepted release; 0 = the node has accepted none */
	enum ops_release_state state;
	uint64_t revisions[RELEASE_VERSIONS_MAX]; /* the newest first; then 0 */
	bool is_new, is_behind, may_go_back;      /* as in struct ops_release */
	bool is_mixed;                            /* another version may have instances */
	bool runs_here;                           /* NODE has a share */
	bool serves_mesh; /* the http, jobs and stream of every node may call it */
};

/* HAS_STRAYS: NODE has instances of the cell that `cell run` has started. */
struct plan plan_make(const struct agent *agent, const struct holding *holding,
		      const char *node, bool has_strays);

bool plan_equal(const struct plan *a, const struct plan *b);
