#include "table_getter.h"

#include <cell/cell.h>
#include <stdlib.h>

const struct getters *table_getters_learn(struct cell_call *call, const struct cell_ref *ref)
{
	struct tables *all = call->root->rt ? tables_get(call) : NULL;
	struct getters *set;
	size_t n = 0;

	if (!all)
		return NULL;
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++)
		n += (*at)->kind == CELL_LINKED_GETTER;
	set = calloc(1, sizeof *set + (n + 1) * sizeof(const struct cell_table_getter *));
	if (!set)
		return NULL;
	n = 0;
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++)
		if ((*at)->kind == CELL_LINKED_GETTER)
			set->items[n++] =
				cell_container_of(*at, const struct cell_table_getter,
						  linked);
	set->linked = ref->linked;
	set->next = all->getters;
	all->getters = set;
	return set;
}

void table_getters_free(struct tables *all)
{
	for (struct getters *set; (set = all->getters); free(set))
		all->getters = set->next;
}

int cell_table_encode_key(struct cell_call *call, const struct cell_table *table,
			  const void *row, struct cell_bytes *ret_key)
{
	return table_key_bytes(call, table, 0, table->keys[0].n, row, cell_arena(call),
			       &ret_key->at, &ret_key->len);
}

int cell_table_fetch(struct cell_call *call, const struct cell_table *table,
		     struct cell_bytes key, struct cell_bytes *ret_row, uint64_t *ret_version)
{
	const struct table_table_ref ref = table_ref_of(table);
	const struct table_get_request request = { .table = &ref,
						   .n_key = key.len,
						   .key = key.at };
	struct table_get_reply reply;
	int r = tables_invoke(call, table, &table_tables_methods[TABLES_GET], &request,
			      &reply);

	if (r < 0)
		return r;
	if (reply.found && !reply.version)
		return call_refuse(call, CELL_INTERNAL, "a row of %s without a version",
				   table->name);
	*ret_row = (struct cell_bytes){ .len = reply.n_row, .at = reply.row };
	*ret_version = reply.found ? reply.version : 0;
	return 0;
}
