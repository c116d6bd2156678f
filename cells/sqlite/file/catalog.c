#include "catalog.h"

#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/path.h>
#include <fcntl.h>

#define FORMAT     1
#define OWN_STORES "(?1, ?1 || '" OUTBOX_OUTSIDE "', ?2)"

/* `is_adopted` is 0, 1 or this: adopted, and its expiry waits. */
#define EXPIRY_WAITS 2

static const char *const own_tables[] = {
	"CREATE TABLE _cell_state (format INTEGER, identity INTEGER, last INTEGER, pruned INTEGER)",
	/* AUTOINCREMENT also makes sqlite_sequence, which serial columns use. */
	"CREATE TABLE _cell_tables (id INTEGER PRIMARY KEY AUTOINCREMENT, store TEXT, name TEXT, "
	"version INTEGER, body BLOB, is_current INTEGER, is_adopted INTEGER, UNIQUE (name, version))",
	"CREATE TABLE _cell_serials (name TEXT, number INTEGER, next INTEGER, UNIQUE (name, number))",
	"CREATE TABLE _cell_replies (at INTEGER PRIMARY KEY, made INTEGER, id BLOB UNIQUE, reply BLOB)",
	"CREATE TABLE _cell_changes (id INTEGER PRIMARY KEY, at INTEGER, made INTEGER, name TEXT, "
	"former_name TEXT, old BLOB, new BLOB)",
	"CREATE INDEX _cell_changes_by_name ON _cell_changes (name, at)",
	NULL,
};

void catalog_deinit(struct catalog *catalog)
{
	cell_arena_deinit(&catalog->arena);
	*catalog = (struct catalog){ 0 };
}

bool catalog_equal(const struct catalog *a, const struct catalog *b)
{
	if (a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (a->records[i].version != b->records[i].version ||
		    a->records[i].expiry_waits != b->records[i].expiry_waits ||
		    a->records[i].is_current != b->records[i].is_current)
			return false;
	return true;
}

bool catalog_is_current(const struct catalog *catalog, const struct driver_view *view)
{
	for (size_t i = 0; i < catalog->n; i++)
		if (catalog->records[i].is_current &&
		    catalog->records[i].version == view->now->schema->version)
			return true;
	return false;
}

/* A number that differs in each copy of the file. */
static int identity_read(struct db *db, int64_t *ret)
{
	struct statx status = { 0 };
	uint64_t hash;

	if (statx(AT_FDCWD, db->path, 0, STATX_INO | STATX_BTIME, &status) < 0)
		return path_fail(db->env.err, -errno, "read", db->path);
	hash = fnv64(FNV64_BASIS, &status.stx_ino, sizeof status.stx_ino);
	*ret = (int64_t)fnv64(hash, &status.stx_btime, sizeof status.stx_btime);
	return 0;
}

static int tables_create(struct db *db, int64_t identity)
{
	for (const char *const *sql = own_tables; *sql; sql++) {
		int r = db_exec(db, "%s", *sql);

		if (r)
			return r;
	}
	return db_run(db, "INSERT INTO _cell_state VALUES (?1, ?2, 0, 0)",
		      DB_ARGS(db_int(FORMAT), db_int(identity)), NULL);
}

/*
 * The file may replace another, and watchers may know commits that it lacks. So its numbers
 * go on from the time in microseconds, and all earlier points count as pruned.
 */
static int history_restart(struct db *db, int64_t identity)
{
	return db_run(db,
		      "UPDATE _cell_state SET identity = ?1, last = max(last + 1, ?2), pruned = max(last + 1, ?2)",
		      DB_ARGS(db_int(identity), db_int((int64_t)clock_us(CLOCK_REALTIME))),
		      NULL)
		       ?: db_exec(db, "DELETE FROM _cell_changes");
}

static int state_find(struct db *db, bool *ret)
{
	struct db_result found;
	int r = db_run(db, "SELECT 1 FROM sqlite_schema WHERE name = '_cell_state'",
		       DB_NO_ARGS, &found);

	*ret = !r && found.n;
	return r;
}

static int state_prepare(struct db *db, int64_t identity)
{
	struct db_result found;
	bool exists;
	int r = state_find(db, &exists);

	if (r)
		return r;
	if (!exists)
		return tables_create(db, identity) ?: history_restart(db, identity);
	r = db_run(db, "SELECT format, identity FROM _cell_state", DB_NO_ARGS, &found);
	if (r)
		return r;
	if (found.n != 1)
		return cell_fail(db->env.err, CELL_DATA_LOSS, "%s: _cell_state is damaged",
				 db->path);
	if (found.rows[0][0].integer != FORMAT)
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "%s needs a newer version of Cell", db->path);
	if (found.rows[0][1].integer != identity)
		return history_restart(db, identity);
	return 0;
}

static int pragma_expect(struct db *db, const char *sql, const char *wanted,
			 const char *otherwise)
{
	struct db_result result;
	int r = db_run(db, sql, DB_NO_ARGS, &result);

	if (r || (result.n && strcmp(db_text_of(result.rows[0][0]), wanted) == 0))
		return r;
	return cell_fail(db->env.err, CELL_FAILED_PRECONDITION, "%s %s", db->path, otherwise);
}

int catalog_inspect(struct db *db, bool *ret_exists)
{
	return state_find(db, ret_exists)
		       ?: pragma_expect(
				  db, "PRAGMA encoding", "UTF-8",
				  "has its text in UTF-16; convert it: sqlite3 OLD .dump | sqlite3 NEW");
}

int catalog_create(struct db *db)
{
	int64_t identity = 0;

	return identity_read(db, &identity) ?: state_prepare(db, identity);
}

int catalog_prepare(struct db *db)
{
	int r = pragma_expect(db, "PRAGMA journal_mode = WAL", "wal",
			      "cannot have a write-ahead log");

	if (r)
		return r;
	r = db_exec(db, "BEGIN") ?: catalog_create(db) ?: db_exec(db, "COMMIT");
	db_undo(db, "ROLLBACK");
	return r;
}

int catalog_read(struct db *db, const char *store, const char *heir, struct catalog *catalog)
{
	struct cell_arena *arena = db->env.arena;
	struct db_result result;
	int r;

	catalog_deinit(catalog);
	db->env.arena = &catalog->arena;
	r = db_run(db,
		   "SELECT replace(name, '" OUTBOX_OUTSIDE "', ''), version, body, "
		   "is_current, is_adopted, store FROM _cell_tables "
		   "WHERE store IN " OWN_STORES " ORDER BY id DESC",
		   DB_ARGS(db_text(store), db_text(heir)), &result);
	db->env.arena = arena;
	if (r)
		return r;
	catalog->records =
		cell_arena_calloc(&catalog->arena, result.n + 1, sizeof *catalog->records);
	if (!catalog->records)
		return db_no_memory(db);
	for (; catalog->n < result.n; catalog->n++) {
		const struct query_value *row = result.rows[catalog->n];

		catalog->records[catalog->n] = (struct driver_record){
			.store = db_text_of(row[5]),
			.name = db_text_of(row[0]),
			.version = (uint64_t)row[1].integer,
			.body = db_bytes_of(row[2]),
			.is_current = row[3].integer,
			.is_adopted = row[4].integer,
			.expiry_waits = row[4].integer == EXPIRY_WAITS,
		};
	}
	return 0;
}

/* A file from another store has the records of that one. Its tables are adopted anew. */
int catalog_clean(struct db *db, const char *store, const char *heir)
{
	return db_run(db,
		      "DELETE FROM _cell_tables WHERE store NOT IN " OWN_STORES " OR "
		      "name COLLATE NOCASE NOT IN (SELECT name FROM sqlite_schema)",
		      DB_ARGS(db_text(store), db_text(heir)), NULL);
}

int catalog_remember(struct db *db, const struct driver_record *record)
{
	const struct db_args args =
		DB_ARGS(db_text(record->store), db_text(LAYOUT_NAME(record)),
			db_int((int64_t)record->version),
			db_blob(record->body.at, record->body.len),
			db_int(record->expiry_waits ? EXPIRY_WAITS : record->is_adopted));

	return db_run(db,
		      "INSERT OR IGNORE INTO _cell_tables VALUES (NULL, ?1, ?2, ?3, ?4, 1, ?5)",
		      args, NULL)
		       ?: db_run(db,
				 "UPDATE _cell_tables SET is_current = (version = ?3), is_adopted = ?5 WHERE name = ?2",
				 args, NULL);
}

int catalog_expiry_start(struct db *db, const struct driver_view *view)
{
	return db_run(db, "UPDATE _cell_tables SET is_adopted = 1 WHERE version = ?1",
		      DB_ARGS(db_int((int64_t)view->schema->version)), NULL);
}

int catalog_rename(struct db *db, const char *from, const char *to)
{
	const struct db_args args = DB_ARGS(db_text(from), db_text(to));

	return db_run(db, "UPDATE _cell_tables SET name = ?2 WHERE name = ?1", args, NULL)
		?: db_run(db, "UPDATE OR REPLACE _cell_serials SET name = ?2 WHERE name = ?1", args, NULL)
		?: db_run(db, "UPDATE _cell_changes SET name = ?2, "
			  "former_name = coalesce(former_name, name) WHERE name = ?1", args, NULL);
}

/* A change stays sealed under the store and the name that its table had then. */
int catalog_move(struct db *db, const char *name, const char *from, const char *to)
{
	return db_run(db, "UPDATE _cell_tables SET store = ?2 WHERE name = ?1",
		      DB_ARGS(db_text(name), db_text(to)), NULL)
		       ?: db_run(db,
				 "UPDATE _cell_changes SET former_name = ?2 || '/' || coalesce(former_name, name) "
				 "WHERE name = ?1 AND instr(coalesce(former_name, name), '/') = 0",
				 DB_ARGS(db_text(name), db_text(from)), NULL);
}

int catalog_forget(struct db *db, const char *name)
{
	const struct db_args args = DB_ARGS(db_text(name));

	return db_run(db, "DELETE FROM _cell_tables WHERE name = ?1", args, NULL)
		?: db_run(db, "DELETE FROM _cell_serials WHERE name = ?1", args, NULL)
		?: db_run(db, "DELETE FROM _cell_changes WHERE name = ?1", args, NULL);
}
