/* The files of libcell-events.a share these. The names must not meet those of a program. */
#pragma once

#include "events.h"
#include "rows.h"

#include <cell/extend.h>
#include <string.h>

/* Events that one transaction of a projection applies. */
#define EVENTS_PER_COMMIT 500

/* An aggregate, with all applies of the program. */
struct known {
	struct known *next;
	const struct cell_aggregate *aggregate;
	int64_t fingerprint; /* a snapshot with another one is not used */
	size_t n;
	struct known_apply {
		const struct cell_apply *apply;
		bool is_stored; /* its ROW_TYPE is committed */
	} applies[];
};

/*
 * The next of the program's records of this KIND, from *AT on; or NULL. *AT starts as NULL.
 */
static inline const void *record_next(const struct cell_linked *const **at, uint32_t kind)
{
	for (*at = *at ? *at + 1 : __start_cell_linked; *at != __stop_cell_linked; ++*at)
		if ((**at)->kind == kind)
			return **at;
	return NULL;
}

/* known.c. It lives until cell_close(). NULL: the error is in CALL. */
struct known *cell_events_known(struct cell_call *call, const char *aggregate);
/* NULL: there is none for TYPE, and the error is in CALL. */
struct known_apply *cell_events_apply(struct cell_call *call, struct known *known,
				      const char *type);
int cell_events_table(struct cell_call *call, const struct cell_table **ret_table);

/* aggregate.c. Get the row with ROW's key; if there is none, ROW stays as it is. */
int cell_events_get(struct cell_call *call, const struct cell_table *table,
		    struct events_row *row);
/* The events of ID after the version AFTER, up to LAST. */
struct cell_cursor cell_events_scan(struct cell_call *call, const struct cell_table *table,
				    const char *aggregate, const char *id, int64_t after,
				    int64_t last);

/* projection.c. A projection's progress on one aggregate, in one transaction. */
struct progress {
	const struct cell_projection *projection;
	const struct cell_table *events;
	int64_t generation;
	int64_t left; /* events that this transaction may still apply */
};
/* Apply the events of ID that it lacks, up to LAST. All are applied unless `left` is 0. */
int cell_events_advance(struct cell_call *call, struct progress *progress, const char *id,
			int64_t last);

/* rebuild.c */
struct events_rebuilt;
int cell_events_rebuild(struct cell_call *call, const struct cell_projection *projection,
			struct events_rebuilt *ret);

/* sweep.c: a task that applies the events whose messages were lost. */
void cell_events_sweep_task(struct cell_call *call, void *projection);

/* history.c: answer `cell events`. */
int cell_events_serve(struct cell_call *call);

/* Of libcell-stream.a, which has no public header. */
int cell_topic_send(struct cell_call *call, const char *topic, const char *key,
		    const struct cell_message_type *type, const void *message);
int cell_topic_prefer_raft(struct cell_call *call, const char *topic);
int cell_topic_schema(struct cell_call *call, const struct cell_message_type *type,
		      size_t *ret_len, const uint8_t **ret_set);
