/*
 * Rewrites a statement for the hidden columns of personal.h, and refuses all other uses of
 * personal data. Pure.
 *
 *	SELECT email          SELECT email__sealed AS email
 *	WHERE email = $1      WHERE email__hash = $1      the caller sends the hash
 *	WHERE email IS NULL   WHERE email__sealed IS NULL
 *	SET email = $1        stays                       the caller sends NULL, and seals
 */
#pragma once

#include <cell/internal/table/exec.h>

enum sql_use_kind { SQL_USE_RESULT, SQL_USE_COMPARED, SQL_USE_ASSIGNED };

struct sql_use {
	enum sql_use_kind kind;
	const struct table_table *table;
	const struct table_column *column;
	const char *name; /* of a result */
	uint32_t number;  /* of the result or the parameter, from 1; 0 = the constant NULL */
};

struct sql_personal {
	const char *text;
	enum sql_syntax syntax;
	bool is_exec; /* its writes go through exec.h */
	const struct table_table *tables;
	size_t n_tables;
	struct cell_arena *arena;
	/* The results, in ARENA: */
	const char *rewritten;
	bool *is_used; /* for each table: it has personal data, and the statement names it */
	struct sql_use *uses;
	size_t n_uses;
	struct sql_shift *shifts;
	size_t n_shifts;
	struct cell_error error;
	size_t error_offset; /* in bytes of TEXT */
};

/* Call these two in their order. Each returns 0, or a code whose text is in `error`. */
int sql_personal_rewrite(struct sql_personal *sql);
/*
 * Check the parameters. EXEC is NULL for a query. Else it is planned from the rewritten text:
 * its assignments become uses, and it gets the subject as a result.
 */
int sql_personal_finish(struct sql_personal *sql, struct sql_exec *exec);

/* The place in the text that OFFSET in the rewritten one comes from. */
size_t sql_personal_offset(const struct sql_personal *sql, size_t offset);
/* The use of KIND with NUMBER, or NULL. */
const struct sql_use *sql_personal_use(const struct sql_personal *sql, enum sql_use_kind kind,
				       uint32_t number);
