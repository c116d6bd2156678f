/*
 * Which message of one partition a group may handle next. Pure.
 *
 * A window of messages is in memory. Of each key only the oldest may run. If that one fails,
 * the key is held. The later messages of a held or busy key pile up. When they fill the
 * window while a handler is free, most are dropped from it, and the key notes where it must
 * resume. Reading forward then skips the key. Whenever the key has run out of messages, a
 * second reader goes back for more, until it has caught up.
 */
#pragma once

#include "stream.cell.h"
#include "topics.cell.h"

#include <cell/internal/hash.h>
#include <cell/internal/list.h>

#define SCHEDULE_NEVER UINT64_MAX

enum schedule_reader { SCHEDULE_FORWARD, SCHEDULE_BACK };

struct slot {
	struct list node;
	struct slot *follower; /* the next one of its key */
	struct schedule_key *key;
	uint64_t offset;
	int64_t time_ms;
	uint64_t due_ms;   /* of its next attempt; 0 = it has not failed */
	uint32_t attempts; /* the caller's, as are the next two */
	bool is_suspect;
	bool is_unanswered;
	bool is_running;
	enum schedule_reader reader;
	size_t len;
	uint8_t record[]; /* encoded */
};

struct schedule {
	struct list slots; /* by offset */
	struct hash keys;
	uint64_t next;            /* the forward reader's offset */
	size_t n_held, n_skipped; /* keys */
	uint64_t n_finished;
	uint64_t done_end;    /* above all finished messages */
	int64_t done_time_ms; /* of the last of them */
	/* A reader stops at these limits, so one batch may exceed them. */
	size_t max_slots, max_bytes;
	struct {
		size_t slots, bytes;
	} used[2];
};

void schedule_init(struct schedule *schedule, uint64_t position, size_t max_slots,
		   size_t max_bytes);
void schedule_deinit(struct schedule *schedule);

/* The offset from which READER should read now; SCHEDULE_NEVER if it should wait. */
uint64_t schedule_wanted(const struct schedule *schedule, enum schedule_reader reader);
/* READER has read the N RECORDS from FROM up to NEXT. 0, or -ENOMEM: read them again. */
int schedule_add(struct schedule *schedule, enum schedule_reader reader, uint64_t from,
		 const struct stream_record *records, size_t n, uint64_t next);

/*
 * A message that may run now, or NULL. The caller sets `is_running` if it takes it. Lowers
 * *DUE_MS to the time of the retries that it has passed over.
 */
struct slot *schedule_peek(const struct schedule *schedule, uint64_t now_ms,
			   uint64_t *due_ms);
/*
 * A handler is free, and no message may run: make room for other keys, if a reader needs it.
 * Returns whether it has dropped messages from the window.
 */
bool schedule_spill(struct schedule *schedule);
/* SLOT has failed, and holds its key until its next attempt at DUE_MS, which is not 0. */
void schedule_retry(struct schedule *schedule, struct slot *slot, uint64_t due_ms);
/* SLOT is handled or a dead letter. It is freed. */
void schedule_finish(struct schedule *schedule, struct slot *slot);

/* All messages below this offset are finished. */
uint64_t schedule_position(const struct schedule *schedule);
/*
 * The first unfinished message that may have been handled, or SCHEDULE_NEVER: one that is
 * unanswered, or one below TRIED_END that is next for its key and has had no attempt.
 */
uint64_t schedule_first_in_doubt(const struct schedule *schedule, uint64_t tried_end);
/* The time of the oldest message in the window; INT64_MAX if it is empty. */
int64_t schedule_oldest_ms(const struct schedule *schedule);

/* Describe the finished messages above the position. The keys are in ARENA. 0 or -ENOMEM. */
int schedule_save(const struct schedule *schedule, struct cell_arena *arena,
		  struct topics_progress *ret_progress);
/* Let a new SCHEDULE pass over the messages that PROGRESS has as finished. 0 or -ENOMEM. */
int schedule_restore(struct schedule *schedule, const struct topics_progress *progress);
/* Whether PROGRESS has RECORD as finished. */
bool schedule_had_finished(const struct topics_progress *progress,
			   const struct stream_record *record);
