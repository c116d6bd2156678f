/*
 * AddressSanitizer's interface, as weak references. A program may bring the sanitizer
 * although libcell was built without it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define ASAN_WEAK __attribute__((weak))

/* NOLINTBEGIN(bugprone-reserved-identifier) */
ASAN_WEAK void __asan_unpoison_memory_region(const volatile void *at, size_t size);
ASAN_WEAK void __asan_set_error_report_callback(void (*callback)(const char *report));
ASAN_WEAK const char *__asan_get_report_description(void);
ASAN_WEAK void __lsan_register_root_region(const void *at, size_t size);
ASAN_WEAK void __lsan_unregister_root_region(const void *at, size_t size);
ASAN_WEAK void __sanitizer_start_switch_fiber(void **fake_stack, const void *bottom,
					      size_t size);
ASAN_WEAK void __sanitizer_finish_switch_fiber(void *fake_stack, const void **ret_bottom,
					       size_t *ret_size);
/* NOLINTEND(bugprone-reserved-identifier) */

/* If so, all of these functions exist. */
static inline bool asan_is_present(void)
{
	return __builtin_expect(__asan_unpoison_memory_region != NULL, 0);
}

/* The same, but false in Cell's own sanitized build, which must test what users run. */
static inline bool asan_is_users(void)
{
	/* Two spellings: gcc 12 has no __has_feature, clang 14 no __SANITIZE_ADDRESS__. */
#if defined(__SANITIZE_ADDRESS__)
	return false;
#elif defined(__has_feature)
	return !__has_feature(address_sanitizer) && asan_is_present();
#else
	return asan_is_present();
#endif
}
