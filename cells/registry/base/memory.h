/*
 * Memory that lasts until the command ends, so nothing is freed on its own. These functions
 * never return NULL: without memory, the process exits with status 1. Check sizes from outside
 * against a limit first.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* SIZE bytes, zeroed. */
void *memory_alloc(size_t size) __attribute__((returns_nonnull));

/* For functions that take an arena. They report a lack of memory themselves. */
struct cell_arena *memory_arena(void);

/* Let this thread take its memory from OTHER, until NULL is given. For the cell's jobs. */
void memory_use(struct cell_arena *other);

/* Free everything. For fuzzers, after each input. */
void memory_release(void);

/* ITEMS with room for one more. The capacity is implicit: it doubles at each power of two. */
void *memory_grow(void *items, size_t n, size_t size) __attribute__((returns_nonnull));

/* Append to the N ITEMS, which only this macro has built. Earlier items may move. */
#define array_add(items, n, ...)                                                             \
	((items) = memory_grow(items, n, sizeof(typeof(*(items)))),                          \
	 (items)[(n)++] = (__VA_ARGS__))

char *string_copy(const char *text) __attribute__((returns_nonnull));
/* The LEN BYTES and a NUL. */
char *string_copy_n(const char *bytes, size_t len) __attribute__((returns_nonnull));
char *string_format(const char *format, ...)
	__attribute__((format(printf, 1, 2), returns_nonnull));
/* The LEN BYTES of a text file as UTF-8, with '\n' after each line. */
char *string_decode(const char *bytes, size_t len, size_t *ret_len);
/* TEXT without the spaces and tabs around it. Changes TEXT. */
char *string_trim(char *text);

/* A list of strings. A zeroed one is empty. */
struct strings {
	const char **items;
	size_t n;
};

/* TEXT is not copied. */
void strings_add(struct strings *strings, const char *text);
bool strings_has(const struct strings *strings, const char *text);
/* Sort by bytes, whatever the locale. */
void strings_sort(struct strings *strings);
char *strings_join(const struct strings *strings, const char *separator);

/* The arguments, one after the other. Several times faster than string_format(). */
#define string_concat(...) string_concat_all((const char *[]){ __VA_ARGS__, NULL })
char *string_concat_all(const char **parts) __attribute__((returns_nonnull));
