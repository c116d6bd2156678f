#include "cellc/lock/provenance.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

#define KEY_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define KEY_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

static struct cell_arena arena;
static char folder[] = "/tmp/cell-program.XXXXXX", path[100];

static void setup(void)
{
	cell_arena_init(&arena, 0);
	memcpy(folder + strlen(folder) - 6, "XXXXXX", 6);
	ck_assert_ptr_nonnull(mkdtemp(folder));
	(void)snprintf(path, sizeof path, "%s/db", folder);
}

static void teardown(void)
{
	(void)unlink(path);
	ck_assert_int_eq(rmdir(folder), 0);
	cell_arena_deinit(&arena);
}

/* Let ID answer KEY; OLD (NULL: nothing) is gone. */
static void put(const char *id, const char *key, const char *old)
{
	struct cell_error err = { .code = 0 };

	ck_assert_ok(provenance_write(path, id, &key, 1, &old, old != NULL, &err), &err);
}

static bool answered(const char *id, const char *key)
{
	struct provenance program = provenance_read(path, &arena);

	return provenance_has(&program, id, key);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(knows_who_answered_what)
{
	ck_assert(!answered("01", KEY_A));
	put("01", KEY_A, NULL);
	put("01", KEY_B, NULL);
	put("01", KEY_A, NULL);
	ck_assert(answered("01", KEY_A) && answered("01", KEY_B) && !answered("02", KEY_A));
	ck_assert_uint_eq(provenance_read(path, &arena).n_keys, 2);
}

TEST(another_program_answered_nothing_yet)
{
	put("01", KEY_A, NULL);
	put("02", KEY_B, NULL);
	ck_assert(answered("02", KEY_B) && !answered("02", KEY_A) && !answered("01", KEY_A));
}

TEST(what_is_gone_is_dropped)
{
	put("01", KEY_A, NULL);
	put("01", KEY_B, KEY_A);
	ck_assert(answered("01", KEY_B) && !answered("01", KEY_A));
}

TEST(what_is_damaged_says_nothing, .times = 4)
{
	static const char *const texts[] = { "", "program\n" KEY_A "\n", "program 0x1\n",
					     "x\nprogram 01\n" KEY_A "\n" };

	file_put(path, texts[_i]);
	ck_assert(!answered("01", KEY_A));
}
