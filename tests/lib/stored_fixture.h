/* A store for each test: TEST_DEFAULTS(.before = its own, .after = stored_teardown). */
#pragma once

#include "stored.h"
#include "test.h"

static struct stored s;

#define ck_ok(expression) ck_assert_ok(expression, &s.err)

static inline void stored_teardown(void)
{
	stored_deinit(&s);
}
