/* What cellc, and programs that start, declare. */
#include "../engine/alter.h"
#include "provision_order.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/*
 * All that is declared at once in one transaction, so that each finds what the ones before
 * have made, and all goes if one is refused. Where it is only checked, the last one need not
 * be made.
 */
static int alter_all(struct engine *engine, struct job *job, bool only_check)
{
	const struct macro_provision_request *in = job->in;
	struct alter_report *reports = job->out;
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_declared; i++) {
		const struct macro_declared *declared = &in->declared[i];

		r = engine_look(engine, &job->err);
		if (r == 0)
			r = alter_table(engine, &job->peer, declared->body, declared->n_body,
					in, only_check && i + 1 == in->n_declared,
					&reports[i], &job->arena, &job->err);
	}
	return r;
}

static int run_alter(struct engine *engine, struct job *job)
{
	return alter_all(engine, job, false);
}

/* The answers are in the reports; an error leaves the transaction undone. */
static int run_check(struct engine *engine, struct job *job)
{
	int r = alter_all(engine, job, true);

	return r < 0 ? r : CELL_CANCELLED;
}

static void refuse(struct cell_macro_work *work, const struct macro_declared *declared,
		   const struct alter_report *report, int status)
{
	for (const struct alter_refusal *refusal = report->refusals; refusal;
	     refusal = refusal->next) {
		(void)cell_provision_refuse_member(work, declared, status, refusal->member,
						   refusal->macro, "%s", refusal->text);
		if (*refusal->note)
			cell_macro_note(work, "%s", refusal->note);
	}
}

static int answer(struct cell_macro_work *work, const struct provision_item *items,
		  const struct alter_report *reports, size_t n, int status)
{
	for (size_t i = 0; i < n; i++)
		refuse(work, items[i].declared, &reports[i], status);
	for (size_t i = 0; status == 0 && i < n; i++)
		for (size_t k = 0; k < reports[i].n_changes; k++)
			if (cell_provision_changed(work, "%s", reports[i].changes[k]) < 0)
				return -ENOMEM;
	return status;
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
	struct celldb *db = cell_macro_self(work);
	struct cell_call *call = cell_macro_call(work);
	cell_cleanup(job_freep) struct job *job = NULL;
	struct macro_provision_request request = { 0 };
	const struct macro_declared *const *together;
	const struct provision_item *items;
	struct macro_declared *all;
	int r, told;

	together = cell_provision_together(work, &request.n_declared);
	if (declared != together[0])
		return 0;
	all = cell_arena_calloc(cell_arena(call), request.n_declared, sizeof *all);
	if (!all || provision_sort(together, request.n_declared, cell_arena(call), &items) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < request.n_declared; i++)
		all[i] = *items[i].declared;
	request.declared = all;
	r = job_new(&job, call, only_check ? run_check : run_alter,
		    &macro_provision_request_type, &request,
		    request.n_declared * sizeof(struct alter_report));
	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (!job)
		return r;
	if (only_check && r == CELL_CANCELLED)
		r = 0;
	r = answer(work, items, job->out, request.n_declared, r);
	told = states_tell(work, items, request.n_declared);
	return r < 0 ? r : told;
}

int celldb_live(struct cell_call *call, void *self, const char *store, const char *name,
		const struct table_table **ret)
{
	struct celldb *db = self;
	const struct catalog_table *table;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_by_name(view->catalog, false, store, name);
	if (!table)
		table = catalog_by_name(view->catalog, true, store, name);
	*ret = NULL;
	return table ? tools_copy(call, table, ret) : 0;
}

int celldb_past(struct cell_call *call, void *self, const char *store, const char *name,
		struct lineage *ret)
{
	struct celldb *db = self;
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
	struct celldb *db = self;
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
