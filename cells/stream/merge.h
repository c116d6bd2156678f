/*
 * A node may use the new name of a topic before it hears of the rename: a build declares it,
 * or an outbox publishes to it. A task moves all that is stored under an alias to its topic.
 */
#pragma once

#include "stream.cell.h"

#include <cell/internal/condition.h>

struct stream;
struct topic;

struct merge {
	bool is_running, is_wanted;
	struct condition changed;
	struct cell_error trouble; /* of its last round */
};

/* Have the task make a round, if a topic has an alias. Never waits. */
void merge_ask(struct stream *self);
/* The replicated log has a new message under NAME. Never waits. */
void merge_note(struct stream *self, const char *name);
/* Wait for the round that may bring messages to TOPIC, unless the last one has failed. */
int merge_await(struct stream *self, struct cell_call *call, const struct topic *topic);

/*
 * Append to TOPIC, or to the one that it has given way to. The records wait for a round, so
 * that they do not overtake earlier ones.
 */
int merge_append(struct stream *self, struct cell_call *call, struct topic *topic,
		 struct stream_record *records, size_t n);
