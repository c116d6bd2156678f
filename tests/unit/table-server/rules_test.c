/* What a table takes back from an earlier declaration, and what it keeps. */
#include "declaration.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/rules.h>
#include <running.cell.h>

#include "test.h"

#define NUMBER(column, ...) { .name = column, .type = TABLE_COLUMN_TYPE_INT64, __VA_ARGS__ }
#define INDEX(index, column, is_unique)                                                      \
	{ .name = index,                                                                     \
	  .columns = (const uint32_t[]){ column },                                           \
	  .n_columns = 1,                                                                    \
	  .unique = is_unique }

static struct schema *made[16];
static size_t n_made;

static void teardown(void)
{
	while (n_made)
		schema_free(made[--n_made]);
	teardown_arena();
}

TEST_DEFAULTS(.before = setup_arena, .after = teardown);

static const struct schema *make(struct declaration declaration)
{
	made[n_made] = try(&declaration);
	ck_assert_msg(made[n_made], "%s", test_err.text);
	return made[n_made++];
}

static const struct schema *restore(const struct schema *wanted, const struct schema *now,
				    struct rules_scope scope)
{
	const struct rules_pair pair = { .wanted = wanted, .now = now };
	struct derived derived;

	ck_assert_msg(rules_restore(&derived, pair, &scope, &test_arena, &test_err) == 0,
		      "%s", test_err.text);
	return made[n_made++] = derived.schema;
}

static const struct rules_scope settled, mixed = { .is_mixed = true };

static const struct schema *taxed(const char *net, const char *tax)
{
	return make((struct declaration){
		.columns = { NUMBER("id"), NUMBER(net), NUMBER("tax", .computed = tax) } });
}

TEST(each_return_is_a_new_declaration_and_is_made_once)
{
	const struct schema *high = taxed("net", "net * 19"), *low = taxed("net", "net * 16");
	const struct schema *first = restore(high, low, settled);
	const struct schema *second = restore(high, restore(low, first, settled), settled);

	ck_assert_str_eq(second->told->columns[2].computed, "net * 19");
	ck_assert_uint_ne(first->version, high->version);
	ck_assert_uint_ne(second->version, first->version);
	ck_assert_uint_eq(second->told->n_dropped, 1);
	ck_assert_ptr_null(restore(high, second, settled));
}

TEST(derives_the_declaration_that_releases_have_stored)
{
	const char *path =
		cell_arena_printf(&test_arena, "%s/tests/formats/db-restored-rules-1",
				  getenv("CELL_TOP"));
	const struct schema *derived =
		restore(taxed("net", "net * 19"), taxed("net", "net * 16"), settled);
	cell_cleanup(schema_freep) struct schema *stored = NULL;
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 4096, &test_arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(schema_new(&stored, (uint8_t *)bytes, len, &test_err), 0);
	ck_assert_uint_eq(derived->version, stored->version);
}

static const struct running_table *use_read(const char *file)
{
	const char *path = cell_arena_printf(&test_arena, "%s/tests/formats/%s",
					     getenv("CELL_TOP"), file);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct running_tables all;
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 4096, &test_arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(running_tables_type.decode(&all, (uint8_t *)bytes, len, 0,
						    &test_arena, NULL),
			 0);
	ck_assert_uint_eq(all.n_tables, 1);
	ck_assert_str_eq(all.tables->program, "billing");
	ck_assert_int_eq(schema_new(&schema, all.tables->body, all.tables->n_body, &test_err),
			 0);
	return all.tables;
}

TEST(reads_the_uses_that_releases_have_recorded)
{
	const struct running_table *start = use_read("db-running-1");
	const struct running_table *outside = use_read("db-running-1-outside");

	ck_assert_uint_eq(start->instance, 7);
	ck_assert_uint_eq(start->at_ms, 42);
	ck_assert_uint_eq(outside->instance, 0);
	ck_assert_uint_eq(outside->present, 42);
}

TEST(an_expression_follows_a_renamed_column)
{
	const struct schema *wanted = taxed("length", "length + length(\"length\")");
	const struct schema *next = restore(wanted, taxed("size", "size"), settled);

	ck_assert_str_eq(next->told->columns[2].computed, "size + length(\"length\")");
	ck_assert_ptr_null(
		restore(taxed("net", "net * 2"), taxed("sum", "sum * 2"), settled));
}

static const struct schema *child_of(const char *parent, enum table_on_delete on_delete)
{
	return make((struct declaration){
		.columns = { NUMBER("id"), NUMBER("about") },
		.references = { { .column = 2, .table = parent, .on_delete = on_delete } } });
}

TEST(a_reference_follows_a_renamed_table)
{
	const struct rules_pair parent = {
		.wanted = make(
			(struct declaration){ .name = "post", .columns = { NUMBER("id") } }),
		.now = make((struct declaration){ .name = "article",
						  .columns = { NUMBER("id") } }),
	};
	const struct schema *next =
		restore(child_of("post", TABLE_ON_DELETE_RESTRICT),
			child_of("article", TABLE_ON_DELETE_CASCADE),
			(struct rules_scope){ .tables = &parent, .n_tables = 1 });

	ck_assert_str_eq(next->told->references->table, "article");
	ck_assert_int_eq(next->told->references->on_delete, TABLE_ON_DELETE_RESTRICT);
}

TEST(a_unique_index_and_a_grant_go_after_the_rollout_and_later_columns_stay)
{
	const struct schema *wanted =
		make((struct declaration){ .columns = { NUMBER("id"), NUMBER("code") } });
	const struct schema *now = make((struct declaration){
		.columns = { NUMBER("id"), NUMBER("code"),
			     NUMBER("later", .nullable = true) },
		.indexes = { INDEX("code", 2, true), INDEX("later", 3, true) },
		.dropped = { GRANT_READER "report" },
	});
	const struct table_table *next = restore(wanted, now, settled)->told;

	ck_assert_ptr_null(restore(wanted, now, mixed));
	ck_assert_uint_eq(next->n_columns, 3);
	ck_assert_uint_eq(next->n_indexes, 1);
	ck_assert_str_eq(next->indexes->name, "later");
	ck_assert_int_eq(grant_of(next, "report"), GRANT_NONE);
}

TEST(a_dropped_column_does_not_return)
{
	const struct schema *now = make((struct declaration){ .columns = { NUMBER("id") } });

	ck_assert_ptr_null(restore(taxed("net", "net * 19"), now, settled));
}
