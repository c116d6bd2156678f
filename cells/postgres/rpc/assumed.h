/* Checks in the live catalog what a query of an exec assumes: see table/exec_note.h. */
#pragma once

#include "../pg/pg.h"

#include <cell/internal/driver/view.h>
#include <cell/internal/table/exec_note.h>

struct driver_commit;

struct assumed {
	enum sql_note_kind kind;
	const struct driver_view *view;
};

/* Find what the query TEXT assumes of TRIAL's tables. Pure; returns as sql_note_confirm(). */
int assumed_find(struct cell_call *call, const char *text, const struct driver_commit *trial,
		 struct assumed *ret);

/* Add one statement to the next round trip. RELATION is the table as SQL. 0 or -ENOMEM. */
int assumed_add(struct cell_call *call, struct pg_session *session, enum sql_note_kind kind,
		const char *relation, const char *text);
/* Refuse the query if the RESULT of that says so. A RETURNING needs no view. */
int assumed_check(struct cell_call *call, struct assumed assumed,
		  const struct pg_result *result);
