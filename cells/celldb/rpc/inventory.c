#include "inventory.h"

#include "../celldb.h"
#include "../dispatch.h"
#include "../shard/homes.h"

#include "celldb.cell.h"

#include <cell/cell.h>

/* A table that waits for its region is still in the files of the lone node. */
static int whole_check(const struct celldb *celldb, struct cell_call *call,
		       enum table_mode mode)
{
	if (mode != TABLE_SHARDED)
		return 0;
	return homes_check_moved(celldb->modes.shards, call);
}

/* The target of `cell db replicate` lacks rows for a while. Only a read fails there. */
static int move_check(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		      const struct celldb_table_name *table)
{
	const struct table_table_ref ref = { .store = table->store, .name = table->name };
	const struct table_scan_request scan = { .table = &ref, .limit = 1, .where = "" };
	const int r = celldb_serve(celldb, mode, call,
				   &(struct request){ .op = OP_COUNT,
						      .peer = REQUEST_OWNER,
						      .in = &scan,
						      .out = &(struct table_counted){ 0 } });

	return r == CELL_UNAVAILABLE ? r : 0;
}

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
		r = cell_refuse(call, CELL_NOT_FOUND, "no table '%s' in store %s", name,
				store);
	if (r > 0)
		r = celldb_serve(celldb, mode, call, &request);
	if (r == CELL_NOT_FOUND)
		return whole_check(celldb, call, mode) ?: r;
	if (r == 0 && !found.info->n_uncounted)
		r = move_check(celldb, call, mode, &table);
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

int celldb_store_list(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		      const char *store, struct celldb_table_list *ret_list)
{
	const struct celldb_tables_query query = { .store = store };
	const struct request request = {
		.op = OP_LIST, .peer = REQUEST_OWNER, .in = &query, .out = ret_list
	};
	int r = modes_has(&celldb->modes, mode, call);

	*ret_list = (struct celldb_table_list){ 0 };
	if (r > 0)
		r = celldb_serve(celldb, mode, call, &request);
	return r ?: whole_check(celldb, call, mode);
}

int celldb_table_list(struct cell_call *call, void *self, enum table_mode mode,
		      const char *store, const char *const **ret, size_t *ret_n)
{
	struct celldb_table_list list;
	int r = celldb_store_list(self, call, mode, store, &list);

	*ret_n = 0;
	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		r = cell_append(call, *ret_n, *ret, list.tables[i].name);
	return r;
}
