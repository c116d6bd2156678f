/* The rows of a view in its table. See db.h for the conventions, and commit.h for the terms.
 */
#pragma once

#include "db.h"

#include <cell/internal/driver/scan.h>
#include <cell/internal/table/external.h>

struct store;

/* The `own` of a view. */
struct binding {
	struct store *store;
	const char *get, *insert, *delete; /* by the primary key */
	const char *update_verb;
	int64_t last_rowid; /* that default(database()) has given; only the loop uses it */
};

static inline struct store *rows_store(const struct driver_view *view)
{
	return ((const struct binding *)view->now->own)->store;
}

/* The name of its table in SQLite, until the end of the block. */
#define ROWS_TABLE(view)                                                                     \
	((view)->is_external ? external_table_name((view)->schema->told) : LAYOUT_NAME(view))

/* Set its `relation`; any thread may. Returns 0 or -ENOMEM. */
int rows_name(struct driver_view *view, struct cell_error *err);
/* After that: complete VIEW, whose table is in STORE. */
int rows_bind(struct db *db, struct store *store, struct driver_view *view);

/* One VALUE of COLUMN, into SQLite and out of it. An error names the column. */
int rows_parameter(struct db_statement *statement, int parameter,
		   const struct table_column *column, const struct value *value);
int rows_value(struct db *db, sqlite3_value *in, const struct table_column *column,
	       struct value *ret);
/* The same for a value that a table stores. */
int rows_stored(struct db *db, sqlite3_value *in, const struct table_column *column,
		struct value *ret);

int rows_get(struct db *db, const struct driver_view *view, const struct schema_key *key,
	     const struct value *values, struct driver_row *ret);
/* Read the float or floats in column I of the stored ROW again, with all their digits. */
int rows_doubles(struct db *db, const struct driver_view *view, size_t i,
		 const struct value *row, struct value *ret);

/* The row that results from a write. */
struct rows_outcome {
	bool wants_written;    /* the caller sets it */
	struct value *written; /* as the statement's own RETURNING gives it; or NULL */
	struct value *stored;  /* behind all triggers; only of an adopted table */
};

/* TOLD may be NULL. */
int rows_write(struct db *db, const struct driver_view *view, const struct table_write *told,
	       const struct value *before, const struct value *after,
	       struct rows_outcome *outcome);
/* Record the highest value of a serial COLUMN, so that it is never given out again. */
int rows_note_serial(struct db *db, const struct driver_view *view, size_t column);
int rows_count(struct db *db, const struct driver_scan *scan, uint64_t *ret);

/* A scan in batches. The caller sets `scan`, and ends it with rows_close(). */
struct rows_cursor {
	const struct driver_scan *scan;
	struct db_statement statement;
	struct cell_arena arena; /* of the batch */
	struct driver_row *rows;
	size_t n;
	bool is_done;
	bool reads_ahead; /* its batches are large, so that it soon holds no lock */
};

int rows_fetch(struct db *db, struct rows_cursor *cursor);
void rows_close(struct rows_cursor *cursor);
/* All batches. Returns as SINK does. */
int rows_scan(struct db *db, const struct driver_scan *scan, struct driver_sink *sink);
