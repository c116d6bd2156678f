/*
 * store_loop FOLDER: puts, gets and cursor steps in a store with a journal, and nothing else.
 * For counting what they cost: each kind runs KEYS times in one call of counted().
 */
#include <cell/store.h>
#include <stdio.h>
#include <stdlib.h>

#define KEYS 5000

static struct cell_store_txn txn;
static struct cell_store_cursor cursor;
static struct cell_store_cache *cache;
static struct cell_error err;
/* As long as celldb's key of a row with a number; the last two bytes differ. */
static uint8_t key_bytes[13] = "R";
static const struct cell_store_bytes key = { key_bytes, sizeof key_bytes };

static void check(int r)
{
	if (r == 0)
		return;
	fprintf(stderr, "store_loop: %s\n", r > 0 ? "a key is missing" : err.text);
	exit(1);
}

static void put(void)
{
	static const char row[50];

	check(cell_store_put(&txn, key, (struct cell_store_bytes){ row, sizeof row }, &err));
}

static void get(void)
{
	struct cell_store_bytes value;

	check(cell_store_get(&txn, key, &value, &err));
}

static void get_cached(void)
{
	struct cell_store_bytes value;

	check(cell_store_get_many(&txn, cache, &key, 1, &value, &err));
	check(value.at ? 0 : CELL_STORE_ABSENT);
}

static void step(void)
{
	struct cell_store_bytes found, value;

	check(cell_store_next(&cursor, false, &found, &value, &err));
}

static void counted(void (*once)(void))
{
	for (unsigned i = 0; i < KEYS; i++) {
		unsigned shuffled = i * 3089 % KEYS;

		key_bytes[11] = (uint8_t)(shuffled >> 8);
		key_bytes[12] = (uint8_t)shuffled;
		once();
	}
}

int main(int argc, char **argv)
{
	const struct cell_store_options options = { .max_bytes = 256 << 20,
						    .journal_bytes = 1 << 20 };
	/* Through this pointer it is not inlined, and callgrind finds it by its name. */
	typeof(counted) *volatile run = counted;
	struct cell_store *store;

	if (argc != 2) {
		fprintf(stderr, "usage: store_loop FOLDER\n");
		return 2;
	}
	check(cell_store_open(&store, argv[1], &options, &err));
	check(cell_store_write(store, &txn, &err));
	run(put);
	run(get);
	check(cell_store_commit(&txn, &err));
	check(cell_store_settle(store, &err));
	check(cell_store_read(store, &txn, &err));
	run(get);
	check(cell_store_cursor_open(&txn, &cursor, &err));
	run(step);
	cell_store_cursor_close(&cursor);
	check(cell_store_cache_new(&cache, 1 << 20, &err));
	run(get_cached);
	run(get_cached);
	cell_store_cache_free(cache);
	cell_store_abort(&txn);
	check(cell_store_write(store, &txn, &err));
	run(put);
	run(put);
	cell_store_abort(&txn);
	cell_store_close(store);
	return 0;
}
