/* The changes of a transaction on their way from one store to another. */
#include "celldb/raft/entry.h"
#include "celldb/raft/spool.h"
#include "celldb/storage/layout.h"
#include "stored_fixture.h"

#include <cell/cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

static struct spool spool;

static void setup(void)
{
	stored_init(&s);
	stored_open(&s, 64 << 20);
	spool_init(&spool, s.dir);
}

static void teardown(void)
{
	spool_deinit(&spool);
	stored_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 60);

static void put(const char *key, const char *value)
{
	struct cell_store_bytes bytes = stored_text(value ?: "");

	change_add(&spool, stored_text(key), value ? &bytes : NULL);
}

/* All but the last CUT bytes of the spool. Returns whether they alter the catalog, or an
 * error. */
static int apply(size_t cut)
{
	struct cell_store_txn txn;
	struct cell_bytes changes;
	bool alters = false;
	int r;

	ck_ok(spool_read(&spool, &changes, &s.err));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	changes.len -= cut;
	r = changes_apply(&txn, changes, &alters, &s.err);
	if (r == 0)
		ck_ok(cell_store_commit(&txn, &s.err));
	cell_store_abort(&txn);
	return r < 0 ? r : alters;
}

TEST(changes_are_applied_in_order_and_an_empty_value_is_no_deletion)
{
	put("a", "1");
	put("b", "2");
	put("a", NULL);
	put("never", NULL);
	put("b", "");
	ck_assert_int_eq(apply(0), false);
	ck_assert_ptr_null(stored_get(&s, "a"));
	ck_assert_str_eq(stored_get(&s, "b"), "");
}

TEST(a_changed_table_is_noticed)
{
	struct layout_key key;

	layout_table(&key, 7);
	change_add(&spool, layout_bytes(&key), NULL);
	ck_assert_int_eq(apply(0), true);
}

TEST(a_list_that_is_cut_within_a_change_is_refused)
{
	put("key", "value");
	for (size_t cut = 1; cut < CHANGE_HEAD_BYTES + strlen("keyvalue"); cut++)
		ck_assert_int_eq(apply(cut), CELL_DATA_LOSS);
}

TEST(a_large_transaction_goes_through_a_file)
{
	static char value[100000];
	char key[16];

	for (unsigned i = 0; i < 100; i++) {
		(void)snprintf(key, sizeof key, "%u", i);
		memset(value, 'a' + (int)(i % 26), sizeof value - 1);
		put(key, value);
	}
	ck_assert_uint_le(spool.room, 2 * SPOOL_MEMORY_BYTES);
	ck_assert_int_eq(apply(0), false);
	ck_assert_int_eq(*stored_get(&s, "0"), 'a');
	ck_assert_int_eq(*stored_get(&s, "99"), 'a' + 99 % 26);
}

TEST(a_spool_without_its_folder_says_so_and_works_after_a_reset)
{
	static const char large[SPOOL_MEMORY_BYTES + 1];
	struct cell_bytes bytes;

	spool.dir = "/nonexistent";
	spool_add(&spool, large, sizeof large);
	ck_assert_int_eq(spool_read(&spool, &bytes, &s.err), -ENOENT);
	ck_assert_has(s.err.text, "/nonexistent");
	spool_reset(&spool);
	put("a", "1");
	ck_assert_int_eq(apply(0), false);
}

TEST(an_entry_of_a_newer_format_names_the_way_out)
{
	uint8_t bytes[ENTRY_HEAD_BYTES + 1] = { 0 };
	struct entry entry = { .flags = ENTRY_LAST, .after = { 5, 6 }, .has_hashes = true };

	entry_head_encode(&entry, bytes);
	ck_ok(entry_decode(&entry, bytes, sizeof bytes, &s.err));
	ck_assert(entry.flags == ENTRY_LAST && entry.after.origin == 5 &&
		  entry.after.index == 6);
	ck_assert_uint_eq(entry.part.len, 1);
	ck_assert_int_eq(entry_decode(&entry, bytes, ENTRY_HEAD_BYTES - 1, &s.err),
			 CELL_DATA_LOSS);
	bytes[0] = ENTRY_FORMAT_PIECES + 1;
	ck_assert_int_eq(entry_decode(&entry, bytes, sizeof bytes, &s.err), CELL_DATA_LOSS);
	ck_assert_has(s.err.text, "upgrade this node");
}

/* Apply the next entry of FILE, which has one a line, in hex. */
static void stored_entry_apply(FILE *file)
{
	struct cell_store_txn txn;
	struct entry entry;
	uint8_t bytes[128];
	char hex[256];
	size_t len;

	ck_assert_int_eq(fscanf(file, "%255s", hex), 1);
	ck_assert_int_eq(sodium_hex2bin(bytes, sizeof bytes, hex, strlen(hex), NULL, &len,
					NULL),
			 0);
	ck_ok(entry_decode(&entry, bytes, len, &s.err));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	if (entry.has_pieces)
		ck_ok(changes_apply_pieces(&txn, s.dir, &s.err));
	ck_ok(changes_apply(&txn, entry.part, &(bool){ false }, &s.err));
	ck_ok(cell_store_commit(&txn, &s.err));
}

TEST(stored_pieces_count_from_the_entry_that_ends_them)
{
	struct cell_store_txn txn;
	char path[4096];
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/tests/formats/raft-pieces-3",
		       getenv("CELL_TOP") ?: ".");
	file = fopen(path, "r");
	ck_assert_ptr_nonnull(file);
	stored_entry_apply(file);
	ck_assert_ptr_null(stored_get(&s, "a"));
	stored_entry_apply(file);
	(void)fclose(file);
	ck_assert_str_eq(stored_get(&s, "a"), "1");
	ck_assert_str_eq(stored_get(&s, "b"), "3");
	ck_assert_ptr_null(stored_get(&s, "old"));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_assert_int_eq(changes_apply_pieces(&txn, s.dir, &s.err), CELL_DATA_LOSS);
	cell_store_abort(&txn);
}
