/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

#include <cell/internal/checks.h>

struct consensus;
struct kv_cluster_status;

/* For both back ends. VOTERS has the cluster's name, and the remedy for a small one. */
int consensus_voters_check(struct checks *checks, const struct kv_cluster_status *status,
			   struct ops_resource voters);

int consensus_checks_serve(struct cell_call *call, struct consensus *consensus);
