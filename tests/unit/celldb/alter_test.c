/* Tables that change: what is applied, what is refused, and what older programs see. */
#include "base.h"

#include "celldb/engine/drop.h"
#include "scratch.h"
#include "test.h"

static struct base base;

/* A declaration that a test changes. */
struct declared {
	struct table_column columns[6];
	struct table_index key, indexes[3];
	struct table_check checks[2];
	struct table_reference references[1];
	const char *dropped[2];
	struct table_table table;
};

static const uint32_t id_alone[] = { 1 }, owner_alone[] = { 2 };

static void declare(struct declared *d)
{
	*d = (struct declared){
		.columns = { { .number = 1, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64 },
			     { .number = 2, .name = "owner", .type = TABLE_COLUMN_TYPE_TEXT },
			     { .number = 3, .name = "balance", .type = TABLE_COLUMN_TYPE_INT32 } },
		.key = { .n_columns = 1, .columns = id_alone },
	};
	d->table = (struct table_table){ .store = "bank", .name = "account", .n_columns = 3,
					 .columns = d->columns, .key = &d->key,
					 .indexes = d->indexes, .checks = d->checks,
					 .references = d->references, .dropped = d->dropped };
}

static struct declared now;

static void setup(void)
{
	base_init(&base);
	declare(&now);
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
}

static void teardown(void)
{
	base_deinit(&base);
}

static int put(const struct table_table *declaration, const char *id, const char *owner, const char *balance)
{
	return BASE_COMMIT(&base, { declaration, TABLE_WRITE_KIND_PUT,
				    base_row(&base, declaration, "id", id, "owner", owner, "balance",
					     balance, NULL) });
}

static const char *get(const struct table_table *declaration, const char *id)
{
	return base_get(&base, declaration, base_row(&base, declaration, "id", id, NULL));
}

static void three_rows(void)
{
	BASE_OK(&base, put(&now.table, "1", "\"Ada\"", "5"));
	BASE_OK(&base, put(&now.table, "2", "\"Bo\"", "-6"));
	BASE_OK(&base, put(&now.table, "3", "\"Ada\"", "7"));
}

static void refused(const struct declared *d, const char *text, const char *member,
		    const char *macro)
{
	uint64_t generation = base.engine->durable.generation;
	struct alter_report report;

	ck_assert_int_lt(base_alter(&base, &d->table, false, &report), 0);
	ck_assert_ptr_nonnull(report.refusals);
	ck_assert_has(report.refusals->text, text);
	ck_assert_str_eq(report.refusals->member, member);
	ck_assert_str_eq(report.refusals->macro, macro);
	ck_assert_uint_eq(base.engine->durable.generation, generation);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 60);

TEST(same_declaration_changes_nothing)
{
	uint64_t generation = base.engine->durable.generation;
	struct alter_report report;

	BASE_OK(&base, base_alter(&base, &now.table, false, &report));
	ck_assert_uint_eq(report.n_changes, 0);
	ck_assert_uint_eq(base.engine->durable.generation, generation);
	base_reopen(&base);
	three_rows();
	ck_assert_str_eq(get(&now.table, "2"), "2 \"Bo\" -6");
}

TEST(only_checking_changes_nothing)
{
	struct declared next = now;
	struct alter_report report;

	next.columns[3] = (struct table_column){ .number = 4, .name = "city", .nullable = true,
						 .type = TABLE_COLUMN_TYPE_TEXT };
	next.table.columns = next.columns;
	next.table.n_columns = 4;
	BASE_OK(&base, base_alter(&base, &next.table, true, &report));
	ck_assert_uint_eq(report.n_changes, 1);
	ck_assert_str_eq(report.changes[0], "added column city to table account");
	ck_assert_uint_eq(base_entries(&base, 'C'), 3); /* the head, the table, its declaration */
}

TEST(added_columns_have_their_defaults_in_all_rows)
{
	struct declared next = now;

	three_rows();
	next.columns[3] = (struct table_column){ .number = 4, .name = "city", .nullable = true,
						 .type = TABLE_COLUMN_TYPE_TEXT };
	next.columns[4] = (struct table_column){ .number = 5, .name = "kind", .fallback = "7",
						 .type = TABLE_COLUMN_TYPE_INT32 };
	next.columns[5] = (struct table_column){ .number = 6, .name = "twice",
						 .computed = "balance * 2",
						 .type = TABLE_COLUMN_TYPE_INT64 };
	next.table.columns = next.columns;
	next.table.n_columns = 6;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_str_eq(get(&next.table, "2"), "2 \"Bo\" -6 NULL 7 -12");
}

TEST(older_program_keeps_what_it_does_not_know)
{
	struct declared next = now;

	three_rows();
	next.columns[3] = (struct table_column){ .number = 4, .name = "city", .nullable = true,
						 .type = TABLE_COLUMN_TYPE_TEXT,
						 .fallback = "\"Rome\"" };
	next.table.columns = next.columns;
	next.table.n_columns = 4;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	BASE_OK(&base, BASE_COMMIT(&base, { &next.table, TABLE_WRITE_KIND_PUT,
					    base_row(&base, &next.table, "id", "1", "owner",
						     "\"Ada\"", "balance", "5", "city", "\"Paris\"",
						     NULL) }));
	/* Built before there was a city. */
	BASE_OK(&base, put(&now.table, "1", "\"Ada\"", "6"));
	ck_assert_str_eq(get(&next.table, "1"), "1 \"Ada\" 6 \"Paris\"");
	BASE_OK(&base, put(&now.table, "9", "\"Cy\"", "6"));
	ck_assert_str_eq(get(&next.table, "9"), "9 \"Cy\" 6 \"Rome\"");
	/* And after a restart, when its declaration is read from the store. */
	base_reopen(&base);
	BASE_OK(&base, put(&now.table, "1", "\"Ada\"", "8"));
	ck_assert_str_eq(get(&next.table, "1"), "1 \"Ada\" 8 \"Paris\"");
	/* To declare the older one again is fine, and changes nothing. */
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	ck_assert_str_eq(get(&next.table, "1"), "1 \"Ada\" 8 \"Paris\"");
}

TEST(column_that_has_values_is_not_dropped_unless_said_so)
{
	struct declared next = now;

	three_rows();
	next.table.columns = next.columns;
	next.table.n_columns = 2;
	refused(&next, "3 rows have a value of 'balance'", "", "table");
	ck_assert_str_eq(get(&now.table, "1"), "1 \"Ada\" 5");
	next.dropped[0] = "balance";
	next.table.dropped = next.dropped;
	next.table.n_dropped = 1;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_str_eq(get(&next.table, "1"), "1 \"Ada\"");
	/* A program that still has it is told so. */
	ck_assert_int_eq(put(&now.table, "1", "\"Ada\"", "6"), CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(base.err.text, "balance"));
	ck_assert_int_lt(base_alter(&base, &now.table, false, NULL), 0);
}

TEST(check_that_rows_violate_is_refused_with_their_number)
{
	struct declared next = now;

	three_rows();
	next.checks[0] = (struct table_check){ .text = "balance >= 0", .column = "balance" };
	next.table.checks = next.checks;
	next.table.n_checks = 1;
	refused(&next, "1 row violates balance >= 0", "balance", "check(balance >= 0)");
	BASE_OK(&base, put(&now.table, "2", "\"Bo\"", "6"));
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_int_eq(put(&next.table, "2", "\"Bo\"", "-1"), CELL_FAILED_PRECONDITION);
}

/* Out of the source and back again: the table follows, both times. */
TEST(rules_that_are_taken_back_are_put_back)
{
	static const struct catalog_peer compiler = { .cell = ALTER_COORDINATOR };
	struct declared ruled = now;
	struct alter_report report;

	three_rows();
	BASE_OK(&base, put(&now.table, "2", "\"Bo\"", "6"));
	ruled.checks[0] = (struct table_check){ .text = "balance >= 0", .column = "balance" };
	ruled.columns[2].fallback = "5";
	ruled.table.checks = ruled.checks;
	ruled.table.n_checks = 1;
	ruled.table.columns = ruled.columns;
	for (unsigned i = 0; i < 2; i++) {
		BASE_OK(&base, base_alter_by(&base, &compiler, &ruled.table, false, &report));
		ck_assert_uint_eq(report.n_changes, 2);
		ck_assert_int_eq(put(&ruled.table, "2", "\"Bo\"", "-1"),
				 CELL_FAILED_PRECONDITION);
		/* A program that was built without them starts, and changes nothing. */
		BASE_OK(&base, base_alter(&base, &now.table, false, &report));
		ck_assert_uint_eq(report.n_changes, 0);
		ck_assert_int_eq(put(&now.table, "2", "\"Bo\"", "-1"),
				 CELL_FAILED_PRECONDITION);
		BASE_OK(&base, base_alter_by(&base, &compiler, &now.table, false, &report));
		ck_assert_uint_eq(report.n_changes, 2);
		BASE_OK(&base, put(&now.table, "2", "\"Bo\"", "-1"));
		BASE_OK(&base, put(&now.table, "2", "\"Bo\"", "1"));
	}
}

TEST(indexes_are_built_of_the_rows_that_are_there)
{
	struct declared next = now;

	three_rows();
	next.indexes[0] = (struct table_index){ .name = "owner", .n_columns = 1, .unique = true,
						.columns = owner_alone };
	next.table.indexes = next.indexes;
	next.table.n_indexes = 1;
	refused(&next, "1 row has the same owner as another", "owner", "unique");
	ck_assert_uint_eq(base_entries(&base, 'I'), 0);
	next.indexes[0].unique = false;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_uint_eq(base_entries(&base, 'I'), 3);
	/* From one kind to the other: built anew, and the old one goes. */
	BASE_OK(&base, put(&next.table, "3", "\"Cy\"", "7"));
	next.indexes[0].unique = true;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_uint_eq(base_entries(&base, 'I'), 3);
	ck_assert_int_eq(put(&next.table, "4", "\"Cy\"", "7"), CELL_ALREADY_EXISTS);
	next.table.n_indexes = 0;
	next.table.doc = "not the first one again, which would change nothing";
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_uint_eq(base_entries(&base, 'I'), 0);
}

TEST(types_may_become_wider)
{
	static const struct catalog_peer compiler = { .cell = ALTER_COORDINATOR };
	struct declared next = now, back;
	struct alter_report report;

	three_rows();
	next.columns[2].type = TABLE_COLUMN_TYPE_INT64;
	next.table.columns = next.columns;
	BASE_OK(&base, base_alter(&base, &next.table, false, NULL));
	ck_assert_str_eq(get(&next.table, "2"), "2 \"Bo\" -6");
	BASE_OK(&base, put(&next.table, "2", "\"Bo\"", "5000000000"));
	back = next;
	back.columns[2].type = TABLE_COLUMN_TYPE_INT32;
	back.columns[2].nullable = true;
	back.table.columns = back.columns;
	refused(&back, "1 row has a value of 'balance' that does not fit", "balance", "table");
	/* What it once was is an older program's, which goes on. */
	BASE_OK(&base, base_alter(&base, &now.table, false, &report));
	ck_assert_uint_eq(report.n_changes, 0);
	/* Whoever compiles takes the change back, which is one more. */
	ck_assert_int_lt(base_alter_by(&base, &compiler, &now.table, false, &report), 0);
	ck_assert_has(report.refusals->text,
		      "1 row has a value of 'balance' that does not fit");
	BASE_OK(&base, put(&next.table, "2", "\"Bo\"", "-7"));
	BASE_OK(&base, base_alter_by(&base, &compiler, &now.table, false, &report));
	ck_assert_str_eq(report.changes[0], "changed column balance of table account from int64 to int32");
	ck_assert_str_eq(get(&now.table, "2"), "2 \"Bo\" -7");
	base_reopen(&base);
	ck_assert_str_eq(get(&now.table, "2"), "2 \"Bo\" -7");
	refused(&next, "built with account.balance as int64, which is int32 now", "balance", "table");
}

TEST(reference_needs_its_table_and_rows)
{
	static const struct table_column columns[] = {
		{ .number = 1, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64 },
		{ .number = 2, .name = "account", .type = TABLE_COLUMN_TYPE_UINT64 },
	};
	struct declared child = { .columns = { { .number = 0 } } };

	child.references[0] = (struct table_reference){ .column = 2, .table = "acount" };
	child.table = (struct table_table){ .store = "bank", .name = "entry", .n_columns = 2,
					    .columns = columns, .key = &now.key,
					    .references = child.references };
	BASE_OK(&base, base_alter(&base, &child.table, false, NULL));
	BASE_OK(&base, BASE_COMMIT(&base, { &child.table, TABLE_WRITE_KIND_PUT,
					    base_row(&base, &child.table, "id", "1", "account", "7",
						     NULL) }));
	child.table.n_references = 1;
	refused(&child, "there is no table 'acount' in store 'bank'", "account", "ref");
	child.references[0].table = "account";
	refused(&child, "1 row refers to a row of account that does not exist", "account", "ref");
	child.references[0].ref_column = "balance";
	refused(&child, "'account' has no column balance that is unique by itself", "account", "ref");
	child.references[0].ref_column = "";
	child.references[0].on_delete = TABLE_ON_DELETE_SET_NULL;
	refused(&child, "has on_delete = set_null", "", "table");
	child.references[0].on_delete = TABLE_ON_DELETE_RESTRICT;
	BASE_OK(&base, put(&now.table, "7", "\"Ada\"", "1"));
	BASE_OK(&base, base_alter(&base, &child.table, false, NULL));
	ck_assert_int_eq(BASE_COMMIT(&base, { &now.table, TABLE_WRITE_KIND_REMOVE,
					      base_row(&base, &now.table, "id", "7", NULL) }),
			 CELL_FAILED_PRECONDITION);
}

static const struct participant *prepared(void)
{
	return participants_first(base.engine->participants);
}

static int drop(const char *name, uint64_t *ret_rows)
{
	struct celldb_drop_request in = { .store = "bank", .name = name };
	uint64_t rows;
	int r;

	base_begin(&base);
	r = drop_table(base.engine, &in, ret_rows ? ret_rows : &rows, &base.err);
	if (r < 0)
		engine_abort(base.engine);
	else
		base_end(&base);
	return r;
}

TEST(table_with_a_prepared_transaction_waits)
{
	struct declared next = now;
	struct table_table_ref table = base_ref(&now.table);
	struct cell_bytes row = base_row(&base, &now.table, "id", "1", "owner", "\"Ada\"", "balance",
					 "1", NULL);
	struct table_write write = { .n_row = row.len, .row = row.at };
	struct table_commit_request commit = { .n_tables = 1, .tables = &table, .n_writes = 1,
					       .writes = &write };
	uint8_t txn[16] = { 1 };
	struct table_prepare_request request = { .n_txn = 16, .txn = txn, .coordinator = "txn",
						 .commit = &commit };
	struct table_prepared out = { 0 };

	base_begin(&base);
	BASE_OK(&base, engine_prepare(base.engine, &base_owner, &request, &out, &base.arena,
				      &base.err));
	base_end(&base);
	ck_assert_ptr_nonnull(prepared());
	next.columns[2].nullable = true;
	next.table.columns = next.columns;
	ck_assert_int_eq(base_alter(&base, &next.table, false, NULL), CELL_ABORTED);
	ck_assert_int_eq(drop("account", NULL), CELL_ABORTED);
	ck_assert_ptr_nonnull(prepared());
}

TEST(of_a_dropped_table_nothing_is_left)
{
	uint64_t rows;

	now.indexes[0] = (struct table_index){ .name = "owner",
					       .n_columns = 1,
					       .columns = owner_alone };
	now.table.indexes = now.indexes;
	now.table.n_indexes = 1;
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	three_rows();
	ck_assert_int_eq(drop("acount", NULL), CELL_NOT_FOUND);
	BASE_OK(&base, drop("account", &rows));
	ck_assert_uint_eq(rows, 3);
	ck_assert_uint_eq(base_entries(&base, 'C'), 1); /* the head */
	for (const char *kind = "RINS"; *kind; kind++)
		ck_assert_uint_eq(base_entries(&base, *kind), 0);
	/* Its number is nobody else's, since the log still has it. */
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	ck_assert_uint_eq(base_entries(&base, 'R'), 0);
	three_rows();
	ck_assert_str_eq(get(&now.table, "3"), "3 \"Ada\" 7");
}

/* ---- many rows ------------------------------------------------------------------------------ */

#define MANY  20000
#define BATCH 1000

static void many_rows(void)
{
	static struct base_write writes[BATCH];

	for (unsigned i = 0; i < MANY; i++) {
		/* The id as a varint of three bytes, the owner "a", and the balance 0. */
		const uint8_t row[] = { 8, (uint8_t)(i | 128), (uint8_t)(i >> 7 | 128),
					(uint8_t)(1 + (i >> 14)), 18, 1, 'a', 24, 0 };
		uint8_t *copy = cell_arena_alloc(&base.arena, sizeof row);

		writes[i % BATCH] = (struct base_write){
			&now.table, TABLE_WRITE_KIND_PUT,
			{ .at = memcpy(copy, row, sizeof row), .len = sizeof row }
		};
		if (i % BATCH == BATCH - 1)
			BASE_OK(&base, base_commit(&base, writes, BATCH));
	}
}

/* End the transaction. Its changes, of 20,000 rows, must not be in memory one by one. */
static void end_in_little_memory(void)
{
	struct cell_store_stat stat;

	BASE_OK(&base, cell_store_stat(base.stored.store, &stat, &base.err));
	ck_assert_uint_lt(stat.memory_bytes, 512 * 1024);
	base_end(&base);
}

static void alter_in_little_memory(void)
{
	uint8_t body[1024];
	size_t len = (size_t)(table_table_type.encode(&now.table, body) - body);
	struct alter_report report;

	base_begin(&base);
	BASE_OK(&base, alter_table(base.engine, &base_owner, body, len, NULL, false, &report,
				   &base.arena, &base.err));
	end_in_little_memory();
}

/* The next migration makes a column required. So it does all in its own transaction. */
static void column_require(void)
{
	static const char *const entries[] = { "a", "b", "c" };

	now.table.dropped = entries;
	now.table.n_dropped++;
	now.columns[2].nullable = true;
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
	now.columns[2].nullable = false;
}

TEST(many_rows_are_migrated_and_dropped_in_little_memory)
{
	const struct celldb_drop_request request = { .store = "bank", .name = "account" };
	uint64_t rows;

	base.stored.journal_bytes = 1024 * 1024;
	base_reopen(&base);
	many_rows();
	column_require();
	now.indexes[0] = (struct table_index){ .name = "owner", .n_columns = 1, .columns = owner_alone,
					       .unique = true };
	now.table.n_indexes = 1;
	ck_assert_int_lt(base_alter(&base, &now.table, false, NULL), 0);
	ck_assert_uint_eq(base_entries(&base, 'I'), 0);

	now.indexes[0].unique = false;
	alter_in_little_memory();
	ck_assert_uint_eq(base_entries(&base, 'I'), MANY);

	column_require();
	now.columns[3] = (struct table_column){ .number = 4, .name = "level", .fallback = "3",
						.type = TABLE_COLUMN_TYPE_INT32 };
	now.table.n_columns = 4;
	alter_in_little_memory();
	ck_assert_str_eq(get(&now.table, "36383"), "36383 \"a\" 0 3");

	column_require();
	now.table.n_indexes = 0;
	alter_in_little_memory();
	ck_assert_uint_eq(base_entries(&base, 'I'), 0);

	now.columns[1].encrypted = true;
	alter_in_little_memory();
	base_begin(&base);
	BASE_OK(&base, engine_reseal(base.engine, &rows, &base.err));
	end_in_little_memory();
	ck_assert_uint_eq(rows, MANY);

	base_begin(&base);
	BASE_OK(&base, drop_table(base.engine, &request, &rows, &base.err));
	end_in_little_memory();
	base_reopen(&base);
	ck_assert_uint_eq(base_entries(&base, 'R'), 0);
}

/* ---- encrypted columns ---------------------------------------------------------------------- */

/* Whether TEXT stands anywhere in the store's file. */
static bool file_has(const char *text)
{
	size_t len;
	const char *bytes = file_get(stored_path(&base.stored, "data.mdb"), &len);

	return memmem(bytes, len, text, strlen(text)) != NULL;
}

TEST(encrypted_columns_are_never_in_the_file)
{
	struct declared secret = now;
	uint64_t rows;

	secret.table.name = "secret";
	secret.columns[1].encrypted = true;
	secret.table.columns = secret.columns;
	BASE_OK(&base, base_alter(&base, &secret.table, false, NULL));
	BASE_OK(&base, put(&secret.table, "1", "\"Wintermute\"", "5"));
	BASE_OK(&base, put(&now.table, "1", "\"Neuromancer\"", "5"));
	ck_assert_str_eq(get(&secret.table, "1"), "1 \"Wintermute\" 5");
	ck_assert(!file_has("Wintermute"));
	ck_assert(file_has("Neuromancer"));
	/* A new key, and without the old one. */
	ck_assert_int_eq(seal_rotate(base.seal, &base.err), 0);
	base_begin(&base);
	BASE_OK(&base, engine_reseal(base.engine, &rows, &base.err));
	base_end(&base);
	ck_assert_uint_eq(rows, 1);
	BASE_OK(&base, seal_forget(base.seal, seal_newest(base.seal), &base.err));
	base_reopen(&base);
	ck_assert_str_eq(get(&secret.table, "1"), "1 \"Wintermute\" 5");
	BASE_OK(&base, put(&secret.table, "1", "\"Case\"", "6"));
	ck_assert_str_eq(get(&secret.table, "1"), "1 \"Case\" 6");
}

/* What a commit answered is kept, to answer it again. */
TEST(answers_with_encrypted_columns_are_kept_sealed)
{
	struct declared secret = now;
	struct table_committed first = { 0 }, again = { 0 };
	struct base_write write;

	secret.table.name = "secret";
	secret.columns[1].encrypted = true;
	secret.table.columns = secret.columns;
	BASE_OK(&base, base_alter(&base, &secret.table, false, NULL));
	write = (struct base_write){ &secret.table, TABLE_WRITE_KIND_PUT,
				     base_row(&base, &secret.table, "id", "1", "owner",
					      "\"Wintermute\"", "balance", "5", NULL) };
	base_begin(&base);
	BASE_OK(&base, base_commit_id(&base, 77, &write, 1, &first));
	base_end(&base);
	ck_assert(!file_has("Wintermute"));
	base_reopen(&base);
	base_begin(&base);
	BASE_OK(&base, base_commit_id(&base, 77, &write, 1, &again));
	ck_assert_uint_eq(again.version, first.version);
	ck_assert_uint_eq(again.n_rows, 1);
	ck_assert_uint_eq(again.rows[0].len, first.rows[0].len);
	ck_assert_mem_eq(again.rows[0].at, first.rows[0].at, first.rows[0].len);
	base_end(&base);
	/* With its key it is lost, and says that it has happened. */
	ck_assert_int_eq(seal_rotate(base.seal, &base.err), 0);
	BASE_OK(&base, seal_forget(base.seal, seal_newest(base.seal), &base.err));
	base_begin(&base);
	ck_assert_int_eq(base_commit_id(&base, 77, &write, 1, &again), CELL_DATA_LOSS);
	ck_assert_ptr_nonnull(strstr(base.err.text, "the commit succeeded, but its answer is lost"));
	base_end(&base);
}

TEST(columns_become_encrypted_and_plain_again)
{
	struct declared secret = now;

	three_rows();
	secret.columns[1].encrypted = true;
	secret.table.columns = secret.columns;
	BASE_OK(&base, base_alter(&base, &secret.table, false, NULL));
	ck_assert_str_eq(get(&secret.table, "2"), "2 \"Bo\" -6");
	secret.columns[1].encrypted = false;
	secret.table.doc = "plain again";
	BASE_OK(&base, base_alter(&base, &secret.table, false, NULL));
	ck_assert_str_eq(get(&secret.table, "2"), "2 \"Bo\" -6");
}

/* With its row's key, an owner of 492 bytes just fits an entry. */
static void owner_put(int len)
{
	BASE_OK(&base, put(&now.table, "1",
			   cell_arena_printf(&base.arena, "\"%0*d\"", len, 0), "5"));
}

static void owner_index(void)
{
	now.indexes[now.table.n_indexes++] = (struct table_index){ .name = "owner",
								   .n_columns = 1,
								   .columns = owner_alone };
	BASE_OK(&base, base_alter(&base, &now.table, false, NULL));
}

TEST(only_an_entry_with_a_hash_raises_the_format)
{
	owner_index();
	owner_put(492);
	ck_assert(!base.engine->durable.has_hashes);
	owner_put(493);
	base_reopen(&base);
	ck_assert(base.engine->durable.has_hashes);
}

TEST(a_new_index_of_long_text_raises_the_format)
{
	owner_put(493);
	owner_index();
	ck_assert(base.engine->durable.has_hashes);
}
