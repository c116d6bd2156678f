/* Which tables a database has, and their end. */
#include "../engine/apply.h"
#include "../engine/drop.h"
#include "../storage/backfills.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/mode.h>
#include <replica.cell.h>
#include <string.h>

int serve_declaration(struct cell_call *call, const struct catalog_table *table,
		      const struct table_table **ret)
{
	*ret = message_clone(cell_arena(call), &table_table_type, table->schema->told);
	if (!*ret)
		return no_memory(cell_error_slot(call), "the declaration of '%s'",
				 table->name);
	return 0;
}

static int backfills_tell(struct cell_call *call, const struct view *view, uint32_t table,
			  struct celldb_table_info *info)
{
	struct backfills all;
	int r = backfills_read(view->txn, table, cell_arena(call), &all, cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < all.n; i++) {
		const char *text;

		if (all.at[i].state == BACKFILL_FAILED)
			continue;
		text = backfill_print(&all.at[i], info->rows, cell_arena(call));
		if (!text)
			return no_memory(cell_error_slot(call), "the table '%s'", info->name);
		r = cell_append(call, info->n_backfills, info->backfills, text);
	}
	return r;
}

static int info_of(struct cell_call *call, const struct view *view,
		   const struct catalog_table *table, struct celldb_table_info *ret)
{
	const struct table_table *declaration = table->schema->told;
	struct cell_arena *arena = cell_arena(call);
	int r;

	*ret = (struct celldb_table_info){
		.store = cell_arena_strdup(arena, declaration->store),
		.name = cell_arena_strdup(arena, declaration->name),
		.shared = declaration->shared,
		.columns = (uint32_t)declaration->n_columns,
		.indexes = (uint32_t)declaration->n_indexes,
		.versions = table->n_versions,
		.version = table->schema->version,
		.doc = cell_arena_strndup(arena, declaration->doc,
					  strcspn(declaration->doc, "\n")),
		.mode = table_replicate_name(declaration),
		.has_home = table_home_column(declaration) != 0,
	};
	for (size_t i = 0; i < declaration->n_columns; i++)
		ret->encrypted += declaration->columns[i].encrypted;
	if (!ret->store || !ret->name || !ret->doc)
		return no_memory(cell_error_slot(call), "the table '%s'", table->name);
	r = apply_count(view, table, &ret->rows, cell_error_slot(call));
	if (r < 0)
		return r;
	return backfills_tell(call, view, table->id, ret);
}

int serve_list(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct celldb_tables_query *in = request->in;
	struct celldb_table_list *out = request->out;
	const struct catalog_table *const *tables;
	struct celldb_table_info *items;
	const struct view *view;
	size_t n;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	items = cell_arena_calloc(cell_arena(call), n + 1, sizeof *items);
	if (!items)
		return cell_refuse(call, -ENOMEM, "no memory to list %zu tables", n);
	*out = (struct celldb_table_list){ .tables = items };
	for (size_t i = 0; r == 0 && i < n; i++)
		if (catalog_may_read(&request->peer, tables[i]) &&
		    (!*in->store || strcmp(tables[i]->store, in->store) == 0))
			r = info_of(call, view, tables[i], &items[out->n_tables++]);
	return r;
}

static int describe(struct cell_call *call, const struct view *view,
		    const struct catalog_table *table, struct celldb_table_description *out)
{
	struct celldb_table_info *info = cell_arena_alloc(cell_arena(call), sizeof *info);
	int r;

	if (info)
		r = info_of(call, view, table, info);
	else
		r = no_memory(cell_error_slot(call), "the table '%s'", table->name);
	out->info = info;
	if (r < 0)
		return r;
	return serve_declaration(call, table, &out->table);
}

/* How many single-byte changes make A of B, roughly: for "did you mean". */
static bool is_similar(const char *a, const char *b)
{
	size_t same = 0, a_len = strlen(a), b_len = strlen(b);
	size_t tail = 0, shorter = a_len < b_len ? a_len : b_len;

	while (same < shorter && a[same] == b[same])
		same++;
	while (tail < shorter - same && a[a_len - 1 - tail] == b[b_len - 1 - tail])
		tail++;
	return shorter > 2 && a_len - same - tail <= 2 && b_len - same - tail <= 2;
}

static int absent(struct cell_call *call, struct catalog *catalog,
		  const struct catalog_peer *peer, const char *store, const char *name)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(catalog, &n);

	for (size_t i = 0; i < n; i++)
		if (catalog_may_use(peer, tables[i]->store, tables[i]->name,
				    tables[i]->is_shared) &&
		    is_similar(tables[i]->name, name))
			return cell_refuse(
				call, CELL_NOT_FOUND,
				"no table '%s'%s%s; did you mean '%s' of store '%s'?", name,
				*store ? " in store " : "", store, tables[i]->name,
				tables[i]->store);
	return cell_refuse(call, CELL_NOT_FOUND, "no table '%s'%s%s", name,
			   *store ? " in store " : "", store);
}

static int ambiguous(struct cell_call *call, const struct catalog_table *a,
		     const struct catalog_table *b)
{
	bool is_in_order = strcmp(a->store, b->store) < 0;

	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "stores '%s' and '%s' both have a table '%s': name the store",
			   (is_in_order ? a : b)->store, (is_in_order ? b : a)->store,
			   a->name);
}

int serve_describe(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct celldb_table_name *in = request->in;
	const char *store = in->store, *name = in->name;
	struct catalog_peer peer = request->peer;
	const struct catalog_table *table = NULL, *found = NULL;
	bool is_forbidden = false;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	while ((table = catalog_next_named(view->catalog, store, name, table))) {
		if (!catalog_may_read(&peer, table))
			is_forbidden = true;
		else if (found)
			return ambiguous(call, found, table);
		else
			found = table;
	}
	if (found)
		return describe(call, view, found, request->out);
	if (is_forbidden)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "table '%s' may not be used by '%s'", name, peer.cell);
	return absent(call, view->catalog, &peer, store, name);
}

int serve_find(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct catalog_table *table;
	struct replica_found *out = request->out;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_by_ref(view->catalog, request->in);
	return table ? serve_declaration(call, table, &out->table) : 0;
}

int serve_past(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_table_ref *in = request->in;
	struct replica_past *out = request->out;
	const struct catalog_table *table;
	struct lineage lineage = { 0 };
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_next_named(view->catalog, in->store, in->name, NULL)
		?: catalog_renamed_from(view->catalog, false, in->store, in->name)
		?: catalog_renamed_from(view->catalog, true, in->store, in->name);
	if (table)
		r = catalog_lineage(table, view->txn, cell_arena(call), &lineage,
				    cell_error_slot(call));
	*out = (struct replica_past){ .n_versions = lineage.n, .versions = lineage.versions };
	return r;
}

static int run_drop(struct engine *engine, struct job *job)
{
	return drop_table(engine, job->in, job->out, &job->err);
}

int serve_drop(struct database *db, struct cell_call *call, const struct request *request)
{
	struct celldb_dropped *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, run_drop, request, sizeof out->rows);

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (r == 0)
		out->rows = *(const uint64_t *)job->out;
	return r;
}
