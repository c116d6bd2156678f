/*
 * Reads that no commit checks.
 *
 * A commit may have read a row that a second commit then changes. If the second one ends
 * first, SERIALIZABLE still orders it behind the slow one. A read in between would come after
 * the second commit, and yet miss the slow one. PostgreSQL prevents that only if the read is
 * SERIALIZABLE too, and commits. It then fails the slow commit, or else the read.
 *
 * The functions may give S another connection. Within a transaction and on a standby, they
 * read as that does. They wait, and return as pg_run().
 */
#pragma once

#include "../postgres.h"

#define LONE_BEGIN "BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY"

struct lone_statement {
	const char *text;
	const struct pg_value *values;
	size_t n_values;
	const char *settings; /* a statement that goes before it, or NULL */
};

/* As pg_do(). */
int lone_read(struct driver_session *s, const struct lone_statement *select,
	      const struct pg_result **ret);

/* Begin a transaction that lasts until S is closed. Run DECLARE, and then FETCH for *RET. */
int lone_declare(struct driver_session *s, const struct lone_statement *declare,
		 const char *fetch, const struct pg_result **ret);
/*
 * Run FETCH again. It ends even if the call is cancelled: the caller may have used the rows
 * so far, and the server forgets the reads of a transaction whose connection is dropped.
 */
int lone_fetch(struct driver_session *s, const char *fetch, const struct pg_result **ret);
