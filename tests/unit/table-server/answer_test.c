/* What a database answers when another provider asks for a table. */
#include "fixture.h"

#include <reader.cell.h>

#include "test.h"

static struct cell_call *call;

static void setup(void)
{
	fixture_setup();
	call = cell_open("answer");
}

static void teardown(void)
{
	cell_close(call);
	fixture_teardown();
}

/* NULL if the table is not known. */
static const struct table_table *ask(const char *key)
{
	struct macro_query_result result = { 0 };
	struct reader_facts facts;

	ck_assert_int_eq(table_answer(call, &fixture,
				      &(struct macro_query){ .ns = "db", .key = key },
				      &result),
			 0);
	if (result.outcome == MACRO_QUERY_RESULT_OUTCOME_UNKNOWN)
		return NULL;
	ck_assert_int_eq(reader_facts_type.decode(&facts, result.value, result.n_value, 0,
						  cell_arena(call), NULL),
			 0);
	ck_assert_str_eq(facts.cell, "celldb");
	return facts.table;
}

TEST_DEFAULTS(.before_all = expansion_prepare, .before = setup, .after = teardown,
	      .timeout_s = 60);

TEST(a_planned_table_is_known_to_its_program_before_it_exists)
{
	const struct table_table *table;

	fixture_expand_in(&(struct expansion_project){ .program = "shop" },
			  "struct [[db::table(\"goods\", shared = \"all\")]] product {\n"
			  "const char *name; [[db::key]] uint64_t id; };\n");
	table = ask("table shop/goods");
	ck_assert_ptr_nonnull(table);
	ck_assert_str_eq(table->store, "all");
	ck_assert_uint_eq(table->n_columns, 2);
	ck_assert_uint_eq(table->key->n_columns, 1);
	ck_assert_uint_eq(table->key->columns[0], table->columns[1].number);
	ck_assert_str_eq(table->columns[1].name, "id");
	ck_assert_ptr_null(ask("table shop/product"));
	ck_assert_ptr_null(ask("table other/goods"));
}

TEST(a_table_that_exists_is_known_without_a_plan)
{
	fixture.live = &(struct table_table){ .store = "bank", .name = "account" };
	ck_assert_str_eq(ask("table bank/account")->name, "account");
	ck_assert_str_eq(fixture.asked, "bank/account");
	ck_assert_ptr_null(ask("table account"));
	ck_assert_ptr_null(ask("something else"));
}
