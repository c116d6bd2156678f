/*
 * An adopted row is stored at once, and the deletion from one of Cell's tables only later.
 * Its cascade must not take a row that was written behind it. The owner may have references
 * that no struct declares, so such rows are read before the cascade and again behind it.
 * Pure.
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

int net_late_check(struct applying *a)
{
	for (; a->late; a->late = a->late->next) {
		const struct driver_write *write = a->late->write;
		struct value *after;
		int r;

		if (!a->late->stored)
			continue;
		r = late_get(a, a->late, &after);
		if (r)
			return r;
		if (has_followed(write->view, a->late->stored, after))
			return cell_fail(
				a->env->err, CELL_FAILED_PRECONDITION,
				"%s with %s is written behind a deletion, and a cascade "
				"reaches it: it must refer to rows that stay",
				write->view->name, driver_write_print(a->commit, write));
	}
	return 0;
}
