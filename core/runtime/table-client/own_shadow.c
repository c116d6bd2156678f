/* A second table like one of the program's, which takes its place in one call. */
#include "own.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <sodium.h>

/* It has no references, no grants and no former name. False: no memory. */
static bool shadow_declare(struct table_table *told, struct cell_arena *arena)
{
	const char **kept = cell_arena_calloc(arena, told->n_dropped + 1, sizeof *kept);
	size_t n = 0;

	for (size_t i = 0; kept && i < told->n_dropped; i++)
		if (i >= former_n_unguarded(told) || !strchr(told->dropped[i], ' '))
			kept[n++] = told->dropped[i];
	told->dropped = kept;
	told->n_dropped = n;
	told->n_references = 0;
	told->name = cell_arena_printf(arena, "cell_next_%s", told->name);
	return kept && told->name;
}

int cell_table_shadow(struct cell_call *call, const struct cell_table *table,
		      const struct cell_table **ret_shadow)
{
	const struct cell_provision *found = table_provision_find(table);
	struct cell_arena *arena = cell_arena(call);
	struct cell_table *shadow = arena_copy(arena, table, sizeof *table);
	struct cell_provision record;
	struct cell_bytes body = { 0 };
	struct table_table told;
	uint8_t digest[32];

	if (!found)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "the program does not declare the table %s", table->name);
	if (table_table_type.decode(&told, found->body, found->body_len, 0, arena, NULL) ==
		    0 &&
	    shadow && shadow_declare(&told, arena))
		body = message_encode(arena, &table_table_type, &told);
	if (!body.at)
		return no_memory(cell_error_slot(call), "a copy of the table %s",
				 table->name);
	(void)crypto_generichash(digest, sizeof digest, body.at, body.len, NULL, 0);
	record = (struct cell_provision){ found->linked, found->ns, found->cell, told.name,
					  digest,        body.at,   body.len };
	shadow->name = told.name;
	shadow->version = cell_load_u64(digest);
	*ret_shadow = shadow;
	return provision_all(call, &(const struct cell_linked *){ &record.linked }, 1);
}

int cell_table_redirect(struct cell_call *call, const struct cell_table *table,
			const struct cell_table *to)
{
	struct call_tables *tables = call_tables_get(call);

	if (!tables)
		return -ENOMEM;
	tables->redirected = table;
	tables->redirected_to = to;
	return 0;
}
