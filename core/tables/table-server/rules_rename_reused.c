/*
 * A new table may have the former name of a renamed one. A node that has missed the releases
 * in between still has the old table under that name. So the new one gets a mark.
 */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/text.h>

/* An entry of `dropped`. It counts also if only an earlier declaration has it. */
#define ENTRY_REUSES "reuses its name"

/* The local table ITEM of the program; empty if there is none, or if it has the mark. */
static int unmarked_read(struct cell_call *call, const char *program, const char *item,
			 struct history *ret)
{
	const char *store, *name;
	int r = rules_item_split(call, item, &store, &name);

	*ret = (struct history){ 0 };
	if (r < 0 || strcmp(store, program) != 0 || rules_is_of_all_nodes(TABLE_LOCAL))
		return r;
	r = rules_table_read(call, TABLE_LOCAL, store, name, ret);
	for (size_t i = 0; i < ret->n; i++) {
		const struct table_table *table = ret->at[i].table;

		if (table->shared ||
		    strings_have(table->dropped, table->n_dropped, ENTRY_REUSES))
			ret->n = 0;
	}
	return r;
}

int renaming_plan_missed(struct renaming *it)
{
	const struct table_table *wanted = it->wanted.table;
	const char *item = table_state_id(cell_arena(it->call), wanted->store, wanted->name);
	int r = item ? 0 : no_memory(cell_error_slot(it->call), "a name");

	if (it->target.n || it->source.n || it->mode != TABLE_LOCAL)
		return r;
	for (size_t i = 0; r == 0 && !it->source.n && i < it->in->n_reused; i++)
		if (strcmp(it->in->reused[i].to, item) == 0)
			r = unmarked_read(it->call, it->in->program, it->in->reused[i].from,
					  &it->source);
	it->was_missed = it->source.n > 0;
	return r;
}

int reused_mark(struct cell_call *call, const struct ops_rename_request *in,
		struct ops_rename_reply *out)
{
	for (size_t i = 0; !in->of_all_nodes && i < in->n_reused; i++) {
		struct history found;
		struct table_table next;
		int r = unmarked_read(call, in->program, in->reused[i].from, &found);

		if (r < 0)
			return r;
		if (!found.n)
			continue;
		next = *found.at->table;
		if (!rules_entry_add(&next, ENTRY_REUSES, cell_arena(call)))
			return no_memory(cell_error_slot(call), "table %s", next.name);
		r = cell_append(call, out->n_tables, out->tables, next.name);
		if (r == 0 && !in->only_compare)
			r = rules_table_change(call, in->program, found.at, next);
		if (r < 0)
			return r;
	}
	return 0;
}
