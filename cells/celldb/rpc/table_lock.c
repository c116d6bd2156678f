#include "table_lock.h"

#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <split.cell.h>

bool table_lock_has(const struct table_lock *lock, uint32_t table)
{
	for (size_t i = 0; i < lock->n_tables; i++)
		if (lock->tables[i] == table)
			return true;
	return false;
}

/* ---- other jobs ---- */

/* A table that cannot be found counts as locked. */
static bool is_free(struct database *db, const struct job *job,
		    const struct table_table_ref *ref)
{
	const struct catalog_version *version;
	const struct view *view;
	struct cell_error err;

	if (!ref || reader_view(db->reader, &view, &err) < 0 ||
	    catalog_find(view->catalog, view->txn, ref, &job->peer, &version, &err) < 0)
		return false;
	return !table_lock_has(&db->table_lock, version->table->id);
}

static bool are_free(struct database *db, const struct job *job,
		     const struct table_commit_request *commit)
{
	if (!commit)
		return false;
	for (size_t i = 0; i < commit->n_tables; i++)
		if (!is_free(db, job, &commit->tables[i]))
			return false;
	return true;
}

static bool may_pass(struct database *db, const struct job *job)
{
	const struct cell_message_type *type = job->in_type;

	if (type == &table_commit_request_type)
		return are_free(db, job, job->in);
	if (type == &table_prepare_request_type)
		return are_free(db, job,
				((const struct table_prepare_request *)job->in)->commit);
	if (type == &split_part_type)
		return are_free(db, job, ((const struct split_part *)job->in)->commit);
	if (type == &table_next_request_type)
		return is_free(db, job, ((const struct table_next_request *)job->in)->table);
	if (type == &table_turn_type)
		return is_free(db, job, ((const struct table_turn *)job->in)->table);
	if (type == &table_decision_type)
		return !db->table_lock.stops_decisions;
	return false;
}

static int gate(void *userdata, struct cell_call *call, const struct job *job)
{
	struct database *db = userdata;
	struct task_lock *held = &db->table_lock.held;
	int r = 0;

	while (r == 0 && held->is_held && !may_pass(db, job))
		r = condition_wait(&held->released, call);
	return r;
}

/* ---- the holder ---- */

static int table_add(struct table_lock *lock, struct cell_call *call, uint32_t table)
{
	uint32_t *slot;

	if (table_lock_has(lock, table))
		return 0;
	slot = array_push(cell_arena(call), lock->tables, lock->n_tables);
	if (!slot)
		return no_memory(cell_error_slot(call), "a lock of tables");
	*slot = table;
	return 0;
}

static int relatives_add(struct table_lock *lock, struct cell_call *call,
			 const struct catalog_table *table)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < table->n_references; i++)
		if (table->references[i].parent)
			r = table_add(lock, call, table->references[i].parent->id);
	for (size_t i = 0; r == 0 && i < table->n_referrers; i++)
		r = table_add(lock, call, table->referrers[i]->child->id);
	return r;
}

static int tables_find(struct database *db, struct cell_call *call,
		       const struct catalog_peer *peer,
		       const struct table_commit_request *commit)
{
	struct cell_error *err = cell_error_slot(call);
	struct table_lock *lock = &db->table_lock;
	const struct view *view;
	int r = reader_view(db->reader, &view, err);

	if (r < 0)
		return r;
	lock->generation = catalog_generation(view->catalog);
	for (size_t i = 0; r == 0 && i < commit->n_tables; i++) {
		const struct catalog_version *version;

		r = catalog_find(view->catalog, view->txn, &commit->tables[i], peer, &version,
				 err);
		if (r == 0)
			r = table_add(lock, call, version->table->id);
	}
	for (size_t i = 0; r == 0 && i < lock->n_tables; i++)
		r = relatives_add(lock, call, catalog_by_id(view->catalog, lock->tables[i]));
	return r;
}

int table_lock_take(struct database *db, struct cell_call *call,
		    const struct catalog_peer *peer,
		    const struct table_commit_request *commit)
{
	int r = task_lock_take(&db->table_lock.held, call);

	if (r < 0)
		return r;
	db->table_lock.stops_decisions = true;
	group_set_gate(db->group, gate, db);
	r = tables_find(db, call, peer, commit);
	if (r < 0)
		table_lock_release(db);
	return r;
}

void table_lock_allow_decisions(struct table_lock *lock)
{
	lock->stops_decisions = false;
	condition_wake(&lock->held.released);
}

void table_lock_release(struct database *db)
{
	struct table_lock *lock = &db->table_lock;

	lock->tables = NULL;
	lock->n_tables = 0;
	group_set_gate(db->group, NULL, NULL);
	task_lock_release(&lock->held);
}
