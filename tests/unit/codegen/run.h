/* GEN_TEST(name) { … } is a test whose body runs inside gen_run(). */
#pragma once

#include "test.h"

#include <cell/internal/gen.h>

static inline int gen_test_run(void *userdata)
{
	void (**body)(void) = userdata;

	(*body)();
	return 0;
}

#define GEN_TEST(name)                                                                       \
	static void name##_body(void);                                                       \
	TEST(name)                                                                           \
	{                                                                                    \
		void (*body)(void) = name##_body;                                            \
		ck_assert_int_eq(gen_run(gen_test_run, &body), 0);                           \
	}                                                                                    \
	static void name##_body(void)
