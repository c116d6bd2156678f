#include "majority.h"

#include "majority.cell.h"

#include <string.h>

#define CELLS_MAX 1024

/* The evidence that a cell uses a topic. The surest comes last. */
enum evidence { EVIDENCE_NONE, EVIDENCE_SETTINGS, EVIDENCE_RELEASE };

static enum evidence evidence_of(const struct stream_topic *topic, const char *cell)
{
	for (size_t i = 0; i < topic->n_holders; i++)
		if (strcmp(topic->holders[i].cell, cell) == 0)
			return EVIDENCE_RELEASE;
	return strcmp(topic->program, cell) == 0 ? EVIDENCE_SETTINGS : EVIDENCE_NONE;
}

/* The topics with the best evidence count. So all do for a cell that has declared none. */
static bool has_raft_topic(struct stream *self, const char *cell)
{
	bool has_raft[EVIDENCE_RELEASE + 1] = { 0 };
	enum evidence best = EVIDENCE_NONE;
	struct topic *topic;

	topics_walk(topic, self) {
		const enum evidence evidence = evidence_of(&topic->declared, cell);

		has_raft[evidence] |= topic_is_in_raft(self, topic);
		if (evidence > best)
			best = evidence;
	}
	return has_raft[best];
}

static int check(struct cell_call *, void *self, const struct majority_question *in,
		 struct majority_answer *out)
{
	for (size_t i = 0; i < in->n_cells && i < CELLS_MAX; i++)
		if (has_raft_topic(self, in->cells[i]))
			out->needed_by = in->cells[i];
	return 0;
}

int stream_majority_serve(struct cell_call *call, struct stream *self)
{
	static const struct majority_handlers handlers = { .check = check };

	return cell_serve(call, &majority_service, &handlers, self);
}
