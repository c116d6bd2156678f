/* The text of statements over a view, in its dialect. Pure; in ARENA, NULL without memory. */
#pragma once

#include <cell/internal/driver/scan.h>
#include <cell/internal/strbuf.h>

struct sql_dialect {
	char parameter;       /* before a parameter's number: '$' or '?' */
	const char *version;  /* a row's version, which is selected first: "xmin", or "0" */
	const char *by_bytes; /* the collation that orders text by its bytes */
	const char *subquery; /* before a part of a UNION in parentheses: "SELECT * FROM " */
	/* Put the condition that COLUMN begins with PARAMETER. It is not below it. */
	void (*put_prefix)(struct strbuf *sql, const struct driver_column *column,
			   size_t parameter);
	/* With has_filters: a scan's `where`. */
	const char *(*expression)(const struct expression *where, struct cell_arena *arena);
};

/* NAME in quotes; a string in quotes. */
const char *sql_name(const char *name, struct cell_arena *arena);
const char *sql_literal(const char *text, struct cell_arena *arena);

/* Selects the version and all columns of a row. The parameters are the columns of KEY. */
const char *sql_get(const struct driver_view *view, const struct schema_key *key,
		    struct cell_arena *arena);

/* Selects the version and all columns; with only_keys, those of the primary key. */
const char *sql_scan(const struct driver_scan *scan, struct cell_arena *arena);
const char *sql_count(const struct driver_scan *scan, struct cell_arena *arena);
/* Parameter I of both, from 0, and the index of its column. NULL after the last. */
const struct value *sql_scan_parameter(const struct driver_scan *scan, size_t i,
				       size_t *ret_column);

/*
 * The parameters of these are all columns, in order; some may stay unused. The engine numbers
 * an identity column that is 0 in ROW. Without such columns, ROW may be NULL.
 */
void sql_put_insert(struct strbuf *sql, const struct driver_view *view,
		    const struct value *row);
void sql_put_update(struct strbuf *sql, const struct driver_view *view);
void sql_put_set(struct strbuf *sql, const struct driver_view *view);    /* " SET …" */
void sql_put_row_is(struct strbuf *sql, const struct driver_view *view); /* by its key */

/* The parameters of these are the columns of the key. */
void sql_put_delete(struct strbuf *sql, const struct driver_view *view);
void sql_put_key_is(struct strbuf *sql, const struct driver_view *view,
		    const struct schema_key *key);

/* All columns, each behind a comma. */
void sql_put_columns(struct strbuf *sql, const struct driver_view *view);
