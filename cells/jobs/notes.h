/*
 * The runs of a schedule are in the table of one node. While a run is unfinished or needs a
 * person, it also has a *note* in consensus. So the other nodes can find it, and one of them
 * keeps it in view when that node is removed.
 */
#pragma once

#include "jobs.h"

#include "kv.cell.h"

/* Of one node in each state. One reply must hold the notes of all nodes. */
#define NOTES_MAX 100

struct note {
	const char *node, *id;
	uint32_t state; /* of the run; DONE if it has failed, but a later run has made it good
			 */
	int64_t ended;  /* of a failed run; else 0 */
	uint32_t attempts;
	const char *error;
	bool is_orphan;    /* only notes_read_others() sets it; see notes_adopt() */
	uint64_t revision; /* 0: it is not stored */
};

struct notes {
	size_t n;
	const struct note *items;
};

/* The operation that stores NOTE. It lives in CALL. */
int note_encode(struct cell_call *call, const struct job *job, const struct note *note,
		struct kv_operation *ret_put);
/*
 * The notes of all nodes; none without a cluster. They live in CALL. With MAY_BE_STALE, this
 * node's copy answers if no majority does.
 */
int notes_read(struct cell_call *call, const struct job *job, bool may_be_stale,
	       struct notes *ret_notes);
/* The same for the owner: without this node's, and in the states that a command acts on. */
int notes_read_others(struct cell_call *call, const struct job *job, bool may_be_stale,
		      struct notes *out);
/* Note the new RUN of a schedule now, so that it outlasts this node. */
int note_announce(struct cell_call *call, struct job *job, const struct run *run);
/* Bring this node's notes up to date, and take over those of removed nodes. */
int notes_dispatch(struct cell_call *call, struct job *job, const struct job_policy *policy);
/* Make the runs that `orphans` reports failed runs of this node. For the owner's commands. */
int notes_adopt(struct cell_call *call, struct job *job);
/* Whether JOB is a schedule, or was one. */
bool job_has_notes(const struct job *job);
