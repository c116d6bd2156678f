/*
 * The position of a listener that must get each message once. It takes a broadcast message
 * only if that is exactly the next one. After any gap, it reads from the topic.
 */
#pragma once

#include "stream.cell.h"

#include <cell/arena.h>

/* The delivery of a broadcast has this value: "LOG PARTITION OFFSET TIME", in decimal. */
#define RESUME_PLACE_VALUE "cell-place"

/* Where a message is stored. All zeros if that is not known. */
struct resume_place {
	uint32_t log, partition;
	uint64_t offset;
	int64_t time_ms;
};

struct resume {
	const char *topic, *group;
	struct stream_position position;
	uint64_t *offsets;             /* of `position` */
	char *id;                      /* NULL until it has begun */
	struct cell_arena arena;       /* has those two */
	bool is_behind;                /* the topic may have more than `stored` */
	struct stream_replayed stored; /* without the records that were taken */
	struct cell_arena stored_arena;
};

/* Begin behind the id AFTER, or at the end if that is empty. Set `topic` and `group` first.
 */
int cell_resume_begin(struct resume *resume, struct cell_call *call, const char *after);
void cell_resume_deinit(struct resume *resume);

/* Take the next stored record, which lives until the next call. NULL if it has caught up. */
int cell_resume_next(struct resume *resume, struct cell_call *call,
		     const struct stream_record **ret_record);

/* The place of the message that CALL delivers. */
struct resume_place cell_resume_place(struct cell_call *call);
/* Take the message at PLACE if it is the next one. Never waits. */
bool cell_resume_take(struct resume *resume, struct resume_place place);
