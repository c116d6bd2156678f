/*
 * A log keeps the topics: the embedded one, a replicated one, or a broker. Delivery and the
 * methods of the cell see only this interface.
 *
 * A topic has 1 to LOG_PARTITIONS_MAX partitions. The log puts all records of one key into
 * one partition. Offsets rise within a partition, but not always by one.
 *
 * Each function may wait, and many run at once. Results live in CALL. Errors have a text in
 * CALL: CELL_NOT_FOUND for an unknown topic, CELL_RESOURCE_EXHAUSTED for a full disk,
 * CELL_UNAVAILABLE if a later try may work. A wait ends when CALL is cancelled.
 */
#pragma once

#include "stream.cell.h"

#include <cell/call.h>

#define LOG_PARTITIONS_MAX 1024

struct log;

struct log_topic {
	const char *name;      /* 1 to 200 of: letters, digits and . _ - */
	uint64_t retention_ms; /* 0 = for ever */
	uint32_t partitions;   /* desired for a new topic; 0 = the log's default */
	/* A broker's topic may belong to others. */
	bool keeps_retention, only_reads;
};

struct log_bounds {
	uint64_t first; /* the oldest offset that is kept; `end` if there is none */
	uint64_t end;   /* above all offsets */
	bool is_shared; /* other topics take offsets, too */
};

struct log_range {
	const char *topic;
	uint32_t partition;
	uint64_t from;       /* an offset that is no longer kept means the first one */
	size_t max;          /* records */
	size_t max_bytes;    /* the first record comes even if it is larger */
	bool waits;          /* for the first record, as long as CALL lasts */
	const char *group;   /* that gets the records, or NULL */
	uint32_t partitions; /* if not 0, the read fails when the topic has more */
};

struct log_batch {
	struct stream_record *records; /* with partition, offset and time_ms */
	size_t n;
	uint64_t next;      /* the `from` of the next read */
	bool may_have_lost; /* the group may have lost records; their number is unknown */
};

/* The partitions from which this node delivers to a group. */
struct log_share {
	uint64_t epoch;      /* rises with each change; 0 = none yet */
	unsigned generation; /* of the log, at that change */
	bool has[LOG_PARTITIONS_MAX];
};

struct log_ops {
	/*
	 * Create the topic, or adopt it. A broker's topic never loses partitions or
	 * retention.
	 */
	int (*ensure)(struct log *, struct cell_call *, const struct log_topic *,
		      uint32_t *ret_partitions);
	/*
	 * Store N RECORDS durably, in their order, and set their partition and offset. Calls
	 * keep the order in which they began. A log may leave out a record whose header
	 * "cell-id" it has seen.
	 */
	int (*append)(struct log *, struct cell_call *, const char *topic,
		      struct stream_record *records, size_t n);
	/*
	 * Before an append: the type of the topic's values, for a log that may store another
	 * format. Else NULL. Does not wait.
	 */
	int (*describe)(struct log *, struct cell_call *, const struct stream_topic *);
	/*
	 * Most reads go on where the last one ended. Some go back, for a key that was held.
	 */
	int (*read)(struct log *, struct cell_call *, const struct log_range *,
		    struct log_batch *ret_batch);
	int (*bounds)(struct log *, struct cell_call *, const char *topic, uint32_t partition,
		      struct log_bounds *ret_bounds);
	/* The offset of the first record at or after TIME_MS, or the end. */
	int (*find)(struct log *, struct cell_call *, const char *topic, uint32_t partition,
		    int64_t time_ms, uint64_t *ret_offset);
	/* The number of records from FROM on. NULL if no bounds are shared. */
	int (*count)(struct log *, struct cell_call *, const char *topic, uint32_t partition,
		     uint64_t from, uint64_t *ret_count);
	/* How many the topic has now. NULL if that never changes. */
	int (*partitions)(struct log *, struct cell_call *, const char *topic,
			  uint32_t *ret_partitions);

	/* GROUP has handled all records below its position. It is 0 if none is stored. */
	int (*position)(struct log *, struct cell_call *, const char *topic,
			const char *group, uint32_t partition, uint64_t *ret_offset);
	/* Store it. It may go back. Delivery calls this at most ten times a second. */
	int (*commit)(struct log *, struct cell_call *, const char *topic, const char *group,
		      uint32_t partition, uint64_t offset);
	/* Remove all positions of GROUP. */
	int (*forget)(struct log *, struct cell_call *, const char *topic, const char *group);
	/*
	 * Remove the oldest records while they are from before BEFORE_MS and below the offset
	 * BELOW. NULL if the log applies retention itself.
	 */
	int (*trim)(struct log *, struct cell_call *, const char *topic, int64_t before_ms,
		    uint64_t below);
	/* For a log that may forget a position: remove the records below it. Else NULL. */
	int (*erase)(struct log *, struct cell_call *, const char *topic, uint64_t below);

	/*
	 * For logs that several nodes share; NULL gives this node all partitions. Wait until
	 * the share has another epoch than *SHARE, and update it. The call also says that
	 * delivery has acted on the old *SHARE: no handler runs for a partition outside it,
	 * and those positions are stored. Only then may another node get them.
	 */
	int (*claim)(struct log *, struct cell_call *, const char *topic, const char *group,
		     struct log_share *share);
	/* This node has stopped delivering to GROUP. May be NULL. Must not wait. */
	void (*leave)(struct log *, const char *topic, const char *group);
};

/* The first member of each kind of log. */
struct log {
	const struct log_ops *ops;
	const char *kind; /* "embedded", "raft", "kafka" or "nats" */
	/* It rises when other records have replaced all topics. Earlier offsets are void. */
	unsigned generation;
};

/* The number of records in BOUNDS, which reach to the partition's end. */
static inline int log_count(struct log *log, struct cell_call *call, const char *topic,
			    uint32_t partition, struct log_bounds bounds, uint64_t *ret_count)
{
	if (bounds.is_shared && bounds.first < bounds.end)
		return log->ops->count(log, call, topic, partition, bounds.first, ret_count);
	*ret_count = bounds.first < bounds.end ? bounds.end - bounds.first : 0;
	return 0;
}
