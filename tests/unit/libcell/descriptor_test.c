/* The reader of descriptors, and guards in schemas that protoc would not write. */
#include "libcell/call/guard.h"
#include "test.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/ticket.h>

#include <auth_marks.cell.h>
#include <guarded.cell.h>

#define RAW(text) descriptor_of(text, sizeof(text) - 1)
#define GROUP     RAW("\x7b\x08\x01\x7c")
#define CUT_SHORT RAW("\x7a\x7f")

static uint8_t room[1 << 16], *out = room;

static struct part join(struct part a, struct part b)
{
	const uint8_t *at = out;

	out = mempcpy(mempcpy(out, a.at, part_len(&a)), b.at, part_len(&b));
	return (struct part){ .at = at, .end = out };
}

static struct part field(uint32_t number, struct part value)
{
	const uint8_t *at = out;

	out = cell_encode_varint(out, number << 3 | 2);
	out = cell_encode_bytes(out, value.at, part_len(&value));
	return (struct part){ .at = at, .end = out };
}

static struct part named(uint32_t number, const char *name, struct part rest)
{
	return field(number,
		     join(field(DESCRIPTOR_NAME, descriptor_of(name, strlen(name))), rest));
}

static struct part options(struct part marks)
{
	return field(DESCRIPTOR_METHOD_OPTIONS, marks);
}

/* 1 if a method with these FIELDS has a guard, 0 if it has none, or why it is refused. */
static int guard_of(struct part fields)
{
	static struct runtime rt;
	const struct part described = named(DESCRIPTOR_SERVICE_METHOD, "M", fields);
	const struct part set =
		field(DESCRIPTOR_SET_FILE, named(DESCRIPTOR_FILE_SERVICE, "S", described));
	const struct cell_method method = { .name = "M", .full_name = "S/M" };
	const struct cell_service service = { .name = "S",
					      .methods = &method,
					      .n_methods = 1,
					      .schema = set.at,
					      .schema_len = part_len(&set) };
	struct method_entry entry = { .method = &method };
	int r = guards_read(&rt, &service, &entry, NULL);

	if (r == 0)
		r = entry.guard != NULL;
	guards_free(&rt);
	return r;
}

TEST(finds_elements_only_by_their_whole_names)
{
	const struct part set =
		descriptor_of(guarded_service.schema, guarded_service.schema_len);
	struct part it;

	ck_assert(descriptor_is_valid(set));
	ck_assert(descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, "cell.guarded.v1.Staff",
				    &it));
	ck_assert(!descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, "cell.guarded.v1.Staf",
				     &it));
	ck_assert(!descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, "cell.guarded.v1_Staff",
				     &it));
	ck_assert(
		!descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, "cell.guarded.v1.Who", &it));
	ck_assert(
		!descriptor_lookup(descriptor_of(NULL, 0), DESCRIPTOR_FILE_SERVICE, "", &it));
	ck_assert(
		descriptor_lookup(set, DESCRIPTOR_FILE_MESSAGE, "cell.guarded.v1.Who", &it));
	ck_assert(descriptor_named(it, DESCRIPTOR_MESSAGE_FIELD, "watchers", &it));
	ck_assert_uint_eq(descriptor_get(it, DESCRIPTOR_FIELD_NUMBER).value, 3);
	ck_assert_uint_eq(descriptor_get(it, DESCRIPTOR_FIELD_TYPE).value, FIELD_UINT32);
	ck_assert_uint_eq(descriptor_get(it, DESCRIPTOR_FIELD_ONEOF).field, 0);
}

TEST(messages_nest_up_to_the_limit)
{
	struct part inner = RAW(""), set, it;

	for (int depth = 1; depth <= DESCRIPTOR_NESTING_MAX + 1; depth++) {
		inner = named(DESCRIPTOR_MESSAGE_NESTED, "B", inner);
		set = field(DESCRIPTOR_SET_FILE, named(DESCRIPTOR_FILE_MESSAGE, "A", inner));
		ck_assert(descriptor_is_valid(set) == (depth <= DESCRIPTOR_NESTING_MAX));
		ck_assert(descriptor_lookup(set, DESCRIPTOR_FILE_MESSAGE, "A.B.B", &it) ==
			  (depth >= 2));
	}
}

TEST(merges_the_pieces_of_a_mark)
{
	const struct part piece = options(field(MARK_GUARD, RAW("\x0a\x01x")));
	const struct descriptor_marks marks =
		descriptor_marks(join(piece, piece), DESCRIPTOR_METHOD_OPTIONS);
	struct cell_arena arena;
	struct auth_guard guard;

	cell_arena_init(&arena, 0);
	ck_assert(descriptor_decode_mark(marks, MARK_GUARD, &auth_guard_type, &guard, &arena,
					 NULL) == 1);
	ck_assert_uint_eq(guard.n_require, 2);
	cell_arena_deinit(&arena);
}

TEST(a_name_with_a_nul_is_no_text)
{
	const char *text;

	ck_assert_int_eq(descriptor_text(RAW("\x0a\x02M\0"), DESCRIPTOR_NAME, NULL, &text,
					 NULL),
			 CELL_INVALID_ARGUMENT);
}

TEST(groups_and_further_options_hide_no_guard)
{
	const struct part guard = field(MARK_GUARD, RAW(""));

	ck_assert_int_eq(guard_of(options(GROUP)), 0);
	ck_assert_int_eq(guard_of(options(join(GROUP, guard))), 1);
	ck_assert_int_eq(guard_of(join(GROUP, options(guard))), 1);
	ck_assert_int_eq(guard_of(join(options(guard), options(RAW("")))), 1);
}

TEST(damage_in_or_near_a_guard_is_refused)
{
	const struct part guard = field(MARK_GUARD, RAW(""));
	const struct part methods[] = {
		join(CUT_SHORT, options(guard)),
		options(join(CUT_SHORT, guard)),
		options(field(MARK_GUARD, CUT_SHORT)),
		options(field(MARK_GUARD, RAW("\x12\x01x"))), /* `optional` is a text */
		join(options(guard), RAW("\x08\x01")),        /* the name is a number */
	};

	for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
		ck_assert_msg(guard_of(methods[i]) == CELL_INVALID_ARGUMENT, "method %zu", i);
}
