#include "inventory.h"

#include "../celldb.h"
#include "../dispatch.h"

#include "celldb.cell.h"

#include <cell/cell.h>

int celldb_table_count(struct cell_call *call, void *self, enum table_mode mode,
		       const char *store, const char *name, struct rules_count *ret)
{
	const struct celldb_table_name table = { .store = store, .name = name };
	struct celldb_table_description found = { 0 };
	const struct request request = {
		.op = OP_DESCRIBE, .peer = REQUEST_OWNER, .in = &table, .out = &found
	};
	struct celldb *celldb = self;
	int r = modes_has(&celldb->modes, mode, call);

	if (r == 0)
		return cell_refuse(call, CELL_NOT_FOUND, "no table '%s' in store %s", name,
				   store);
	if (r > 0)
		r = celldb_serve(celldb, mode, call, &request);
	if (r < 0)
		return r;
	*ret = (struct rules_count){ .n_rows = found.info->rows,
				     .may_be_more = found.info->n_uncounted > 0 };
	return 0;
}

int celldb_table_drop(struct cell_call *call, void *self, enum table_mode mode,
		      const char *store, const char *name, bool only_empty)
{
	const struct celldb_drop_request drop = { .store = store,
						  .name = name,
						  .empty = only_empty };

	return celldb_serve(self, mode, call,
			    &(struct request){ .op = OP_DROP,
					       .peer = REQUEST_OWNER,
					       .in = &drop,
					       .out = &(struct celldb_dropped){ 0 } });
}

int celldb_table_list(struct cell_call *call, void *self, enum table_mode mode,
		      const char *store, const char *const **ret, size_t *ret_n)
{
	const struct celldb_tables_query query = { .store = store };
	struct celldb_table_list list = { 0 };
	const struct request request = {
		.op = OP_LIST, .peer = REQUEST_OWNER, .in = &query, .out = &list
	};
	struct celldb *celldb = self;
	int r = modes_has(&celldb->modes, mode, call);

	*ret_n = 0;
	if (r > 0)
		r = celldb_serve(celldb, mode, call, &request);
	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		r = cell_append(call, *ret_n, *ret, list.tables[i].name);
	return r;
}
