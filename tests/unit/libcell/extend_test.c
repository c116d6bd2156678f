#include "test.h"

#include "common.cell.h"
#include "greeter.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <stdio.h>
#include <string.h>

static char heard[256];

static void hear(const char *what, int number)
{
	size_t len = strlen(heard);

	(void)snprintf(heard + len, sizeof heard - len, "%s%d ", what, number);
}

static void on_end(void *state)
{
	hear("end", *(int *)state);
}

static void on_level_end(void *, unsigned depth, int err)
{
	hear(err ? "undone" : "kept", (int)depth);
}

static int on_txn_end(struct cell_call *, void *state, int err)
{
	hear("txn", err != 0);
	return *(int *)state < 0 ? *(int *)state : err;
}

static const struct cell_slot own = { .size = sizeof(int),
				      .on_end = on_end,
				      .on_level_end = on_level_end,
				      .on_txn_end = on_txn_end };
static const struct cell_slot shared = { .size = sizeof(int),
					 .is_shared = true,
					 .on_end = on_end };

static int use_both(struct cell_call *call, void *)
{
	ck_assert_ptr_null(cell_slot_find(call, &own));
	*(int *)cell_slot_get(call, &own) += 2;
	*(int *)cell_slot_get(call, &shared) += 10;
	return cell_refuse(call, CELL_NOT_FOUND, "apart");
}

TEST(a_slot_ends_with_its_call_and_a_shared_one_with_the_program)
{
	struct cell_call *call = cell_open("me");

	*(int *)cell_slot_get(call, &own) = 1;
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(cell_call_apart(call, use_both, NULL), CELL_NOT_FOUND);
	ck_assert_str_eq(cell_error(call)->text, "apart");
	ck_assert_ptr_null(cell_call_method(call));
	cell_close(call);
	ck_assert_str_eq(heard, "end2 end2 end1 end20 ");
}

static int lose_once(struct cell_call *call, void *runs)
{
	ck_assert_int_eq(cell_txn_begin(call), 0);
	ck_assert_uint_eq(cell_txn_depth(call), 2);
	ck_assert_int_eq(cell_txn_end(call, 0), 0);
	return ++*(int *)runs == 1 ? CELL_ABORTED : 0;
}

TEST(a_slot_hears_of_each_level_and_once_of_the_end_which_it_may_fail)
{
	struct cell_call *call = cell_open("me");
	int runs = 0;

	*(int *)cell_slot_get(call, &own) = CELL_INTERNAL;
	ck_assert_int_eq(cell_atomically(call, lose_once, &runs), CELL_INTERNAL);
	ck_assert_str_eq(heard, "kept2 undone1 kept2 txn0 ");
	cell_close(call);
}

static const struct cell_method *method_served;

static int serve(const void *, struct cell_call *call, void *, const void *, void *)
{
	method_served = cell_call_method(call);
	*(int *)cell_slot_get(call, &own) += 1;
	return 0;
}

static struct cell_linked_method record = {
	.linked = { CELL_LINKED_METHOD, sizeof record },
	.service = "greeter",
	.invoke = serve,
};
CELL_LINK(record_link, record);

TEST(a_handler_does_not_get_the_slot_of_the_one_before)
{
	struct cell_call *call = cell_open("me");
	struct common_empty empty = { 0 };

	record.method = greeter_methods[0];
	record.method.in = record.method.out = &common_empty_type;
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(cell_invoke(call, &greeter_ref, &record.method, &empty,
					     &empty),
				 0);
	ck_assert_str_eq(method_served->name, "Greet");
	cell_close(call);
	ck_assert_str_eq(heard, "end1 end1 ");
}
