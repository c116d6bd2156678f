/*
 * A reader's position in the lists of one account at Stripe. Pure.
 *
 * It reads the events again and again. A reconciliation reads the other lists once, in their
 * order, and then the cell's own table. Each list of Stripe has the newest item first.
 */
#pragma once

#include "protocol.h"

/* Stripe allows each account 10,000 reads a month, and more for each sale. */
#define POSITION_PAUSE_US (600 * CELL_TIME_SECOND)

/* Begin a reconciliation, or begin it again. */
void position_reconcile(struct payment_position *position);
/* The mesh was restored at AT_S. Its original may still run. */
void position_restore(struct payment_position *position, int64_t at_s);
/* Whether Stripe may have dropped events that the reader has not seen. */
bool position_has_gap(const struct payment_position *position, cell_time now);
/* The same, without days to spare. */
bool position_has_missed(const struct payment_position *position, cell_time now);
bool position_is_due(const struct payment_position *position, cell_time now);

/* The path of its list, in ARENA. NULL without memory. */
const char *position_path(const struct payment_position *position, struct cell_arena *arena);
/* Skip the events from before a new reader's last pause. TOP_PAGE has the newest ones. */
void position_begin(struct payment_position *position, const json_t *top_page, cell_time now);
/*
 * The page ITEMS is done; it was asked for AT this time. NEXT is as for stripe_page().
 * Returns whether the reader is to go on at once.
 */
bool position_advance(struct payment_position *position, const json_t *items,
		      const char *next, cell_time at);
