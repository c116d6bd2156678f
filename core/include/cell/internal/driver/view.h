/*
 * A view is one version of a table, as a program was built with it, on the columns that the
 * engine has now. Pure. A view never changes once it is bound, so any thread may read it.
 * Only the loop counts its references.
 *
 * A row is an array with a value for each column of a view. A key is a row in which only the
 * key's columns count. In a stored row, encrypted columns are sealed, as VALUE_BYTES. Engines
 * see only stored rows.
 */
#pragma once

#include <cell/internal/table/schema.h>

struct seal;
struct sql_dialect;

struct driver_column {
	const struct table_column *told;
	const struct table_column *stored; /* TOLD, or plain bytes if that is encrypted */
	const char *name;                  /* that it has now */
	const char *quoted;                /* the same as SQL */
	const char *selected;              /* NULL, or the expression that reads it */
	const char *unchanged; /* NULL, or the condition on which a write keeps it */
	bool is_generated;     /* the engine computes it: it is never written */
	bool is_identity;      /* only an insert may set it */
	bool takes_default;    /* a write leaves its value to the engine */
	bool is_guarded;     /* a trigger or a missing right minds an UPDATE that names it */
	bool is_date;        /* the engine's type for times, not a number */
	bool has_no_doubles; /* its type in the engine cannot hold one */
	bool sorts_by_bytes; /* true unless the engine says otherwise */
};

struct driver_view {
	unsigned refs;
	struct cell_arena arena;
	struct schema *schema;
	struct driver_view *now;  /* the newest version; may be this one */
	const char *store, *name; /* that the table has now */
	bool is_adopted;
	bool is_external; /* see external.h */
	bool has_encrypted;
	uint64_t bound_us;             /* of CLOCK_MONOTONIC */
	struct driver_column *columns; /* as in the schema */

	_Atomic bool has_unopened; /* of NOW: a value has not opened with this node's keys */
	_Atomic bool is_partial;   /* of NOW: the owner has columns or fields that it lacks */

	/* Only the loop uses these seven, and it may change them. */
	uint64_t guards_read_us;  /* when is_guarded of its columns was last set */
	bool keys_fit;            /* its rows need no further look: see driver_keys_check() */
	bool expiry_waits;        /* as in its record */
	bool has_checked_order;   /* the engine has looked for an index that scans need */
	bool has_inserted;        /* see driver_external_note_insert() */
	bool has_program;         /* a program that knows of the expiry has used the table */
	bool has_column_triggers; /* of NOW: Cell's table has had one for UPDATE OF */

	/* The engine's `bind` sets the rest, in ARENA. */
	void *own;
	const struct sql_dialect *dialect;
	const char *relation; /* the table as SQL. Default: its quoted name */
	const char *expired;  /* with has_filters: whether a row has, as SQL; or NULL */
	bool locks_reads;     /* a commit that writes locks the rows that it has read */
	bool locks_writes;    /* it may lock rows before it writes them */
	bool locks_table;     /* the user may lock the table as a write does */
	bool shows_lockers;   /* the user may read who has locked a row last */
	const char *alive;    /* the opposite. Default: "true" */
	bool defers_key;      /* two rows may have one key until the commit */

	const char
		*row_place; /* in a copy for one row: a condition beside its key; or NULL */
};

struct driver_row {
	struct value *values; /* NULL: there is no such row */
	/* An engine without versions leaves 0. A digest of the values then stands for it. */
	uint64_t version;
};

/*
 * The view of SCHEMA, which it takes even if it fails. NOW is the newest version, or NULL if
 * this is it. Returns 0 or -ENOMEM.
 */
int driver_view_new(struct driver_view **ret, struct schema *schema, struct driver_view *now,
		    struct cell_error *err);
struct driver_view *driver_view_ref(struct driver_view *view);
void driver_view_unref(struct driver_view *view);
void driver_view_unrefp(struct driver_view **view);

/* The keys, memory and error that the functions on rows use. Results live in ARENA. */
struct driver_env {
	const struct seal *seal;
	struct cell_arena *arena;
	struct cell_error *err;
};

/* A row of NULLs. */
int driver_row_new(const struct driver_env *env, const struct driver_view *view,
		   struct value **ret);
/* From the wire, and back. The values point into BYTES. */
int driver_row_decode(const struct driver_env *env, const struct driver_view *view,
		      const uint8_t *bytes, size_t len, struct value **ret);
int driver_row_encode(const struct driver_env *env, const struct driver_view *view,
		      const struct value *values, struct cell_bytes *ret);
/* The same, with WRITE_FLAG_NULL_LIST for each NULL list of an owner's table. */
int driver_row_encode_exact(const struct driver_env *env, const struct driver_view *view,
			    const struct value *values, struct cell_bytes *ret);
/* A copy that has its own text and bytes. */
int driver_row_copy(const struct driver_env *env, const struct driver_view *view,
		    const struct value *values, struct value **ret);

/* The stored form of VALUES, and back. Without encrypted columns, *RET is VALUES. */
int driver_row_seal(const struct driver_env *env, const struct driver_view *view,
		    struct value *values, struct value **ret);
int driver_row_unseal(const struct driver_env *env, const struct driver_view *view,
		      struct value *values, struct value **ret);

/* Replace an encoded ROW by its form in the change log, which hides encrypted columns. */
int driver_log_seal(const struct driver_env *env, const struct driver_view *view,
		    struct cell_bytes *row);
/* The reverse. STORE and NAME are those that the table had then. */
int driver_log_unseal(const struct driver_env *env, const struct driver_view *view,
		      const char *store, const char *name, struct cell_bytes *row);
