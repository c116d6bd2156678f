/* The names of coord:: attributes are those that printf would make. */
#include "coord/client/name.h"

#include "test.h"

#include <limits.h>
#include <stdio.h>

__attribute__((format(printf, 1, 2))) static int print(const char *format, ...)
{
	struct cell_call *call = cell_open("name_test");
	struct coord_name name;
	char expected[512];
	va_list args;
	int r;

	va_start(args, format);
	r = coord_name_print(call, &name, format, args);
	va_end(args);
	cell_close(call);
	if (r < 0)
		return r;
	va_start(args, format);
	ck_assert_int_eq(vsnprintf(expected, sizeof expected, format, args), (int)name.len);
	va_end(args);
	ck_assert_str_eq(name.text, expected);
	return 0;
}

TEST(prints_every_placeholder)
{
	ck_assert_int_eq(print("%s.tick", "jobs"), 0);
	ck_assert_int_eq(print("%s%s-%llu-%llu", "", "é%s", 0ull, ULLONG_MAX), 0);
	ck_assert_int_eq(print("%lld %lld %lld", LLONG_MIN, -1ll, LLONG_MAX), 0);
	ck_assert_int_eq(print("%s 100%% %.3s %.*llu", "a", "abcdef", 0, 0ull), 0);
}

TEST(refuses_one_byte_too_many_wherever_it_comes_from)
{
	char text[CELL_COORD_NAME_MAX] = { 0 };

	memset(text, 'x', sizeof text - 1);
	ck_assert_int_eq(print("%sa", text), 0);
	ck_assert_int_eq(print("a%s", text), 0);
	ck_assert_int_eq(print("%s%llu", text, 9ull), 0);
	ck_assert_int_eq(print("%sab", text), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(print("ab%s", text), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(print("%s%llu", text, 10ull), CELL_INVALID_ARGUMENT);
}
