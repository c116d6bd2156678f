#include "txn_query.h"

#include "txn_foreign.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/increment.h>
#include <errno.h>

struct joining {
	struct cell_arena *arena;
	struct table_write *writes;
	size_t n;
};

/* How many writes ROW has, if all are patches and nobody has read it since; else 0. */
static size_t patches_count(const struct txn_row *row)
{
	size_t n = 0;

	for (const struct txn_write *at = row->write; at; at = at->previous, n++)
		if (at->bytes || !at->increment || increment_decode(at->increment).column)
			return 0;
	return n;
}

/* The database applies patches itself: their rows may be many, and long. */
static int row_join(struct cell_call *call, struct txn_row *row, uint32_t table,
		    struct joining *joining)
{
	const size_t n_patches = patches_count(row);
	const struct txn_write *last = row->write;
	struct table_write *write = NULL;
	int r;

	if (txn_row_may_have_alias(row))
		return txn_foreign_refuse(call, row->table->table);
	for (size_t i = 0; i < (n_patches ?: 1); i++)
		if (!(write = array_push(joining->arena, joining->writes, joining->n)))
			return call_refuse(call, -ENOMEM, "the writes for a query");
	for (size_t i = 0; i < n_patches; i++, last = last->previous)
		*(write - i) = txn_write_sent(last, table);
	if (n_patches)
		return 0;
	r = table_txn_settle_row(call, row);
	*write = (struct table_write){
		.table = table,
		.kind = last->increment ? TABLE_WRITE_KIND_UPDATE : last->kind,
		.n_row = last->len,
		.row = last->bytes,
	};
	return r;
}

int txn_query_writes(struct cell_call *call, const struct cell_statement *statement,
		     struct cell_arena *arena, const struct table_commit_request **ret)
{
	struct table_commit_request *joined = cell_arena_calloc(arena, 1, sizeof *joined);
	struct joining joining = { .arena = arena };
	int r = 0;

	if (!joined || call->root->tables->is_broken)
		return table_txn_broken(call);
	for (uint32_t i = 0; i < statement->n_tables; i++) {
		const struct txn_table *where = table_txn_table(call, statement->tables[i]);

		if (!where)
			return CELL_RESOURCE_EXHAUSTED;
		if (!where->n_writes)
			continue;
		for (struct txn_row *row = call_txn(call)->rows; r == 0 && row;
		     row = row->next)
			if (row->table == where && row->write)
				r = row_join(call, row, i, &joining);
		if (r < 0)
			return r;
	}
	joined->writes = joining.writes;
	joined->n_writes = joining.n;
	*ret = joined;
	return 0;
}

static int row_note(struct cell_call *call, const struct cell_table *table,
		    const struct table_row_read *read)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct txn_named named = { .key = read->key, .len = read->n_key };
	int r = table_key_reduce(table, &named.key, &named.len, &scratch,
				 cell_error_slot(call));

	if (r < 0)
		return r;
	named.hash = table_key_hash(call, table, named.key, named.len);
	named.row = table_txn_find(call_txn(call), table, named.hash, named.key, named.len);
	r = table_txn_add(call, table, &named);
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
