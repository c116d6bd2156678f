/* A table that its program no longer declares keeps its rows, but no reference and no expiry.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

static bool is_expiry(const struct table_index *index)
{
	return strcmp(index->name, SCHEMA_EXPIRES) == 0;
}

static bool has_active_rules(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_indexes; i++)
		if (is_expiry(&table->indexes[i]))
			return true;
	return table->n_references > 0;
}

int rules_table_retire(struct cell_call *call, const char *program, const struct past *now)
{
	struct cell_arena *arena = cell_arena(call);
	struct table_table next = *now->table;
	struct table_index *indexes =
		cell_arena_calloc(arena, next.n_indexes + 1, sizeof *indexes);

	if (!indexes || !rules_entry_add(&next, RULES_ENTRY_UNUSED, arena))
		return no_memory(cell_error_slot(call), "table %s", next.name);
	next.n_references = 0;
	next.indexes = indexes;
	next.n_indexes = 0;
	for (size_t i = 0; i < now->table->n_indexes; i++)
		if (!is_expiry(&now->table->indexes[i]))
			indexes[next.n_indexes++] = now->table->indexes[i];
	return rules_table_change(call, program, now, next);
}

static int item_retire(struct cell_call *call, const struct ops_retire_request *in,
		       const char *item, struct ops_rules_reply *out)
{
	struct history history = { 0 };
	const struct table_table *table;
	const char *store, *name;
	int r = rules_item_split(call, item, &store, &name);

	for (size_t i = 0; r == 0 && !history.n && i < rules_n_modes(); i++)
		r = rules_table_read(call, rules_modes[i], store, name, &history);
	if (r < 0 || !history.n)
		return r;
	table = history.at->table;
	if (table->shared || !rules_may_declare(in->program, table) ||
	    !has_active_rules(table))
		return 0;
	r = cell_append(call, out->n_tables, out->tables, name);
	if (r < 0 || in->only_compare)
		return r;
	return rules_table_retire(call, in->program, history.at);
}

/* One table that fails does not hold up the others. */
int rules_retire(struct cell_call *call, void *, const struct ops_retire_request *in,
		 struct ops_rules_reply *out)
{
	struct cell_error first = { .code = 0 };
	int r = rules_caller_check(call);

	if (r < 0)
		return r;
	for (size_t i = 0; i < in->n_items; i++)
		if (item_retire(call, in, in->items[i], out) < 0 && !first.code)
			first = *cell_error(call);
	if (first.code)
		return cell_refuse(call, first.code, "%s", first.text);
	return 0;
}
