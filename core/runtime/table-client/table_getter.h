/* The linked records that answer the gets of tables: see cell/row.h. */
#pragma once

#include "tables.h"

#include <cell/row.h>

/* Those of one linker set. A program and each of its shared libraries have their own. */
struct getters {
	struct getters *next;
	const struct cell_linked *const *linked;
	const struct cell_table_getter *items[]; /* ended by NULL */
};

/* Find those in the set of REF, and remember them. NULL without memory. */
const struct getters *table_getters_learn(struct cell_call *call, const struct cell_ref *ref);
void table_getters_free(struct tables *all);

/* TABLE's getter, or NULL. */
static inline const struct cell_table_getter *table_getter_of(struct cell_call *call,
							      const struct cell_table *table)
{
	const struct runtime *rt = call->root->rt;
	const struct getters *set = rt && rt->tables ? rt->tables->getters : NULL;

	while (set && set->linked != table->ref->linked)
		set = set->next;
	if (CELL_UNLIKELY(!set))
		set = table_getters_learn(call, table->ref);
	for (size_t i = 0; set && set->items[i]; i++)
		if (set->items[i]->table == table)
			return set->items[i];
	return NULL;
}
