/*
 * A migration that makes a column required replaces each NULL with the default. Rules that
 * come back must lose no value, so a NULL breaks that rule.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

static bool is_filled(const struct table_table *next, const struct table_column *now)
{
	for (const struct table_column *it = next->columns;
	     it < next->columns + next->n_columns; it++)
		if (it->number == now->number)
			return now->nullable && !it->nullable && *it->fallback;
	return false;
}

/* Append NOW, with each column that NEXT would fill as a required one without a default. */
static int probe_add(struct cell_call *call, const struct past *now,
		     const struct table_table *next, struct macro_provision_request *probe)
{
	struct table_table table = *now->table;
	struct table_column *all =
		array_copy(cell_arena(call), table.columns, table.n_columns, 0, sizeof *all);
	bool has_any = false;

	if (!all)
		return no_memory(cell_error_slot(call), "table %s", table.name);
	table.columns = all;
	for (struct table_column *it = all; it < all + table.n_columns; it++) {
		if (!is_filled(next, it))
			continue;
		it->nullable = false;
		it->fallback = "";
		has_any = true;
	}
	return has_any ? rules_change_add(call, now, table, probe) : 0;
}

int rules_nulls_check(struct cell_call *call, const struct macro_provision_request *request)
{
	struct macro_provision_request probe = { .program = request->program,
						 .only_check = true };
	int r = 0;

	for (size_t i = 0; r == 0 && i < request->n_declared; i++) {
		const struct cell_bytes body = { .at = request->declared[i].body,
						 .len = request->declared[i].n_body };
		struct history history = { 0 };
		struct past next;

		r = rules_past_decode(call, body, &next);
		if (r == 0)
			r = rules_table_read(call, table_mode_of(next.table),
					     next.table->store, next.table->name, &history);
		if (r == 0 && history.n)
			r = probe_add(call, history.at, next.table, &probe);
	}
	if (r < 0 || !probe.n_declared)
		return r;
	return rules_migrate(call, &probe);
}
