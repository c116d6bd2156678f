/*
 * The labels of enums that are types of PostgreSQL. A type belongs to the database, and
 * several tables may have columns of it, so one that is there has to be the same enum.
 *
 * PostgreSQL lets a new label be used by later transactions alone: not as a default, nor in a
 * query, where it was added. So only those that it wants are added before it.
 */
#pragma once

#include "../sql/ddl.h"
#include "../pg/pg.h"

#include <cell/internal/driver/driver.h>
#include <cell/macro.h>

struct labels {
	bool is_made;      /* the type is there; else it will be made with all of them */
	bool are_others;   /* and is another enum's */
	bool are_lacking;  /* some are to be added */
	const char *there; /* "RED, GREEN" */
};

/* How it is with those of column I of SCHEMA, in the table at PLACE. */
int labels_look(struct cell_call *call, struct pg_session *session,
		const struct ddl_place *place, const struct schema *schema, size_t i,
		struct labels *ret);

/* A trial of a declaration or a statement, whose transaction is rolled back. */
struct labels_trial {
	struct cell_macro_work *work;
	const struct macro_attribute *at; /* for the warning */
	const char *statement;            /* "": it tries none */
};

/*
 * Add the labels that a default or an expression of SCHEMA needs. The session is in no
 * transaction, so they stay: TRIAL warns of that for a deployed table, and may be NULL. A
 * type that another's table has is refused instead. The statement of TRIAL is replaced by one
 * of the same types that needs no new label.
 */
int labels_add_needed(struct driver_session *s, const struct ddl_place *place,
		      const struct schema *schema, struct labels_trial *trial);
/* Add all others, after the table's migration and in its transaction. */
int labels_add_rest(struct driver_session *s, const struct ddl_place *place,
		    const struct schema *schema);
