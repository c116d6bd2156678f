#include "gateway/roster/token.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

#define HOUR (UINT64_C(3600) * 1000)

static struct tokens tokens;
static struct cell_error err;

static const uint8_t *secret(uint8_t number)
{
	static uint8_t bytes[TOKEN_SECRET_SIZE];

	memset(bytes, 7, sizeof bytes);
	bytes[15] = number;
	return bytes;
}

static void set_up(void)
{
	memset(&tokens, 0, sizeof tokens);
	err.text[0] = '\0';
}

TEST_DEFAULTS(.before = set_up);

TEST(text_is_one_word_and_comes_back)
{
	struct token token = { { 1, 0xff, 0xfe }, { 9 } }, again;
	char text[TOKEN_TEXT_SIZE], typed[80];

	token_print(text, &token);
	ck_assert_uint_eq(strlen(text), 64);
	ck_assert_uint_eq(strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				       "0123456789-_"),
			  64);
	(void)snprintf(typed, sizeof typed, "  %s\r\n", text);
	ck_assert_int_eq(token_parse(&again, typed, &err), 0);
	ck_assert_mem_eq(&again, &token, sizeof token);
}

/* One in 64 keys begins so. */
TEST(is_never_taken_for_an_option)
{
	struct token token = { { 0xf8 }, { 0 } }, again;
	char text[TOKEN_TEXT_SIZE];

	token_print(text, &token);
	ck_assert_uint_eq(strlen(text), 64);
	ck_assert_int_eq(text[0], '.');
	ck_assert_int_eq(token_parse(&again, text, &err), 0);
	ck_assert_mem_eq(&again, &token, sizeof token);
}

TEST(what_is_no_token_is_refused_and_not_repeated)
{
	static const char *const wrong[] = {
		"",
		"secretsecret",
		"secretAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"secret+AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"secretAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA a",
	};
	struct token token;

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		ck_assert_int_eq(token_parse(&token, wrong[i], &err), CELL_INVALID_ARGUMENT);
		ck_assert_ptr_null(strstr(err.text, "secret"));
	}
}

TEST(works_once)
{
	ck_assert_int_eq(tokens_open(&tokens, secret(1), 0, 100, &err), 0);
	ck_assert_int_eq(tokens_open(&tokens, secret(2), 0, 100, &err), 0);
	ck_assert(!tokens_use(&tokens, secret(3), 200));
	ck_assert(tokens_has(&tokens, secret(1), 200));
	ck_assert(tokens_use(&tokens, secret(1), 200));
	ck_assert(!tokens_use(&tokens, secret(1), 200));
	ck_assert(!tokens_has(&tokens, secret(1), 200));
	ck_assert(tokens_use(&tokens, secret(2), 200));
}

TEST(ends_in_time)
{
	ck_assert_int_eq(tokens_open(&tokens, secret(1), 0, 100, &err), 0);
	ck_assert_int_eq(tokens_open(&tokens, secret(2), 5000, 100, &err), 0);
	ck_assert_uint_eq(tokens_count(&tokens, 5099), 2);
	ck_assert_uint_eq(tokens_count(&tokens, 5100), 1);
	ck_assert(!tokens_use(&tokens, secret(2), 5100));
	ck_assert(tokens_has(&tokens, secret(1), 99 + HOUR));
	ck_assert(!tokens_use(&tokens, secret(1), 100 + HOUR));
	ck_assert_int_eq(tokens_open(&tokens, secret(3), 168 * HOUR, 0, &err), 0);
	ck_assert_int_eq(tokens_open(&tokens, secret(3), 168 * HOUR + 1, 0, &err),
			 CELL_INVALID_ARGUMENT);
}

TEST(so_many_are_open_at_a_time)
{
	for (uint8_t i = 0; i < TOKENS_MAX; i++)
		ck_assert_int_eq(tokens_open(&tokens, secret(i), 1000, i, &err), 0);
	ck_assert_int_eq(tokens_open(&tokens, secret(99), 0, 999, &err),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(tokens_open(&tokens, secret(99), 0, 1000, &err), 0);
	ck_assert(tokens_use(&tokens, secret(99), 1000));
	ck_assert(tokens_use(&tokens, secret(63), 1000));
	ck_assert(!tokens_has(&tokens, secret(0), 1000));
}

/* Who reads our memory, or a core of it, finds no secret. */
TEST(secrets_are_not_kept)
{
	ck_assert_int_eq(tokens_open(&tokens, secret(1), 0, 100, &err), 0);
	for (size_t i = 0; i + 8 < sizeof tokens; i++)
		ck_assert(memcmp((const uint8_t *)&tokens + i, secret(1), 8) != 0);
}

TEST(messages_come_back)
{
	struct token_join join = { .name = "node2",
				   .addresses = { 2, { "10.0.0.2:7411", "[::1]:1" } } };
	struct token_join join_again;
	struct token_answer refused = { .status = CELL_ALREADY_EXISTS,
					.text = "node2 is taken" };
	struct token_answer welcome = { .welcome = (const uint8_t *)"roster",
					.welcome_len = 6 };
	struct token_answer answer;
	static uint8_t bytes[TOKEN_MESSAGE_MAX];
	size_t len;

	memcpy(join.secret, secret(5), sizeof join.secret);
	len = token_join_encode(&join, bytes);
	ck_assert_int_eq(token_join_decode(&join_again, bytes, len, &err), 0);
	ck_assert_mem_eq(&join, &join_again, sizeof join);
	for (size_t cut = 0; cut < len; cut++)
		ck_assert_int_eq(token_join_decode(&join_again, bytes, cut, &err), -EPROTO);
	ck_assert_int_eq(token_answer_decode(&answer, bytes, len, &err), -EPROTO);

	len = token_answer_encode(&refused, bytes);
	ck_assert_int_eq(token_answer_decode(&answer, bytes, len, &err), 0);
	ck_assert_int_eq(answer.status, CELL_ALREADY_EXISTS);
	ck_assert_str_eq(answer.text, refused.text);

	len = token_answer_encode(&welcome, bytes);
	ck_assert_int_eq(token_answer_decode(&answer, bytes, len, &err), 0);
	ck_assert_int_eq(answer.status, 0);
	ck_assert_uint_eq(answer.welcome_len, 6);
	ck_assert_mem_eq(answer.welcome, "roster", 6);
	welcome.welcome_len = TOKEN_MESSAGE_MAX;
	ck_assert_uint_eq(token_answer_encode(&welcome, bytes), 0);
}
