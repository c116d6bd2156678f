/*
 * In SQL an enum is its number. This puts the number in place of a name that is compared with
 * such a column, or assigned to it. Pure.
 *
 *	status = 'PAID'             status = 1
 *	status IN ('NEW', 'PAID')   status IN (0, 1)
 *
 * Spaces keep the offsets of the other tokens, unless a number is longer than its name.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/table/token.h>
#include <table.cell.h>

struct sql_enums {
	const char *text;
	enum sql_syntax syntax;
	bool is_exec; /* an INSERT without a list of columns has those of exec.h */
	const struct table_table *tables;
	size_t n_tables;
	struct cell_arena *arena;
	const char *rewritten; /* in ARENA */
	bool *is_used;         /* for each table: the text has got one of its numbers */
	struct cell_error error;
	size_t error_offset; /* in bytes of TEXT */
};

/* Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT for a name that the enum lacks. */
int sql_enums_rewrite(struct sql_enums *sql);
