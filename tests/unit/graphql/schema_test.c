/* GraphQL's type system, and its text. */
#include "graphql/language/sdl.h"

#include "graphql_sample.h"
#include "test.h"

static struct cell_arena arena;

static void setup(void)
{
	cell_arena_init(&arena, 0);
}

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static void is_refused(struct gql_schema *schema, const char *message)
{
	struct cell_error err;

	ck_assert_int_eq(gql_schema_finish(schema, &err), CELL_INVALID_ARGUMENT);
	ck_assert_has(err.text, message);
}

static const struct {
	const char *owner, *name, *type, *message;
} bad_fields[] = {
	{ "User", "id", "Int", "User has 'id' twice" },
	{ "User", "__id", "Int", "the name '__id'" },
	{ "User", "a-b", "Int", "the name 'a-b'" },
	{ "User", "a", "Filter", "has the input type" },
	{ "Filter", "a", "User", "has the output type" },
	{ "Role", "null", "", "the value 'null'" },
};

TEST(refuses_a_bad_field, .times = COUNT(bad_fields))
{
	struct gql_schema *s = graphql_sample(&arena);

	gql_field_add(s, gql_type_find(s, bad_fields[_i].owner), bad_fields[_i].name,
		      gql_type_find(s, bad_fields[_i].type));
	is_refused(s, bad_fields[_i].message);
}

TEST(refuses_a_bad_type)
{
	struct gql_schema *s = graphql_sample(&arena);
	struct gql_type *type = gql_type_add(s, GQL_OBJECT, "Nothing");

	is_refused(s, "Nothing is empty");
	type->name = "String";
	is_refused(s, "two GraphQL types have the name String");
	is_refused(gql_schema_new(&arena), "needs a query");
}

TEST(has_only_the_scalars_in_use)
{
	ck_assert_ptr_nonnull(gql_type_find(graphql_sample(&arena), "Float"));
	ck_assert_ptr_null(gql_type_find(graphql_sample(&arena), "ID"));
}

TEST(prints_each_kind_of_type)
{
	const char *sdl = gql_sdl_print(&arena, graphql_sample(&arena));

	ck_assert_has(sdl,
		      "schema {\n"
		      "  query: Query\n"
		      "  subscription: Subscription\n"
		      "}\n"
		      "\n"
		      "input Filter {\n"
		      "  role: Role!\n"
		      "  limit: Int! = 10\n"
		      "  or: Filter\n"
		      "}\n"
		      "\n"
		      "scalar JSON\n"
		      "\n"
		      "type Query {\n"
		      "  count(filter: Filter, ids: [Int!], above: Float, any: JSON): Int\n"
		      "  user(id: Int!): User\n"
		      "  me: User\n"
		      "}\n"
		      "\n"
		      "enum Role {\n"
		      "  ADMIN\n"
		      "  GUEST @deprecated(reason: \"Sign up.\")\n"
		      "}\n");
	ck_assert_lacks(sdl, "__");
}

static const struct {
	const char *description, *printed;
} descriptions[] = {
	{ "A \"b\" \\", "\n  \"A \\\"b\\\" \\\\\"\n  id" },
	{ "A\n\n b", "\n  \"\"\"\n  A\n\n   b\n  \"\"\"\n  id" },
	{ "A\n\"\"\"", "\"A\\n\\\"\\\"\\\"\"" },
	{ " a\n b", "\" a\\n b\"" },
};

TEST(prints_a_description_without_loss, .times = COUNT(descriptions))
{
	struct gql_schema *s = graphql_sample(&arena);

	gql_type_find(s, "User")->fields.items[0]->description = descriptions[_i].description;
	ck_assert_has(gql_sdl_print(&arena, s), descriptions[_i].printed);
}
