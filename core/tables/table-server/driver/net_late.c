/*
 * A deletion from one of Cell's tables may be stored behind later writes. Its cascade must
 * not take their rows. The owner may have references that no struct declares, and a server
 * makes cascades of its own. So such rows are read again behind the cascade. Pure.
 */
#include "apply.h"

#include <cell/internal/memory.h>

struct net_late {
	struct net_late *next;
	const struct driver_write *write;
	const struct value *key;
	struct value *stored; /* before the cascade, or NULL */
};

int net_late_add(struct applying *a, const struct driver_write *write,
		 const struct value *key)
{
	struct net_late *it = cell_arena_alloc(a->env->arena, sizeof *it);

	if (!it)
		return no_memory(a->env->err, "a row of %s", write->view->name);
	*it = (struct net_late){ .next = a->late, .write = write, .key = key };
	a->late = it;
	return 0;
}

static int late_get(struct applying *a, const struct net_late *late, struct value **ret)
{
	const struct driver_view *view = late->write->view;
	struct driver_row row = { 0 };
	const int r = a->txn->get(a->txn, view, &view->schema->keys[0], late->key, &row);

	*ret = row.values;
	return r;
}

int net_late_read(struct applying *a)
{
	int r = 0;

	for (struct net_late *it = a->late; !r && it; it = it->next)
		r = late_get(a, it, &it->stored);
	return r;
}

/* Whether a cascade may have made AFTER of the row BEFORE. */
static bool has_followed(const struct driver_view *view, const struct value *before,
			 const struct value *after)
{
	if (!after)
		return true;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (before[i].kind != VALUE_NULL && after[i].kind == VALUE_NULL)
			return true;
	return false;
}

static int refuse_taken(struct applying *a, const struct driver_write *write)
{
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "%s with %s is written behind a deletion, and a cascade reaches it: "
			 "it must refer to rows that stay",
			 write->view->name, driver_write_print(a->commit, write));
}

/* ROW of Cell's table must keep the parent that it has got. */
static int parent_check(struct applying *a, const struct net_row *row,
			const struct table_reference *reference)
{
	const struct schema *schema = row->view->schema;
	const int at = schema_column_by_number(schema, reference->column);
	struct driver_row now = { 0 };
	int r;

	if (reference->on_delete == TABLE_ON_DELETE_RESTRICT ||
	    row->after[at].kind == VALUE_NULL ||
	    (row->before && value_equal(&row->before[at], &row->after[at])))
		return 0;
	r = a->txn->get(a->txn, row->view, &schema->keys[0], row->after, &now);
	if (r || (now.values && now.values[at].kind != VALUE_NULL))
		return r;
	return refuse_taken(a, row->write);
}

static int own_check(struct applying *a, const struct net_row *row)
{
	const struct table_table *told = row->view->schema->told;
	int r = 0;

	if (row->view->is_adopted || !row->write || !row->after ||
	    row->turn < a->first_deletion)
		return 0;
	for (size_t i = 0; !r && i < told->n_references; i++)
		r = parent_check(a, row, &told->references[i]);
	return r;
}

static int adopted_check(struct applying *a, const struct net_late *late)
{
	struct value *after;
	const int r = late_get(a, late, &after);

	if (r || !has_followed(late->write->view, late->stored, after))
		return r;
	return refuse_taken(a, late->write);
}

int net_late_check(struct applying *a, size_t first)
{
	const bool server_has_cascaded = a->engine->server_cascades && a->cascade_waits;
	int r = 0;

	for (; !r && a->late; a->late = a->late->next)
		if (a->late->stored)
			r = adopted_check(a, a->late);
	for (size_t i = first; !r && server_has_cascaded && i < a->changed.n; i++)
		r = own_check(a, a->changed.all[i]);
	return r;
}
