#include "txn_query.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <errno.h>

int txn_query_writes(struct cell_call *call, const struct cell_statement *statement,
		     struct cell_arena *arena, const struct table_commit_request **ret)
{
	struct table_commit_request *joined = cell_arena_calloc(arena, 1, sizeof *joined);
	struct table_write *writes = NULL, *write;

	if (!joined || call->root->tables->is_broken)
		return table_txn_broken(call);
	for (uint32_t i = 0; i < statement->n_tables; i++) {
		const struct txn_table *where = table_txn_table(call, statement->tables[i]);
		int r = where ? table_txn_settle(call, where->table)
			      : CELL_RESOURCE_EXHAUSTED;

		if (r < 0)
			return r;
		if (!where->n_writes)
			continue;
		for (const struct txn_row *row = call_txn(call)->rows; row; row = row->next) {
			const struct txn_write *last = row->write;

			if (row->table != where || !last)
				continue;
			if (!(write = array_push(arena, writes, joined->n_writes)))
				return call_refuse(call, -ENOMEM, "the writes for a query");
			*write = (struct table_write){
				.table = i,
				.kind = last->increment ? TABLE_WRITE_KIND_UPDATE
							: last->kind,
				.n_row = last->len,
				.row = last->bytes,
			};
		}
	}
	joined->writes = writes;
	*ret = joined;
	return 0;
}

static int row_note(struct cell_call *call, const struct cell_table *table,
		    const struct table_row_read *read)
{
	uint64_t hash = table_key_hash(call, table, read->key, read->n_key);
	struct txn_named named = { table_txn_find(call_txn(call), table, hash, read->key,
						  read->n_key),
				   read->key, read->n_key, hash };
	int r = table_txn_add(call, table, &named);

	if (r < 0)
		return r;
	if (named.row->was_read && named.row->version != read->version)
		return call_refuse(call, CELL_ABORTED,
				   "a row of %s has changed since it was read", table->name);
	named.row->table->party->n_reads += !named.row->was_read;
	named.row->was_read = true;
	named.row->version = read->version;
	return 0;
}

static int malformed(struct cell_call *call)
{
	return call_refuse(call, CELL_INTERNAL,
			   "a query has read a table that it does not use");
}

int txn_query_reads(struct cell_call *call, const struct cell_statement *statement,
		    const struct query_item *item)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < item->n_reads; i++)
		r = item->reads[i].table < statement->n_tables
			    ? row_note(call, statement->tables[item->reads[i].table],
				       &item->reads[i])
			    : malformed(call);
	for (size_t i = 0; r == 0 && i < item->n_ranges; i++) {
		const struct table_range_read *read = &item->ranges[i];

		r = read->table < statement->n_tables && read->scan
			    ? table_txn_add_range(call, statement->tables[read->table],
						  read->scan, read->mark, read->n_mark)
			    : malformed(call);
	}
	return r;
}
