/*
 * An exec reaches the server as rows: see table/exec.h and whole.h. These checks
 * refuse it where the owner's triggers would then give another result than plain SQL.
 */
#pragma once

#include "attempt.h"

#define EXEC_ADVICE "run it with postgres::query, outside of a transaction"

/* Conditions on pg_trigger. In tgtype, the bit 1 means a row, and 2 means BEFORE. */
#define TRIGGER_STATEMENT  "tgtype & 1 = 0"
#define TRIGGER_BEFORE_ROW "tgtype & 3 = 3"
#define TRIGGER_AFTER_ROW  "tgtype & 3 = 1 AND NOT tginitdeferred"

/* The other bits of tgtype. */
enum {
	TRIGGER_ON_INSERT = 4,
	TRIGGER_ON_DELETE = 8,
	TRIGGER_ON_UPDATE = 16,
	TRIGGER_ON_WRITE = 28,
};

unsigned exec_event_of(const struct table_write *write);
/* The name of an enabled trigger of the owner with CONDITION and one of EVENTS; or "". */
int exec_trigger_find(struct committing *c, const struct driver_view *view,
		      const char *condition, unsigned events, const char **ret);

/* Whether the program relies on it that the table with this index has no trigger. */
bool exec_assumes_plain(const struct committing *c, size_t table);
/* Grants on single columns do not allow LOCK. */
bool exec_may_lock(const struct driver_view *view);
/* Add BEGIN, and lock such tables. Then the snapshot has each trigger that the writes fire.
 */
int exec_begin(struct committing *c);
int exec_refuse_new_trigger(struct committing *c, const struct driver_view *view);

/* Before the transaction: refuse a statement of several rows that has a statement trigger. */
int exec_check_rows(struct committing *c);

/* The row that an INSERT gave, if WRITE is its DO UPDATE. Otherwise it is empty. */
struct cell_bytes exec_excluded_of(const struct driver_write *write);
/* Before such a WRITE: fire the triggers of the INSERT. Refuse it if they change what it
 * uses. */
int exec_check_excluded(struct committing *c, const struct driver_write *write);

/* Whether WRITE has WRITE_FLAG_PROPOSED. */
bool exec_is_proposed(const struct driver_write *write);
/* Its statement, which gives no row. VIEW has the columns that it names. NULL without memory.
 */
const char *exec_proposed_text(const struct driver_write *write,
			       const struct driver_view *view, const struct value *row,
			       struct cell_arena *arena);
