/* `cell db compact`: leaders delete the changes that nobody needs, and then our files shrink.
 */
#include "upkeep.h"

#include "../engine/inside.h"
#include "../rpc/serve.h"
#include "../rpc/tools.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* Changes that one transaction looks at. Other commits wait so long. */
#define PRUNE_MAX 1024

struct pruning {
	struct layout_key from;
	uint64_t last_version;
	bool has_more;
};

/* Delete the change at KEY, if its table was dropped. */
static int change_prune(struct engine *engine, const struct layout_key *key,
			struct cell_store_bytes value, struct cell_error *err)
{
	struct record_change change;
	int r = record_change_decode(&change, value, err);

	if (r < 0 || catalog_by_id(engine->view.catalog, change.table))
		return r;
	engine->is_dirty = true;
	engine->meta.log_entries--;
	return cell_store_delete(&engine->txn, layout_bytes(key), err);
}

static int run_prune(struct engine *engine, struct job *job)
{
	struct pruning *pruning = job->out;
	const uint64_t n_before = engine->meta.log_entries;
	struct cell_store_bytes key, value;
	struct cell_store_cursor cursor;
	int r = engine_trim_log(engine, PRUNE_MAX, &job->err);

	*pruning = *(const struct pruning *)job->in;
	pruning->has_more = n_before - engine->meta.log_entries == PRUNE_MAX;
	if (r < 0 || pruning->has_more)
		return r;
	r = cell_store_cursor_open(&engine->txn, &cursor, &job->err);
	if (r < 0)
		return r;
	r = cell_store_seek(&cursor, layout_bytes(&pruning->from), false, &key, &value,
			    &job->err);
	for (unsigned i = 0; r == 0; i++) {
		uint64_t version;
		uint32_t n;

		if (!layout_read_change(key, &version, &n) || version > pruning->last_version)
			break;
		layout_change(&pruning->from, version, n);
		pruning->has_more = i == PRUNE_MAX;
		if (pruning->has_more)
			break;
		r = change_prune(engine, &pruning->from, value, &job->err);
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &value, &job->err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

int serve_prune(struct database *db, struct cell_call *call, const struct request *)
{
	struct pruning pruning = { .has_more = true };
	struct group_stats stats;

	group_stats(db->group, &stats);
	pruning.last_version = stats.version;
	layout_change(&pruning.from, 0, 0);
	while (pruning.has_more) {
		cell_cleanup(job_freep) struct job *job = NULL;
		int r = job_new(&job, call, run_prune, NULL, NULL, sizeof pruning);

		if (r < 0)
			return r;
		job->in = arena_copy(&job->arena, &pruning, sizeof pruning);
		if (!job->in)
			return no_memory(cell_error_slot(call), "a job");
		job->is_solo = true;
		r = job_wait(&job, db->group, call);
		if (r < 0)
			return r;
		pruning = *(const struct pruning *)job->out;
	}
	return 0;
}

static int site_prune(const struct site *site, struct cell_call *call)
{
	int r = site_ask(site, call, OP_PRUNE, &(struct upkeep_done){ 0 },
			 &(struct upkeep_done){ 0 });

	/* A read waits until this node's copy has the deletions. */
	if (r == 0)
		r = site_ask(site, call, OP_LIST,
			     &(struct celldb_tables_query){ .store = "" },
			     &(struct celldb_table_list){ 0 });
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "'%s'", site->name);
	return 0;
}

/* The local database comes first, since it needs no other node. */
static int sites_prune(struct celldb *celldb, struct cell_call *call)
{
	const struct site *sites;
	size_t n = 0;
	int r = site_prune(&(struct site){ .name = "local", .db = celldb->modes.local },
			   call);

	if (r == 0)
		r = sites_list(celldb, call, &sites, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (sites[i].db != celldb->modes.local)
			r = site_prune(&sites[i], call);
	return r;
}

/* The list of databases may change during a wait, so it takes them all first. */
static int files_compact(struct celldb *celldb, struct cell_call *call,
			 struct celldb_compacted *out)
{
	struct database *db, **all = NULL;
	size_t n = 0;
	int r = 0;

	list_walk(db, &celldb->context.databases, struct database, link) {
		struct database **slot = array_push(cell_arena(call), all, n);

		if (slot)
			*slot = database_ref(db);
		else
			r = no_memory(cell_error_slot(call), "the databases");
	}
	out->file_bytes = out->free_bytes = 0;
	for (size_t i = 0; i < n; i++) {
		if (r == 0 && !all[i]->is_retired)
			r = celldb_compact(all[i], call, out);
		database_unref(all[i]);
	}
	return r;
}

/* Deleting needs room and a majority. The first round gives back what needs neither. */
int compact_all(struct celldb *celldb, struct cell_call *call, struct celldb_compacted *out)
{
	int r = files_compact(celldb, call, out);

	if (r < 0)
		return r;
	if (sites_prune(celldb, call) < 0) {
		out->trouble = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
		if (!out->trouble)
			return cell_error(call)->code;
	}
	return files_compact(celldb, call, out);
}
