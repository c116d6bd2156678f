/* The log's records, as they lie on the disk. */
#include "txn/store.h"

#include <cell/store.h>
#include <string.h>

#include "scratch.h"
#include "test.h"

TEST_DEFAULTS(.before = scratch_setup, .after = scratch_teardown);

#define BYTES(text) ((struct cell_store_bytes){ text, sizeof text - 1 })

static int on_record(void *userdata, const struct record *record, struct cell_error *)
{
	uint64_t *leases = userdata;

	ck_assert_mem_eq(record->id, "transaction no. ", DECIDE_ID_BYTES - 1);
	ck_assert_str_eq(record->owner, "bank");
	ck_assert_str_eq(record->participants[0], record->lease ? "celldb/raft" : "celldb");
	leases[record->id[DECIDE_ID_BYTES - 1] - '0'] = record->lease;
	return 0;
}

TEST(reads_records_with_and_without_a_lease)
{
	uint64_t leases[2] = { 1, 1 };
	struct cell_store_txn txn;
	struct cell_store *kept;
	struct cell_error err;
	struct store *store;

	ck_assert_int_eq(cell_store_open(&kept, scratch, NULL, &err), 0);
	ck_assert_int_eq(cell_store_write(kept, &txn, &err), 0);
	(void)cell_store_put(&txn, BYTES("Dtransaction no.0"),
			     BYTES("\20\2\32\4bank\42\6celldb"), &err);
	(void)cell_store_put(&txn, BYTES("Dtransaction no.1\7\0\0\0\0\0\0\0"),
			     BYTES("\20\1\32\4bank\42\13celldb/raft"), &err);
	ck_assert_int_eq(cell_store_commit(&txn, &err), 0);
	cell_store_close(kept);

	ck_assert_int_eq(store_open(&store, scratch, &err), 0);
	ck_assert_int_eq(store_each(store, on_record, leases, &err), 0);
	store_close(store);
	ck_assert_uint_eq(leases[0], 0);
	ck_assert_uint_eq(leases[1], 7);
}
