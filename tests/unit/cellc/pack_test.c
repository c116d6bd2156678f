/* .cell/generated. */
#include "cellc/lock/pack.h"

#include "arena_fixture.h"
#include "test.h"

#include <cell/cell.h>
#include <stdio.h>

#define A     "exp/db/struct-a-aaaaaaaaaaaaaaaa.c"
#define B     "exp/cell/file-cell.remote-bbbbbbbbbbbbbbbb.my-cell.schema"
#define USE_A "\nuse z.c struct:a key=blake2b:aaaaaaaaaaaaaaaa00 plan=0"
#define USE_B "\nuse b.c file:cell.remote key=blake2b:bbbbbbbbbbbbbbbb00 plan=0"

/* Lines that look like those of the pack, or that a checkout could change. */
static const char awkward[] = "file x\n\n=======\nend \n100%\r\n\t%41\n";

static struct pack parse(const char *text)
{
	struct pack pack;

	ck_assert_int_eq(pack_parse(&pack, text, strlen(text), &arena, NULL), 0);
	return pack;
}

static const char *text_for(const struct pack *pack, const char *lock)
{
	struct pack_uses uses = { 0 };

	pack_uses_add(&uses, lock, &arena);
	return pack_text(pack, &uses, &arena);
}

static const char *both(void)
{
	struct pack_uses uses = { 0 };
	struct pack pack = { 0 };

	pack_uses_add(&uses, USE_A USE_B, &arena);
	pack_put(&pack, A, "replaced\n", &uses, &arena);
	pack_put(&pack, A, awkward, &uses, &arena);
	pack_put(&pack, B, "", &uses, &arena);
	return pack_text(&pack, &uses, &arena);
}

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

TEST(gives_back_any_text_also_after_a_checkout_with_crlf)
{
	char crlf[1024], *out = crlf;
	struct pack pack;

	for (const char *c = both(); *c; c++)
		out += sprintf(out, *c == '\n' ? "\r%c" : "%c", *c);
	pack = parse(crlf);
	ck_assert_uint_eq(pack.conflict, 0);
	ck_assert_str_eq(pack_get(&pack, A, &arena), awkward);
	ck_assert_str_eq(pack_get(&pack, B, &arena), "");
	ck_assert_ptr_null(pack_get(&pack, "x", &arena));
	ck_assert_str_eq(text_for(&pack, USE_B USE_A), both());
}

TEST(has_only_what_is_used_and_that_once)
{
	struct pack pack =
		parse(cell_arena_printf(&arena, "<<<<<<< a\n%s=======\n%s>>>>>>> b\n", both(),
					both()));

	ck_assert_uint_eq(pack.conflict, 1);
	ck_assert_str_eq(text_for(&pack, USE_A USE_B), both());
	ck_assert_str_eq(strstr(text_for(&pack, USE_B), "begin"),
			 "begin b.c file:cell.remote\nfile " B
			 "\nend b.c file:cell.remote\n");
}

TEST(refuses_a_later_format)
{
	struct cell_error err;
	struct pack pack;

	ck_assert_int_eq(pack_parse(&pack, "cell-generated 2\n", 17, &arena, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text,
			 ".cell/generated:1: a newer cellc wrote this file; upgrade Cell");
}
