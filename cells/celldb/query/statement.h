/*
 * A prepared statement. It has a connection of SQLite to itself, which knows only the tables
 * of its request. So it can name no others, and it can move from thread to thread.
 */
#pragma once

#include "library.h"
#include "source.h"

#include <cell/cell.h>
#include <cell/internal/table/row.h>
#include <cell/internal/workers.h>
#include <query.cell.h>

/* Columns of an index that a plan uses at most. */
#define PLAN_COLUMNS_MAX 16

/* A column in SQL. */
struct vtab_column {
	enum table_column_type exact; /* DECIMAL or DATE, which SQL has as text; else 0 */
	int live; /* of the table as it is now; -1 = it is dropped */
	uint32_t number;
	enum value_kind kind;
	bool is_plain;    /* neither a list nor encrypted */
	bool is_compared; /* a plan could have used an index of it */
	/*
	 * An index would miss rows: this text is compared with a number, and '01' equals 1,
	 * or with a collation that SQLite does not pass on to the planner.
	 */
	bool avoids_index;
	struct use *uses; /* for late_check_column(); mostly NULL */
	/* For deferred.c: how often the statement uses it, and how many results show it. */
	unsigned n_used, n_shown;
	bool is_deferred;
	bool may_be_large; /* it is only shown, so a value above 2^63 - 1 passes as a blob */
};

/* A table in SQL. Behind its columns it has a hidden one: the row's key, which OR needs. */
struct vtab {
	sqlite3_vtab base;
	struct statement *statement;
	struct source *source; /* of this run */
	uint64_t declared_version, live_version;
	size_t n_indexes, n_columns;
	struct vtab_column *columns;
	bool is_used;
	uint64_t columns_used;            /* by any plan, as in struct source */
	uint16_t order[PLAN_COLUMNS_MAX]; /* the columns of its ORDER BY */
	size_t n_order;
	struct vtab_cursor *spare; /* closed cursors of this run */
	struct cell_arena scratch; /* of the value that is being decoded */
	struct seal *seal;         /* the keys, once this run needs them */
};

struct column_ref {
	struct vtab *table; /* NULL = none */
	size_t column;
};

struct deferred {
	uint64_t results;     /* a bit for each result column that may have numbers */
	struct value *values; /* of this run */
	size_t n;
};

struct statement {
	struct list link; /* in the cache */
	struct cell_arena arena;
	struct budget budget;
	const char *text;
	sqlite3 *db;
	sqlite3_stmt *stmt;
	size_t n_tables;
	struct vtab *tables;
	uint32_t n_parameters;
	int *slots;        /* SQLite's number of $1, $2 …; 0 = it is not in the text */
	bool is_declaring; /* a table: the authorizer hears of that, too */
	bool needs_new_plan;
	/* For each parameter: the enum, time or uuid that it is compared with. */
	struct column_ref *encoded;
	struct use **uses; /* of each parameter, for late_check_parameter() */
	struct deferred deferred;
	uint64_t rows_read;
	struct query_result
		*compared;       /* of each parameter, while describe.c looks for those */
	struct cell_error error; /* of a callback; code 0 = none */
};

/* The workers and cached statements of a process. Its first query creates them. */
struct queries {
	struct workers workers;
	struct list cache; /* of statements that do not run, the least recently used first */
	size_t n_cached;
};

/* run.c: that of CONTEXT, made at the first call. NULL without memory. */
struct queries *queries_of(struct context *context);

/*
 * On a worker: prepare TEXT over N SOURCES. It sets budget_in_use. *ret is set in any case,
 * for statement_free(). RET_OFFSET gets the place of an error in TEXT, or -1.
 */
int statement_new(struct statement **ret, const char *text, struct source *const *sources,
		  size_t n, int32_t *ret_offset, struct cell_error *err);
/* End a run, and let go of the sources. Both accept NULL, and clear budget_in_use. */
void statement_reset(struct statement *statement);
void statement_free(struct statement *statement);
/* The error that CODE of SQLite stands for. */
int statement_fail(struct statement *statement, int code, struct cell_error *err);

/* SQLite has no integer above 2^63 - 1, and no NaN. */
static inline bool sql_can_hold(const struct value *value)
{
	if (value->kind == VALUE_UINT)
		return value->natural <= INT64_MAX;
	return value->kind != VALUE_REAL || !__builtin_isnan(value->real);
}
/* Its result columns, in ARENA; NULL without memory. */
struct query_result *statement_results(struct statement *statement, struct cell_arena *arena);
/* Its table NAME, or NULL. */
struct vtab *statement_table(struct statement *statement, const char *name);
/* The column NAME of its table TABLE, or NULL. */
struct vtab_column *statement_column(struct statement *statement, const char *table,
				     const char *name);

/* ---- deferred.c ---- */

/* Right after the statement is first prepared: set `is_deferred` and `deferred`. */
int deferred_choose(struct statement *statement, struct cell_error *err);
/* Give OUT a number for VALUE, whose bytes stay until the run ends. False if it did not. */
bool deferred_put(struct deferred *deferred, sqlite3_context *out, const struct value *value);
/* The value that NUMBER in the column RESULT stands for; NULL if it is just a number. */
const struct value *deferred_get(const struct deferred *deferred, int result, int64_t number);

/* ---- typecheck.c and term.c ---- */

/*
 * Refuse a prepared statement that takes an enum, a time or a uuid for text, with
 * CELL_INVALID_ARGUMENT. It sets `encoded`, all `uses`, and `avoids_index` with
 * `needs_new_plan`.
 */
int statement_typecheck(struct statement *statement, int32_t *ret_offset,
			struct cell_error *err);
bool text_is_sql_number(const char *text);

/* ---- late.c ---- */

/* Each gives CELL_INVALID_ARGUMENT for a VALUE that the statement takes for another type. */
int late_check_parameter(const struct statement *statement,
			 const struct table_column *parameter, const struct value *value,
			 struct cell_error *err);
int late_check_column(const struct vtab *table, size_t column, const struct value *value,
		      struct cell_error *err);

/* ---- vtab.c ---- */

extern const sqlite3_module vtab_module;
void vtab_reset(struct vtab *table);

/* ---- plan.c ---- */

/*
 * A plan is SQLite's idxNum, with these bits and the index above them, and its idxStr:
 * PLAN_MARK, a letter for each argument, a space, the table's number, a space, idxNum.
 * With PLAN_SHARD, one more argument is the shard key.
 */
enum { PLAN_BACKWARDS = 1, PLAN_ORDERED = 2, PLAN_SHARD = 4, PLAN_INDEX = 8 };
#define PLAN_MARK '\1'
/* A literal of this number and a parameter's index stands in for that parameter. */
#define PLAN_PARAMETER 0xce11db01u

/* A cursor's range, with the memory that holds its bounds. */
struct plan_range {
	struct source_range range;
	struct value *from, *to, shard;
	uint8_t low[CELL_STORE_KEY_MAX], high[CELL_STORE_KEY_MAX], texts[CELL_STORE_KEY_MAX];
	struct cell_arena long_texts; /* those that TEXTS has no room for */
};

int plan_choose(sqlite3_vtab *base, sqlite3_index_info *info);
/* The range of a plan for ARGUMENTS. False if no row can match. */
bool plan_range(struct plan_range *ret, const struct catalog_table *table, int number,
		const char *text, sqlite3_value **arguments);
