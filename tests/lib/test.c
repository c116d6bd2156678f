#include "test.h"

#include <cell/internal/invariant.h>
#include <stdbool.h>
#include <stdlib.h>

#define TESTS_MAX 1024

const bool cell_wants_costly_checks = true;

static struct test tests[TESTS_MAX];
static size_t n_tests;

void test_add(const struct test *test)
{
	if (n_tests == TESTS_MAX)
		abort();
	tests[n_tests++] = *test;
}

/* No compiler promises to run constructors in the order of the file. */
static int by_line(const void *a, const void *b)
{
	const struct test *x = a, *y = b;

	return x->check.line - y->check.line;
}

static TCase *case_new(const struct test *test, const struct test *defaults)
{
	const struct test *fixture = test->before || test->after ? test : defaults;
	double timeout_s = test->timeout_s > 0 ? test->timeout_s : defaults->timeout_s;
	int times = test->times ? test->times : 1;
	TCase *one = tcase_create(test->check.name);
	bool is_alone = getenv("CK_RUN_CASE");
	bool is_first = is_alone || test == defaults + 1;
	bool is_last = is_alone || test + 1 == tests + n_tests || !test[1].check.fn;

	tcase_add_unchecked_fixture(one, is_first ? defaults->before_all : NULL,
				    is_last ? defaults->after_all : NULL);
	if (timeout_s > 0)
		tcase_set_timeout(one, timeout_s);
	tcase_add_checked_fixture(one, fixture->before, fixture->after);
	tcase_add_loop_test(one, &test->check, test->from, test->to ? test->to : times);
	return one;
}

int test_run(void)
{
	const struct test *defaults = &(struct test){ .times = 0 };
	Suite *suite = NULL;
	SRunner *runner;
	int failed;

	qsort(tests, n_tests, sizeof *tests, by_line);
	for (const struct test *test = tests; test < tests + n_tests; test++) {
		if (!test->check.fn) {
			defaults = test;
			continue;
		}
		suite = suite ? suite : suite_create(test->check.file);
		suite_add_tcase(suite, case_new(test, defaults));
	}
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}

int main(void) __attribute__((weak));

int main(void)
{
	return test_run();
}
