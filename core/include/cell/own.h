/*
 * Own tables: what a run-time library keeps in the store of the program that links it. They
 * are in the database of the program's tables, so one commit writes both. See cell_own(3).
 */
#pragma once

#include <cell/linked.h>
#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* More of enum cell_linked_kind. */
enum { CELL_LINKED_OWN = 20, CELL_LINKED_OWN_HINT = 21 };

/* Static: its address is its key. */
struct cell_own_table {
	struct cell_linked linked;
	const char *name; /* begins with "cell_" */
	size_t row_size;
	/*
	 * They are numbered by their position, so new ones go last, and need a `has_offset`.
	 * With that and CELL_COLUMN_NOW, the database gives a missing value its own time.
	 */
	const struct cell_column *columns;
	size_t n_columns;
	const struct cell_table_key *keys; /* [0] is the primary key */
	size_t n_keys;
	const char *reader; /* a cell that may read this table; or NULL */
	const char *writer; /* one that may also write it; or NULL */
	const void *reserved[4];
};

/* The first members of that struct. ROW is the tag of the struct of one row. */
#define CELL_OWN_TABLE(table_name, row, column_array, key_array)                             \
	.linked = { CELL_LINKED_OWN, sizeof(struct cell_own_table) }, .name = (table_name),  \
	.row_size = sizeof(struct row), .columns = (column_array),                           \
	.n_columns = sizeof(column_array) / sizeof *(column_array), .keys = (key_array),     \
	.n_keys = sizeof(key_array) / sizeof *(key_array)

#define CELL_OWN_MEMBER(row, member, column_kind, column_flags, has_at, count_at)            \
	{                                                                                    \
		.name = #member, .kind = CELL_COLUMN_##column_kind, .flags = (column_flags), \
		.offset = offsetof(struct row, member), .has_offset = (has_at),              \
		.count_offset = (count_at), .size = sizeof(((struct row *)0)->member)        \
	}
/* KIND is one of enum cell_column_kind, such as TEXT; not ENUM, CHARS or MESSAGE. */
#define CELL_OWN_COLUMN(row, member, kind)                                                   \
	CELL_OWN_MEMBER(row, member, kind, 0, UINT32_MAX, UINT32_MAX)
#define CELL_OWN_TIME(row, member)                                                           \
	CELL_OWN_MEMBER(row, member, INT64, CELL_COLUMN_TIME, UINT32_MAX, UINT32_MAX)
/* A program's messages may hold secrets, so neither errors nor `cell spy` show these. */
#define CELL_OWN_BYTES(row, member)                                                          \
	CELL_OWN_MEMBER(row, member, BYTES, CELL_COLUMN_SECRET, UINT32_MAX,                  \
			offsetof(struct row, n_##member))

/* A key or index on the columns at these positions, counted from 0. */
#define CELL_OWN_KEY(key_name, unique, ...)                                                  \
	{                                                                                    \
		(key_name), (const uint16_t[]){ __VA_ARGS__ },                               \
			sizeof((const uint16_t[]){ __VA_ARGS__ }) / sizeof(uint16_t),        \
			(unique)                                                             \
	}
/* The last key, if rows expire at the time in this column. */
#define CELL_OWN_EXPIRES(position) CELL_OWN_KEY("(expires)", false, position)

#define CELL_LINK_OWN_(pointer, record)                                                      \
	static const struct cell_linked *const pointer                                       \
		__attribute__((used, retain, section("cell_linked"))) = &(record).linked

/* A cell creates the table OWN before it is ready, and not at its first use. */
#define CELL_LINK_OWN(own) CELL_LINK_OWN_(cell_link_##own, own)

enum cell_own_place {
	CELL_OWN_ANYWHERE,
	CELL_OWN_LOCAL,
	CELL_OWN_RAFT,
	CELL_OWN_ENGINE, /* another one than celldb */
	CELL_OWN_POSTGRES = CELL_OWN_ENGINE,
	CELL_OWN_PREFER_RAFT /* only in a hint: raft, if the program has no table */
};

/* What generated code knows about all own tables of its program. */
struct cell_own_hint {
	struct cell_linked linked;
	enum cell_own_place place; /* counts as a table of the program in that database */
	const char *store;         /* of the program, if it has no table; or NULL */
	const char *former;        /* a name that the program had before; or NULL */
};

#define CELL_LINK_OWN_HINT(...)     CELL_LINK_OWN_HINT_(__COUNTER__, __VA_ARGS__)
#define CELL_LINK_OWN_HINT_(n, ...) CELL_LINK_OWN_HINT_AS_(n, __VA_ARGS__)
#define CELL_LINK_OWN_HINT_AS_(n, ...)                                                       \
	static const struct cell_own_hint cell_own_hint_##n = {                              \
		.linked = { CELL_LINKED_OWN_HINT, sizeof(struct cell_own_hint) },            \
		__VA_ARGS__                                                                  \
	};                                                                                   \
	CELL_LINK_OWN_(cell_own_hint_##n##_link, cell_own_hint_##n)

/* As cell_own_table(), for the program with the records from BEGIN to END. */
int cell_own_table_in(struct cell_call *call, const struct cell_linked *const *begin,
		      const struct cell_linked *const *end, const struct cell_own_table *own,
		      const struct cell_table **ret_table);

/*
 * OWN in this program's store, for the functions of cell/table.h. *ret_table lives until
 * cell_close(). The first use waits while the table is created; that is no part of CALL's
 * transaction. Returns 0, or what the database has refused.
 */
static inline int cell_own_table(struct cell_call *call, const struct cell_own_table *own,
				 const struct cell_table **ret_table)
{
	return cell_own_table_in(call, __start_cell_linked, __stop_cell_linked, own,
				 ret_table);
}

/*
 * For OWN's reader or writer: the table of the program STORE, in the engine DATABASE, such
 * as "celldb". Never waits. Each use fails with CELL_NOT_FOUND while there is no such
 * table. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM.
 */
int cell_own_table_of(struct cell_call *call, const struct cell_own_table *own,
		      const char *database, const char *store,
		      const struct cell_table **ret_table);

/*
 * Create a second table with the columns and indexes of the program's TABLE, as
 * "cell_next_NAME", unless it is there. *ret_shadow lives in CALL. Waits.
 */
int cell_table_shadow(struct cell_call *call, const struct cell_table *table,
		      const struct cell_table **ret_shadow);

/*
 * From now on, CALL uses TO wherever it names TABLE, but in queries and watches. This
 * replaces the last redirection; NULL only ends it. Returns 0 or -ENOMEM.
 */
int cell_table_redirect(struct cell_call *call, const struct cell_table *table,
			const struct cell_table *to);

#ifdef __cplusplus
}
#endif
