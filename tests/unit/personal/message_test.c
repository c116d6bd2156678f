/* The parts of sealed messages that need no key. */
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/personal_message.h>
#include <stdlib.h>

#define BYTES(text)                                                                          \
	((struct cell_bytes){ .at = (const uint8_t *)(text), .len = sizeof(text) - 1 })

static struct cell_bytes file_of(struct cell_call *call, const char *name)
{
	const char *path = cell_arena_printf(cell_arena(call), "%s/tests/%s",
					     getenv("CELL_TOP") ?: ".", name);
	char *text;
	size_t len;

	ck_assert_int_eq(path_read(path, 4096, cell_arena(call), &text, &len,
				   cell_error_slot(call)),
			 0);
	return (struct cell_bytes){ .at = (const uint8_t *)text, .len = len };
}

/* message Tree { uint64 id = 1; string name = 2 [pii]; Tree children = 3; } */
static const struct cell_personal_plan *tree_plan(struct cell_call *call)
{
	const struct cell_bytes set =
		file_of(call, "fuzz/corpus/personal_message_fuzz/schema");
	const struct cell_personal_plan *plan;

	ck_assert_int_eq(personal_plan_for_store(call, set, "Tree", "club", cell_arena(call),
						 &plan),
			 0);
	ck_assert_str_eq(plan->of, "club/member");
	return plan;
}

static void assert_bytes(struct cell_bytes got, struct cell_bytes wanted)
{
	ck_assert_uint_eq(got.len, wanted.len);
	ck_assert_mem_eq(got.at, wanted.at, got.len);
}

TEST(omits_members_at_each_depth_of_a_type_that_contains_itself)
{
	struct cell_bytes message =
		BYTES("\x08\x07\x12\x01x\x1a\x08\x12\x01y\x1a\x03\x12\x01z");
	struct cell_call *call = cell_open("test");

	ck_assert_int_eq(cell_personal_seal_message(call, tree_plan(call), CELL_PERSONAL_OMIT,
						    &message),
			 0);
	assert_bytes(message, BYTES("\x08\x07\x1a\x02\x1a\x00"));
	cell_close(call);
}

TEST(refuses_or_omits_a_member_whose_subject_has_no_id)
{
	struct cell_bytes message = BYTES("\x08\x07\x1a\x03\x12\x01y");
	struct cell_call *call = cell_open("test");
	const struct cell_personal_plan *plan = tree_plan(call);

	ck_assert_int_eq(cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL, &message),
			 CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(cell_error(call)->text, "'children.name'"));
	ck_assert_int_eq(cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL_OR_OMIT,
						    &message),
			 0);
	assert_bytes(message, BYTES("\x08\x07\x1a\x00"));
	cell_close(call);
}

TEST(puts_the_members_of_a_stored_message_in_their_places)
{
	struct cell_call *call = cell_open("test");
	struct cell_bytes message = file_of(call, "formats/sealed-message-1"), cut = message;

	ck_assert_int_eq(personal_message_show(call, false, &message), 0);
	assert_bytes(
		message,
		BYTES("\x08\x07\x1a\x00\x1a\x0c\x08\x08\x12\x08(secret)\x12\x08(secret)"));
	cut.len -= 4; /* the second child */
	ck_assert_int_eq(personal_message_show(call, false, &cut), CELL_DATA_LOSS);
	cell_close(call);
}

TEST(redacts_whole_and_cut_quotes_in_any_case)
{
	char text[] = "no <ADA@x.org> at 1 Long Street, it says";
	struct cell_call *call = cell_open("test");

	for (int i = 0; i < 3000; i++)
		personal_text_note(call, BYTES("older"));
	personal_text_note(call, BYTES("ada"));
	personal_text_note(call, BYTES("ada@x.org"));
	personal_text_note(call, BYTES("1 Long Street in Oslo"));
	personal_text_note(call, BYTES("it"));
	cell_personal_redact(call, text);
	ck_assert_str_eq(text, "no <*********> at *************, it says");
	cell_close(call);
}
