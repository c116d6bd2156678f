/* GraphQL's rules of validation, and our limits. */
#include "graphql/language/document.h"
#include "graphql/language/limit.h"

#include "graphql_sample.h"
#include "test.h"

#include <cell/internal/strbuf.h>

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

#define text(...) cell_arena_printf(&arena, __VA_ARGS__)

static struct gql_errors errors;

static int validate(const char *source)
{
	struct gql_document *document;

	errors = (struct gql_errors){ .arena = &arena };
	return gql_parse(&arena, source, strlen(source), &document, &errors)
		       ?: gql_validate(&arena, graphql_sample(&arena), document, &errors);
}

static void passes(const char *source)
{
	int r = validate(source);

	ck_assert_msg(r == 0, "%s", errors.items[0].message);
}

static void is_past_limit(const char *source, const char *message)
{
	ck_assert_int_eq(validate(source), CELL_RESOURCE_EXHAUSTED);
	ck_assert_has(errors.items[0].message, message);
}

/* N times PART. Its "#" is the number of the copy, and "+" is the next number. */
static const char *repeat(const char *part, int n)
{
	struct strbuf all = strbuf_new(&arena);

	for (int i = 0; i < n; i++) {
		for (const char *at = part; *at; at++) {
			if (*at == '#' || *at == '+')
				strbuf_put(&all, "%d", i + (*at == '+'));
			else
				strbuf_add(&all, at, 1);
		}
	}
	return strbuf_text(&all);
}

static const char *nest(const char *opening, int n, const char *inside)
{
	return text("{ me { %s %s %s } }", repeat(opening, n), inside, repeat("}", n));
}

static const char *const valid[] = {
	"{ me { id id ...F ...F ... { name } } } fragment F on User { id }",
	"\"Text\" query(\"Text\" $i: Int!) { user(id: $i) { __typename } }",
	"query($i: Int = 1) { user(id: $i) { id } }",
	"query($i: Int) { count(filter: {role: ADMIN, limit: $i}) }",
	"query($i: Int) { count(any: {a: [$i]}) }",
	"query($i: [Int!]!) { count(ids: $i) }",
	"{ count(ids: -2147483648, above: 1, filter: null) }",
	"{ count(ids: 1, any: {a: 1, b: 2}) count(any: {b: 2, a: 1}, ids: 1) }",
	"{ count @skip(if: true) @include(if: false) }",
	"subscription { joined { id } joined { name @skip(if: true) } }",
	"{ __schema { types { fields { type { fields { name } } } } } }",
};

TEST(accepts_a_valid_document, .times = COUNT(valid))
{
	passes(valid[_i]);
}

static const struct {
	const char *text, *message;
} invalid[] = {
	{ "query A { count } query A { count }", "operation \"A\" appears twice" },
	{ "{ count } query A { count }", "needs a name" },
	{ "mutation { count }", "no mutation" },
	{ "subscription { joined { id } a: joined { id } }", "only one root" },
	{ "subscription { __typename }", "cannot have \"__typename\"" },
	{ "subscription { ... @skip(if: false) { joined { id } } }",
	  "cannot have \"@skip\"" },
	{ "{ me { nane } }", "Did you mean \"name\"?" },
	{ "{ me { __schema { description } } }", "no field \"__schema\"" },
	{ "{ me }", "needs a selection" },
	{ "{ count { id } }", "has no fields" },
	{ "{ me { a: id } ... { me { a: name } } }", "both \"id\" and \"name\"" },
	{ "{ count(ids: [1]) count(ids: [1, 2]) }", "other arguments" },
	{ "{ count count(ids: null) }", "other arguments" },
	{ "{ count(id: 1) }", "no argument \"id\"" },
	{ "{ count(ids: 1, ids: 1) }", "argument \"ids\" appears twice" },
	{ "{ user { id } }", "needs the argument \"id\"" },
	{ "{ user(id: null) { id } }", "\"Int!\", not null" },
	{ "{ count(ids: 2147483648) }", "not 2147483648" },
	{ "{ count(ids: [[1]]) }", "not a list" },
	{ "{ count(above: 1e999) }", "not 1e999" },
	{ "{ count(filter: {}) }", "needs the field \"role\"" },
	{ "{ count(filter: {role: \"ADMIN\"}) }", "not this string" },
	{ "{ count(filter: {role: ROOT}) }", "no value \"ROOT\"" },
	{ "{ count(filter: {role: ADMIN, and: 1}) }", "no field \"and\"" },
	{ "{ count(any: [{a: 1, a: 1}]) }", "field \"a\" appears twice" },
	{ "{ ...F }", "no fragment \"F\"" },
	{ "fragment F on User { id }", "\"F\" is not used" },
	{ "{ me { ...F } } fragment F on User { id } fragment F on User { id }", "twice" },
	{ "{ me { ...F } } fragment F on User { boss { ...F } }", "contains itself" },
	{ "{ me { ...F } ...F } fragment F on User { id }", "cannot apply to \"Query\"" },
	{ "{ ... on Role { count } }", "cannot apply" },
	{ "{ ... on Nobody { count } }", "no type \"Nobody\"" },
	{ "{ count @defer }", "no directive \"@defer\"" },
	{ "query @skip(if: true) { count }", "not allowed on QUERY" },
	{ "{ count @skip(if: true) @skip(if: true) }", "directive \"skip\" appears twice" },
	{ "{ count @skip }", "needs the argument \"if\"" },
	{ "query($a: Float, $a: Float) { count(above: $a) }", "\"a\" appears twice" },
	{ "query($a: [User]) { count(any: $a) }", "output type" },
	{ "query($a: Float = true) { count(above: $a) }", "not true" },
	{ "query($a: Int) { count }", "\"$a\" is not used" },
	{ "query($a: Int) { count(above: $a) }", "\"$a\" has \"Int\"" },
	{ "query($a: Int!) { count(ids: $a) }", "\"$a\" has \"Int!\"" },
	{ "query($a: [Int]) { count(ids: $a) }", "\"$a\" has \"[Int]\"" },
	{ "query($a: Int = null) { user(id: $a) { id } }", "\"$a\" has \"Int\"" },
	{ "query A($a: JSON) { ...F } query B { ...F } fragment F on Query { count(any: $a) }",
	  "no variable \"$a\"" },
};

TEST(names_the_one_rule_that_is_broken, .times = COUNT(invalid))
{
	ck_assert_int_eq(validate(invalid[_i].text), CELL_INVALID_ARGUMENT);
	ck_assert_has(errors.items[0].message, invalid[_i].message);
	ck_assert_uint_eq(errors.n, 1);
}

TEST(bounds_the_errors)
{
	ck_assert_int_eq(validate(text("{ %s }", repeat("a# ", 1000))),
			 CELL_INVALID_ARGUMENT);
	ck_assert_uint_eq(errors.n, GQL_ERRORS_MAX);
}

TEST(limits_the_size)
{
	passes(text("%*s", GQL_TEXT_MAX_BYTES, "{ count }"));
	is_past_limit(text("%*s", GQL_TEXT_MAX_BYTES + 1, "{ count }"), "size");
	passes(text("{ %s }", repeat("count ", GQL_TOKENS_MAX - 2)));
	is_past_limit(text("{ %s }", repeat("count ", GQL_TOKENS_MAX - 1)), "tokens");
}

TEST(limits_the_depth)
{
	passes(nest("boss {", GQL_DEPTH_MAX - 2, "id"));
	is_past_limit(nest("boss {", GQL_DEPTH_MAX - 1, "id"), "depth of fields");
	is_past_limit(repeat("{...", 5000), "depth of brackets");
	is_past_limit(text("{ count(any: %s", repeat("[", 5000)), "depth of brackets");
	is_past_limit(text("query($a: %s", repeat("[", 5000)), "depth of brackets");
	is_past_limit(text("{ ...F0 } %s", repeat("fragment F# on Query { ...F+ }", 2000)),
		      "depth of fields and fragments");
	is_past_limit("{ __type(name: \"User\") { fields { type { fields { type { "
		      "fields { name } } } } } } }",
		      "depth of introspection");
	is_past_limit("{ __schema { types { interfaces { fields { args { name } } } } } }",
		      "depth of introspection");
}

TEST(counts_the_aliases_of_a_fragment_at_each_place)
{
	const char *half =
		text("fragment F on User { %s }", repeat("a#: id ", GQL_ALIASES_MAX / 2));

	passes(text("{ me { ...F ...F boss { ...F } } } %s", half));
	is_past_limit(text("{ me { ...F b: boss { ...F } } } %s", half), "aliases");
}

TEST(charges_for_lists_and_resolvers)
{
	passes(nest("friends {", 4, "id name"));
	is_past_limit(nest("friends {", 4, "boss { id }"), "cost");
	is_past_limit(nest("friends {", 5, "id"), "cost");
}

TEST(refuses_fragments_that_double_at_each_level)
{
	is_past_limit(text("{ ...F0 } %s fragment F60 on Query { count }",
			   repeat("fragment F# on Query { ...F+ ...F+ }", 60)),
		      "fragments expanded");
}

TEST(refuses_many_operations_that_share_a_large_fragment)
{
	is_past_limit(text("%s fragment F on Query { %s }", repeat("query Q# { ...F }", 1000),
			   repeat("count ", 10000)),
		      "fragments expanded");
}
