/*
 * Permits for this node's singletons. In a mesh with a consensus cluster, an instance runs
 * only while this node holds its lock in coord. Elsewhere every instance gets a permit
 * without an end.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/list.h>

struct core_instance_info;
struct nucleus;

struct singletons {
	bool has_permits;   /* false: cellcore is of a release without them */
	struct list guards; /* a task for each instance */
	struct condition guard_ended;
};

/* Have cellcore ask for permits. Waits. 0 or a status in CALL. */
int singletons_start(struct nucleus *nucleus, struct cell_call *call);

/* An instance of this node is new, or has changed. */
void singletons_take(struct nucleus *nucleus, const struct core_instance_info *info);

/* Look at the permit of INSTANCE (0: of all) again. False if it has none. */
bool singletons_wake(struct nucleus *nucleus, uint64_t instance);
