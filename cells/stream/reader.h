/* A task that delivers one partition to one instance of a broadcast group, in order. */
#pragma once

#include "stream.h"

struct reader {
	struct list node;
	struct group *group;
	uint64_t instance; /* 0: the test that stands in for the cell */
	uint32_t partition;
	int64_t since_ms;    /* it skips older messages when it opens */
	uint64_t next;       /* the offset */
	unsigned generation; /* of the log */
	bool is_resumed;     /* a move or a restart has interrupted the instance's messages */
	bool is_open, is_stopping;
	struct cell_call *task;    /* NULL until it runs */
	struct cell_error trouble; /* why it does not advance */
	struct cell_error miss;    /* why it last left messages out */
	uint64_t missed_ms;        /* when; monotonic */
};

/* Start a copy of READER. It frees itself when it has stopped. Returns 0 or -ENOMEM. */
int reader_start(const struct reader *reader);
/* Never waits. The group's `settled` is woken when it has ended. */
void reader_stop(struct reader *reader);
/* Report that the instance will never get the message OFFSET. CALL has the reason. */
void reader_note_miss(struct reader *reader, struct cell_call *call, uint64_t offset);
/* Its trouble, for health; or NULL. */
const struct cell_error *reader_trouble(const struct reader *reader);
