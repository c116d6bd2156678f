/* What cellc, and programs that start, declare. */
#include "../celldb.h"
#include "../directory.h"
#include "provision_order.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <replica.cell.h>
#include <stdlib.h>
#include <string.h>

static void refuse(struct cell_macro_work *work, const struct macro_declared *declared,
		   const struct replica_report *report, int status)
{
	for (size_t i = 0; i < report->n_refusals; i++) {
		const struct replica_refusal *refusal = &report->refusals[i];

		(void)cell_provision_refuse_member(work, declared, status, refusal->member,
						   refusal->attribute, "%s", refusal->text);
		if (*refusal->note)
			cell_macro_note(work, "%s", refusal->note);
	}
}

static int answer(struct cell_macro_work *work, const struct provision_item *items, size_t n,
		  const struct replica_altered *altered)
{
	const struct replica_report *reports = altered->reports;
	int status = altered->status;

	n = altered->n_reports < n ? altered->n_reports : n;
	for (size_t i = 0; i < n; i++)
		refuse(work, items[i].declared, &reports[i], status);
	for (size_t i = 0; status == 0 && i < n; i++)
		for (size_t k = 0; k < reports[i].n_changes; k++)
			if (cell_provision_changed(work, "%s", reports[i].changes[k]) < 0)
				return -ENOMEM;
	return status ? cell_refuse(cell_macro_call(work), status, "%s", altered->text) : 0;
}

/* Those of the N ITEMS that have MODE, in one transaction. */
static int provision_mode(struct cell_macro_work *work, enum table_mode mode,
			  const struct provision_item *items, size_t n, bool only_check)
{
	struct celldb *celldb = cell_macro_self(work);
	struct cell_call *call = cell_macro_call(work);
	struct provision_item *own = cell_arena_calloc(cell_arena(call), n, sizeof *own);
	struct macro_declared *all = cell_arena_calloc(cell_arena(call), n, sizeof *all);
	struct macro_provision_request in = { .declared = all, .only_check = only_check };
	struct replica_altered altered = { 0 };
	int r;

	if (!own || !all)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		if ((items[i].told ? table_mode_of(items[i].told) : TABLE_LOCAL) != mode)
			continue;
		own[in.n_declared] = items[i];
		all[in.n_declared++] = *items[i].declared;
	}
	if (!in.n_declared)
		return 0;
	r = celldb_serve(celldb, mode, call,
			 &(struct request){ OP_ALTER, request_peer(call), 0, &in, &altered,
					    NULL });
	if (r < 0)
		return cell_provision_refuse_member(work, own[0].declared, r, "", "table",
						    "%s", cell_error(call)->text);
	for (size_t i = 0; i < in.n_declared; i++)
		directory_note(celldb, own[i].declared, mode);
	return answer(work, own, in.n_declared, &altered);
}

/* The answer names the states of these tables alone, not of all that the database has. */
static int states_tell(struct cell_macro_work *work, const struct provision_item *items, size_t n)
{
	struct cell_call *call = cell_macro_call(work);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct table_table *told = items[i].told, *live = NULL;
		uint8_t digest[TABLE_DIGEST_SIZE];
		const char *id;

		if (!told)
			continue;
		r = celldb_live(call, cell_macro_self(work), told->store, told->name, &live);
		if (r < 0)
			return r;
		id = table_state_id(cell_arena(call), told->store, told->name);
		if (!id || table_state_digest(cell_arena(call), live, digest) < 0)
			return -ENOMEM;
		r = cell_macro_depends(work, id, digest, sizeof digest);
	}
	return r;
}

int celldb_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool only_check)
{
	const struct macro_declared *const *together;
	const struct provision_item *items;
	size_t n;
	int r = 0, told;

	together = cell_provision_together(work, &n);
	if (declared != together[0])
		return 0;
	if (provision_sort(together, n, cell_arena(cell_macro_call(work)), &items) < 0)
		return -ENOMEM;
	for (enum table_mode mode = TABLE_LOCAL; r == 0 && mode < TABLE_MODES; mode++)
		r = provision_mode(work, mode, items, n, only_check);
	told = states_tell(work, items, n);
	return r < 0 ? r : told;
}

int celldb_live(struct cell_call *call, void *self, const char *store, const char *name,
		const struct table_table **ret)
{
	struct database *db = ((struct celldb *)self)->local;
	const struct catalog_table *table;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_by_name(view->catalog, false, store, name);
	if (!table)
		table = catalog_by_name(view->catalog, true, store, name);
	*ret = NULL;
	return table ? serve_declaration(call, table, ret) : 0;
}

int celldb_past(struct cell_call *call, void *self, const char *store, const char *name,
		struct lineage *ret)
{
	struct database *db = ((struct celldb *)self)->local;
	const struct catalog_table *table;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_next_named(view->catalog, store, name, NULL);
	if (!table)
		table = catalog_renamed_from(view->catalog, false, store, name);
	if (!table)
		table = catalog_renamed_from(view->catalog, true, store, name);
	*ret = (struct lineage){ 0 };
	return table ? catalog_lineage(table, view->txn, cell_arena(call), ret,
				       cell_error_slot(call))
		     : 0;
}

static int by_id(const void *a, const void *b)
{
	const struct macro_state *left = a, *right = b;

	return strcmp(left->id, right->id);
}

int celldb_states(struct cell_call *call, void *self, const struct macro_state **ret_states,
		  size_t *ret_n)
{
	struct database *db = ((struct celldb *)self)->local;
	struct cell_arena *arena = cell_arena(call);
	const struct catalog_table *const *tables;
	struct macro_state *states;
	const struct view *view;
	size_t n;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	states = cell_arena_calloc(arena, n + 1, sizeof *states);
	for (size_t i = 0; states && i < n; i++) {
		const struct catalog_state *kept = catalog_state(tables[i], arena);
		/* A copy: the table may be gone before all of the answer has left. */
		struct catalog_state *state = kept ? cell_arena_alloc(arena, kept->size_bytes) : NULL;

		if (state) {
			memcpy(state, kept, kept->size_bytes);
			states[i] = (struct macro_state){ .id = state->id,
							  .n_digest = sizeof state->digest,
							  .digest = state->digest };
		} else {
			states = NULL;
		}
	}
	if (!states)
		return no_memory(cell_error_slot(call), "the states of %zu tables", n);
	qsort(states, n, sizeof *states, by_id);
	*ret_states = states;
	*ret_n = n;
	return 0;
}
