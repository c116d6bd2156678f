/* This program only makes calls. Its one record is linked as an older CELL_LINK() did it. */
#include "test.h"

#include "libcell/call/hooks.h"

#include <cell/cell.h>

#include "common.cell.h"
#include "greeter.cell.h"

static int greet_all(const void *, struct cell_call *call, void *, const void *, void *)
{
	return cell_refuse(call, CELL_OUT_OF_RANGE, "the stand-in has answered");
}

static struct cell_linked_method record = {
	.linked = { CELL_LINKED_METHOD, sizeof record },
	.service = "greeter",
	.invoke = greet_all,
};
static const struct cell_linked *const pointer
	__attribute__((used, retain, section("cell_linked"))) = &record.linked;

TEST(a_program_that_only_calls_has_no_optional_part)
{
	ck_assert_ptr_null(&tables_hook);
	ck_assert_ptr_null(&pool_hook);
}

TEST(an_older_stand_in_that_only_takes_a_stream_answers)
{
	struct cell_call *call = cell_open("me");
	struct greeter_greet_all_stream stream;
	struct greeter_greeting greeting;

	record.method = greeter_methods[2];
	record.method.in = record.method.out = &common_empty_type;
	stream = greeter_greet_all_open(call);
	ck_assert_int_eq(greeter_greet_all_close(&stream, &greeting), CELL_OUT_OF_RANGE);
	ck_assert_str_eq(cell_error(call)->text, "the stand-in has answered");
	cell_close(call);
}
