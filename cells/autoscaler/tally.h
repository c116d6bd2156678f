/* How one revision is doing, over all nodes. Pure. */
#pragma once

#include "load.h"
#include "mesh.h"
#include "place.h"
#include "record.h"

struct tally {
	uint32_t placed; /* the sum of its shares */
	uint32_t ready;  /* of those */
	uint32_t instances, failures;
	bool is_busy;          /* an instance starts, or a bundle travels */
	bool is_unheard;       /* a node has not said yet whether it can run it */
	struct remark reason;  /* of a failure, else of an instance that is not ready */
	struct remark refusal; /* preferably a node's own */
};

struct tally tally_take(const struct record *record, const struct deploy_revision *revision,
			const struct mesh *mesh);

/* Add what the nodes have reported of REVISION (0: of all) to LOAD. */
void tally_load(const struct record *record, uint64_t revision, const struct mesh *mesh,
		struct load *load);

/* Whether every node that answers has RECORD, and runs just its shares. */
bool tally_is_settled(const struct record *record, const struct mesh *mesh);
