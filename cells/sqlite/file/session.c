#include "session.h"

#include <cell/cell.h>

/* Of one store. Each open scan or query has a connection, and so two descriptors. */
#define READERS_MAX 128
#define IDLE_MAX    WORKERS_MAX

struct work {
	struct db *db;
	db_fn *fn;
	void *userdata;
};

static int work_run(void *userdata, struct cell_error *err)
{
	struct work *work = userdata;

	work->db->env.err = err;
	return db_open(work->db) ?: work->fn(work->db, work->userdata);
}

static int try_once(struct store *store, struct cell_call *call, struct work work)
{
	struct stores *stores = store->stores;
	int r;

	work.db->env.arena = cell_arena(call);
	work.db->fault.code = 0;
	r = workers_run(work.db == store->writer ? &stores->writers : &stores->readers, call,
			work_run, &work);
	if (work.db->fault.code)
		store->fault = work.db->fault;
	return r;
}

static int refuse_dropped(struct store *store, struct cell_call *call)
{
	return cell_refuse(call, CELL_NOT_FOUND, "store '%s' was dropped", store->name);
}

int store_try_write(struct store *store, struct cell_call *call, db_fn *fn, void *userdata)
{
	if (!*store->path)
		return refuse_dropped(store, call);
	if (!store->writer)
		store->writer = db_new(store->path);
	if (!store->writer)
		return no_memory(cell_error_slot(call), "a connection");
	return try_once(store, call,
			(struct work){ .db = store->writer, .fn = fn, .userdata = userdata });
}

void store_unlock(struct store *store)
{
	if (store->writer && db_is_in_transaction(store->writer))
		db_free(cell_steal(&store->writer));
	task_lock_release(&store->lock);
}

int lease_take(struct lease *ret, struct driver_session *s, struct store *store)
{
	int r;

	*ret = (struct lease){ .session = s, .store = store };
	if (store->provisioner == s) {
		ret->db = store->writer;
		return 0;
	}
	/* Else each call that waits for a worker would hold a connection. */
	r = workers_await(&store->stores->readers, s->call);
	while (!r && store->n_busy >= READERS_MAX)
		r = condition_wait(&store->given_back, s->call);
	if (r)
		return r;
	if (!*store->path)
		return refuse_dropped(store, s->call);
	if (store->n_idle) {
		ret->db = list_entry(store->idle.prev, struct db, link);
		list_unlink(&ret->db->link);
		store->n_idle--;
	} else {
		if (store->inode)
			r = store_check_file(store, cell_error_slot(s->call));
		if (r)
			return r;
		ret->db = db_new(store->path);
		if (!ret->db)
			return no_memory(cell_error_slot(s->call), "a connection");
	}
	store->n_busy++;
	return 0;
}

void lease_give(struct lease *lease)
{
	struct db *db = cell_steal(&lease->db);
	struct store *store = lease->store;

	if (!db || db == store->writer)
		return;
	if (store->n_idle < IDLE_MAX) {
		list_append(&store->idle, &db->link);
		store->n_idle++;
	} else {
		db_free(db);
	}
	store->n_busy--;
	condition_wake(&store->given_back);
}

int lease_run(struct lease *lease, db_fn *fn, void *userdata)
{
	const struct work work = { .db = lease->db, .fn = fn, .userdata = userdata };
	struct cell_call *call = lease->session->call;
	int r = 0;

	lease->db->env.seal = lease->session->driver->seal;
	while (!r && (r = try_once(lease->store, call, work)) == -EBUSY)
		r = store_pause(lease->store, call);
	return r;
}

int session_run(struct driver_session *s, struct store *store, db_fn *fn, void *userdata)
{
	cell_cleanup(lease_give) struct lease lease = { 0 };

	return lease_take(&lease, s, store) ?: lease_run(&lease, fn, userdata);
}

struct selection {
	const char *sql;
	struct db_args args;
	struct db_result *result;
};

static int select_rows(struct db *db, void *userdata)
{
	struct selection *selection = userdata;

	return db_run(db, selection->sql, selection->args, selection->result);
}

int session_select(struct driver_session *s, struct store *store, const char *sql,
		   struct db_args args, struct db_result *ret)
{
	return session_run(s, store, select_rows,
			   &(struct selection){ .sql = sql, .args = args, .result = ret });
}
