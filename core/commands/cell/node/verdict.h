/* Whether the mesh can lose any node, from the reports of its cells. Pure. */
#pragma once

#include "ops_checks.cell.h"

#include <cell/arena.h>

/* The best first. */
enum verdict_result { VERDICT_PASSING, VERDICT_UNKNOWN, VERDICT_FAILED };

struct verdict_report {
	const char *node;
	struct ops_check_report report;
	/* It stands for an answer that a live node did not give. So that node may hold any
	 * resource of the checks in its findings. */
	bool is_missing;
};

struct verdict_input {
	const char *const *checks; /* those to list even without a finding */
	size_t n_checks;
	const char *const *nodes; /* those that are alive */
	size_t n_nodes;
	const struct verdict_report *reports;
	size_t n_reports;
};

struct verdict_finding {
	enum verdict_result result;
	const char *node, *reason, *remedy;
};

struct verdict_check {
	const char *name;
	enum verdict_result result; /* the worst of its findings */
	struct verdict_finding *findings;
	size_t n_findings;
};

struct verdict {
	enum verdict_result result; /* the worst of its checks */
	struct verdict_check *checks;
	size_t n_checks;
};

/* *RET points into IN and ARENA. Returns 0 or -ENOMEM. */
int verdict_make(const struct verdict_input *in, struct cell_arena *arena,
		 struct verdict *ret);
