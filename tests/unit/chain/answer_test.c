/* The answers of JSON-RPC. */
#include "chain/answer.h"

#include "test.h"

#include <string.h>

static struct cell_arena arena;
static struct answer answer;

static void before(void)
{
	cell_arena_init(&arena, 0);
}

static void after(void)
{
	answer_deinit(&answer);
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = before, .after = after);

/* TEXT has single quotes in place of double ones. */
static struct answer *gets_answer(const char *text)
{
	char *json = cell_arena_strdup(&arena, text);

	for (char *at = json; (at = strchr(at, '\''));)
		*at = '"';
	answer_deinit(&answer);
	answer_init(&answer,
		    (struct cell_bytes){ .at = (uint8_t *)json, .len = strlen(json) },
		    &arena);
	return &answer;
}

TEST(knows_a_revert_by_its_code_or_data_and_not_by_its_text)
{
	ck_assert_str_eq(gets_answer("{'error':{'code':3}}")->revert, "0x");
	ck_assert_str_eq(gets_answer("{'error':{'data':{'data':'0xAB'}}}")->revert, "0xab");
	ck_assert(!gets_answer("{'error':{'message':'execution reverted'}}")->revert);
}

TEST(a_general_code_rejects_nothing)
{
	ck_assert(!gets_answer("{'error':{'code':-32000}}")->is_rejected);
	ck_assert(!gets_answer("{'error':{'code':-32003}}")->is_rejected);
	ck_assert(gets_answer("{'error':{'code':-32000,'data':'0x01'}}")->is_rejected);
	ck_assert(gets_answer("{'error':{'code':3}}")->is_rejected);
}

TEST(a_wrong_number_is_not_zero)
{
	static const char *const wrong[] = { "<html>",
					     "{}",
					     "{'result':null}",
					     "{'result':7}",
					     "{'result':'0x'}",
					     "{'result':'0x1\\u0000'}",
					     "{'result':'0xffffffffffffffff'}" };

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		(void)answer_number(gets_answer(wrong[i]), NULL, NULL);
		ck_assert_msg(answer.bad, "%s", wrong[i]);
	}
}

TEST(an_incomplete_block_does_not_show_that_a_nonce_is_of_another_wallet)
{
	(void)answer_search(gets_answer("{'result':null}"), "0xaa", 1);
	ck_assert_str_eq(answer.bad, "transactions");
	(void)answer_search(gets_answer("{'result':{'transactions':['0x01']}}"), "0xaa", 1);
	ck_assert_str_eq(answer.bad, "from");
	(void)gets_answer(cell_arena_printf(
		&arena,
		"{'result':{'transactions':[{'from':'0xAA','nonce':'0x1','type':'0x2',"
		"'hash':'0x%064d','value':'0x0','maxFeePerGas':'0x1'}]}}",
		1));
	(void)answer_search(&answer, "0xaa", 1);
	ck_assert_str_eq(answer.bad, "accessList");
}
