/*
 * A replicated topic may have messages in this node's own store: from before the cluster, or
 * before `cell stream replicate`. They move to the replicated log, with their dead letters.
 */
#pragma once

#include "log.h"

#include <cell/internal/condition.h>

struct group;
struct stream;
struct topic;

/* Of one topic, in this process. */
struct move {
	struct stream *self;
	bool is_running, is_done;
	bool is_long; /* new messages queue up behind the old ones, in the own store */
	unsigned n_appending; /* to the own store */
	uint64_t n_messages, n_dead;
	struct cell_error trouble;
	struct condition changed;
};

/* Begin, unless TOPIC is not in raft, or its move runs or is done. Never waits. */
void move_start(struct stream *self, struct cell_call *call, struct topic *topic);
/*
 * Wait until the log of any TOPIC has all messages of this node, also those under a former
 * name. CELL_UNAVAILABLE: their move has failed for a while, and goes on trying.
 */
int move_await(struct stream *self, struct cell_call *call, struct topic *topic);
/* After a read of LOG. CELL_UNAVAILABLE if TOPIC has begun to leave it meanwhile. */
int move_check_read(struct stream *self, struct cell_call *call, const struct topic *topic,
		    const struct log *log);
/* How many messages of any TOPIC have yet to move. Never waits. */
int move_count_left(struct stream *self, struct cell_call *call, const struct topic *topic,
		    uint64_t *ret_count);

/*
 * Append to the log of any TOPIC, as in log.h. No record overtakes one that has yet to
 * move.
 */
int move_append(struct stream *self, struct cell_call *call, struct topic *topic,
		struct stream_record *records, size_t n);

/* Take the records out of BATCH that the group of RANGE had handled before they moved. */
int move_skip_handled(struct stream *self, struct cell_call *call,
		      const struct log_range *range, struct log_batch *batch);
/* GROUP seeks, so it gets even those records if they are below END. */
int move_note_seek(struct group *group, struct cell_call *call, uint64_t end);
