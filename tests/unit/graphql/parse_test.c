/* GraphQL's syntax. */
#include "graphql/language/document.h"

#include "test.h"

#include <errno.h>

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

static struct gql_errors errors = { .arena = &arena };
static struct gql_document *document;

static int parse(const char *text)
{
	return gql_parse(&arena, text, strlen(text), &document, &errors);
}

static const struct gql_value *value_of(const char *literal)
{
	ck_assert_int_eq(parse(cell_arena_printf(&arena, "{ f(a: %s) }", literal)), 0);
	return document->operations->selections->arguments;
}

static const struct {
	const char *literal, *value;
} strings[] = {
	{ "\"\"", "" },
	{ "\"\"\"\"\"\"", "" },
	{ "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"", "\"\\/\b\f\n\r\t" },
	{ "\"\\u00e9\\u{e9}é\"", "ééé" },
	{ "\"\\ud83d\\uDE00\\u{1F600}\"", "😀😀" },
	{ "\"\"\"\n\n    a\r\n\r      b\n  \n\"\"\"", "a\n\n  b" },
	{ "\"\"\"  a\n  b\"\"\"", "  a\nb" },
	{ "\"\"\"\\n \\\"\"\" \"\"\"", "\\n \"\"\" " },
};

TEST(decodes_a_string, .times = COUNT(strings))
{
	ck_assert_str_eq(value_of(strings[_i].literal)->text, strings[_i].value);
}

TEST(keeps_a_nul_in_a_string)
{
	const struct gql_value *value = value_of("\"a\\u0000b\"");

	ck_assert_uint_eq(value->len, 3);
	ck_assert_mem_eq(value->text, "a\0b", 4);
}

TEST(keeps_all_digits_of_a_number)
{
	ck_assert_str_eq(value_of("18446744073709551615")->text, "18446744073709551615");
	ck_assert_int_eq(value_of("-0")->kind, GQL_VALUE_INT);
	ck_assert_int_eq(value_of("1E+2")->kind, GQL_VALUE_FLOAT);
}

static const struct {
	const char *text;
	unsigned line, column;
	const char *message;
} faults[] = {
	{ "", 1, 1, "the text ends" },
	{ "{}", 1, 2, "expected a name" },
	{ "{ a", 1, 4, "expected \"}\"" },
	{ "{ a() }", 1, 5, "expected a name" },
	{ "\ufeff{ # é\r\n\r\t, ? }", 3, 4, "\"?\"" },
	{ "{ a(b: \"😀\") é }", 1, 14, "U+00E9" },
	{ "{ a(b: 'c') }", 1, 8, "double quotes" },
	{ "{ a(b: 01) }", 1, 9, "cannot go on" },
	{ "{ a(b: 1x) }", 1, 9, "cannot go on" },
	{ "{ a(b: 1.) }", 1, 10, "lacks a digit" },
	{ "{ a(b: \"c\n\") }", 1, 10, "no end" },
	{ "{ a(b: \"\"\"\nc", 2, 2, "no end" },
	{ "{ a(b: \"é\\x\") }", 1, 10, "escape" },
	{ "{ a(b: \"\\ud83d\") }", 1, 9, "escape" },
	{ "{ a(b: \"\\u{d83d}\") }", 1, 9, "escape" },
	{ "{ a(b: \"\\u{110000}\") }", 1, 9, "escape" },
	{ "{ a(b: \"\\u{}\") }", 1, 9, "escape" },
	{ "query($a: Int = $b) { a }", 1, 17, "a constant" },
	{ "query($a: [Int) { a }", 1, 15, "expected \"]\"" },
	{ "fragment on on A { a }", 1, 10, "fragment's name" },
	{ "\"Text\" { a }", 1, 8, "expected \"query\"" },
	{ "type A { a: Int }", 1, 1, "not \"type\"" },
	{ "\xff\xfe{", 1, 1, "not UTF-8" },
};

TEST(says_where_the_syntax_is_wrong, .times = COUNT(faults))
{
	ck_assert_int_eq(parse(faults[_i].text), CELL_INVALID_ARGUMENT);
	ck_assert_uint_eq(errors.n, 1);
	ck_assert_has(errors.items[0].message, faults[_i].message);
	ck_assert_uint_eq(errors.items[0].location.line, faults[_i].line);
	ck_assert_uint_eq(errors.items[0].location.column, faults[_i].column);
}

TEST(survives_the_end_of_memory_at_each_node)
{
	const char *text = "query A($a: [B!] = [1]) @c { d: e(f: {g: \"h\"}) ...I } "
			   "fragment I on J { ... on K { l } }";
	int r = -ENOMEM;

	for (size_t room = 0; r == -ENOMEM; room += CELL_ARENA_ALIGN) {
		cell_arena_deinit(&arena);
		cell_arena_alloc(&arena, 1);
		arena.limit_bytes = arena.held_bytes;
		cell_arena_alloc(&arena, (size_t)(arena.end - arena.at) - room);
		errors.n = 0;
		r = parse(text);
		ck_assert(room || r == -ENOMEM);
	}
	ck_assert_int_eq(r, 0);
}
