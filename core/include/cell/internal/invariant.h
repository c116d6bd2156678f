/*
 * The switch for invariants that cost too much in production. Cheap ones are a plain
 * cell_assert(). CONTRIBUTING.md has the rule for both.
 *
 *	if (costly_checks_run())
 *		heap_assert(heap);
 */
#pragma once

#include <cell/cell.h>
#include <stdbool.h>

/* For a function of such checks: it is compiled for size, and stays off the hot path. */
#define COSTLY_CHECK __attribute__((cold, noinline))

/* Only the drivers of tests define it, in tests/lib. Nothing at run time can. */
extern const bool cell_wants_costly_checks __attribute__((weak, visibility("hidden")));

static inline bool costly_checks_run(void)
{
	/* gcc 12 has no __has_feature, and clang 14 no __SANITIZE_ADDRESS__. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
	return true;
#elif defined(__has_feature)
	if (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
		return true;
#endif
	return &cell_wants_costly_checks != NULL;
}
