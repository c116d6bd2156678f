#include "origin.h"

#include <cell/internal/fnv.h>
#include <sodium.h>

/* SQLite counts milliseconds from the start of the Julian days. */
#define UNIX_EPOCH_MS INT64_C(210866760000000)

static _Thread_local struct origin *current;
static sqlite3_vfs *system_vfs, own_vfs;
/* A caller chooses its id, but must not foresee the values. */
static uint8_t secret[crypto_generichash_KEYBYTES];

void origin_advance(struct origin *origin, const struct table_write *write)
{
	if (!origin->told)
		return;
	origin->n_writes++;
	origin->row_hash = fnv64(FNV64_BASIS, write->row, write->n_row);
	origin->n_draws = 0;
}

/* An encrypted value has other bytes in each run. */
static uint64_t values_hash(const struct driver_view *view, const struct value *row)
{
	uint64_t hash = fnv32_text(view->name);

	for (size_t i = 0; row && i < view->schema->n_columns; i++) {
		if (view->columns[i].told->encrypted)
			continue;
		if (row[i].kind == VALUE_INT || row[i].kind == VALUE_UINT)
			hash = fnv64(hash, &row[i].integer, sizeof row[i].integer);
		if (row[i].kind == VALUE_TEXT || row[i].kind == VALUE_BYTES)
			hash = fnv64(hash, row[i].bytes, row[i].len);
	}
	return hash;
}

void origin_place(struct origin *origin, const struct driver_view *view,
		  const struct value *before, const struct value *after)
{
	if (!origin->told)
		return;
	origin->n_writes = values_hash(view, before);
	origin->row_hash = values_hash(view, after);
	origin->n_draws = 0;
}

void origin_set(struct origin *origin)
{
	current = origin && origin->told ? origin : NULL;
}

static void bytes_draw(void *bytes, int len)
{
	uint8_t seed[randombytes_SEEDBYTES];
	crypto_generichash_state state;
	uint64_t place[3];

	if (!current) {
		sqlite3_randomness(len, bytes);
		return;
	}
	place[0] = current->n_writes;
	place[1] = current->row_hash;
	place[2] = current->n_draws++;
	(void)crypto_generichash_init(&state, secret, sizeof secret, sizeof seed);
	(void)crypto_generichash_update(&state, (const uint8_t *)place, sizeof place);
	(void)crypto_generichash_update(&state, current->told->id, current->told->n_id);
	(void)crypto_generichash_final(&state, seed, sizeof seed);
	randombytes_buf_deterministic(bytes, (size_t)len, seed);
}

static void on_random(sqlite3_context *out, int, sqlite3_value **)
{
	int64_t number;

	bytes_draw(&number, sizeof number);
	/* abs() would fail for the lowest number. */
	sqlite3_result_int64(out, number == INT64_MIN ? 0 : number);
}

static void on_randomblob(sqlite3_context *out, int, sqlite3_value **arguments)
{
	int64_t len = sqlite3_value_int64(arguments[0]);
	void *bytes;

	if (len < 1)
		len = 1;
	if (len > sqlite3_limit(sqlite3_context_db_handle(out), SQLITE_LIMIT_LENGTH, -1)) {
		sqlite3_result_error_toobig(out);
		return;
	}
	bytes = sqlite3_malloc((int)len);
	if (!bytes) {
		sqlite3_result_error_nomem(out);
		return;
	}
	bytes_draw(bytes, (int)len);
	sqlite3_result_blob(out, bytes, (int)len, sqlite3_free);
}

static int on_time(sqlite3_vfs *, sqlite3_int64 *ret_ms)
{
	if (!current)
		return system_vfs->xCurrentTimeInt64(system_vfs, ret_ms);
	*ret_ms = UNIX_EPOCH_MS + current->told->time_us / 1000;
	return SQLITE_OK;
}

int origin_init(void)
{
	system_vfs = sqlite3_vfs_find(NULL);
	if (!system_vfs || sodium_init() < 0)
		return SQLITE_ERROR;
	randombytes_buf(secret, sizeof secret);
	own_vfs = *system_vfs;
	own_vfs.zName = "cell";
	own_vfs.xCurrentTimeInt64 = on_time;
	return sqlite3_vfs_register(&own_vfs, true);
}

int origin_install(sqlite3 *handle)
{
	const int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS;

	return sqlite3_create_function(handle, "random", 0, flags, NULL, on_random, NULL,
				       NULL)
		       ?: sqlite3_create_function(handle, "randomblob", 1, flags, NULL,
						  on_randomblob, NULL, NULL);
}
