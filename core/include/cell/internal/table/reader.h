/*
 * A named reader of a table, in celldb or in postgres: a snapshot, and then each change.
 *
 * The reader is a cell, and the table names it with db::reader. That cell stores its position
 * together with its own data. The database keeps nothing, so a slow or lost reader costs it
 * nothing. See db-readers(7).
 */
#pragma once

#include <cell/internal/condition.h>
#include <cell/internal/table/schema.h>

/* From table_reader_run(): there is no such table, or it does not name this cell. */
#define TABLE_READER_GONE 1

/* Zeroed, it asks for a snapshot. */
struct table_reader_position {
	uint64_t history, after;
};

struct table_reader_row {
	struct cell_bytes
		key; /* a row with only the key's columns; equal keys, equal bytes */
	struct cell_bytes row; /* empty: it is gone */
};

struct table_reader;

/* Each may wait. An error ends table_reader_run(). */
struct table_reader_ops {
	/* The position is lost: forget all rows. The whole table comes next. */
	int (*on_reset)(struct table_reader *reader, struct cell_call *call);
	/*
	 * Rows as they are now, or were a moment ago; N may be 0. They may come again, and a
	 * later one replaces an earlier one. Store them together with reader->position. Its
	 * `history` is 0 until the snapshot is whole.
	 */
	int (*on_rows)(struct table_reader *reader, struct cell_call *call,
		       const struct table_reader_row *rows, size_t n);
};

struct table_reader {
	const char *cell; /* "celldb" or "postgres" */
	const char *store, *name;
	const struct table_reader_ops *ops;
	struct table_reader_position position;

	/* The rest starts zeroed. These two may be read. */
	struct schema *schema; /* of the rows; only while it runs */
	bool is_following;     /* the snapshot is whole, and it takes changes */
	struct condition progress;
	bool is_unordered;
	uint64_t n_runs;
	uint64_t last, n_changes; /* the newest commit that came, and its changes so far */
	uint64_t looked;          /* all changes up to this point have come */
};

/*
 * Read the table until something fails; for a task. Returns TABLE_READER_GONE, or the error:
 * then pause, and call it again. If on_rows has failed, first set the stored position.
 */
int table_reader_run(struct table_reader *reader, struct cell_call *call);

/*
 * Wait until on_rows has had every change that was committed before now; for other tasks.
 * Returns 0, CELL_UNIMPLEMENTED for a sharded table, or why the wait or the database failed.
 * CELL_ABORTED: the position is lost, and table_reader_run() may not know; start it again.
 */
int table_reader_sync(struct table_reader *reader, struct cell_call *call);
