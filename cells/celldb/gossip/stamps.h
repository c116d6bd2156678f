/*
 * The state of a row, and how two states become one. A merge gives the same result in any
 * order and however often. It needs no declaration, so a node merges columns that it does not
 * know. Pure. A state's arrays are never changed: new ones are made in the arena.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <spread.cell.h>

#define STAMPS_DAY_US (86400ull * 1000000)
/* How long the mark of a deleted row is kept. An insert after that need not have seen it. */
#define STAMPS_MARK_US (30 * STAMPS_DAY_US)

/* No column has this number. Its stamp says when the row was restored from a backup. */
#define STAMPS_RESTORED 0

/* The hybrid clock: the wall clock, but later than all that this node has written or heard.
 */
struct hybrid {
	uint64_t last_us;
};

uint64_t hybrid_next(struct hybrid *clock, uint64_t now_us);
/* ROW has come. It moves the clock at most a day ahead: one wrong clock must not spoil all.
 */
void hybrid_hear(struct hybrid *clock, uint64_t now_us, const struct spread_row *row);

static inline __int128 stamp_number(const struct spread_stamp *stamp)
{
	return (__int128)(((unsigned __int128)stamp->high << 64) +
			  (unsigned __int128)stamp->low);
}

static inline void stamp_set_number(struct spread_stamp *stamp, unsigned __int128 number)
{
	stamp->low = (int64_t)number;
	stamp->high = (int64_t)((number - (unsigned __int128)stamp->low) >> 64);
}

bool stamp_has_same_value(const struct spread_stamp *a, const struct spread_stamp *b);

/* The latest time of ROW's stamps, marks and birth. */
uint64_t stamps_latest(const struct spread_row *row);
/* Whether ROW, from another node, has a tag, sane times and sorted lists. */
bool stamps_are_in_order(const struct spread_row *row);
/* The same, and a deleted row has only marks. Else CELL_INVALID_ARGUMENT. */
int stamps_check(const struct spread_row *row, struct cell_error *err);
/* Whether A and B have seen the same deletes. */
bool stamps_share_marks(const struct spread_row *a, const struct spread_row *b);
/* Whether they are the same state, whatever their tags. */
bool stamps_equal(const struct spread_row *a, const struct spread_row *b);

/* These return 0 or -ENOMEM. */

/* Merge OTHER into ROW. */
int stamps_merge(struct spread_row *row, const struct spread_row *other,
		 struct cell_arena *arena);
/* Merge N STAMPS, which are in order, into ROW. */
int stamps_add(struct spread_row *row, const struct spread_stamp *stamps, size_t n,
	       struct cell_arena *arena);
/* Delete ROW with MARK, whose time is now. */
int stamps_delete(struct spread_row *row, struct spread_mark mark, struct cell_arena *arena);
