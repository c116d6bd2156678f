/* New columns and indexes of large tables: slices, the writes between them, and their
 * migration. */
#include "base.h"

#include "celldb/engine/drop.h"
#include "celldb/storage/entries.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <stdio.h>

#define ROWS     (BACKFILL_MIN_ROWS + 250)
#define N_SLICES (ROWS / BACKFILL_SLICE_ROWS + 1)

static struct base base;

struct declared {
	struct table_column columns[4];
	struct table_index key, index;
	struct table_table table;
};

static const uint32_t id_alone[] = { 1 }, owner_alone[] = { 2 }, note_alone[] = { 4 };
static const uint32_t note_and_owner[] = { 4, 2 };
static struct declared now, next;
static struct alter_report report;

static void declare(struct declared *d)
{
	*d = (struct declared){
		.columns = { { .number = 1, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64 },
			     { .number = 2, .name = "owner", .type = TABLE_COLUMN_TYPE_TEXT },
			     { .number = 3,
			       .name = "coins",
			       .type = TABLE_COLUMN_TYPE_INT32 },
			     { .number = 4,
			       .name = "note",
			       .type = TABLE_COLUMN_TYPE_TEXT,
			       .nullable = true } },
		.key = { .n_columns = 1, .columns = id_alone },
		.index = { .name = "owner", .n_columns = 1, .columns = owner_alone },
	};
	d->table = (struct table_table){ .store = "bank",
					 .name = "account",
					 .n_columns = 3,
					 .columns = d->columns,
					 .key = &d->key,
					 .indexes = &d->index };
}

/* ---- rows ---- */

static struct base_write put_of(unsigned id, unsigned owner)
{
	/* Some entries are too long for a key of the store. */
	const int width = owner % 100 == 7 ? 600 : 1;

	return (struct base_write){
		.declaration = &now.table,
		.kind = TABLE_WRITE_KIND_PUT,
		.row = base_row(&base, &now.table, "id",
				cell_arena_printf(&base.arena, "%u", id), "owner",
				cell_arena_printf(&base.arena, "\"%0*u\"", width, owner),
				"coins", "1", NULL),
	};
}

static struct base_write delete_of(unsigned id)
{
	struct base_write write = put_of(id, 0);

	write.kind = TABLE_WRITE_KIND_DELETE;
	return write;
}

/* Rows from FIRST to LAST, each with its id as its owner. */
static void rows_put(unsigned first, unsigned last)
{
	struct base_write writes[250];

	while (first <= last) {
		size_t n = 0;

		for (; first <= last && n < COUNT(writes); first++)
			writes[n++] = put_of(first, first);
		BASE_OK(&base, base_commit(&base, writes, n));
	}
}

static void setup(void)
{
	base_init(&base);
	declare(&now);
	declare(&next);
	next.table.n_indexes = 1;
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	rows_put(1, ROWS);
}

static void teardown(void)
{
	base_deinit(&base);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 120);

/* ---- backfills ---- */

static int migrate(void)
{
	return base_alter(&base, &next.table, false, &report);
}

static void start(void)
{
	ck_assert_int_eq(migrate(), CELL_ABORTED);
	ck_assert_uint_ne(report.missing.table, 0);
	base_begin(&base);
	BASE_OK(&base, backfill_start(base.engine, &report.missing, &base.arena, &base.err));
	base_end(&base);
}

static void on_change(void *n, struct cell_store_bytes, const struct cell_store_bytes *)
{
	++*(unsigned *)n;
}

/* False if nothing was due. */
static bool step(void)
{
	unsigned n_changes = 0;
	bool is_idle;

	base_begin(&base);
	cell_store_on_change(base.stored.store, on_change, &n_changes);
	BASE_OK(&base, backfill_step(base.engine, &is_idle, &base.arena, &base.err));
	cell_store_on_change(base.stored.store, NULL, NULL);
	base_end(&base);
	ck_assert_uint_le(n_changes, BACKFILL_SLICE_ROWS + 2);
	return !is_idle;
}

static unsigned finish(void)
{
	unsigned n = 0;

	while (step())
		n++;
	return n;
}

static const struct catalog_table *account(void)
{
	return catalog_by_name(base.engine->view.catalog, false, "bank", "account");
}

static void row_check(struct cell_store_bytes place, struct cell_store_bytes value)
{
	const struct cell_store_bytes key = { (const uint8_t *)place.at + LAYOUT_ROWS_SIZE,
					      place.len - LAYOUT_ROWS_SIZE };
	struct value *values = rows_values(account(), &base.arena);
	struct cell_store_bytes holder;
	struct layout_key entry;
	struct rows_row row;

	BASE_OK(&base, rows_split(value, &row, &base.err));
	BASE_OK(&base, rows_decode(&base.engine->view, account(), key, row.bytes, values,
				   &base.arena, &base.err));
	BASE_OK(&base, rows_index_key(account(), 1, values, key, &entry, &base.err));
	ck_assert_int_eq(cell_store_get(&base.engine->txn, layout_bytes(&entry), &holder,
					&base.err),
			 0);
	ck_assert(holder.len == key.len && memcmp(holder.at, key.at, key.len) == 0);
}

/* The store has one entry for each row, the right one, and no trace of a backfill. */
static void index_check(void)
{
	struct layout_key begin;
	struct entries all = { .txn = &base.engine->txn, .begin = &begin };
	int r = 0;

	ck_assert_uint_eq(base_entries(&base, 'I'), base_entries(&base, 'R'));
	ck_assert_uint_eq(base_entries(&base, 'B'), 0);
	base_begin(&base);
	ck_assert_int_eq(base.engine->backfills, ENGINE_BACKFILLS_NONE);
	layout_rows(&begin, account()->id);
	while (entries_step(&all, &r, &base.err))
		row_check(all.key, all.value);
	BASE_OK(&base, r);
	engine_abort(base.engine);
}

static void is_as_it_was(void)
{
	ck_assert_uint_eq(base_entries(&base, 'I'), 0);
	ck_assert_uint_eq(account()->n_indexes, 1);
}

TEST(a_small_table_is_one_transaction)
{
	for (unsigned id = ROWS; id >= BACKFILL_MIN_ROWS; id -= 2)
		BASE_OK(&base, BASE_COMMIT(&base, delete_of(id), delete_of(id - 1)));
	BASE_OK(&base, migrate());
	index_check();
}

TEST(slices_and_the_migration_write_little_each)
{
	unsigned n_changes = 0;

	start();
	ck_assert_uint_le(finish(), 2 * N_SLICES);
	ck_assert_uint_eq(account()->n_indexes, 1);
	ck_assert(base.engine->durable.has_hashes);
	cell_store_on_change(base.stored.store, on_change, &n_changes);
	BASE_OK(&base, migrate());
	cell_store_on_change(base.stored.store, NULL, NULL);
	ck_assert_uint_lt(n_changes, 20);
	index_check();
}

/* Rows before and behind the slices come, go, change and swap their owners. */
static void slices_among_writes(void)
{
	start();
	for (unsigned i = 0; i < N_SLICES + 2; i++) {
		const unsigned low = 1 + 10 * i, high = ROWS - 10 * i,
			       fresh = 10000 + 100 * i;

		(void)step();
		base_reopen(&base);
		BASE_OK(&base, BASE_COMMIT(&base, put_of(low, high), put_of(high, low)));
		BASE_OK(&base,
			BASE_COMMIT(&base, delete_of(low + 1), delete_of(high - 1),
				    put_of(low + 2, fresh + 7), put_of(high - 2, fresh),
				    put_of(low + 3, low + 3)));
		BASE_OK(&base, BASE_COMMIT(&base, put_of(low + 1, high - 1),
					   put_of(fresh, low + 1)));
	}
}

static void fill_among_writes(void)
{
	slices_among_writes();
	BASE_OK(&base, migrate());
	index_check();
}

TEST(writes_and_restarts_keep_a_plain_index_right)
{
	fill_among_writes();
}

TEST(writes_and_restarts_keep_a_unique_index_right)
{
	next.index.unique = true;
	fill_among_writes();
	ck_assert_int_eq(BASE_COMMIT(&base, put_of(999999, 2000)), CELL_ALREADY_EXISTS);
}

struct order {
	struct layout_key last;
	unsigned n_descents;
};

static void on_entry(void *userdata, struct cell_store_bytes key,
		     const struct cell_store_bytes *)
{
	struct order *order = userdata;
	const size_t len = key.len < order->last.len ? key.len : order->last.len;

	if (*(const char *)key.at != 'I')
		return;
	order->n_descents += memcmp(key.at, order->last.bytes, len) < 0;
	order->last.len = 0;
	ck_assert(layout_append(&order->last, key.at, key.len));
}

/* The rows are read by their ids, and their owners are in no order. */
TEST(entries_are_written_in_a_few_sorted_runs)
{
	struct order order = { .n_descents = 0 };
	bool is_idle = false;

	for (unsigned id = 1; id <= ROWS; id += 2)
		BASE_OK(&base, BASE_COMMIT(&base, put_of(id, id * 7919 % 10007),
					   put_of(id + 1, 20000 - id)));
	start();
	cell_store_on_change(base.stored.store, on_entry, &order);
	while (!is_idle) {
		base_begin(&base);
		BASE_OK(&base, backfill_step(base.engine, &is_idle, &base.arena, &base.err));
		base_end(&base);
	}
	cell_store_on_change(base.stored.store, NULL, NULL);
	ck_assert_uint_le(order.n_descents, 3);
	BASE_OK(&base, migrate());
	index_check();
}

TEST(rows_may_change_or_go_after_their_run_has_read_them)
{
	next.index.unique = true;
	start();
	for (unsigned i = 0; step(); i++)
		for (unsigned id = 1 + 3 * i; id < ROWS - 2; id += 250)
			BASE_OK(&base,
				BASE_COMMIT(&base, delete_of(id), put_of(id + 1, id + 2),
					    put_of(id + 2, id + 1)));
	BASE_OK(&base, migrate());
	index_check();
}

TEST(a_slice_that_is_not_committed_loses_no_entry)
{
	bool is_idle;

	start();
	for (unsigned i = 1; step(); i++) {
		if (i % 4)
			continue;
		base_begin(&base);
		BASE_OK(&base, backfill_step(base.engine, &is_idle, &base.arena, &base.err));
		engine_abort(base.engine);
	}
	BASE_OK(&base, migrate());
	index_check();
}

TEST(an_index_may_descend_and_have_a_new_nullable_column)
{
	next.table.n_columns = 4;
	next.index = (struct table_index){ .name = "by_note:+-",
					   .n_columns = 2,
					   .columns = note_and_owner };
	fill_among_writes();
	ck_assert_uint_eq(account()->indexes[1].key.descending, 2);
}

TEST(duplicates_are_named_and_the_entries_go)
{
	next.index.unique = true;
	BASE_OK(&base, BASE_COMMIT(&base, put_of(4000, 3)));
	start();
	(void)finish();
	is_as_it_was();
	ck_assert_int_eq(migrate(), CELL_FAILED_PRECONDITION);
	ck_assert_has(report.refusals->text,
		      "the same owner; see the rows (id 3) and (id 4000)");

	BASE_OK(&base, BASE_COMMIT(&base, put_of(4000, 4000)));
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	base.now_us += (int64_t)BACKFILL_KEEP_US + 1;
	(void)finish();
	index_check();
}

TEST(a_refusal_shows_no_secret_key)
{
	next.index.unique = true;
	next.columns[0].secret = true;
	BASE_OK(&base, BASE_COMMIT(&base, put_of(4000, 3)));
	start();
	(void)finish();
	ck_assert_int_eq(migrate(), CELL_FAILED_PRECONDITION);
	ck_assert_str_eq(report.refusals->text, "at least 2 rows have the same owner");
}

TEST(a_duplicate_after_the_last_slice_is_written_and_refuses_the_migration)
{
	next.index.unique = true;
	start();
	(void)finish();
	BASE_OK(&base, BASE_COMMIT(&base, put_of(9000, 5)));
	ck_assert_int_eq(migrate(), CELL_FAILED_PRECONDITION);
	ck_assert_has(report.refusals->text, "(id 5) and (id 9000)");
	(void)finish();
	is_as_it_was();
}

TEST(an_unread_duplicate_goes_without_the_entry_of_the_other_row)
{
	next.index.unique = true;
	BASE_OK(&base, BASE_COMMIT(&base, put_of(4000, 3)));
	start();
	ck_assert(step());
	BASE_OK(&base, BASE_COMMIT(&base, delete_of(4000)));
	(void)finish();
	BASE_OK(&base, migrate());
	index_check();
}

TEST(a_write_of_an_earlier_release_makes_a_backfill_begin_again)
{
	const struct base_write write = put_of(1, 9000);

	start();
	(void)finish();
	base_begin(&base);
	base.engine->backfills = ENGINE_BACKFILLS_NONE;
	BASE_OK(&base, base_commit_id(&base, ++base.next_id, &write, 1, NULL));
	base_end(&base);
	base_reopen(&base);
	/* A write of this release must not renew the stamp. */
	BASE_OK(&base, BASE_COMMIT(&base, put_of(2, 9001)));
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	index_check();
}

TEST(a_migration_that_rewrites_rows_ends_a_backfill)
{
	next.table.n_columns = 4;
	next.index.n_columns = 2;
	next.index.columns = note_and_owner;
	start();
	(void)finish();
	now.table.n_columns = 4;
	now.columns[3].fallback = next.columns[3].fallback = "\"none\"";
	now.columns[2].encrypted = next.columns[2].encrypted = true;
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	index_check();
}

TEST(a_backfill_that_nobody_takes_over_is_removed)
{
	start();
	(void)finish();
	base.now_us += (int64_t)BACKFILL_KEEP_US + 1;
	ck_assert_uint_gt(finish(), N_SLICES);
	is_as_it_was();
	ck_assert_uint_eq(base_entries(&base, 'B'), 0);
}

TEST(a_dropped_index_goes_in_slices)
{
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	next.table.n_indexes = 0;
	next.table.n_columns = 4;
	BASE_OK(&base, migrate());
	ck_assert_uint_eq(finish(), N_SLICES);
	is_as_it_was();
}

TEST(a_check_waits_only_for_a_unique_index)
{
	BASE_OK(&base, base_alter(&base, &next.table, true, NULL));
	next.index.unique = true;
	ck_assert_int_eq(base_alter(&base, &next.table, true, NULL), CELL_ABORTED);
}

TEST(a_dropped_table_takes_its_backfill_along)
{
	const struct celldb_drop_request in = { .store = "bank", .name = "account" };

	start();
	ck_assert(step());
	base_begin(&base);
	BASE_OK(&base, drop_table(base.engine, &in, &(uint64_t){ 0 }, &base.err));
	base_end(&base);
	ck_assert_uint_eq(base_entries(&base, 'I') + base_entries(&base, 'B'), 0);
	ck_assert_uint_eq(base_entries(&base, 'C'), 1); /* the head */
}

/* ---- columns ---- */

static const char *row_text(const char *id)
{
	return base_get(&base, &now.table, base_row(&base, &now.table, "id", id, NULL));
}

/* The rows whose stored bytes have the field of `note`, declared or not. */
static unsigned notes_count(void)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct layout_key begin;
	struct entries all = { .txn = &base.engine->txn, .begin = &begin };
	struct table_table table = { .store = "bank",
				     .name = "account",
				     .n_columns = 4,
				     .columns = next.columns,
				     .key = &next.key };
	const struct cell_bytes body = message_encode(&base.arena, &table_table_type, &table);
	unsigned n = 0;
	int r = 0;

	BASE_OK(&base, schema_new(&schema, body.at, body.len, &base.err));
	base_begin(&base);
	layout_rows(&begin, account()->id);
	while (entries_step(&all, &r, &base.err)) {
		struct value values[4];

		r = row_decode(schema, (const uint8_t *)all.value.at + RECORD_ROW_HEAD,
			       all.value.len - RECORD_ROW_HEAD, values, &base.arena,
			       &base.err);
		n += values[3].kind != VALUE_NULL;
	}
	BASE_OK(&base, r);
	engine_abort(base.engine);
	return n;
}

static void note_add(void)
{
	next.table.n_columns = 4;
	next.columns[3].nullable = false;
	next.index =
		(struct table_index){ .name = "note", .n_columns = 1, .columns = note_alone };
}

static void migrate_by_few_changes(void)
{
	unsigned n_changes = 0;

	cell_store_on_change(base.stored.store, on_change, &n_changes);
	BASE_OK(&base, migrate());
	cell_store_on_change(base.stored.store, NULL, NULL);
	ck_assert_uint_lt(n_changes, 20);
}

/* Each row has a note and its entry, though rows change during and after both backfills. */
static void note_fill(void)
{
	slices_among_writes();
	start();
	for (unsigned i = 0; i < 2 * N_SLICES + 2; i++) {
		(void)step();
		BASE_OK(&base, BASE_COMMIT(&base, put_of(300 + i, 1), put_of(4900 + i, 2),
					   delete_of(400 + i), put_of(20000 + i, 3)));
	}
	ck_assert_str_eq(row_text("300"), "300 \"1\" 1");
	migrate_by_few_changes();
	ck_assert_uint_eq(notes_count(), base_entries(&base, 'R'));
	ck_assert_uint_eq(base_entries(&base, 'W'), 0);
	index_check();
}

TEST(a_column_with_a_default_is_filled_in_slices)
{
	note_add();
	next.columns[3].fallback = "\"none\"";
	note_fill();
	ck_assert_str_eq(row_text("2000"), "2000 \"2000\" 1 \"none\"");
}

TEST(a_computed_column_follows_the_writes)
{
	note_add();
	next.columns[3].type = TABLE_COLUMN_TYPE_INT64;
	next.columns[3].computed = "length(owner)";
	note_fill();
	ck_assert_str_eq(row_text("300"), "300 \"1\" 1 1");
	ck_assert_str_eq(row_text("2000"), "2000 \"2000\" 1 4");
}

static void random_fill(uint8_t out[static 16])
{
	randombytes_buf(out, 16);
}

TEST(a_unique_uuid_is_filled_in_slices_and_needs_no_check)
{
	note_add();
	next.index.unique = true;
	next.columns[3] = (struct table_column){ .number = 4,
						 .name = "note",
						 .type = TABLE_COLUMN_TYPE_BYTES,
						 .length = 16,
						 .fixed = true,
						 .fallback = "uuid()" };
	base.engine->options.fill_random = random_fill;
	BASE_OK(&base, base_alter(&base, &next.table, true, NULL));
	for (unsigned i = 0; i < 2; i++) {
		start();
		while (step())
			BASE_OK(&base, BASE_COMMIT(&base, put_of(1, 1), put_of(ROWS, 1)));
	}
	migrate_by_few_changes();
	index_check();
}

TEST(equal_values_of_a_new_unique_column_are_named)
{
	note_add();
	next.index.unique = true;
	next.columns[3].fallback = "\"none\"";
	for (unsigned i = 0; i < 2; i++) {
		start();
		(void)finish();
	}
	ck_assert_int_eq(migrate(), CELL_FAILED_PRECONDITION);
	ck_assert_has(report.refusals->text, "the same note; see the rows (id 1) and (id 2)");
}

TEST(a_row_that_breaks_a_new_check_is_named_and_the_values_go)
{
	next.table.n_indexes = 0;
	next.table.n_columns = 4;
	next.columns[3].fallback = "\"none\"";
	next.table.n_checks = 1;
	next.table.checks = &(struct table_check){ .text = "id < 9000" };
	start();
	(void)finish();
	BASE_OK(&base, BASE_COMMIT(&base, put_of(9000, 1)));
	ck_assert_int_eq(migrate(), CELL_FAILED_PRECONDITION);
	ck_assert_has(report.refusals->text, "id < 9000 does not hold");
	ck_assert_has(report.refusals->text, "see the row (id 9000)");
	(void)finish();
	ck_assert_uint_eq(notes_count(), 0);

	BASE_OK(&base, BASE_COMMIT(&base, delete_of(9000)));
	start();
	(void)finish();
	migrate_by_few_changes();
}

static void notes_prepare(void)
{
	next.table.n_indexes = 0;
	next.table.n_columns = 4;
	next.columns[3].fallback = "\"none\"";
	start();
	(void)finish();
}

TEST(another_column_of_that_number_gets_none_of_the_values)
{
	notes_prepare();
	next.columns[3].fallback = "";
	start();
	(void)finish();
	migrate_by_few_changes();
	ck_assert_uint_eq(notes_count(), 0);
}

TEST(nor_does_it_get_them_in_a_table_that_has_become_small)
{
	notes_prepare();
	for (unsigned id = ROWS; id >= BACKFILL_MIN_ROWS; id -= 2)
		BASE_OK(&base, BASE_COMMIT(&base, delete_of(id), delete_of(id - 1)));
	next.columns[3].fallback = "";
	BASE_OK(&base, migrate());
	ck_assert_uint_eq(notes_count(), 0);
}

TEST(a_write_of_an_earlier_release_makes_a_column_begin_again)
{
	const struct base_write write = put_of(1, 9000);
	struct layout_key stamp;

	notes_prepare();
	base_begin(&base);
	base.engine->backfills = ENGINE_BACKFILLS_NONE;
	BASE_OK(&base, base_commit_id(&base, ++base.next_id, &write, 1, NULL));
	layout_backfill_stamp(&stamp);
	BASE_OK(&base, cell_store_delete(&base.engine->txn, layout_bytes(&stamp), &base.err));
	base_end(&base);
	base_reopen(&base);
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	ck_assert_uint_eq(notes_count(), ROWS);
}

TEST(a_key_rotation_makes_a_column_begin_again)
{
	now.columns[1].encrypted = next.columns[1].encrypted = true;
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	notes_prepare();
	base_begin(&base);
	BASE_OK(&base, engine_reseal(base.engine, &(uint64_t){ 0 }, &base.err));
	base_end(&base);
	start();
	(void)finish();
	BASE_OK(&base, migrate());
	ck_assert_str_eq(row_text("2000"), "2000 \"2000\" 1 \"none\"");
}

TEST(a_dropped_column_goes_in_slices)
{
	notes_prepare();
	BASE_OK(&base, migrate());
	next.table.n_columns = 3;
	next.table.n_dropped = 1;
	next.table.dropped = (const char *[]){ "note" };
	migrate_by_few_changes();
	ck_assert_uint_eq(finish(), N_SLICES);
	ck_assert_uint_eq(notes_count(), 0);
	ck_assert_uint_eq(base_entries(&base, 'W'), 0);
}

/* ---- stored forms ---- */

TEST(a_stored_backfill_keeps_its_meaning)
{
	struct backfills all;

	base_begin(&base);
	base_format_put(&base, "db-backfill-1");
	base.engine->backfills = ENGINE_BACKFILLS_STALE;
	base.engine->durable.version = 7;
	base.engine->durable.generation = 3;
	BASE_OK(&base, backfill_stamp_read(base.engine, &base.err));
	ck_assert_int_eq(base.engine->backfills, ENGINE_BACKFILLS_CURRENT);
	BASE_OK(&base, backfills_read(&base.engine->txn, 1, &base.arena, &all, &base.err));
	ck_assert_uint_eq(all.n, 2);
	ck_assert_int_eq(all.at[0].state, BACKFILL_FAILED);
	ck_assert(all.at[0].index.is_unique && !all.at[0].from.at);
	ck_assert_mem_eq(all.at[0].duplicates[1].at, "\1\0\0\0\0\0\0\0\4", 9);
	ck_assert_int_eq(all.at[1].state, BACKFILL_FILLING);
	ck_assert_uint_eq(all.at[1].index.id, 2);
	ck_assert_uint_eq(all.at[1].index.columns[0], 2 | RECORD_DESCENDS);
	ck_assert_uint_eq(all.at[1].rows, 500);
	ck_assert_uint_eq(all.at[1].at_us, 1700000000000000);
	ck_assert_uint_eq(all.at[1].from.len, LAYOUT_ROWS_SIZE + 9);
	engine_abort(base.engine);
}

TEST(a_stored_backfill_of_rows_keeps_its_meaning)
{
	struct backfills all;

	next.table.n_indexes = 0;
	next.table.n_columns = 4;
	next.columns[3].fallback = "\"none\"";
	ck_assert_int_eq(migrate(), CELL_ABORTED);
	base_begin(&base);
	base_format_put(&base, "db-row-backfill-1");
	base.engine->backfills = ENGINE_BACKFILLS_STALE;
	base.engine->durable.version = 7;
	base.engine->durable.generation = 3;
	BASE_OK(&base, backfill_stamp_read(base.engine, &base.err));
	ck_assert_int_eq(base.engine->backfills, ENGINE_BACKFILLS_CURRENT);
	BASE_OK(&base, backfills_read(&base.engine->txn, 1, &base.arena, &all, &base.err));
	ck_assert_uint_eq(all.n, 1);
	ck_assert_int_eq(all.at[0].state, BACKFILL_FILLING);
	ck_assert_uint_eq(all.at[0].rows, 500);
	ck_assert(backfill_is_for(&all.at[0], &report.missing));
	engine_abort(base.engine);
}
