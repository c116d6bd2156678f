/* The texts of the owner's triggers tell what they may do. Each doubt counts as a yes. */
#pragma once

#include "../file/sandbox.h"
#include "../file/session.h"

#include <cell/internal/driver/trial.h>

/* On a worker: whether the table of VIEW has any trigger. */
int triggers_exist(struct db *db, const struct driver_view *view, bool *ret);
/* On a worker: as `triggers_name` of struct driver_txn. */
int triggers_name(struct db *db, const struct driver_view *view, unsigned firings,
		  const struct driver_view *table, bool *ret);

/* On a worker: refuse the query TEXT of a RETURNING that reads a table of those triggers. */
int triggers_check_returning(struct db *db, const char *text,
			     const struct query_tables *tables);

/* Set the TRAITS that are about the triggers of VIEW. Waits. */
int triggers_read_traits(struct driver_session *s, const struct driver_view *view,
			 struct query_traits *traits);
