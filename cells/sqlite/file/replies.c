#include "replies.h"

#include "session.h"

#include <cell/internal/path.h>

/* A commit waits so long for readers, and meanwhile keeps new ones out. */
#define READERS_WAIT_MS 250

static const char *const setup[] = {
	"PRAGMA journal_mode = WAL",
	"PRAGMA foreign_keys = ON",
	"CREATE TABLE IF NOT EXISTS replies (at INTEGER PRIMARY KEY AUTOINCREMENT, "
	"made INTEGER, id BLOB UNIQUE, reply BLOB, is_confirmed INTEGER)",
	"CREATE TABLE IF NOT EXISTS written (at INTEGER REFERENCES replies ON DELETE CASCADE, "
	"n INTEGER, version INTEGER, new BLOB, PRIMARY KEY (at, n))",
};

static int file_prepare(struct db *replies)
{
	int r = path_put(replies->path, "", 0, 0600, PUT_NEW);

	if (r && r != -EEXIST)
		return path_fail(replies->env.err, r, "create", replies->path);
	r = db_open(replies);
	for (size_t i = 0; !r && i < sizeof setup / sizeof *setup; i++)
		r = db_exec(replies, "%s", setup[i]);
	return r;
}

static int replies_open(struct store *store, struct db *db)
{
	char path[PATH_MAX];
	int r;

	if (store->replies) {
		store->replies->env = db->env;
		return 0;
	}
	store_path(path, store, LAYOUT_REPLIES);
	store->replies = db_new(path);
	if (!store->replies)
		return db_no_memory(db);
	store->replies->env = db->env;
	r = file_prepare(store->replies);
	if (r)
		db_free(cell_steal(&store->replies));
	return r;
}

/* Each new reply removes up to two old ones. */
static int reply_insert(struct db *replies, const struct driver_commit *commit,
			struct cell_bytes reply)
{
	const int64_t now_s = commit->moment.now_us / 1000000;
	int r = db_run(replies,
		       "DELETE FROM replies WHERE made < ?1 AND "
		       "at IN (SELECT at FROM replies ORDER BY at LIMIT 2)",
		       DB_ARGS(db_int(now_s - DRIVER_REPLIES_KEPT_S)), NULL);

	if (r)
		return r;
	return db_run(replies, "INSERT INTO replies VALUES (NULL, ?1, ?2, ?3, 0)",
		      DB_ARGS(db_int(now_s), db_blob(commit->in->id, DRIVER_ID_SIZE),
			      db_blob(reply.at, reply.len)),
		      NULL);
}

static int written_insert(struct db *replies, struct driver_commit *commit)
{
	const int64_t at = sqlite3_last_insert_rowid(replies->handle);
	int r = 0;

	commit->version = (uint64_t)at;
	for (size_t i = 0; !r && i < commit->n_changes; i++) {
		const struct driver_change *change = &commit->changes[i];

		r = db_run(replies, "INSERT INTO written VALUES (?1, ?2, ?3, ?4)",
			   DB_ARGS(db_int(at), db_int((int64_t)i),
				   db_int((int64_t)change->view->schema->version),
				   db_blob(change->after.at, change->after.len)),
			   NULL);
	}
	return r;
}

int replies_add(struct store *store, struct db *db, struct driver_commit *commit)
{
	struct cell_bytes reply;
	int r = driver_commit_reply(commit, &reply) ?: replies_open(store, db);

	if (r)
		return r;
	r = db_exec(store->replies, "BEGIN IMMEDIATE")
		    ?: reply_insert(store->replies, commit, reply);
	if (!r)
		r = written_insert(store->replies, commit)
			    ?: db_exec(store->replies, "COMMIT");
	db_undo(store->replies, "ROLLBACK");
	if (!r)
		store->unconfirmed = (int64_t)commit->version;
	return r;
}

/* If this fails, the reply stays unconfirmed, which is safe. */
static void reply_settle(struct store *store, const char *sql)
{
	struct cell_error ignored;

	store->replies->env.err = &ignored;
	(void)db_run(store->replies, sql, DB_ARGS(db_int(store->unconfirmed)), NULL);
	store->replies->env.err = NULL;
}

int replies_commit(struct store *store, struct db *db)
{
	int r;

	(void)sqlite3_busy_timeout(db->handle, READERS_WAIT_MS);
	r = db_exec(db, "COMMIT");
	(void)sqlite3_busy_timeout(db->handle, 0);
	if (store->unconfirmed && !r)
		reply_settle(store, "UPDATE replies SET is_confirmed = 1 WHERE at = ?1");
	else if (store->unconfirmed && db_is_in_transaction(db))
		reply_settle(store, "DELETE FROM replies WHERE at = ?1");
	store->unconfirmed = 0;
	return r;
}

/* ---- on the loop ---- */

struct selection {
	struct store *store;
	const char *sql;
	struct db_args args;
	struct db_result *result;
};

static int select_rows(struct db *db, void *userdata)
{
	const struct selection *it = userdata;

	return replies_open(it->store, db)
		       ?: db_run(it->store->replies, it->sql, it->args, it->result);
}

int replies_select(struct store *store, struct cell_call *call, const char *sql,
		   struct db_args args, struct db_result *ret)
{
	struct selection selection = {
		.store = store, .sql = sql, .args = args, .result = ret
	};
	int r = task_lock_take(&store->lock, call);

	if (r)
		return r;
	r = store_try_write(store, call, select_rows, &selection);
	store_unlock(store);
	return r;
}

int replies_find(struct store *store, struct cell_call *call, const uint8_t *id,
		 struct cell_bytes *ret_reply, uint64_t *ret_version)
{
	struct db_result found;
	int r = replies_select(store, call,
			       "SELECT reply, at, is_confirmed FROM replies WHERE id = ?1",
			       DB_ARGS(db_blob(id, DRIVER_ID_SIZE)), &found);

	if (r || !found.n)
		return r;
	if (!found.rows[0][2].integer)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"this commit was interrupted, and %s may or may not have it",
			store->path);
	*ret_reply = db_bytes_of(found.rows[0][0]);
	*ret_version = (uint64_t)found.rows[0][1].integer;
	return 0;
}
