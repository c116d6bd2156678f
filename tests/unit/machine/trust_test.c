#include "test.h"

#include <cell/internal/trust.h>
#include <string.h>

#define TAIL "23456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define A    "ed25519:aa" TAIL
#define B    "ed25519:bb" TAIL

static struct cell_arena arena;
static struct cell_error err;
static struct trust_list list;

static int parse(const char *text)
{
	return trust_parse(&list, "trust", text, &arena, &err);
}

TEST(reads_keys_as_people_type_them)
{
	ck_assert_int_eq(parse("Cell-Trust\t1\n\n ED25519:AA" TAIL "\t Zoë #2 \n" B), 0);
	ck_assert_uint_eq(list.n_entries, 2);
	ck_assert_str_eq(trust_find(&list, A)->name, "Zoë #2");
	ck_assert_uint_eq(trust_find(&list, A)->line, 3);
	ck_assert_str_eq(trust_find(&list, B)->name, "");
}

TEST(a_key_in_a_comment_or_a_name_is_not_trusted)
{
	ck_assert_int_eq(parse("#" B "\n" A " " B "\n"), 0);
	ck_assert_ptr_null(trust_find(&list, B));
}

TEST(names_the_line_of_a_mistake)
{
	static const char *const lines[] = {
		"cell-trust 2", "local",   "ed25519:aa", A "0",
		"alice " A,     A " \xff", A " \x1b[2J",
	};

	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
		ck_assert_int_eq(parse(cell_arena_printf(&arena, B "\n%s\n", lines[i])),
				 CELL_INVALID_ARGUMENT);
		ck_assert_mem_eq(err.text, "trust:2:", 8);
	}
}

TEST(limits_a_name)
{
	char name[TRUST_NAME_MAX + 2] = "";

	memset(name, 'x', TRUST_NAME_MAX);
	ck_assert(trust_name_is_valid(name));
	name[TRUST_NAME_MAX] = 'x';
	ck_assert(!trust_name_is_valid(name));
	ck_assert(!trust_name_is_valid(" x"));
	ck_assert(!trust_name_is_valid("x "));
}
