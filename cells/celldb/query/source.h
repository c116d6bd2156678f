/*
 * A source gives a query the rows of one table. The handler opens and closes it, on the loop.
 * Worker threads read it: one at a time, but not always the same one.
 */
#pragma once

#include "../storage/reader.h"

struct context;
struct request;
struct source;
struct source_cursor;

/*
 * A part of an index. Both ends are included. A source gives exactly these rows, since SQLite
 * does not check all conditions again. Their order is by the index, then by the primary key.
 */
struct source_range {
	size_t index; /* of table->indexes */
	bool backwards;
	/*
	 * Values by column of the table. The first N columns of the index count, and may be
	 * NULL. Text need not be UTF-8.
	 */
	const struct value *from, *to;
	size_t n_from, n_to;
	/* FROM and TO as row_key() has them. Long text is cut, and widens the range. */
	struct cell_store_bytes low, high;
	/* Rows with another home may be left out; without `home`, another shard key. Or NULL.
	 */
	const struct value *shard;
};

/* Valid until the cursor moves. */
struct source_row {
	struct cell_store_bytes key;   /* its own, as row_key() has it */
	struct cell_store_bytes entry; /* the same of the index's columns; may be left empty */
	uint64_t version;              /* comes with `bytes`; SQL does not use it */
	struct cell_store_bytes bytes; /* by table->stored; `at` is NULL until it is fetched */
	bool is_plain;                 /* by table->schema instead: nothing is sealed */
};

/* On a worker. Each returns 0 or an error, which ends the query. */
struct source_ops {
	size_t cursor_size; /* of a struct that begins with struct source_cursor; it is zeroed */
	/* Stand before RANGE, which is valid until the next seek. A join seeks very often. */
	int (*seek)(struct source_cursor *cursor, const struct source_range *range,
		    struct cell_error *err);
	/* CELL_STORE_ABSENT at the end. */
	int (*next)(struct source_cursor *cursor, struct source_row *ret, struct cell_error *err);
	/* Fill row->bytes. Not needed if next() always does. */
	int (*fetch)(struct source_cursor *cursor, struct source_row *row, struct cell_error *err);
	/* When the query ends, also without a seek. It may be called on the loop. */
	void (*close)(struct source_cursor *cursor);
	/* A mark for READ, in ARENA, that is not newer than the rows of any later seek. */
	int (*mark)(struct source *source, struct table_range_read *read,
		    struct cell_arena *arena, struct cell_error *err);
};

struct source {
	const struct source_ops *ops;
	/* As it is now. A query uses name, store, schema, stored, has_sealed and the indexes. */
	const struct catalog_table *table;
	size_t n_indexes;              /* plans use so many of them, from the first */
	const struct schema *declared; /* as the caller knows it: the names in SQL */
	const char *keys;              /* the key file, if table->has_sealed */
	bool is_lasting;               /* the bytes of its rows stay until the query ends */
	uint64_t columns_used; /* a bit for each declared column that the query may ask for;
				  the last for all others */
};

struct source_cursor {
	struct source *source;
};

/* ---- local.c ---- */

/*
 * The table REF in SNAPSHOT, if PEER may use it. KEYS is the key file of its database. *ret is
 * in ARENA. Fails as catalog_find() does.
 */
int source_local(struct source **ret, struct snapshot *snapshot, const char *keys,
		 const struct table_table_ref *ref, const struct catalog_peer *peer,
		 struct cell_arena *arena, struct cell_error *err);

/* ---- run.c ---- */

/*
 * Carry out REQUEST, an OP_QUERY, over SOURCES: one for each of its tables. All items go to its
 * sink. All cursors are closed before the last item is sent, and before it returns.
 */
int query_run(struct context *context, struct cell_call *call, const struct request *request,
	      struct source *const *sources);

/* Count BYTES against the memory of the query that this worker runs. False: it has too much. */
bool source_charge(size_t bytes);
