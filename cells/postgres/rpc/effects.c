#include "effects.h"

#include "adopted.h"
#include "exec.h"
#include "reorder.h"
#include "trip.h"

#include <cell/cell.h>
#include <cell/internal/table/write_flags.h>

/* Whether a stored row of Cell's table TABLE may get new values. */
static bool updates_own(const struct committing *c, size_t table)
{
	if (c->commit->views[table]->is_adopted)
		return false;
	for (size_t i = 0; i < c->in->n_writes; i++)
		if (c->in->writes[i].table == table &&
		    c->in->writes[i].kind != TABLE_WRITE_KIND_INSERT &&
		    !driver_write_deletes(&c->commit->writes[i]))
			return true;
	return false;
}

bool effects_matter(const struct committing *c, size_t table)
{
	return exec_assumes_plain(c, table) || updates_own(c, table) ||
	       trip_may_read_ahead(c, table);
}

int effects_take(struct committing *c, size_t table, const struct pg_result *result)
{
	const struct driver_view *view = c->commit->views[table];

	if (!pg_rows(result))
		return 0;
	c->changes_others = true;
	if (pg_integer(result, 0, 0) && exec_assumes_plain(c, table))
		return exec_refuse_new_trigger(c, view);
	if (!pg_integer(result, 0, 1) || adopted_minds_columns(view))
		return 0;
	/* The writes of this trip may have named all columns. */
	view->now->has_column_triggers = c->needs_repeat = true;
	return cell_refuse(c->call, CELL_ABORTED, WRITE_NEW_TRIGGER_FORMAT, view->name);
}

bool effects_of_cascades_matter(const struct committing *c, size_t table)
{
	bool has_deleted = false;

	if (c->commit->is_trial || c->commit->views[table]->now->is_adopted)
		return false;
	for (size_t i = 0; i < c->in->n_writes; i++) {
		const struct driver_write *write = &c->commit->writes[i];

		if (driver_write_deletes(write))
			has_deleted |= write->told->table == table;
		else if (has_deleted && write->told->kind != TABLE_WRITE_KIND_INSERT)
			return true;
	}
	return has_deleted && reorder_is_needed(c);
}

int effects_take_cascades(struct committing *c, const struct pg_result *result)
{
	if (!pg_rows(result))
		return 0;
	c->changes_others = c->server_cascades = true;
	if (!pg_integer(result, 0, 0))
		return 0;
	c->cascades_fire = true;
	if (reorder_is_needed(c))
		return 0;
	c->wants_strict = true;
	return cell_refuse(c->call, CELL_FAILED_PRECONDITION,
			   "a cascade must wait for the other writes");
}
