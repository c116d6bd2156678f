/* Which holder of a log should lead it. No I/O: lead.c gathers the facts, and acts. */
#pragma once

#include "consensus.cell.h"

/* How well the log's owner on that node could serve; the worst first. */
enum holder_fitness { HOLDER_UNFIT, HOLDER_LAGS, HOLDER_RESTS, HOLDER_FIT };

struct holder {
	uint64_t member; /* 0 = none */
	enum holder_fitness fitness;
	enum consensus_room room;
	uint32_t leads; /* of other logs */
};

/* Whether A would be a better leader than B. */
bool holder_is_better(const struct holder *a, const struct holder *b);

/*
 * Whether LEADER must hand over to OTHER. Then OTHER is better, and not only by its count of
 * leads. So the moves end, also when all disks are full.
 */
bool holder_must_yield(const struct holder *leader, const struct holder *other);
