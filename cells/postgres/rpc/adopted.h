/*
 * The owner of an adopted or external table has defaults, triggers and privileges for single
 * columns. So a write names only the columns that it sets or changes.
 */
#pragma once

#include "attempt.h"

#include <cell/internal/driver/trial.h>

driver_traits_fn adopted_traits;

/* Its first column says whether the relation $1 has triggers of its owner. */
extern const char adopted_triggers_sql[];
/*
 * It gives rows if that relation has such triggers, or if an update cascades to other rows.
 * The first row says whether it has triggers, and whether one is for some columns only.
 */
extern const char adopted_effects_sql[];
/*
 * It gives rows if a deletion there cascades, and fires such triggers. The first is true if
 * the cascade fires one, and false if only the deletion itself does.
 */
extern const char adopted_cascades_sql[];
/* Whether an AFTER trigger of a row may read a table on EVENTS; see exec.h. Waits. */
int adopted_triggers_may_read(struct driver_session *s, const struct driver_view *view,
			      unsigned events, bool *ret);

#define REACH_CHANGES "update|delete|merge"
#define REACH_VARIES  "clock_timestamp|statement_timestamp|timeofday|random\\w*|nextval"

/*
 * Whether a write to VIEW may run code with one of WORDS, or code that cannot be read. That
 * includes what its triggers call, and the tables that they name. Waits.
 */
int adopted_reaches(struct driver_session *s, const struct driver_view *view,
		    const char *words, bool *ret);

enum name_use { NAME_READ, NAME_UPDATED };

/* The same for code with that USE of TABLE. A read of a table below it counts too. */
int adopted_reaches_name(struct driver_session *s, const struct driver_view *view,
			 enum name_use use, const struct driver_view *table, bool *ret);
/* The same for code or a cascade that may reach the table OTHER. */
int adopted_reaches_table(struct driver_session *s, const struct driver_view *view,
			  const struct driver_view *other, bool *ret);

/* Before the transaction: read which columns are guarded, if the commit needs that. Waits. */
int adopted_prepare(struct committing *c);

/* Whether an update of VIEW must name only the columns that it changes. */
static inline bool adopted_minds_columns(const struct driver_view *view)
{
	return view->is_adopted || view->now->has_column_triggers;
}

/* Whether WRITE must be compared with its stored row. */
bool adopted_needs_row(const struct committing *c, const struct driver_write *write);

/*
 * A copy of WRITE's view in which only its own columns can be set; NULL without memory.
 * VALUES are its new row, and STORED may be its old one. The PARAMETERS of NULL lists change.
 */
const struct driver_view *adopted_narrow(const struct driver_write *write,
					 const struct value *stored,
					 const struct value *values,
					 struct pg_value *parameters,
					 struct cell_arena *arena);

/* Whether WRITE says more than a whole row can. */
bool adopted_is_partial(const struct driver_write *write);
