/*
 * An UPDATE, DELETE or INSERT as a SELECT that gives a row for each write. So each database
 * that has queries can run it, and the writes go the way of all others. Pure.
 *
 *	UPDATE t SET a = a + 1 WHERE b = $1    SELECT t.id, (a + 1) FROM t WHERE (b = $1)
 *	DELETE FROM t WHERE b = $1             SELECT t.id FROM t WHERE (b = $1)
 *	INSERT INTO t (a) SELECT b FROM u      SELECT b FROM u
 *
 * With ON CONFLICT, the SELECT joins the new rows to the table. RETURNING is a second query.
 * Only the frame of the statement is parsed here. The database checks the rest.
 */
#pragma once

#include <cell/internal/strbuf.h>
#include <cell/internal/table/token.h>
#include <table.cell.h>

/* Tokens from FIRST up to before END. */
struct sql_phrase {
	const struct sql_token *first, *end;
};

/* A column of the SELECT. */
struct sql_result {
	const struct table_column *column; /* that gets it */
	struct sql_phrase value;           /* behind the = of a SET; else empty */
	uint32_t parameter;                /* the value is only this parameter; or 0 */
	bool is_default;                   /* a row has the keyword DEFAULT for it */
	bool has_null;                     /* a row of VALUES has the keyword NULL for it */
};

struct sql_exec {
	const char *text;
	enum sql_syntax syntax;
	struct cell_arena *arena;
	struct cell_error error;
	size_t error_offset; /* in bytes of the text */
	/* From sql_exec_read(). An UPDATE is an INCREMENT: see table/increment.h. */
	enum table_write_kind kind;
	const struct sql_token *name;  /* of the table */
	const struct sql_token *alias; /* or its name */
	struct sql_phrase with, target, rest;
	struct sql_phrase conflict;  /* from its ON */
	struct sql_phrase returning; /* behind that word */
	/* From sql_exec_plan(): */
	const struct table_table *table;
	const char *schema; /* of the table, in SQL */
	struct sql_result *results;
	size_t n_results;
	struct sql_phrase source; /* of an INSERT, or behind FROM or USING */
	struct sql_phrase condition, order;
	/* With ON CONFLICT. The results of a DO UPDATE follow those of the INSERT. */
	size_t n_inserted;
	struct table_index *arbiters; /* the keys that may conflict */
	size_t n_arbiters;
	/* From sql_exec_select(): */
	struct strbuf select;
	struct sql_copy *copies; /* where it has parts of the text */
	size_t n_copies;
};

enum { SQL_EXEC_OTHER = 1 };

/*
 * Call these three in their order. Each returns 0, or a code whose text is in `error`. All
 * results are in ARENA. The first returns SQL_EXEC_OTHER for any other kind of statement.
 */
int sql_exec_read(struct sql_exec *exec, enum sql_syntax syntax, const char *text,
		  struct cell_arena *arena);
/* TABLE is the one with `name`. */
int sql_exec_plan(struct sql_exec *exec, const struct table_table *table);
int sql_exec_select(struct sql_exec *exec);

/* For other engines than celldb: refuse a planned EXEC that has a time or a random value. */
int sql_exec_check_repeatable(struct sql_exec *exec);

/* The query for the RETURNING of a planned EXEC. The list follows this head. */
#define SQL_RETURNING_HEAD "SELECT "
int sql_exec_returning(struct sql_exec *exec, const char **ret_text);
/* Whether that query takes all keys as one list. Else it runs for each row. */
bool sql_exec_takes_list(const struct sql_exec *exec);

/* Put the table that a planned EXEC writes, as it stands behind FROM. */
void sql_exec_put_target(const struct sql_exec *exec, struct strbuf *out);

/* The columns for cell_statement_write(), in ARENA. NULL without memory. */
uint32_t *sql_exec_numbers(const struct sql_exec *exec, size_t *ret_n);

/* The place in the text that OFFSET in the SELECT comes from. */
size_t sql_exec_offset(const struct sql_exec *exec, size_t offset);
/* MESSAGE, which may quote the SELECT, with `excluded` spelled as in the text. */
const char *sql_exec_message(const struct sql_exec *exec, const char *message);
/*
 * PostgreSQL finds no common type at OFFSET in the SELECT. If that is about a value and its
 * column, this returns a message that names the column. Else NULL.
 */
const char *sql_exec_mismatch(const struct sql_exec *exec, size_t offset);

static inline bool sql_phrase_is_empty(struct sql_phrase phrase)
{
	return phrase.first == phrase.end;
}
