/*
 * The thread that writes, and how others hand it work: jobs wait in a queue, the thread takes
 * all that wait into one transaction of the store, and one fsync serves them all.
 *
 * If that fails each is tried alone, so that nobody pays for what another one asked.
 * For a lone writer (lone_writer.h) the loop does the thread's work. With a log it does so
 * for each small job that finds the thread idle: it does not wait for the disk then.
 */
#pragma once

#include "engine.h"

#include <cell/call.h>
#include <cell/defaults.h>
#include <cell/server.h>

/* Jobs that may wait: as many as handlers may. */
#define GROUP_QUEUE_MAX CELL_WAITING_HANDLERS_MAX
/* Bytes of their requests. */
#define GROUP_QUEUE_BYTES (128u * 1024 * 1024)

struct group;
struct job;

/* A job's work. It runs within a transaction, on either thread. Returns 0, or an error in JOB. */
typedef int job_fn(struct engine *engine, struct job *job);

struct job {
	/* for the function */
	struct catalog_peer peer;
	char peer_cell[64];
	const void *in;          /* of the type it was made with */
	void *out;               /* the same; zeroed */
	struct cell_arena arena;
	struct cell_arena *scratch; /* only while the function runs; it stays in the cache */
	struct cell_error err;
	void *owned; /* for the function, if the job's maker may leave before it has run */
	void (*owned_free)(void *owned); /* job_free() calls it; may be NULL */
	const struct cell_message_type *in_type;
	bool passes_gate; /* it uses no table */
	bool is_unhurried; /* with a log, it may wait to share the entry of another job */
	bool is_plain_commit; /* it only calls engine_commit(); see outbox_join.h */
	/* group_commit.c's */
	job_fn *run;
	bool is_solo;            /* a transaction of its own, which the function may leave undone */
	bool is_raw; /* alone too, and the function begins and ends what it needs */
	int status;
	const struct table_violation *violation; /* of a refusal, or NULL */
	struct cell_event done;
	bool is_done, is_abandoned;
	_Atomic bool is_cancelled;
	size_t size_bytes;
	size_t out_size;
	struct job *next;
};

struct group_stats {
	uint64_t commits, refused, batches, sync_ns;
	uint32_t queued, prepared;
	uint64_t version, log_entries, log_from;
};

/* A transaction that waits for a decision. */
struct group_doubt {
	uint8_t txn[LAYOUT_ID];
	char coordinator[64];
	uint64_t at_us;
	uint64_t patience_us; /* a coordinator that lives tells within this time */
	uint64_t lease;       /* of its key in consensus; 0 = ask the coordinator */
};

/*
 * Begin to write with ENGINE, which belongs to the group until group_stop(). CALL is the
 * program's own. ON_BATCH is called on the loop after each transaction.
 */
int group_start(struct group **ret, struct cell_call *call, struct engine *engine,
		void (*on_batch)(void *userdata), void *userdata, struct cell_error *err);
/* Finish what waits, and end the thread. */
void group_stop(struct group *group);

/* It waits until JOB may be handed over. Returns 0, or why CALL cannot wait. */
typedef int group_gate_fn(void *userdata, struct cell_call *call, const struct job *job);
/* From now on job_wait() calls FN first, on the loop. NULL ends that. */
void group_set_gate(struct group *group, group_gate_fn *fn, void *userdata);

/*
 * A job of CALL's: RUN with a copy of IN (of type IN_TYPE; NULL: none) and OUT_SIZE bytes for
 * the result. *ret is for job_free(). CELL_RESOURCE_EXHAUSTED: too many wait.
 */
int job_new(struct job **ret, struct cell_call *call, job_fn *run,
	    const struct cell_message_type *in_type, const void *in, size_t out_size);
/* Give JOB another peer than CALL's. */
void job_set_peer(struct job *job, const struct catalog_peer *peer);
/*
 * Hand it over and wait until it is durable, or failed: the error is then in CALL. If CALL
 * is cancelled meanwhile *JOB is given up (NULL); it may happen or not.
 */
int job_wait(struct job **job, struct group *group, struct cell_call *call);
/* Do RUN as a solo job without input, and wait. RET_OUT gets its OUT_SIZE bytes of output. */
int job_run_solo(struct group *group, struct cell_call *call, job_fn *run, void *ret_out,
		 size_t out_size);
void job_free(struct job *job);
void job_freep(struct job **job);

void group_stats(struct group *group, struct group_stats *ret);
/* Why writing fails, as text; "" if it does not. Copied. */
void group_trouble(struct group *group, char out[static 160]);
/* At most MAX transactions whose patience has run out at NOW_US. */
size_t group_doubts(struct group *group, uint64_t now_us, struct group_doubt *ret,
		    size_t max);
