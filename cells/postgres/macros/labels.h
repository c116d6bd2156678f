/*
 * The labels of enums that are types of PostgreSQL. A type belongs to the database, and
 * several tables may have columns of it, so one that is there has to be the same enum.
 *
 * PostgreSQL lets a new label be used by later transactions alone: not as a default, nor in a
 * query, where it was added. So only those that it wants are added before it, and
 * only when all else has passed a rehearsal.
 */
#pragma once

#include "../sql/ddl.h"
#include "../pg/pg.h"

#include <cell/internal/driver/provision.h>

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

/* The SQLSTATE for a label that its type lacks. */
#define LABEL_UNKNOWN "22P02"

/*
 * If a default, an expression or a new column of P needs new labels, ask for a rehearsal, and
 * add them after that. The session is in no transaction, so they stay. A type that another's
 * table has is refused instead.
 */
int labels_prepare(struct driver_provision *p, const struct ddl_place *place);
/*
 * Run the DDL TEXT for SCHEMA in a transaction that will be rolled back. An old label stands
 * in for each new one. If TEXT fails only with those, it is left out.
 */
int labels_rehearse(struct driver_session *s, const struct ddl_place *place,
		    const struct schema *schema, const char *text);
/* Replace *STATEMENT by one of the same types that needs no new label of SCHEMA. */
int labels_clear(struct driver_session *s, const struct ddl_place *place,
		 const struct schema *schema, const char **statement);
/* Add all others, after the table's migration and in its transaction. */
int labels_add_rest(struct driver_provision *p, const struct ddl_place *place);
