#include "sealed_ids.h"

#include "sealed.h"

#include <cell/internal/personal_ids.h>
#include <cell/internal/table/personal_names.h>

const struct cell_sealed_table *sealed_table_of(const struct cell_table *table)
{
	if (!table->n_columns ||
	    strcmp(table->columns[table->n_columns - 1].name, PERSONAL_STAMP) != 0)
		return NULL;
	for (const struct cell_linked *const *at = table->ref->linked;
	     at != table->ref->linked_end; at++) {
		const struct cell_sealed_table *sealed = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_SEALED && sealed->table == table)
			return sealed;
	}
	return NULL;
}

static int probe(struct cell_call *call, const struct cell_table *table,
		 const struct cell_column *column, int64_t number, bool *ret_is_used)
{
	const struct cell_sealed_table *sealed = sealed_table_of(table);
	const struct cell_arena_mark mark = cell_mark(call);
	const char *subject;
	int r;

	*ret_is_used = false;
	if (!sealed || sealed->subject != column)
		return 0;
	subject = cell_arena_printf(cell_arena(call), "%s/%s:%" PRId64, sealed->store,
				    sealed->kind, number);
	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	r = personal_id_probe(call, subject, ret_is_used);
	cell_rewind(call, mark);
	return r;
}

const struct ids_hook ids_hook = { .probe = probe };
