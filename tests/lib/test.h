/*
 * A test is one function with its name, which is a claim; nothing lists it:
 *
 *	#include "test.h"
 *
 *	TEST(refuses_an_empty_name)
 *	{
 *		ck_assert_int_eq(name_check(""), -EINVAL);
 *	}
 *
 * Each runs in a process of its own, in the order of the file, with Check's assertions.
 * CK_RUN_CASE=refuses_an_empty_name runs only that one. After the name may come, as
 * `TEST(name, .times = 3)`, what is in struct test. `TEST_DEFAULTS(.before = setup);` gives
 * the tests below it a fixture or a time limit, unless they have their own.
 */
#pragma once

#include <check.h>
#include <string.h>

struct test {
	TTest check;
	int times;        /* so many processes, which _i counts from 0; 0 = one */
	int from, to;     /* instead: _i counts from FROM, and stops before TO */
	double timeout_s; /* 0 = CK_DEFAULT_TIMEOUT, which tests/run.sh sets */
	void (*before)(void);
	void (*after)(void); /* both in the test's process */
	/* Only in TEST_DEFAULTS: once around all of its tests, in their parent process. */
	void (*before_all)(void);
	void (*after_all)(void);
};

/* Have main(), which test.c brings, run TEST. One without a function sets the defaults. */
void test_add(const struct test *test);
/* For a program with its own main(): run the tests. Returns the exit status. */
int test_run(void);

#define TEST(claim, ...)                                                                     \
	static void claim(int);                                                              \
	__attribute__((constructor)) static void claim##_add(void)                           \
	{                                                                                    \
		static const struct test test = {                                            \
			.check = { #claim, claim, __FILE__, __LINE__ }, __VA_ARGS__          \
		};                                                                           \
                                                                                             \
		test_add(&test);                                                             \
	}                                                                                    \
	static void claim(int _i CK_ATTRIBUTE_UNUSED)

#define TEST_DEFAULTS(...)          TEST_DEFAULTS_AT(__LINE__, __VA_ARGS__)
#define TEST_DEFAULTS_AT(line, ...) TEST_DEFAULTS_NAMED(line, __VA_ARGS__)
#define TEST_DEFAULTS_NAMED(at, ...)                                                         \
	__attribute__((constructor)) static void test_defaults_##at(void)                    \
	{                                                                                    \
		static const struct test test = { .check.line = (at), __VA_ARGS__ };         \
                                                                                             \
		test_add(&test);                                                             \
	}                                                                                    \
	struct test

/* A block that runs once, before the process of any test. */
#define TEST_PREPARE __attribute__((constructor)) static void test_prepare(void)

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Whether TEXT contains PART. A failure shows both. */
#define ck_assert_has(text, part)   ck_assert_part(text, part, !=, "is not in")
#define ck_assert_lacks(text, part) ck_assert_part(text, part, ==, "is in")
#define ck_assert_part(text, part, op, verb)                                                 \
	do {                                                                                 \
		const char *text_ = (text), *part_ = (part);                                 \
		ck_assert_msg(strstr(text_, part_) op NULL, "'%s' " verb ":\n%s", part_,     \
			      text_);                                                        \
	} while (0)

/* EXPRESSION is 0. A failure shows the text of ERR, which points to its error. */
#define ck_assert_ok(expression, err)                                                        \
	ck_assert_msg((expression) == 0, "%s: %s", #expression, (err)->text)
