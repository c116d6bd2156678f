#include "limits.h"

#include "../sql/view.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>

/* With a length, text becomes varchar. rows_check() notices that. */
static bool can_have_limit(const struct type *type)
{
	if (type->codec == TYPE_TEXT)
		return type->oid != TEXT_OID;
	return type->codec == TYPE_NUMERIC || type->codec == TYPE_TIMESTAMP ||
	       type->codec == TYPE_AS_TEXT;
}

bool limits_matter(const struct driver_view *view)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (can_have_limit(view_type(view, i)))
			return true;
	return false;
}

const char *limits_text(const struct driver_view *view, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	for (size_t i = 0, n = 0; i < view->schema->n_columns; i++)
		if (can_have_limit(view_type(view, i)))
			strbuf_put(&sql, "%s%s", n++ ? ", " : "SELECT ",
				   view->columns[i].quoted);
	strbuf_put(&sql, " FROM %s WHERE false", view->relation);
	return strbuf_text(&sql);
}

int limits_check(struct cell_call *call, const struct driver_view *view,
		 const struct pg_result *result)
{
	for (size_t i = 0, at = 0; i < view->schema->n_columns; i++) {
		const struct type *type = view_type(view, i);
		const uint32_t oid = type->is_array ? type->array : type->oid;

		if (!can_have_limit(type))
			continue;
		if (pg_column_oid(result, at) != oid ||
		    pg_column_modifier(result, at) != type->modifier)
			return cell_refuse(
				call, CELL_ABORTED,
				"column %s of %s is no longer %s: the table was altered",
				view->columns[i].quoted, view->relation, type->name);
		at++;
	}
	return 0;
}
