/*
 * The queries of an exec may assume things that only the live catalog can confirm. A comment
 * at the end of such a query tells its engine. Pure.
 */
#pragma once

#include <cell/internal/table/exec.h>

#define SQL_NOTE_START " /* exec:"
/* It takes the kind and the table's name. */
#define SQL_NOTE_FORMAT SQL_NOTE_START "%c%s */"

enum sql_note_kind {
	SQL_NOTE_NONE,
	/* An INSERT has no list of columns. Its values have the order of the struct. */
	SQL_NOTE_ORDER = 'o',
	/* The same, but a star gives the order of a table in PostgreSQL. */
	SQL_NOTE_STAR = 's',
	/* The RETURNING of this kind of statement may read tables. */
	SQL_NOTE_INSERT = 'i',
	SQL_NOTE_UPDATE = 'u',
	SQL_NOTE_UPSERT = 'c',
	SQL_NOTE_DELETE = 'd',
};

/* The note for the SELECT of a planned EXEC, and the one for its RETURNING. */
enum sql_note_kind sql_note_of_select(const struct sql_exec *exec);
enum sql_note_kind sql_note_of_returning(const struct sql_exec *exec);

void sql_note_put(struct strbuf *out, enum sql_note_kind kind,
		  const struct table_table *table);
/* The note that the query TEXT has for TABLE. */
enum sql_note_kind sql_note_find(const char *text, const struct table_table *table);

/*
 * A program adds the note of a RETURNING if its build has written none. So check the query
 * TEXT as a build does. *KIND becomes SQL_NOTE_NONE if it reads no other rows.
 * Returns 0, CELL_INVALID_ARGUMENT for a system column, or -ENOMEM.
 */
int sql_note_confirm(const char *text, const struct table_table *table,
		     enum sql_note_kind *kind, struct cell_arena *arena,
		     struct cell_error *err);
