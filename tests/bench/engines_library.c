/*
 * engines_library lmdb|sqlite|mongo PLACE THREADS ROWS MS
 *
 * The puts of kv_load, straight through a library that blocks. Each thread commits ROWS rows
 * at a time, durably. PLACE is a file, or MongoDB's URI. Prints a result line.
 */
#include "bench.h"

#include <inttypes.h>
#include <lmdb.h>
#include <mongoc/mongoc.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <sys/random.h>
#include <unistd.h>

#define KEYS        1000
#define THREADS_MAX 100
#define WARM_UP_MS  300

struct row {
	char name[16];
	struct {
		int64_t serial;
		uint8_t value[256];
	} data;
};

static struct row pattern;
static _Atomic int64_t n_begun, n_done;
static atomic_bool is_over;
static int n_rows;

static struct row row_next(void)
{
	struct row row = pattern;

	row.data.serial = n_begun++;
	(void)snprintf(row.name, sizeof row.name, "bench/%08" PRId64, row.data.serial % KEYS);
	return row;
}

/* ---- LMDB: writers wait at its own lock ---- */

static MDB_env *env;

static void lmdb_must(int r)
{
	if (r)
		bench_die("lmdb: %s", mdb_strerror(r));
}

static void lmdb_open(const char *path)
{
	lmdb_must(mdb_env_create(&env));
	lmdb_must(mdb_env_set_mapsize(env, 1 << 30));
	lmdb_must(mdb_env_open(env, path, MDB_NOSUBDIR, 0600));
}

static void lmdb_commit(void)
{
	MDB_txn *txn;
	MDB_dbi dbi;

	lmdb_must(mdb_txn_begin(env, NULL, 0, &txn));
	lmdb_must(mdb_dbi_open(txn, NULL, 0, &dbi));
	for (int i = 0; i < n_rows; i++) {
		struct row row = row_next();

		lmdb_must(mdb_put(txn, dbi, &(MDB_val){ strlen(row.name), row.name },
				  &(MDB_val){ sizeof row.data, &row.data }, 0));
	}
	lmdb_must(mdb_txn_commit(txn));
}

/* ---- SQLite: one connection behind a mutex, since several would sleep while it is busy ----
 */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static sqlite3_stmt *put;
static sqlite3 *db;

static void sqlite_must(int r)
{
	if (r != SQLITE_OK && r != SQLITE_DONE)
		bench_die("sqlite: %s", sqlite3_errmsg(db));
}

static void sqlite_run(const char *text)
{
	sqlite_must(sqlite3_exec(db, text, NULL, NULL, NULL));
}

static void sqlite_open(const char *path)
{
	sqlite_must(sqlite3_open(path, &db));
	sqlite_run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
		   "CREATE TABLE pair (name TEXT PRIMARY KEY, serial INTEGER, value BLOB)");
	sqlite_must(sqlite3_prepare_v2(db,
				       "INSERT INTO pair VALUES (?1, ?2, ?3) "
				       "ON CONFLICT DO UPDATE SET serial = ?2, value = ?3",
				       -1, &put, NULL));
}

static void sqlite_commit(void)
{
	(void)pthread_mutex_lock(&mutex);
	if (n_rows > 1)
		sqlite_run("BEGIN");
	for (int i = 0; i < n_rows; i++) {
		const struct row row = row_next();

		sqlite_must(sqlite3_bind_text(put, 1, row.name, -1, SQLITE_STATIC));
		sqlite_must(sqlite3_bind_int64(put, 2, row.data.serial));
		sqlite_must(sqlite3_bind_blob(put, 3, row.data.value, sizeof row.data.value,
					      SQLITE_STATIC));
		sqlite_must(sqlite3_step(put));
		sqlite_must(sqlite3_reset(put));
	}
	if (n_rows > 1)
		sqlite_run("COMMIT");
	(void)pthread_mutex_unlock(&mutex);
}

/* ---- MongoDB: a connection for each thread, one row, and no transaction ---- */

static mongoc_client_pool_t *pool;
static bson_t *options;

static void mongo_open(const char *text)
{
	mongoc_uri_t *uri;
	bson_error_t error;

	if (n_rows > 1)
		bench_die("mongo: only one row at a time");
	mongoc_init();
	uri = mongoc_uri_new_with_error(text, &error);
	if (!uri)
		bench_die("mongo: %s", error.message);
	pool = mongoc_client_pool_new(uri);
	options = BCON_NEW("upsert", BCON_BOOL(true), "writeConcern", "{", "w", "majority",
			   "j", BCON_BOOL(true), "}");
	mongoc_uri_destroy(uri);
}

static void mongo_commit(void)
{
	static _Thread_local mongoc_collection_t *pairs;
	const struct row row = row_next();
	bson_t *key = BCON_NEW("_id", BCON_UTF8(row.name));
	bson_t *rest = BCON_NEW("serial", BCON_INT64(row.data.serial), "value",
				BCON_BIN(BSON_SUBTYPE_BINARY, row.data.value,
					 sizeof row.data.value));
	bson_error_t error;

	if (!pairs)
		pairs = mongoc_client_get_collection(mongoc_client_pool_pop(pool), "bench",
						     "pair");
	if (!mongoc_collection_replace_one(pairs, key, rest, options, NULL, &error))
		bench_die("mongo: %s", error.message);
	bson_destroy(key);
	bson_destroy(rest);
}

/* ---- the load ---- */

static const struct library {
	const char *name;
	void (*open)(const char *place);
	void (*commit)(void);
} libraries[] = {
	{ "lmdb", lmdb_open, lmdb_commit },
	{ "sqlite", sqlite_open, sqlite_commit },
	{ "mongo", mongo_open, mongo_commit },
};

static const struct library *library;

static void *thread_run(void *)
{
	while (!is_over) {
		library->commit();
		n_done += n_rows;
	}
	return NULL;
}

/* It begins when all keys exist. */
static double rate_measure(int ms)
{
	uint64_t began_ns;
	int64_t before;

	do
		(void)usleep(WARM_UP_MS * 1000);
	while (n_done < KEYS);
	began_ns = bench_now_ns();
	before = n_done;
	(void)usleep((useconds_t)ms * 1000);
	return (double)(n_done - before) * 1e9 / (double)(bench_now_ns() - began_ns);
}

int main(int argc, char **argv)
{
	const int n_threads = argc == 6 ? atoi(argv[3]) : 0;
	pthread_t threads[THREADS_MAX];

	for (size_t i = 0; n_threads > 0 && i < sizeof libraries / sizeof *libraries; i++)
		if (strcmp(argv[1], libraries[i].name) == 0)
			library = &libraries[i];
	if (!library || n_threads > THREADS_MAX || (n_rows = atoi(argv[4])) < 1)
		bench_die("usage: engines_library lmdb|sqlite|mongo PLACE THREADS ROWS MS");
	if (getrandom(pattern.data.value, sizeof pattern.data.value, 0) < 0)
		bench_die("no random bytes");
	library->open(argv[2]);
	for (int i = 0; i < n_threads; i++)
		if (pthread_create(&threads[i], NULL, thread_run, NULL))
			bench_die("cannot start a thread");
	bench_result(library->name, "per_s", rate_measure(atoi(argv[5])));
	is_over = true;
	for (int i = 0; i < n_threads; i++)
		(void)pthread_join(threads[i], NULL);
	return 0;
}
