#include "attendance.h"

#include <cell/internal/node.h>

/* An owner hangs if it has not read for so many looks. */
#define MISSES_MAX 4
/* One that has just come, or come back, may be in a loop of crashes. */
#define NEW_LOOKS     10
#define RESTING_LOOKS 60

static void rest_for(struct attendance *attendance, unsigned n_looks)
{
	if (attendance->n_resting < n_looks)
		attendance->n_resting = n_looks;
}

void attendance_join(struct attendance *attendance, struct attendant *attendant)
{
	rest_for(attendance, NEW_LOOKS);
	list_append(&attendance->all, &attendant->node);
}

void attendance_rest(struct attendance *attendance)
{
	rest_for(attendance, RESTING_LOOKS);
}

enum consensus_owner attendance_state(const struct attendance *attendance,
				      uint64_t *ret_index)
{
	const struct attendant *attendant;

	*ret_index = 0;
	list_walk(attendant, &attendance->all, struct attendant, node) {
		if (attendant->n_misses >= MISSES_MAX)
			continue;
		*ret_index = attendant->index;
		return attendance->n_resting ? CONSENSUS_OWNER_RESTS
					     : CONSENSUS_OWNER_FOLLOWS;
	}
	return CONSENSUS_OWNER_ABSENT;
}

void attendance_look(struct attendance *attendance, uint64_t *probed)
{
	struct attendant *attendant;

	attendance->n_resting -= attendance->n_resting > 0;
	list_walk(attendant, &attendance->all, struct attendant, node) {
		uint64_t instance = cell_call_peer(attendant->call)->instance, sent;

		if (cell_caller_has_read(attendant->call, &sent) < attendant->sent) {
			if (++attendant->n_misses >= MISSES_MAX)
				rest_for(attendance, NEW_LOOKS);
			continue;
		}
		/* A program that is no cell, such as `cell call`, would print each probe. */
		if (sent && sent == attendant->sent && instance && instance != *probed) {
			attendant->must_probe = true;
			*probed = instance;
		}
		attendant->n_misses = 0;
		attendant->sent = sent;
	}
}
