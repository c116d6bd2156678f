/* The reads of a transaction that only the engine can answer: see Traits in query.proto. */
#pragma once

#include <cell/internal/driver/driver.h>
#include <cell/internal/table/trial_note.h>
#include <query.cell.h>

/* So many columns have a digest of their own. Further ones share them. */
#define FOUND_DIGESTS 64

/* The answer to Request.get or Request.scan. The caller frees ARENA. */
struct driver_found {
	struct cell_arena arena;
	struct cell_bytes *rows;
	size_t n_rows;
	uint64_t count;
	uint64_t version; /* of the row of a get */
	uint64_t digests[FOUND_DIGESTS];
	uint64_t unsteady; /* a bit for each digest that the commit does not compare */
};

static inline bool driver_trial_is_read(const struct query_request *in)
{
	return in->get || in->scan;
}

/* Answer IN in TXN, which has made the writes of a trial. Pure. */
int driver_trial_read(struct driver_txn *txn, const struct query_request *in,
		      struct driver_found *found);
/* Makes the trial of IN, with driver_trial_read(). */
typedef int driver_trial_fn(struct cell_call *call, void *self,
			    const struct query_request *in, struct driver_found *found);
/* Answer Request.get or Request.scan. Waits. */
int driver_trial_answer(struct cell_call *call, void *self, const struct query_request *in,
			driver_trial_fn *run, struct query_item_sink *out);

/* See trial_note.h. A query has a text. */
static inline bool driver_range_is_note(const struct driver_range *range)
{
	return range->query && !*range->query->text;
}

static inline bool driver_range_is_plain_note(const struct driver_range *range)
{
	return driver_range_is_note(range) && range->query->limit == TRIAL_NOTE_PLAIN;
}

/* Whether COMMIT has other ranges than such notes. */
bool driver_commit_has_ranges(const struct driver_commit *commit);

/* The note with the origin of COMMIT's transaction, or NULL. */
const struct driver_range *driver_origin_find(const struct driver_commit *commit);

#define DRIVER_SAVEPOINTS_MAX 2

/* How an engine repeats the notes of a commit, within its transaction. */
struct driver_repeater {
	struct driver_txn *txn; /* for the reads; it has the commit */
	/* Savepoints nest. `undo` goes back to the last one and drops it, also after an
	 * error. */
	int (*save)(struct driver_repeater *repeater);
	int (*undo)(struct driver_repeater *repeater);
	int (*write)(struct driver_repeater *repeater, struct driver_commit *trial);
};

/* CELL_ABORTED unless each note still holds. Call it before the commit's own writes.
 * After an error, the engine must drop the savepoints that are left. */
int driver_trials_repeat(struct driver_repeater *repeater);

/* Add what the engine's catalog says of the adopted VIEW to TRAITS. */
typedef int driver_traits_fn(struct driver_session *s, const struct driver_view *view,
			     struct query_traits *traits);
/* The newest view of the table of a note with asks_traits, or NULL. */
const struct driver_view *driver_traits_view(const struct driver_commit *commit,
					     const struct driver_range *note);
/* CELL_ABORTED if VIEW has one of TRAITS that NOTE lacks. */
int driver_traits_check(const struct driver_range *note, const struct driver_view *view,
			const struct query_traits *traits, struct cell_error *err);
/* Answer Request.asks_traits. Waits. */
int driver_traits_send(struct cell_call *call, struct driver *driver,
		       const struct table_table_ref *table, driver_traits_fn *read,
		       struct query_item_sink *out);
