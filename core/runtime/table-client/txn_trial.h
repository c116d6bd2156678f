/*
 * A table that Cell did not make has defaults, triggers, cascades and collations that a
 * transaction cannot work out. Then the database answers a read: it makes the writes so far,
 * reads, and takes the writes back. See Request.scan in query.proto.
 *
 * The commit repeats each such read at its place among the writes: see trial_note.h. It also
 * checks the stored rows, which the caller reads first.
 *
 * With a hold, the database keeps the writes, and no read is repeated: see txn_origin.h.
 *
 * Without one, a trial for each get would make a long loop quadratic. So a long transaction
 * guesses that its writes have left other rows alone. If the commit finds otherwise, the next
 * run has trials.
 */
#pragma once

#include "tables.h"

#include <query.cell.h>

/* The engine's word on TABLE, at most a few seconds old. Waits. */
int table_traits(struct cell_call *call, const struct cell_table *table,
		 struct known_traits *ret);

/* The same, but the engine is asked now. */
int table_traits_renew(struct cell_call *call, const struct cell_table *table,
		       struct known_traits *ret);

/* The place of TABLE in the process's cache. NULL without memory. */
struct known_traits *table_traits_find(struct cell_call *call,
				       const struct cell_table *table);

/* It may also hold for a table with generated columns and cascades. */
static inline bool traits_have_triggers(const struct known_traits *traits)
{
	return traits->changes_rows && traits->changes_others;
}

/*
 * The next write could replace the last one, which is to WHERE. But the owner's triggers must
 * see both. So freeze the last one if there are triggers, unless it breaks a rule. Waits.
 */
int txn_trial_keep_last(struct cell_call *call, struct txn_table *where);

/* Whether a read of TABLE needs a trial. ROW has the primary key of a get, or is NULL. */
int txn_trial_is_needed(struct cell_call *call, const struct cell_table *table,
			const void *row, bool *ret);

/* Give PARTY an origin, if its writes so far need one. A query sees all columns. Waits. */
int txn_trial_find_origin(struct cell_call *call, struct txn_party *party, bool is_query);

/*
 * The writes so far may break a rule that a later write mends. A trial then has gaps. A row
 * whose last write is in a gap counts as the program has written it.
 */
static inline bool txn_gaps_are_open(struct txn_gaps gaps)
{
	return gaps.last || gaps.has_own;
}

static inline bool txn_gaps_have(struct txn_gaps gaps, const struct txn_write *write)
{
	return write &&
	       (write == gaps.last || (gaps.has_own && !write->row->table->is_adopted));
}

static inline bool txn_gaps_touch(struct txn_gaps gaps, const struct txn_table *where)
{
	return (gaps.last && gaps.last->row->table == where) ||
	       (gaps.has_own && !where->is_adopted && where->n_writes);
}

/* As txn_trial_is_needed() for a cursor or a count, with the gaps of its trial. Waits. */
int txn_trial_plan_scan(struct cell_call *call, const struct cell_table *table,
			bool *ret_is_needed, struct txn_gaps *ret_gaps);

struct txn_trial {
	const struct cell_table *table;
	struct cell_arena *arena;
	struct query_request request; /* the caller sets its get or scan */
	void **rows;                  /* structs */
	size_t n_rows;
	uint64_t count;
	const struct txn_write *last; /* of its writes; NULL if it has gaps */
};

/* Take the writes so far. All of *RET lives in ARENA. */
int txn_trial_begin(struct cell_call *call, const struct cell_table *table,
		    struct txn_gaps gaps, struct cell_arena *arena, struct txn_trial *ret);
/* Waits. It fails as the commit would, if one of the writes breaks a rule. */
int txn_trial_run(struct cell_call *call, struct txn_trial *trial);

/* Whether the database takes the writes so far, some of which are to TABLE. Waits. */
int txn_trial_check(struct cell_call *call, const struct cell_table *table);
/* The commit must find that the last write, to TABLE, is still refused as a duplicate. */
int txn_trial_note_conflict(struct cell_call *call, const struct cell_table *table);

/* Whether a get that needs a trial may guess. */
bool txn_trial_may_guess(struct cell_call *call, const struct cell_table *table);
/* The commit must find VERSION behind the writes so far, at the KEY that ROW has. */
int txn_trial_note_guess(struct cell_call *call, const struct cell_table *table, unsigned key,
			 const void *row, uint64_t version);
/* The transaction is ABORTED. If a guess or a trait was wrong, its table gets no more
 * guesses, and its traits are forgotten. */
void txn_trial_learn(struct cell_call *call);

/* As table_txn_get() and table_count_range(), but without the writes in the gaps. */
int txn_trial_get(struct cell_call *call, const struct cell_table *table, unsigned key,
		  const void *row, void *ret_row, struct txn_gaps *ret_gaps);
int txn_trial_count(struct cell_call *call, const struct cell_table *table,
		    struct table_scan_request range, struct txn_gaps gaps, uint64_t *ret_n);

/* txn_read.c: as table_txn_get(), by a trial. */
int table_txn_get_tried(struct cell_call *call, const struct cell_table *table, unsigned key,
			const void *row, void *ret_row);
