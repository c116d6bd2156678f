/* The rules of gossip tables, one by one. tests/sim/spread_test.c mixes them. */
#include "celldb/engine/drop.h"
#include "celldb/gossip/exchange.h"
#include "spread.h"
#include "test.h"

#include <cell/internal/table/increment.h>

#include <cell/internal/path.h>

#define HOUR_US (3600ll * 1000000)

enum { ID, TOTAL, BEST, WORD, NOTE, N_COLUMNS };

static struct table_column columns[N_COLUMNS + 1];
static struct table_table item;
static struct node *nodes[3], *a, *b, *c;

static void setup(void)
{
	columns[ID] = column_of(1, "id", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[TOTAL] = column_of(2, "total", TABLE_COLUMN_TYPE_UINT32, MERGE_SUM);
	columns[BEST] = column_of(3, "best", TABLE_COLUMN_TYPE_DOUBLE, MERGE_MAX);
	columns[WORD] = column_of(4, "word", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[NOTE] = column_of(5, "note", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	item = table_of(columns, N_COLUMNS);
	for (unsigned i = 0; i < COUNT(nodes); i++) {
		nodes[i] = node_new((i + 1) * 1000);
		BASE_OK(&nodes[i]->base, base_alter(&nodes[i]->base, &item, false, NULL));
	}
	a = nodes[0], b = nodes[1], c = nodes[2];
}

static void teardown(void)
{
	for (unsigned i = 0; i < COUNT(nodes); i++)
		node_free(nodes[i]);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .before_all = nodes_before_all,
	      .after_all = nodes_after_all);

static unsigned number_of(const struct node *node)
{
	return node == a ? 0 : node == b ? 1 : 2;
}

/* The page that FROM has for NODE now. */
static struct spread_page page_for(struct node *node, struct node *from)
{
	struct spread_page page;
	struct cell_bytes bytes;

	node->sessions[number_of(from)].may_wait = false;
	(void)node_answer(from, node_ask(node, number_of(from)), &bytes);
	ck_assert_int_eq(message_decode(&node->base.arena, &spread_page_type, bytes, &page,
					NULL),
			 0);
	return page;
}

static struct taken taken;

/* NODE takes all that FROM has. Returns how many rows were sent, or the error. */
static int pull(struct node *node, struct node *from)
{
	int n = 0;

	do {
		struct spread_page page = page_for(node, from);
		int r = node_take(node, number_of(from), &page, &taken);

		if (r < 0)
			return r;
		n += (int)page.n_rows;
	} while (!node->sessions[number_of(from)].may_wait);
	return n;
}

static void meet(struct node *one, struct node *other)
{
	ck_assert_msg(pull(one, other) >= 0, "%s", one->base.err.text);
	ck_assert_msg(pull(other, one) >= 0, "%s", other->base.err.text);
	ck_assert_msg(pull(one, other) >= 0, "%s", one->base.err.text);
}

static struct cell_bytes row_of(struct node *node, const char *id, const char *total,
				const char *best, const char *word, const char *note)
{
	return base_row(&node->base, &item, "id", id, "total", total, "best", best, "word",
			word, "note", note, NULL);
}

#define PUT(node, ...)                                                                       \
	BASE_OK(&(node)->base, node_write(node, &item, TABLE_WRITE_KIND_PUT,                 \
					  row_of(node, __VA_ARGS__), 0, NULL))

static struct cell_bytes key_of(struct node *node, const char *id)
{
	return base_row(&node->base, &item, "id", id, NULL);
}

static void delete (struct node *node, const char *id)
{
	BASE_OK(&node->base,
		node_write(node, &item, TABLE_WRITE_KIND_REMOVE, key_of(node, id), 0, NULL));
}

static const char *get(struct node *node, const char *id)
{
	return base_get(&node->base, &item, key_of(node, id)) ?: "none";
}

/* The table with one more column, which the test has set. */
static struct table_table widen(struct node *node)
{
	struct table_table wider = table_of(columns, N_COLUMNS + 1);

	BASE_OK(&node->base, base_alter(&node->base, &wider, false, NULL));
	return wider;
}

static void days_pass(int64_t n)
{
	for (unsigned i = 0; i < COUNT(nodes); i++) {
		nodes[i]->base.now_us += n * (int64_t)STAMPS_DAY_US;
		node_expire(nodes[i]);
	}
}

/* ---- restores ---- */

static void restore(struct node *node)
{
	struct base *base = &node->base;
	struct restore_cursor cursor = { 0 };

	while (!cursor.is_done) {
		base_begin(base);
		BASE_OK(base, stamper_restore(&node->stamper, base->engine, &cursor,
					      &base->arena, &base->err));
		base_end(base);
	}
}

/* Node c is the backup. After 40 days, the others have forgotten the delete. */
TEST(a_restore_undoes_earlier_deletes_and_nothing_else, .times = 4)
{
	PUT(a, "1", "10", "0", "1", "0");
	PUT(a, "2", "10", "0", "1", "0");
	PUT(a, "3", "10", "0", "1", "0");
	delete (a, "3");
	meet(a, c);
	delete (a, "1");
	PUT(a, "2", "11", "0", "2", "0");
	meet(a, b);
	days_pass(_i < 2 ? 1 : 40);
	restore(c);
	if (_i % 2)
		meet(a, c);
	meet(c, b);
	meet(a, b);
	for (unsigned i = 0; i < COUNT(nodes); i++) {
		ck_assert_str_eq(get(nodes[i], "1"), "1 10 0 1 0");
		ck_assert_str_eq(get(nodes[i], "2"), "2 11 0 2 0");
		ck_assert_str_eq(get(nodes[i], "3"), "none");
	}
}

TEST(a_delete_after_a_restore_holds)
{
	PUT(a, "1", "0", "0", "0", "0");
	PUT(a, "2", "0", "0", "0", "0");
	meet(a, b);
	meet(a, c);
	c->base.now_us += HOUR_US;
	restore(c);
	/* One has seen the restore, with a slow clock. The other has not seen it. */
	meet(a, c);
	delete (a, "1");
	b->base.now_us += 2 * HOUR_US;
	delete (b, "2");
	meet(a, c);
	meet(b, c);
	ck_assert_str_eq(get(c, "1"), "none");
	ck_assert_str_eq(get(c, "2"), "none");
}

/* ---- merges ---- */

TEST(each_column_merges_by_its_rule_and_only_if_it_was_changed)
{
	PUT(a, "1", "10", "-5", "0", "0");
	meet(a, b);
	PUT(a, "1", "11", "-1.5", "7", "0");
	b->base.now_us += 1000;
	PUT(b, "1", "8", "-2", "0", "9");
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "1 9 -1.5 7 9");
	ck_assert_str_eq(get(b, "1"), "1 9 -1.5 7 9");
	PUT(b, "1", "9", "-3", "7", "9");
	ck_assert_str_eq(get(b, "1"), "1 9 -1.5 7 9");
}

TEST(a_write_beats_what_it_has_seen_from_a_clock_ahead, .times = 2)
{
	a->base.now_us += _i ? 400 * 24 * HOUR_US : HOUR_US;
	PUT(a, "1", "0", "0", "1", "0");
	meet(a, b);
	PUT(b, "1", "0", "0", "2", "0");
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "1 0 0 2 0");
	delete (b, "1");
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "none");
}

TEST(a_sum_beyond_its_type_shows_the_nearest_number_and_stays_exact)
{
	PUT(a, "1", "5", "0", "0", "0");
	meet(a, b);
	PUT(a, "1", "0", "0", "0", "0");
	PUT(b, "1", "2", "0", "0", "0");
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "1 0 0 0 0");
	PUT(a, "1", "4", "0", "0", "0");
	ck_assert_str_eq(get(a, "1"), "1 1 0 0 0");
}

TEST(a_delete_beats_writes_that_had_not_seen_it_and_an_insert_starts_afresh)
{
	PUT(a, "1", "10", "10", "1", "1");
	meet(a, b);
	meet(a, c);
	delete (a, "1");
	b->base.now_us += HOUR_US;
	PUT(b, "1", "20", "20", "2", "2");
	PUT(c, "1", "30", "30", "3", "3");
	meet(a, b);
	ck_assert_str_eq(get(b, "1"), "none");
	PUT(b, "1", "1", "1", "4", "4");
	meet(b, c);
	ck_assert_str_eq(get(c, "1"), "1 1 1 4 4");

	/* Also within one commit. */
	ck_assert_int_eq(BASE_COMMIT(&c->base,
				     { &item, TABLE_WRITE_KIND_DELETE, key_of(c, "1") },
				     { &item, TABLE_WRITE_KIND_INSERT,
				       row_of(c, "1", "2", "0", "5", "5") }),
			 0);
	PUT(b, "1", "9", "9", "9", "9");
	meet(b, c);
	ck_assert_str_eq(get(b, "1"), "1 2 0 5 5");
}

TEST(a_put_is_measured_from_the_row_that_the_call_read)
{
	uint64_t read, written;

	PUT(a, "1", "10", "0", "0", "0");
	meet(a, b);
	(void)node_read(a, 1, &read);
	for (unsigned i = 0; i < 2; i++) {
		PUT(b, "1", i ? "30" : "20", "0", "7", "0");
		meet(a, b);
	}
	BASE_OK(&a->base, node_write(a, &item, TABLE_WRITE_KIND_PUT,
				     row_of(a, "1", "11", "0", "0", "9"), read, &written));
	ck_assert_str_eq(get(a, "1"), "1 31 0 7 9");

	/* Another call here has read the same; and this call's struct is out of date. */
	for (unsigned i = 0; i < 2; i++)
		ck_assert_int_eq(node_write(a, &item, TABLE_WRITE_KIND_PUT,
					    row_of(a, "1", "12", "0", "0", "9"),
					    i ? read : written, NULL),
				 CELL_ABORTED);
}

/* The increment of the sum in row 1. */
static struct cell_bytes increment_of(struct node *node, int64_t by)
{
	struct cell_bytes key = base_row(&node->base, &item, item.columns[0].name, "1", NULL);
	uint8_t *bytes = cell_arena_alloc(&node->base.arena, TABLE_INCREMENT_HEAD + key.len);

	increment_encode((struct increment){ item.columns[1].number, by }, bytes);
	memcpy(bytes + TABLE_INCREMENT_HEAD, key.at, key.len);
	return (struct cell_bytes){ .at = bytes, .len = TABLE_INCREMENT_HEAD + key.len };
}

TEST(increments_of_all_nodes_count_once_also_if_sent_again)
{
	const struct base_write write = { &item, TABLE_WRITE_KIND_INCREMENT,
					  increment_of(b, 5) };

	PUT(a, "1", "10", "0", "0", "0");
	meet(a, b);
	for (unsigned i = 0; i < 2; i++) {
		base_begin(&b->base);
		BASE_OK(&b->base, base_commit_id(&b->base, 77, &write, 1, NULL));
		base_end(&b->base);
	}
	BASE_OK(&a->base, BASE_COMMIT(&a->base, { &item, write.kind, increment_of(a, -1) }));
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "1 14 0 0 0");
	ck_assert_str_eq(get(b, "1"), "1 14 0 0 0");
}

TEST(a_commit_that_is_sent_again_adds_once)
{
	const struct base_write write = { &item, TABLE_WRITE_KIND_PUT,
					  row_of(a, "1", "5", "0", "0", "0") };

	PUT(b, "1", "2", "0", "0", "0");
	for (unsigned i = 0; i < 2; i++) {
		base_begin(&a->base);
		BASE_OK(&a->base, base_commit_id(&a->base, 77, &write, 1, NULL));
		base_end(&a->base);
		meet(a, b);
		node_start(a, 5000 + i * 100);
	}
	ck_assert_str_eq(get(a, "1"), "1 7 0 0 0");
}

/* As db::persist does: each node's first handler stores the defaults with its change. */
TEST(nodes_that_begin_a_single_row_share_its_defaults)
{
	struct table_table state = table_of(columns + TOTAL, N_COLUMNS - TOTAL);
	const struct cell_bytes no_key = { .at = (const uint8_t *)"" };

	state.name = a->name = b->name = "state";
	state.key = NULL;
	columns[TOTAL].fallback = "100";
	for (unsigned i = 0; i < 2; i++) {
		struct base *base = &nodes[i]->base;

		BASE_OK(base, base_alter(base, &state, false, NULL));
		BASE_OK(base,
			node_write(nodes[i], &state, TABLE_WRITE_KIND_PUT,
				   base_row(base, &state, "total", "101", "best", "0", "word",
					    i ? "0" : "7", "note", i ? "9" : "0", NULL),
				   0, NULL));
	}
	meet(a, b);
	ck_assert_str_eq(base_get(&a->base, &state, no_key), "102 0 7 9");
	ck_assert_str_eq(base_get(&b->base, &state, no_key), "102 0 7 9");
}

/* ---- what is sent ---- */

TEST(a_waiting_pull_is_answered_at_once_only_for_own_writes)
{
	struct cell_bytes page;

	ck_assert_int_eq(pull(b, a), 0);
	ck_assert_int_eq(node_answer(a, node_ask(b, 0), &page), NEWS_NONE);
	PUT(c, "1", "1", "0", "0", "0");
	ck_assert_int_eq(pull(a, c), 1);
	ck_assert_int_eq(node_answer(a, node_ask(b, 0), &page), NEWS_HEARD);
	PUT(a, "2", "1", "0", "0", "0");
	ck_assert_int_eq(node_answer(a, node_ask(b, 0), &page), NEWS_NOW);
}

TEST(only_rows_that_the_other_lacks_are_sent_also_after_restarts)
{
	PUT(a, "1", "1", "0", "0", "0");
	PUT(a, "2", "1", "0", "0", "0");
	PUT(a, "3", "1", "0", "0", "0");
	ck_assert_int_eq(pull(b, a), 3);
	ck_assert_int_eq(pull(c, b), 3);
	ck_assert_int_eq(pull(c, a), 0);
	ck_assert_int_eq(pull(a, c), 0);
	node_start(a, 5000);
	node_start(b, 6000);
	PUT(a, "2", "2", "0", "0", "0");
	ck_assert_int_eq(pull(b, a), 1);
}

TEST(marks_last_30_days_and_who_missed_one_copies_anew)
{
	PUT(a, "1", "1", "0", "0", "0");
	PUT(a, "2", "1", "0", "0", "0");
	PUT(a, "3", "1", "0", "0", "0");
	meet(a, b);
	delete (a, "1");
	delete (a, "2");
	delete (a, "3");
	PUT(b, "2", "5", "0", "0", "0");
	days_pass(29);
	ck_assert_uint_eq(base_entries(&a->base, LEDGER_STATES), 3);
	days_pass(2);
	ck_assert_uint_eq(base_entries(&a->base, LEDGER_STATES), 0);
	PUT(a, "3", "7", "0", "0", "0");

	/* A migration is no write. */
	columns[N_COLUMNS] = column_of(6, "more", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[N_COLUMNS].fallback = "6";
	(void)widen(b);
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "none");
	ck_assert_str_eq(get(b, "1"), "none");
	ck_assert_str_eq(get(a, "2"), "2 5 0 0 0");
	ck_assert_str_eq(get(a, "3"), "3 7 0 0 0");
	ck_assert_str_eq(get(b, "3"), "3 7 0 0 0 6");
}

TEST(a_mark_stays_while_the_pull_that_brought_its_row_has_not_ended)
{
	struct spread_page page;

	PUT(a, "1", "1", "0", "0", "0");
	PUT(a, "2", "1", "0", "0", "0");
	exchange_page_entries = 1;
	page = page_for(b, a);
	BASE_OK(&b->base, node_take(b, 0, &page, &taken));
	delete (b, "1");
	days_pass(31);
	node_start(b, 5000);
	meet(b, a);
	ck_assert_str_eq(get(a, "1"), "none");
	days_pass(1);
	ck_assert_uint_eq(base_entries(&b->base, LEDGER_STATES), 1);
}

/* Its row 1 was restored two hours after it was written. */
TEST(a_stored_restore_undoes_a_delete)
{
	node_open_format(a, "gossip-1-restored");
	PUT(c, "1", "0", "0", "0", "0");
	c->base.now_us += HOUR_US;
	delete (c, "1");
	meet(a, c);
	ck_assert_str_eq(get(c, "1"), "1 5 0 7 0");
}

/* It has row 1 with a total of 5 from two writers, and the mark of row 2. */
TEST(a_store_of_format_1_goes_on)
{
	node_open_format(a, "gossip-1");
	PUT(c, "1", "1", "0", "0", "0");
	PUT(c, "2", "1", "0", "0", "0");
	meet(a, c);
	ck_assert_str_eq(get(c, "1"), "1 6 2.5 0 0");
	ck_assert_str_eq(get(c, "2"), "none");
}

TEST(a_dropped_table_leaves_nothing)
{
	uint64_t n;

	PUT(a, "1", "1", "0", "0", "0");
	PUT(a, "2", "1", "0", "0", "0");
	delete (a, "2");
	base_begin(&a->base);
	BASE_OK(&a->base,
		drop_table(a->base.engine,
			   &(struct celldb_drop_request){ .store = "shop", .name = "item" },
			   &n, &a->base.err));
	base_end(&a->base);
	for (const char *part = LEDGER_PARTS; *part; part++)
		ck_assert_uint_eq(base_entries(&a->base, *part), 0);
}

/* ---- declarations ---- */

TEST(random_defaults_of_a_new_column_become_equal)
{
	columns[N_COLUMNS] = column_of(6, "token", TABLE_COLUMN_TYPE_BYTES, MERGE_NEWEST);
	columns[N_COLUMNS].fallback = "uuid()";
	columns[N_COLUMNS].fixed = true;
	columns[N_COLUMNS].length = 16;
	PUT(a, "1", "1", "0", "0", "0");
	meet(a, b);
	(void)widen(a);
	(void)widen(b);
	ck_assert_str_ne(get(a, "1"), get(b, "1"));
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), get(b, "1"));
}

TEST(computed_columns_follow_a_merge)
{
	columns[N_COLUMNS] = column_of(6, "both", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[N_COLUMNS].computed = "word + note";
	(void)widen(a);
	PUT(a, "1", "0", "0", "0", "0");
	meet(a, b);
	PUT(a, "1", "0", "0", "3", "0");
	PUT(b, "1", "0", "0", "0", "4");
	meet(a, b);
	ck_assert_str_eq(get(a, "1"), "1 0 0 3 4 7");
}

TEST(a_value_that_does_not_fit_is_counted_and_kept)
{
	struct table_table wider;

	columns[N_COLUMNS] = column_of(6, "city", TABLE_COLUMN_TYPE_TEXT, MERGE_NEWEST);
	columns[N_COLUMNS].fallback = "\"?\"";
	columns[N_COLUMNS].length = 3;
	(void)widen(b);
	columns[N_COLUMNS].length = 30;
	wider = widen(a);
	BASE_OK(&a->base,
		node_write(a, &wider, TABLE_WRITE_KIND_PUT,
			   base_row(&a->base, &wider, "id", "1", "total", "0", "best", "0",
				    "word", "0", "note", "0", "city", "\"Rome\"", NULL),
			   0, NULL));
	ck_assert_int_eq(pull(b, a), 1);
	ck_assert_uint_eq(taken.n_unfit, 1);
	ck_assert_str_eq(get(b, "1"), "1 0 0 0 0 \"?\"");
	(void)widen(b);
	ck_assert_str_eq(get(b, "1"), "1 0 0 0 0 \"Rome\"");
}

TEST(a_node_reseals_an_encrypted_column_that_it_does_not_know)
{
	uint64_t n;

	columns[N_COLUMNS] = column_of(6, "pin", TABLE_COLUMN_TYPE_TEXT, MERGE_NEWEST);
	columns[N_COLUMNS].fallback = "\"1234\"";
	columns[N_COLUMNS].encrypted = true;
	PUT(a, "1", "0", "0", "0", "0");
	(void)widen(a);
	meet(a, b);
	BASE_OK(&b->base, seal_rotate(b->base.seal, &b->base.err));
	base_begin(&b->base);
	BASE_OK(&b->base, engine_reseal(b->base.engine, &n, &b->base.err));
	base_end(&b->base);
	BASE_OK(&b->base, seal_forget(b->base.seal, seal_newest(b->base.seal), &b->base.err));
	columns[N_COLUMNS].fallback = "\"\"";
	(void)widen(c);
	meet(c, b);
	ck_assert_str_eq(get(c, "1"), "1 0 0 0 0 \"1234\"");
}

TEST(columns_with_other_numbers_are_refused)
{
	columns[N_COLUMNS] = column_of(6, "age", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[N_COLUMNS].fallback = "0";
	(void)widen(a);
	columns[N_COLUMNS].name = "size";
	(void)widen(b);
	ck_assert_int_eq(pull(b, a), CELL_FAILED_PRECONDITION);
	ck_assert_has(b->base.err.text,
		      "column 6 is 'age' (newest) there, column 6 is 'size'");
}

TEST(a_row_that_could_not_be_sent_is_refused)
{
	struct value values[N_COLUMNS + 1] = { [N_COLUMNS] = { VALUE_BYTES,
							       .len = 5 << 20 } };
	struct cell_store_bytes row;
	struct table_table wider;

	columns[N_COLUMNS] = column_of(6, "photo", TABLE_COLUMN_TYPE_BYTES, MERGE_NEWEST);
	wider = widen(a);
	for (size_t i = 0; i < N_COLUMNS; i++)
		values[i].kind = value_kind_of(columns[i].type);
	values[N_COLUMNS].bytes = cell_arena_calloc(&a->base.arena, 1, values[N_COLUMNS].len);
	row = rows_wire_values(node_begin(a).table, values, &a->base.arena);
	ck_assert_int_eq(base_commit_id(&a->base, 1,
					&(struct base_write){
						&wider,
						TABLE_WRITE_KIND_PUT,
						{ .at = row.at, .len = row.len } },
					1, NULL),
			 CELL_INVALID_ARGUMENT);
	ck_assert_has(a->base.err.text, "item with id 0 is too large to send");
	engine_abort(a->base.engine);
}

TEST(a_damaged_page_changes_nothing, .times = 4)
{
	struct spread_page page;
	struct spread_row *row;
	struct spread_stamp *stamps;

	PUT(a, "1", "1", "0", "0", "0");
	PUT(a, "2", "1", "0", "0", "0");
	page = page_for(b, a);
	row = (struct spread_row *)&page.rows[1];
	stamps = (struct spread_stamp *)row->stamps;
	if (_i == 0)
		stamps[0].column = 9;
	else if (_i == 1)
		stamps[0].low = 3;
	else if (_i == 2)
		row->born = 0;
	else
		stamps[1].time = UINT64_MAX;
	ck_assert_int_lt(node_take(b, 0, &page, &taken), 0);
	ck_assert_str_eq(get(b, "1"), "none");
	ck_assert_int_eq(pull(b, a), 2);
}
