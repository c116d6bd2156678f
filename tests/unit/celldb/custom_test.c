/* The versions of custom tables, against a model that knows which write has seen which. */
#include "celldb/gossip/custom.h"
#include "celldb/gossip/versions.h"
#include "spread.h"
#include "test.h"

#include <cell/internal/table/row.h>
#include <cell/internal/table/versions.h>

#define NODES 3
#define ROWS  3
/* A set of writes is a bit for each. */
#define WRITES 64

enum { ID, HIDDEN, WRITE, EXTRA, N_COLUMNS };

static struct table_column columns[N_COLUMNS];
static struct table_table older, newer;
static struct node *nodes[NODES];
static const struct table_table *told[NODES];

static void declare(unsigned i, const struct table_table *table)
{
	BASE_OK(&nodes[i]->base, base_alter(&nodes[i]->base, table, false, NULL));
	told[i] = table;
}

static void setup(void)
{
	columns[ID] = column_of(1, "id", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[HIDDEN] =
		column_of(2, VERSIONS_COLUMN, TABLE_COLUMN_TYPE_BYTES, MERGE_VERSIONS);
	columns[HIDDEN].nullable = true;
	columns[WRITE] = column_of(3, "write", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[EXTRA] = column_of(4, "extra", TABLE_COLUMN_TYPE_INT64, MERGE_NEWEST);
	columns[EXTRA].fallback = "0";
	older = table_of(columns, N_COLUMNS - 1);
	newer = table_of(columns, N_COLUMNS);
	for (unsigned i = 0; i < NODES; i++) {
		nodes[i] = node_new((i + 1) * 1000);
		declare(i, &older);
	}
}

static void teardown(void)
{
	for (unsigned i = 0; i < NODES; i++)
		node_free(nodes[i]);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .before_all = nodes_before_all,
	      .after_all = nodes_after_all);

/* ---- programs ---- */

/* What a program has read of a row. Zeroed, it has read nothing. */
struct read {
	uint64_t version, writes;
	int64_t extras; /* their sum */
	size_t n_versions;
	struct value dots;
};

static struct read get(unsigned i, int64_t id)
{
	struct base *base = &nodes[i]->base;
	struct read read = { 0 };
	struct value *values = node_read(nodes[i], id, &read.version);
	const struct schema *schema;
	struct versions versions;
	struct cell_bytes other;

	if (!values)
		return (struct read){ 0 };
	ck_assert(versions_read(values[HIDDEN].bytes, values[HIDDEN].len, &versions));
	read.dots = values[HIDDEN];
	read.dots.len -= versions.others.len;
	schema = node_begin(nodes[i]).table->schema;
	for (;;) {
		read.writes |= UINT64_C(1) << values[WRITE].integer;
		read.n_versions++;
		read.extras += told[i] == &newer ? values[EXTRA].integer : 0;
		if (!versions_next(&versions.others, &other))
			break;
		BASE_OK(base, row_decode(schema, other.at, other.len, values, &base->arena,
					 &base->err));
	}
	engine_abort(base->engine);
	ck_assert_uint_eq(versions.n_dots, read.n_versions);
	return read;
}

static int write_row(unsigned i, enum table_write_kind kind, const struct value *values,
		     uint64_t version)
{
	struct node *node = nodes[i];
	struct cell_store_bytes row =
		rows_wire_values(node_begin(node).table, values, &node->base.arena);

	engine_abort(node->base.engine);
	return node_write(node, told[i], kind,
			  (struct cell_bytes){ .at = row.at, .len = row.len }, version, NULL);
}

/* The write's number is its `extra` too. */
static int put(unsigned i, int64_t id, int64_t write, struct read read)
{
	const struct value values[N_COLUMNS] = {
		[ID] = { .kind = VALUE_INT, .integer = id },
		[HIDDEN] = read.dots,
		[WRITE] = { .kind = VALUE_INT, .integer = write },
		[EXTRA] = { .kind = VALUE_INT, .integer = write },
	};

	return write_row(i, TABLE_WRITE_KIND_PUT, values, 0);
}

static int erase(unsigned i, int64_t id, struct read read)
{
	const struct value values[N_COLUMNS] = { [ID] = { .kind = VALUE_INT,
							  .integer = id } };

	return write_row(i, TABLE_WRITE_KIND_REMOVE, values, read.version);
}

#define BLIND ((struct read){ 0 })

/* ---- the network ---- */

static struct spread_page page_for(unsigned i, unsigned from)
{
	struct spread_page page;
	struct cell_bytes bytes;

	nodes[i]->sessions[from].may_wait = false;
	(void)node_answer(nodes[from], node_ask(nodes[i], from), &bytes);
	ck_assert_int_eq(message_decode(&nodes[i]->base.arena, &spread_page_type, bytes,
					&page, NULL),
			 0);
	return page;
}

/* One page. Returns whether there may be more to do. */
static bool pull(unsigned i, unsigned from)
{
	const struct spread_page page = page_for(i, from);
	struct taken taken;

	BASE_OK(&nodes[i]->base, node_take(nodes[i], from, &page, &taken));
	return page.n_rows || !nodes[i]->sessions[from].may_wait;
}

static void settle(void)
{
	bool has_more = true;

	for (unsigned rounds = 0; has_more; rounds++) {
		ck_assert_uint_lt(rounds, 200);
		has_more = false;
		for (unsigned i = 0; i < NODES; i++) {
			has_more |= pull(i, (i + 1) % NODES);
			has_more |= pull(i, (i + 2) % NODES);
		}
	}
}

static void days_pass(unsigned days)
{
	for (unsigned i = 0; i < NODES; i++) {
		nodes[i]->base.now_us += days * (int64_t)STAMPS_DAY_US;
		node_expire(nodes[i]);
	}
}

/* ---- random histories ---- */

struct model {
	uint64_t random;
	int64_t n_writes;
	uint64_t live[ROWS]; /* written, and seen by no later put or delete */
	struct read reads[NODES][ROWS];
};

static unsigned draw(struct model *model, unsigned n)
{
	model->random = model->random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(model->random >> 33) % n;
}

static void model_put(struct model *model, unsigned i, int64_t id, struct read read)
{
	const int r = put(i, id, model->n_writes, read);

	if (r == CELL_RESOURCE_EXHAUSTED)
		return;
	BASE_OK(&nodes[i]->base, r);
	model->live[id] &= ~read.writes;
	model->live[id] |= UINT64_C(1) << model->n_writes++;
}

static void model_delete(struct model *model, unsigned i, int64_t id, struct read read)
{
	const uint64_t seen = read.version ? read.writes : get(i, id).writes;
	const int r = erase(i, id, read);

	ck_assert(r == 0 || r == CELL_ABORTED || r == CELL_NOT_FOUND);
	if (r == 0)
		model->live[id] &= ~seen;
}

static void model_step(struct model *model, bool has_absences)
{
	const unsigned i = draw(model, NODES), id = draw(model, ROWS);

	switch (draw(model, 16)) {
	case 0: model_put(model, i, id, BLIND); break;
	case 1: model_put(model, i, id, model->reads[i][id]); break;
	case 2: model_put(model, i, id, get(i, id)); break;
	case 3: model_delete(model, i, id, model->reads[i][id]); break;
	case 4: model_delete(model, i, id, BLIND); break;
	case 5:
	case 6: model->reads[i][id] = get(i, id); break;
	case 7:
		/* A restart, perhaps with a clock that was set back. */
		nodes[i]->base.now_us -= draw(model, 2) * 1000000000ll;
		node_start(nodes[i], model->random);
		break;
	case 8: days_pass(has_absences ? 16 : 0); break;
	default: (void)pull(i, (i + 1 + draw(model, NODES - 1)) % NODES);
	}
}

/* After an absence of 30 days a deleted version may return, but none is ever lost. */
TEST(nodes_end_with_the_versions_that_no_write_has_seen, .times = 100)
{
	struct model model = { .random = (uint64_t)_i };
	const bool has_absences = _i % 2;

	exchange_page_entries = 1 + draw(&model, 4);
	while (model.n_writes < WRITES) {
		model_step(&model, has_absences);
		if (model.n_writes % 16)
			continue;
		settle();
		for (int64_t id = 0; id < ROWS; id++) {
			const uint64_t writes = get(0, id).writes;

			ck_assert_int_eq(get(0, id).n_versions, __builtin_popcountll(writes));
			ck_assert_uint_eq(get(1, id).writes, writes);
			ck_assert_uint_eq(get(2, id).writes, writes);
			ck_assert_uint_eq(has_absences ? writes & model.live[id] : writes,
					  model.live[id]);
		}
	}
}

/* ---- single rules ---- */

TEST(a_merge_passes_the_limit_and_only_a_put_that_has_read_follows)
{
	for (int64_t write = 0; write < NODES * CUSTOM_VERSIONS_MAX; write++)
		ck_assert_int_eq(put((unsigned)write % NODES, 1, write, BLIND), 0);
	ck_assert_int_eq(put(0, 1, 60, BLIND), CELL_RESOURCE_EXHAUSTED);
	settle();
	ck_assert_int_eq(__builtin_popcountll(get(1, 1).writes), NODES * CUSTOM_VERSIONS_MAX);
	ck_assert_int_eq(put(1, 1, 61, BLIND), CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(put(1, 1, 2, get(1, 1)), 0);
	settle();
	ck_assert_uint_eq(get(2, 1).writes, 1 << 2);
}

TEST(the_versions_of_a_row_stay_small_enough_to_send)
{
	static const uint8_t bytes[CUSTOM_BYTES_MAX];
	struct value values[N_COLUMNS] = {
		[ID] = { .kind = VALUE_INT },
		[WRITE] = { .kind = VALUE_INT },
		[EXTRA] = { .kind = VALUE_BYTES, .bytes = bytes, .len = sizeof bytes },
	};

	columns[EXTRA].type = TABLE_COLUMN_TYPE_BYTES;
	columns[EXTRA].fallback = NULL;
	columns[EXTRA].nullable = true;
	declare(0, &newer);
	ck_assert_int_eq(write_row(0, TABLE_WRITE_KIND_PUT, values, 0),
			 CELL_INVALID_ARGUMENT);
	values[EXTRA].len /= 2;
	ck_assert_int_eq(write_row(0, TABLE_WRITE_KIND_PUT, values, 0), 0);
	ck_assert_int_eq(write_row(0, TABLE_WRITE_KIND_PUT, values, 0),
			 CELL_RESOURCE_EXHAUSTED);
}

TEST(a_delete_spares_a_version_that_came_after_its_read)
{
	struct read read;

	ck_assert_int_eq(put(0, 1, 0, BLIND), 0);
	ck_assert_int_eq(put(1, 1, 1, BLIND), 0);
	read = get(0, 1);
	settle();
	ck_assert_int_eq(erase(0, 1, read), 0);
	ck_assert_uint_eq(get(0, 1).writes, 1 << 1);
}

TEST(a_deleted_row_is_forgotten_after_30_days)
{
	ck_assert_int_eq(put(0, 1, 0, BLIND), 0);
	ck_assert_int_eq(erase(0, 1, BLIND), 0);
	settle();
	days_pass(29);
	ck_assert_uint_eq(base_entries(&nodes[1]->base, LEDGER_STATES), 1);
	days_pass(2);
	ck_assert_uint_eq(base_entries(&nodes[1]->base, LEDGER_STATES), 0);
}

TEST(a_node_that_lacks_a_column_loses_none_of_its_values)
{
	declare(0, &newer);
	ck_assert_int_eq(put(0, 1, 1, BLIND), 0);
	ck_assert_int_eq(put(0, 1, 2, BLIND), 0);
	settle();
	ck_assert_int_eq(put(1, 1, 3, get(1, 1)), 0);
	settle();
	ck_assert_uint_eq(get(0, 1).writes, 1 << 3);
	ck_assert_int_eq(get(0, 1).extras, 1 + 2);
}

TEST(nodes_that_lack_a_column_keep_one_version_for_each_of_its_values)
{
	declare(0, &newer);
	ck_assert_int_eq(put(0, 1, 1, BLIND), 0);
	ck_assert_int_eq(put(0, 1, 2, BLIND), 0);
	settle();
	for (int64_t write = 3; write < 13; write += 2) {
		ck_assert_int_eq(put(1, 1, write, get(1, 1)), 0);
		ck_assert_int_eq(put(2, 1, write + 1, get(2, 1)), 0);
		settle();
		ck_assert_uint_eq(get(0, 1).n_versions, 4);
	}
	ck_assert_int_eq(put(1, 1, 20, get(1, 1)), 0);
	settle();
	ck_assert_uint_eq(get(0, 1).writes, 1 << 20);
	ck_assert_int_eq(get(0, 1).extras, 1 + 2);
}

TEST(a_node_that_lacks_a_column_keeps_the_default_of_a_version_without_it)
{
	declare(0, &newer);
	ck_assert_int_eq(put(0, 1, 5, BLIND), 0);
	ck_assert_int_eq(put(1, 1, 1, BLIND), 0);
	settle();
	for (int64_t write = 6; write < 9; write++)
		ck_assert_int_eq(put(1, 1, write, get(1, 1)), 0);
	settle();
	ck_assert_uint_eq(get(0, 1).n_versions, 2);
	ck_assert_int_eq(get(0, 1).extras, 5 + 0);
}

TEST(a_node_that_lacks_a_column_does_not_move_its_default_of_now)
{
	int64_t first_us;

	columns[EXTRA].fallback = "now()";
	declare(0, &newer);
	ck_assert_int_eq(put(1, 1, 1, BLIND), 0);
	settle();
	first_us = get(0, 1).extras;
	ck_assert_int_gt(first_us, 0);
	ck_assert_int_eq(put(2, 1, 2, BLIND), 0);
	settle();
	for (int64_t write = 3; write < 6; write++) {
		ck_assert_int_eq(put(1, 1, write, get(1, 1)), 0);
		settle();
		ck_assert_uint_eq(get(0, 1).n_versions, 1);
		ck_assert_int_eq(get(0, 1).extras, first_us);
	}
}

TEST(a_put_fails_if_its_node_could_not_show_a_value)
{
	const struct value wide[N_COLUMNS] = {
		[ID] = { .kind = VALUE_INT, .integer = 1 },
		[WRITE] = { .kind = VALUE_INT },
		[EXTRA] = { .kind = VALUE_INT, .integer = INT64_MAX },
	};

	declare(1, &newer);
	ck_assert_int_eq(write_row(1, TABLE_WRITE_KIND_PUT, wide, 0), 0);
	columns[EXTRA].type = TABLE_COLUMN_TYPE_INT32;
	declare(0, &newer);
	settle();
	ck_assert_int_eq(put(0, 1, 1, get(0, 1)), CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(nodes[0]->base.err.text, "'extra'"));
	settle();
	ck_assert_int_eq(get(1, 1).extras, INT64_MAX);
}

TEST(a_put_replaces_a_version_that_breaks_a_check_of_its_node)
{
	const struct table_check check = { .text = "write < 5", .column = "" };
	struct table_table checked = older;

	checked.checks = &check;
	checked.n_checks = 1;
	declare(0, &checked);
	ck_assert_int_eq(put(1, 1, 7, BLIND), 0);
	settle();
	ck_assert_uint_eq(get(0, 1).writes, 1 << 7);
	ck_assert_int_eq(put(0, 1, 1, get(0, 1)), 0);
	ck_assert_uint_eq(get(0, 1).writes, 1 << 1);
}

TEST(a_dropped_column_keeps_no_version_alive)
{
	static const char *const dropped[] = { "extra" };
	struct table_table without = older;

	without.dropped = dropped;
	without.n_dropped = 1;
	declare(0, &newer);
	ck_assert_int_eq(put(0, 1, 1, BLIND), 0);
	ck_assert_int_eq(put(0, 1, 2, BLIND), 0);
	declare(0, &without);
	ck_assert_int_eq(put(0, 1, 3, get(0, 1)), 0);
	ck_assert_uint_eq(get(0, 1).writes, 1 << 3);
}

TEST(a_node_that_does_not_know_custom_tables_gets_no_versions)
{
	const struct ledger ledger = node_begin(nodes[0]);
	struct spread_page page = { 0 };

	ck_assert_int_eq(exchange_answer(&ledger, &(struct spread_wish){ .is_prompt = true },
					 &page),
			 CELL_FAILED_PRECONDITION);
	engine_abort(nodes[0]->base.engine);
}

TEST(damaged_versions_change_nothing, .times = 4)
{
	struct spread_stamp *stamps;
	struct spread_page page;
	struct taken taken;

	ck_assert_int_eq(put(0, 1, 0, BLIND), 0);
	page = page_for(1, 0);
	stamps = (struct spread_stamp *)page.rows->stamps;
	ck_assert_uint_eq(stamps[1].merge, VERSIONS_VECTOR);
	if (_i == 0)
		stamps[1].time--;
	else if (_i == 1)
		stamps[2].time--;
	else if (_i == 2)
		stamps[3].merge = MERGE_NEWEST;
	else
		((struct spread_row *)page.rows)->born = 0;
	ck_assert_int_eq(node_take(nodes[1], 0, &page, &taken), CELL_INVALID_ARGUMENT);
	ck_assert_uint_eq(get(1, 1).writes, 0);
}

TEST(a_write_with_damaged_dots_is_refused)
{
	const uint8_t bytes[VERSIONS_HEAD_SIZE] = { [8] = 1 };
	const struct read read = {
		.dots = { .kind = VALUE_BYTES, .bytes = bytes, .len = sizeof bytes }
	};

	ck_assert_int_eq(put(0, 1, 0, read), CELL_INVALID_ARGUMENT);
}

/* Its row 1 has the writes 1 and 2, which replaced 0. Row 2 had write 3, and is deleted. */
TEST(a_store_of_format_1_goes_on)
{
	ck_assert_int_eq(put(0, 1, 0, BLIND), 0);
	ck_assert_int_eq(put(0, 2, 3, BLIND), 0);
	settle();
	node_open_format(nodes[0], "custom-1");
	settle();
	ck_assert_uint_eq(get(1, 1).writes, 1 << 1 | 1 << 2);
	ck_assert_uint_eq(get(1, 2).writes, 0);
}
