/*
 * A commit checks its reads and makes its writes while it has the file's write lock. So
 * commits are serial, also with those of other programs.
 */
#include "../sqlite.h"

#include "../file/origin.h"
#include "../file/replies.h"
#include "../file/rows.h"
#include "../file/writer.h"
#include "orphans.h"
#include "places.h"
#include "query.h"
#include "triggers.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/external.h>
#include <cell/internal/table/write_flags.h>

struct attempt {
	struct driver_txn txn;
	struct origin origin;
	struct store *store;   /* that it writes */
	struct store **stores; /* all that it uses */
	size_t n_stores;
	const struct driver_view *inserted; /* the external table of its last insert */
	uint64_t n_migrations; /* of STORE, before the wait: a new table may refer to its rows
				*/
};

/* ---- on the worker ---- */

static struct db *db_of(const struct driver_txn *txn, const struct driver_view *view)
{
	struct db *db = rows_store(view)->writer;

	db->env = txn->commit->env;
	return db;
}

static int txn_get(struct driver_txn *txn, const struct driver_view *view,
		   const struct schema_key *key, const struct value *values,
		   struct driver_row *ret)
{
	return rows_get(db_of(txn, view), view, key, values, ret);
}

static int txn_scan(struct driver_txn *txn, const struct driver_scan *scan,
		    struct driver_sink *sink)
{
	return rows_scan(db_of(txn, scan->view), scan, sink);
}

static int txn_has_triggers(struct driver_txn *txn, const struct driver_view *view, bool *ret)
{
	return triggers_exist(db_of(txn, view), view, ret);
}

static int txn_changes_others(struct driver_txn *txn, bool *ret)
{
	struct db *db = db_of(txn, txn->commit->writes[0].view);
	struct db_result found;
	const int r =
		db_run(db,
		       "SELECT EXISTS (SELECT * FROM sqlite_schema WHERE type = 'trigger')",
		       DB_NO_ARGS, &found);

	*ret = !r && found.rows[0][0].integer;
	return r;
}

static int txn_triggers_name(struct driver_txn *txn, const struct driver_view *view,
			     unsigned firings, const struct driver_view *table, bool *ret)
{
	return triggers_name(db_of(txn, view), view, firings, table, ret);
}

static int txn_write(struct driver_txn *txn, const struct driver_view *view,
		     const struct value *before, const struct value *after,
		     const struct schema_key **)
{
	struct attempt *attempt = cell_container_of(txn, struct attempt, txn);
	struct origin own = attempt->origin;
	struct rows_outcome row = { .wants_written = txn->commit->is_trial &&
						     driver_write_is_returned(txn->told) };
	int r;

	if (view->is_adopted && txn->told)
		origin_advance(&attempt->origin, txn->told);
	if (!view->is_adopted)
		origin_place(&own, view, before, after);
	origin_set(view->is_adopted ? &attempt->origin : &own);
	r = rows_write(db_of(txn, view), view, txn->told, before, after, &row);
	txn->stored = row.wants_written && row.written ? row.written : row.stored;
	origin_set(NULL);
	if (view->is_external && !before)
		attempt->inserted = view;
	return r;
}

/* Make the writes of TRIAL, run the query of HELD, and take the writes back. */
static int query_try(const struct attempt *outer, struct driver_commit *trial,
		     struct query_held *held)
{
	struct attempt inner = *outer;
	struct db *db = outer->store->writer;
	struct query_tables tables;
	int r = query_tables_of_commit(&tables, held->in, trial)
			?: db_exec(db, "SAVEPOINT trial");

	if (r)
		return r;
	inner.txn.commit = trial;
	r = driver_apply(&inner.txn) ?: driver_returned_check(&inner.txn);
	if (!r && held->found)
		r = driver_trial_read(&inner.txn, held->in, held->found);
	else if (!r)
		r = query_hold(db_of(&inner.txn, tables.views[0]), &tables, held);
	db_undo(db, "ROLLBACK TO trial");
	db_undo(db, "RELEASE trial");
	if (!r && !db_is_in_transaction(db))
		return cell_fail(trial->env.err, CELL_ABORTED,
				 "SQLite has rolled the transaction back");
	return r;
}

static int query_repeat(void *userdata, const struct query_request *query,
			uint8_t ret_mark[static DRIVER_MARK_SIZE])
{
	const struct attempt *attempt = userdata;
	struct query_held held = { .in = query };
	struct driver_commit trial;
	int r = driver_commit_of_query(attempt->txn.commit, query, &trial)
			?: query_try(attempt, &trial, &held);

	memcpy(ret_mark, held.mark, sizeof held.mark);
	return r;
}

struct repeating {
	struct driver_repeater repeater;
	struct attempt attempt; /* a copy, for the writes that are taken back */
	struct db *db;
	struct origin saved[DRIVER_SAVEPOINTS_MAX];
	unsigned n_savepoints;
};

static int repeat_save(struct driver_repeater *repeater)
{
	struct repeating *it = cell_container_of(repeater, struct repeating, repeater);
	const int r = db_exec(it->db, "SAVEPOINT trial");

	if (!r)
		it->saved[it->n_savepoints++] = it->attempt.origin;
	return r;
}

static int repeat_undo(struct driver_repeater *repeater)
{
	struct repeating *it = cell_container_of(repeater, struct repeating, repeater);

	it->attempt.origin = it->saved[--it->n_savepoints];
	db_undo(it->db, "ROLLBACK TO trial");
	db_undo(it->db, "RELEASE trial");
	if (db_is_in_transaction(it->db))
		return 0;
	return cell_fail(repeater->txn->commit->env.err, CELL_ABORTED,
			 "SQLite has rolled the transaction back");
}

static int repeat_write(struct driver_repeater *repeater, struct driver_commit *trial)
{
	struct attempt *inner =
		&cell_container_of(repeater, struct repeating, repeater)->attempt;

	inner->txn.commit = trial;
	return driver_apply(&inner->txn);
}

/* All notes are repeated together, when the newest has its turn. */
static int notes_repeat(struct attempt *attempt, const struct driver_range *range)
{
	struct repeating it = {
		.repeater = { .txn = &attempt->txn,
			      .save = repeat_save,
			      .undo = repeat_undo,
			      .write = repeat_write },
		.attempt = *attempt,
		.db = attempt->store->writer,
	};
	int r;

	while (range > attempt->txn.commit->ranges)
		if (driver_range_is_note(--range))
			return 0;
	r = driver_trials_repeat(&it.repeater);
	while (it.n_savepoints)
		(void)repeat_undo(&it.repeater);
	return r;
}

/* The program knows of no trigger of VIEW. Refuse the commit if it has one. */
static int triggers_check(struct driver_txn *txn, const struct driver_view *view)
{
	bool has_triggers;
	const int r = txn_has_triggers(txn, view, &has_triggers);

	if (r || !has_triggers)
		return r;
	txn->commit->violation = (struct table_violation){ .table = view->name };
	return cell_fail(txn->commit->env.err, CELL_ABORTED, WRITE_NEW_TRIGGER_FORMAT,
			 view->name);
}

static int txn_check_query(struct driver_txn *txn, const struct driver_range *range)
{
	const struct driver_view *view = driver_traits_view(txn->commit, range);
	int r = 0;

	if (view && driver_range_is_plain_note(range))
		r = triggers_check(txn, view);
	else if (view)
		r = query_traits_check(db_of(txn, view), view, range);
	if (r)
		return r;
	if (driver_range_is_note(range))
		return notes_repeat(cell_container_of(txn, struct attempt, txn), range);
	return driver_query_check(range, query_repeat,
				  cell_container_of(txn, struct attempt, txn),
				  txn->commit->env.err);
}

/* Store the reply and the changes. The id is unique, so a commit that is sent twice fails. */
static int record(struct db *db, struct store *store, struct driver_commit *commit)
{
	const struct query_value at = db_int(store->last_commit + 1);
	const struct query_value made = db_int(commit->moment.now_us / 1000000);
	struct cell_bytes reply;
	int r = driver_commit_reply(commit, &reply);

	if (r)
		return r;
	r = db_run(db, "INSERT INTO _cell_replies VALUES (?1, ?2, ?3, ?4)",
		   DB_ARGS(at, made, db_blob(commit->in->id, DRIVER_ID_SIZE),
			   db_blob(reply.at, reply.len)),
		   NULL);
	for (size_t i = 0; !r && i < commit->n_changes; i++) {
		const struct driver_change *change = &commit->changes[i];

		r = db_run(
			db,
			"INSERT INTO _cell_changes VALUES (NULL, ?1, ?2, ?3, NULL, ?4, ?5)",
			DB_ARGS(at, made, db_text(LAYOUT_NAME(change->view)),
				db_blob(change->before.at, change->before.len),
				db_blob(change->after.at, change->after.len)),
			NULL);
	}
	if (!r)
		commit->version = (uint64_t)++store->last_commit;
	return r;
}

static bool is_current(const struct driver_view *view)
{
	const struct store *store = rows_store(view);

	return view->is_external ? store->is_foreign
				 : catalog_is_current(&store->catalog, view);
}

static const struct query_origin *origin_find(const struct driver_commit *commit)
{
	const struct driver_range *note = driver_origin_find(commit);
	const struct query_held *held = commit->own;
	const struct query_origin *told = NULL;

	if (commit->is_trial)
		told = held->in->origin;
	else if (note)
		told = note->query->origin;
	return told && told->n_id ? told : NULL;
}

static int plain_check(struct driver_txn *txn)
{
	struct driver_commit *commit = txn->commit;
	const struct driver_view *plain = NULL;

	for (size_t i = 0; i < commit->in->n_writes; i++) {
		const struct driver_write *write = &commit->writes[i];
		int r;

		if (write->view == plain || !write_has_flag(write->told, WRITE_FLAG_PLAIN, 0))
			continue;
		plain = write->view;
		r = triggers_check(txn, plain);
		if (r)
			return r;
	}
	return 0;
}

static int attempt_run(struct db *db, void *userdata)
{
	struct attempt *attempt = userdata;
	struct driver_commit *commit = attempt->txn.commit;
	cell_cleanup(orphans_stop) struct orphans orphans = { 0 };
	int r;

	commit->env = db->env;
	for (size_t i = 0; i < commit->n_views; i++)
		commit->is_stale |= !is_current(commit->views[i]);
	if (commit->is_stale || attempt->store->n_migrations != attempt->n_migrations) {
		commit->is_stale = true;
		return cell_fail(db->env.err, CELL_ABORTED, "a table has changed meanwhile");
	}
	attempt->origin = (struct origin){ .told = origin_find(commit) };
	r = places_check_writes(db, commit);
	if (r)
		return r;
	/* Also for a trial: SQLite prepares some statements in another way without the hook.
	 */
	orphans_watch(&orphans, db, &attempt->store->catalog);
	if (commit->is_trial)
		return query_try(attempt, commit, commit->own);
	r = plain_check(&attempt->txn) ?: driver_apply(&attempt->txn);
	if (r || !commit->in->n_writes)
		return r;
	db->env = commit->env;
	if (attempt->store->is_foreign)
		return replies_add(attempt->store, db, commit);
	return orphans_check(&orphans) ?: record(db, attempt->store, commit);
}

/* ---- on the loop ---- */

static bool uses(const struct driver_commit *commit, const struct store *store)
{
	for (size_t i = 0; i < commit->n_views; i++)
		if (rows_store(commit->views[i]) == store)
			return true;
	return false;
}

static int stores_find(struct driver_session *s, struct attempt *attempt)
{
	const struct driver_commit *commit = attempt->txn.commit;

	attempt->store =
		rows_store(commit->in->n_writes ? commit->writes[0].view : commit->views[0]);
	attempt->n_migrations = attempt->store->n_migrations;
	for (size_t i = 1; i < commit->in->n_writes; i++)
		if (rows_store(commit->writes[i].view) != attempt->store)
			return cell_refuse(
				s->call, CELL_FAILED_PRECONDITION,
				"SQLite cannot write two files atomically, and this transaction "
				"writes the stores '%s' and '%s'",
				attempt->store->name, commit->writes[i].view->store);
	stores_each(store, stores_of(s->driver)) {
		if (!uses(commit, store))
			continue;
		if (!array_push(cell_arena(s->call), attempt->stores, attempt->n_stores))
			return no_memory(cell_error_slot(s->call), "a commit");
		attempt->stores[attempt->n_stores - 1] = store;
	}
	return 0;
}

/* A commit has its reply stored at once, so it shares no transaction. Readers may delay it.
 */
static int foreign_run(struct driver_session *s, struct attempt *attempt)
{
	int r = 0;

	while (!r &&
	       (r = writer_run_locked(s, attempt->store, attempt->stores, attempt->n_stores,
				      attempt_run, attempt)) == -EBUSY)
		r = store_pause(attempt->store, s->call);
	if (attempt->inserted)
		driver_external_note_insert(s, attempt->inserted);
	return r;
}

int sqlite_commit(struct driver_session *s, struct driver_commit *commit)
{
	const struct driver_env env = commit->env;
	struct attempt attempt = {
		.txn = { .commit = commit,
			 .get = txn_get,
			 .scan = txn_scan,
			 .write = txn_write,
			 .has_triggers = txn_has_triggers,
			 .triggers_name = txn_triggers_name,
			 .changes_others = txn_changes_others,
			 .check_query = txn_check_query },
	};
	int r;

	if (!commit->n_views)
		return 0;
	r = stores_find(s, &attempt);
	if (r)
		return r;
	if (attempt.store->is_foreign)
		r = foreign_run(s, &attempt);
	else if (attempt.n_stores == 1)
		r = writer_run(s, attempt.store, attempt_run, &attempt);
	else
		r = writer_run_locked(s, attempt.store, attempt.stores, attempt.n_stores,
				      attempt_run, &attempt);
	commit->env = env;
	return r;
}

int sqlite_replied(struct driver_session *s, const struct driver_commit *commit,
		   struct cell_bytes *ret_reply, uint64_t *ret_version)
{
	struct db_result found;
	struct store *store;
	int r;

	if (!commit->in->n_writes)
		return 0;
	store = rows_store(commit->views[commit->in->writes[0].table]);
	if (store->is_foreign)
		return replies_find(store, s->call, commit->in->id, ret_reply, ret_version);
	r = session_select(s, store, "SELECT reply, at FROM _cell_replies WHERE id = ?1",
			   DB_ARGS(db_blob(commit->in->id, DRIVER_ID_SIZE)), &found);
	if (r || !found.n)
		return r;
	*ret_reply = db_bytes_of(found.rows[0][0]);
	*ret_version = (uint64_t)found.rows[0][1].integer;
	return 0;
}
