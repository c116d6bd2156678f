/* Drops all tables of removed programs: proto/ops_erase.proto. */
#include "erase.h"

#include "../celldb.h"
#include "../dispatch.h"
#include "inventory.h"

#include "celldb.cell.h"

#include <cell/internal/erase.h>
#include <cell/internal/manifest.h>

static int table_drop(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		      const struct celldb_table_info *table)
{
	const struct celldb_drop_request drop = { .store = table->store,
						  .name = table->name };
	int r = celldb_serve(celldb, mode, call,
			     &(struct request){ .op = OP_DROP,
						.peer = REQUEST_OWNER,
						.in = &drop,
						.out = &(struct celldb_dropped){ 0 } });

	return r == CELL_NOT_FOUND ? 0 : r;
}

/*
 * A table that another refers to must wait for that one. So it goes on while any is dropped.
 */
static int tables_drop(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		       const struct celldb_table_list *list)
{
	bool *is_gone =
		cell_arena_calloc(cell_arena(call), list->n_tables + 1, sizeof *is_gone);
	struct cell_error refusal = { .code = 0 };

	if (!is_gone)
		return no_memory(cell_error_slot(call), "a list of tables");
	for (bool has_dropped = true; has_dropped;) {
		has_dropped = false;
		refusal.code = 0;
		for (size_t i = 0; i < list->n_tables; i++) {
			int r;

			if (is_gone[i] || list->tables[i].shared)
				continue;
			r = table_drop(celldb, call, mode, &list->tables[i]);
			if (r < 0 && r != CELL_FAILED_PRECONDITION)
				return r;
			if (r < 0)
				refusal = *cell_error(call);
			is_gone[i] = r == 0;
			has_dropped |= r == 0;
		}
	}
	if (refusal.code)
		return cell_refuse(call, refusal.code, "%s", refusal.text);
	return 0;
}

static int store_erase(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		       const char *store, bool only_lists, struct ops_erased *out)
{
	struct celldb_table_list list;
	int r = celldb_store_list(celldb, call, mode, store, &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		r = erased_add(call, out,
			       cell_arena_printf(cell_arena(call), "table %s/%s", store,
						 list.tables[i].name),
			       list.tables[i].shared ? "all programs share it" : NULL);
	if (r < 0 || only_lists)
		return r;
	return tables_drop(celldb, call, mode, &list);
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	int r = erasure_check(call);

	for (size_t i = 0; r == 0 && i < in->n_programs; i++) {
		/* An empty name would mean all stores. */
		if (!cell_name_is_valid(in->programs[i]))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "a program has no name");
		for (enum table_mode mode = TABLE_LOCAL; r == 0 && mode < TABLE_MODES; mode++)
			r = store_erase(self, call, mode, in->programs[i], in->only_lists,
					out);
	}
	return r;
}

int celldb_erase_serve(struct cell_call *call, struct celldb *celldb)
{
	static const struct ops_eraser_handlers handlers = { .erase = erase };

	return cell_serve(call, &ops_eraser_service, &handlers, celldb);
}
