/* Where the nodes of the mesh serve their metrics, for Prometheus' HTTP discovery. */
#pragma once

#include "figures.cell.h"

struct telemetry;

struct target {
	char node[64];
	char address[80]; /* "": it serves none that this machine can reach */
};

/* What each node said last. A dead node stays a target, so that Prometheus sees it down. */
struct targets {
	struct target *all;
	size_t n, room;
};

/* The handler of Fellow.Locate. */
int targets_locate(struct cell_call *call, void *self, struct figures_location *out);

/* Ask every node, for a second at most. *RET_JSON lives in CALL. 0, or an error in CALL. */
int targets_list(struct cell_call *call, struct telemetry *telemetry, const char **ret_json);
