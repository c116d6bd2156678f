/* A build sees one source file. A program that starts sees all, and checks itself. */
#include "client/rows.h"
#include "macros.h"

#include "events.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <string.h>

static const struct cell_own_table own = EVENTS_TABLE;

static bool declared_read(struct cell_macro_work *work, const struct macro_declared *declared,
			  struct events_declared *ret)
{
	return message_decode(cell_arena(cell_macro_call(work)), &events_declared_type,
			      (struct cell_bytes){ declared->n_body, declared->body }, ret,
			      NULL) == 0;
}

/* Whether the file has an apply of AGGREGATE for TYPE, or with NULL for any event. */
static bool has_apply(struct cell_macro_work *work, const char *aggregate, const char *type)
{
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	struct events_declared it;

	for (size_t i = 0; i < n; i++)
		if (declared_read(work, all[i], &it) && *it.type &&
		    strcmp(it.aggregate, aggregate) == 0 &&
		    (!type || strcmp(it.type, type) == 0))
			return true;
	return false;
}

/* Sets *RET to a stored type that has no apply, if DATABASE has one. */
static int orphan_find(struct cell_macro_work *work, const struct events_declared *aggregate,
		       const char *database, const char **ret)
{
	struct cell_call *call = cell_macro_call(work);
	const struct events_row key = { ROW_TYPE, .name = aggregate->aggregate };
	const struct cell_table *table;
	struct cell_cursor cursor;
	int r = cell_own_table_of(call, &own, database, aggregate->store, &table);

	if (r < 0)
		return r;
	cursor = rows_like(call, table, &key, 2);
	for (const struct events_row *row; !*ret && (row = cell_cursor_next(&cursor));)
		if (!has_apply(work, key.name, row->id))
			*ret = cell_macro_printf(work, "%s", row->id);
	return cell_cursor_end(&cursor);
}

int stored_check(struct cell_macro_work *work, const struct macro_declared *declared, bool)
{
	struct cell_call *call = cell_macro_call(work);
	struct events_declared it;
	const char *orphan = NULL;
	int r = CELL_NOT_FOUND;

	/* A file without applies only includes the aggregate. */
	if (strcmp(cell_call_peer(call)->cell, "macro") != 0 ||
	    !declared_read(work, declared, &it) || *it.type ||
	    !has_apply(work, it.aggregate, NULL))
		return 0;
	/* A build must not start an engine for a program that has nothing there. */
	table_engine_each(engine)
		if (r == CELL_NOT_FOUND &&
		    (engine == table_engine_default() || table_engine_runs(call, engine)))
			r = orphan_find(work, &it, engine->name, &orphan);
	if (orphan) {
		r = cell_provision_refuse(work, declared, CELL_FAILED_PRECONDITION,
					  ROWS_NO_APPLY_TEXT, it.aggregate, orphan, orphan);
		cell_macro_note(work, "all applies of an aggregate belong in one file");
		return r;
	}
	if (r < 0 && r != CELL_NOT_FOUND)
		cell_macro_warn(work,
				&(struct macro_attribute){ .id = declared->attribute,
							   .ns = declared->ns },
				"the stored events of %s are checked only when it starts: %s",
				it.aggregate, cell_error(call)->text);
	return 0;
}
