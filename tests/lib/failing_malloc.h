/*
 * The program that includes this gets a malloc() that fails when its may_allocate() says so.
 * Sanitizers bring an allocator of their own: with them IS_COUNTED is 0, and nothing fails.
 */
#pragma once

#include <stdbool.h>
#include <stdlib.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_COUNTED 0
#else
#define IS_COUNTED 1

extern void *__libc_malloc(size_t size);
extern void *__libc_calloc(size_t n, size_t size);
extern void *__libc_realloc(void *old, size_t size);

/* The program defines it, and sets errno when it refuses. */
bool may_allocate(void);

/* libev knows no failure: it ends the process. Give this to ev_set_allocator(). */
static inline void *allocate_for_ev(void *old, long size)
{
	if (size)
		return __libc_realloc(old, (size_t)size);
	free(old);
	return NULL;
}

void *malloc(size_t size)
{
	return may_allocate() ? __libc_malloc(size) : NULL;
}

void *calloc(size_t n, size_t size)
{
	return may_allocate() ? __libc_calloc(n, size) : NULL;
}

void *realloc(void *old, size_t size)
{
	return may_allocate() ? __libc_realloc(old, size) : NULL;
}
#endif
