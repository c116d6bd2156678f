/* Free pages go back to the disk, and no others. Run 0 of each test has no journal. */
#include "stored.h"
#include "test.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#define ENTRIES     500
#define VALUE_BYTES 8000

static void begin(struct stored *stored, bool has_journal)
{
	stored_init(stored);
	stored->journal_bytes = has_journal ? 65536 : 0;
	stored_open(stored, 0);
	ck_assert_int_eq(stored_fill(stored, 'a', ENTRIES, VALUE_BYTES), 0);
	ck_assert_int_eq(stored_fill(stored, 'b', ENTRIES, VALUE_BYTES), 0);
}

/* Get each entry of 'a', and delete it if TXN writes. Ends TXN. */
static void visit(struct cell_store_txn *txn)
{
	for (unsigned i = 0; i < ENTRIES; i++) {
		struct cell_store_bytes value;
		char key[16];

		(void)snprintf(key, sizeof key, "a%08u", i);
		ck_assert_int_eq(cell_store_get(txn, stored_text(key), &value, NULL), 0);
		if (txn->is_write)
			ck_assert_int_eq(cell_store_delete(txn, stored_text(key), NULL), 0);
	}
	ck_assert_int_eq(cell_store_commit(txn, NULL), 0);
}

static void half_delete(struct stored *stored)
{
	struct cell_store_txn txn;

	ck_assert_int_eq(cell_store_write(stored->store, &txn, NULL), 0);
	visit(&txn);
}

static uint64_t compact(struct stored *stored)
{
	uint64_t bytes;

	ck_assert_int_eq(cell_store_compact(stored->store, &bytes, NULL), 0);
	return bytes;
}

static void end(struct stored *stored, uint64_t n_wanted)
{
	uint64_t n;

	stored_close(stored);
	stored_open(stored, 0);
	ck_assert_int_eq(cell_store_verify(stored->dir, &n, NULL), 0);
	ck_assert_uint_eq(n, n_wanted);
	stored_deinit(stored);
}

TEST(deleted_pages_go_back_once_no_reader_has_them, .times = 2)
{
	struct cell_store_stat stat;
	struct cell_store_txn reader;
	struct stored stored;

	begin(&stored, _i);
	ck_assert_int_eq(cell_store_read(stored.store, &reader, NULL), 0);
	half_delete(&stored);
	ck_assert_uint_lt(compact(&stored), ENTRIES * VALUE_BYTES / 10);
	visit(&reader);
	ck_assert_uint_gt(compact(&stored), ENTRIES * VALUE_BYTES * 9 / 10);
	ck_assert_int_eq(cell_store_stat(stored.store, &stat, NULL), 0);
	ck_assert_uint_lt(stat.free_bytes, ENTRIES * VALUE_BYTES / 10);
	end(&stored, ENTRIES);
}

static atomic_bool has_written;

static void *write_rounds(void *stored)
{
	for (int round = 0; round < 8; round++) {
		half_delete(stored);
		ck_assert_int_eq(stored_fill(stored, 'a', ENTRIES, VALUE_BYTES), 0);
	}
	has_written = true;
	return NULL;
}

TEST(a_writer_reuses_pages_meanwhile, .times = 2)
{
	struct stored stored;
	pthread_t writer;

	begin(&stored, _i);
	has_written = false;
	ck_assert_int_eq(pthread_create(&writer, NULL, write_rounds, &stored), 0);
	while (!has_written)
		(void)compact(&stored);
	ck_assert_int_eq(pthread_join(writer, NULL), 0);
	end(&stored, 2 * ENTRIES);
}
