/*
 * A key that is busy or held keeps a group's position back, while other keys go on. The
 * Progress of proto/topics.proto says which messages above the position are finished. So they
 * do not come again after a restart, on another node, or to another cell.
 *
 * With a broker, a group stays on one node. So that node's own store has it.
 */
#pragma once

#include "stream.h"

/* Whether LANE's schedule has something to store. Never waits. */
bool progress_is_due(const struct lane *lane);
int progress_store(struct lane *lane, struct cell_call *call);
/* Apply the stored one to LANE's new schedule. */
int progress_restore(struct lane *lane, struct cell_call *call);
/* For a seek. */
int progress_forget(struct group *group, struct cell_call *call, uint32_t partition);

/* A group's place in one partition. This node need not know the group. */
struct progress_place {
	struct stream *self;
	struct log *log;
	const struct topic *topic;
	const char *group;
	uint32_t partition;
};

struct progress_place progress_place_of(const struct group *group, struct log *log,
					uint32_t partition);
/* The stored one, in CALL. It is empty if it says nothing of the messages above POSITION. */
int progress_load(const struct progress_place *place, struct cell_call *call,
		  uint64_t position, struct topics_progress *ret_progress);

/*
 * The note "KIND TOPIC GROUP PARTITION". If there is none, *RET_MESSAGE stays as it is. Read
 * the position first, so that a replicated copy has caught up.
 */
int progress_note_read(const struct progress_place *place, struct cell_call *call,
		       const char *kind, const struct cell_message_type *type,
		       void *ret_message);
/* A NULL MESSAGE removes it. */
int progress_note_write(const struct progress_place *place, struct cell_call *call,
			const char *kind, const struct cell_message_type *type,
			const void *message);
