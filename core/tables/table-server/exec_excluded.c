/*
 * `excluded.x` within an expression. The SELECT has it from a subquery, which knows nothing
 * of the column x. For PostgreSQL, the cell adds the column's type: see its rpc/excluded.h.
 */
#include "exec_inside.h"

#include <cell/internal/table/time_form.h>
#include <inttypes.h>

static const char *plain_make(const struct sql_exec *exec, const struct table_column *column)
{
	return cell_arena_printf(exec->arena, "excluded.\"%s.%s\"", exec->table->name,
				 column->name);
}

static const char *floor_make(const struct sql_exec *exec, const char *time, int64_t unit_us)
{
	if (unit_us == 1)
		return time;
	return cell_arena_printf(exec->arena,
				 "(%s - (%s %% %" PRId64 " + %" PRId64 ") %% %" PRId64 ")",
				 time, time, unit_us, unit_us, unit_us);
}

const char *sql_exec_excluded_text(const struct sql_exec *exec,
				   const struct table_column *column)
{
	const char *plain = plain_make(exec, column);

	if (!plain || exec->syntax != SQL_SYNTAX_SQLITE || column->repeated)
		return plain;
	switch (column->type) {
	case TABLE_COLUMN_TYPE_DECIMAL:
		return cell_arena_printf(exec->arena, "decimal(%s) COLLATE decimal", plain);
	case TABLE_COLUMN_TYPE_FLOAT:
		return cell_arena_printf(exec->arena, "cell_float(%s)", plain);
	case TABLE_COLUMN_TYPE_DOUBLE:
		/* The text of a NaN is no number. */
		return cell_arena_printf(exec->arena,
					 "iif(typeof(%s) = 'integer', %s + 0.0, %s)", plain,
					 plain, plain);
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64:
		return cell_arena_printf(exec->arena, "CAST(%s AS INTEGER)", plain);
	case TABLE_COLUMN_TYPE_TIME: return floor_make(exec, plain, time_unit_of(column));
	/* SQLite's own `excluded` has no collation, nor has the result of a function. */
	case TABLE_COLUMN_TYPE_TEXT:
		return cell_arena_printf(exec->arena, "coalesce(%s, NULL)", plain);
	default: return plain;
	}
}

static const char *spelling_undo(const struct sql_exec *exec, const char *message,
				 const char *spelling, const struct table_column *column)
{
	struct strbuf out = strbuf_new(exec->arena);
	const char *rest = message;

	for (const char *at; spelling && (at = strstr(rest, spelling));
	     rest = at + strlen(spelling))
		strbuf_put(&out, "%.*sexcluded.%s", (int)(at - rest), rest, column->name);
	strbuf_put(&out, "%s", rest);
	return strbuf_text(&out) ?: message;
}

const char *sql_exec_message(const struct sql_exec *exec, const char *message)
{
	for (size_t i = 0; i < exec->n_inserted; i++) {
		const struct table_column *column = exec->results[i].column;

		message = spelling_undo(exec, message, sql_exec_excluded_text(exec, column),
					column);
		message = spelling_undo(exec, message, plain_make(exec, column), column);
	}
	return message;
}
