/* Which numbers a version may use, and how its lock is mended. */
#include "autoscaler/numbers.h"

#include "test.h"

#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>
#include <string.h>

static struct cell_arena arena;

/* TEXT is like "id=1 b/a=2 note=3:2": names, the number, and perhaps a wire type. */
static void version_add(struct numberings *all, const char *text)
{
	struct record_number *numbers = cell_arena_calloc(&arena, 8, sizeof *numbers);
	struct record_numbering numbering = { .cell = "shop",
					      .type = "message Order",
					      .numbers = numbers };
	char *rest = cell_arena_strdup(&arena, text);

	while (rest) {
		struct record_number *number = &numbers[numbering.n_numbers++];
		const char **list = cell_arena_calloc(&arena, 2, sizeof *list);
		char *word = strsep(&rest, " "), *names = strsep(&word, "=");

		while (names)
			list[number->n_names++] = strsep(&names, "/");
		number->names = list;
		number->type = "";
		number->number = (uint32_t)strtoul(strsep(&word, ":"), NULL, 10);
		number->has_wire_type = word != NULL;
		number->wire_type = word ? (uint32_t)strtoul(word, NULL, 10) : 0;
	}
	numberings_add(all, &numbering);
}

/* The mend of NEXT after the versions FIRST and SECOND; "" if it passes. LIVE may be NULL. */
static const char *mend(const char *first, const char *second, const char *live,
			const char *next)
{
	struct numberings known = { .arena = &arena }, table = known, version = known;
	struct numbers_case c;
	const char *text = "";
	static char copy[256];

	version_add(&known, first);
	version_add(&known, second);
	if (live)
		version_add(&table, live);
	version_add(&version, next);
	c = (struct numbers_case){ .known = known.at, .live = table.at, .next = version.at };
	for (size_t i = 0; i < c.next->n_numbers; i++)
		if (numbers_rival(&c, &c.next->numbers[i]) ||
		    numbers_moved_from(&c, &c.next->numbers[i]))
			text = numbers_mend(&c, &arena);
	strcpy(copy, text);
	cell_arena_deinit(&arena);
	arena = (struct cell_arena){ 0 };
	return copy;
}

TEST(a_new_member_gets_a_number_above_all_reverted_ones)
{
	ck_assert_str_eq(mend("id=1 a=2 b=3", "id=1", NULL, "id=1 c=2"), "a=2,b=3,c=4");
	ck_assert_str_eq(mend("id=1 a=2 b=3", "id=1", NULL, "id=1 c=4"), "");
}

TEST(a_member_may_come_back_under_each_of_its_names)
{
	ck_assert_str_eq(mend("id=1 a=2", "id=1", NULL, "id=1 b/a=2"), "");
	ck_assert_str_eq(mend("id=1 a=2", "id=1 b/a=2", NULL, "id=1 a=2"), "");
	ck_assert_str_eq(mend("id=1 a=2", "id=1 b/a=2", NULL, "id=1 c=2"), "b=2,c=3");
}

TEST(a_member_gets_its_own_number_back)
{
	ck_assert_str_eq(mend("id=1 a=2 b=3", "id=1", NULL, "id=1 b=2"), "a=2,b=3");
	ck_assert_str_eq(mend("a=1", "a=1 b=2", NULL, "b=1 a=2"), "b=2,a=1");
}

TEST(a_name_with_another_wire_type_is_another_member)
{
	ck_assert_str_eq(mend("id=1 a=2:2", "id=1", NULL, "id=1 a=2:0"), "a=2,a=3");
}

TEST(a_member_that_has_changed_its_number_keeps_the_new_one)
{
	ck_assert_str_eq(mend("a=1 b=3", "a=2", NULL, "a=2 c=3"), "a=1,b=3,a=2,c=4");
}

TEST(a_column_keeps_the_number_that_it_has_in_the_table)
{
	ck_assert_str_eq(mend("id=1 a=2", "id=1", "id=1 a=2", "id=1 a=3"), "a=2");
	ck_assert_str_eq(mend("id=1 a=2", "id=1", "id=1", "id=1 a=3"), "");
}

TEST(the_numbers_of_protobuf_are_left_out)
{
	ck_assert_str_eq(mend("a=1", "b=18999", NULL, "c=1"), "a=1,b=18999,c=20000");
}

static bool reads(const char *was, const char *is)
{
	const char *name = "a";
	struct record_number old = { .names = &name, .n_names = 1, .type = was }, now = old;

	now.type = is;
	return number_is_same(&old, &now);
}

TEST(a_type_may_only_become_one_that_keeps_each_value)
{
	ck_assert(reads("int32", "int64"));
	ck_assert(reads("string", "bytes"));
	ck_assert(reads("", "bool"));
	ck_assert(!reads("int64", "int32"));
	ck_assert(!reads("int32", "sint32"));
	ck_assert(!reads("uint64", "bool"));
	ck_assert(!reads("float", "fixed32"));
	ck_assert(!reads("string", "message Line"));
}

/* Give TYPE of CELL the member NAME. */
static void member_add(struct numberings *all, const char *cell, const char *type,
		       uint32_t number, const char *name, const char *of)
{
	const struct record_number member = {
		.number = number, .names = &name, .n_names = 1, .type = of
	};

	numberings_add_numbers(all, cell, type, &member, 1);
}

TEST(a_table_takes_the_numbers_of_its_messages_to_another_cell)
{
	const char *names[] = { "table blog/post", "table feed/post" };
	const struct record_entry entry = { .item = names[1], .names = names, .n_names = 2 };
	const struct numberings none = { .arena = &arena };
	struct numbers_change change = {
		.record = &(struct record_record){ .entries = &entry, .n_entries = 1 },
		.known = none,
		.running = none,
		.live = none,
		.next = none,
	};
	struct numbers_case c;

	member_add(&change.running, "blog", names[0], 1, "place", "message Place");
	member_add(&change.running, "blog", "message Place", 1, "city", "string");
	member_add(&change.next, "feed", names[1], 1, "place", "message Place");
	member_add(&change.next, "feed", "message Place", 1, "street", "string");
	/* Its own past must not hide the other cell's. */
	member_add(&change.known, "feed", "message Place", 1, "street", "string");
	numbers_inherit(&change);
	c = (struct numbers_case){
		.known = numberings_find(&change.known, "feed", "message Place"),
		.next = numberings_find(&change.next, "feed", "message Place"),
	};
	ck_assert_ptr_nonnull(numbers_rival(&c, c.next->numbers));
	ck_assert_str_eq(numbers_mend(&c, &arena), "city=1,street=2");
	ck_assert_ptr_null(numberings_find(&change.known, "blog", names[0]));
	cell_arena_deinit(&arena);
}

TEST(reads_version_1_of_a_numbering)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/numbering-1",
					     getenv("CELL_TOP") ?: ".");
	struct record_numbering stored;
	struct cell_bytes file;
	char *bytes;

	ck_assert_int_eq(path_read(path, 4096, &arena, &bytes, &file.len, NULL), 0);
	file.at = (const uint8_t *)bytes;
	ck_assert_int_eq(message_decode(&arena, &record_numbering_type, file, &stored, NULL),
			 0);
	ck_assert_str_eq(stored.tag, "order");
	ck_assert(numbering_find(&stored, 1)->has_wire_type);
	ck_assert_str_eq(numbering_find(&stored, 2)->names[1], "coupon");
	cell_arena_deinit(&arena);
}
