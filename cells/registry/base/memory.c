#include "memory.h"

#include <cell/arena.h>
#include <cell/internal/decoder.h>
#include <cell/internal/strbuf.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cell_arena lasting;
static _Thread_local struct cell_arena *arena = &lasting;

static void *must(void *bytes, size_t size)
{
	if (!bytes) {
		fprintf(stderr, "cell registry: no memory for %zu bytes\n", size);
		exit(1);
	}
	return bytes;
}

void *memory_alloc(size_t size)
{
	return must(cell_arena_calloc(arena, 1, size ? size : 1), size);
}

struct cell_arena *memory_arena(void)
{
	return arena;
}

void memory_use(struct cell_arena *other)
{
	arena = other ?: &lasting;
}

void memory_release(void)
{
	cell_arena_deinit(arena);
}

void *memory_grow(void *items, size_t n, size_t size)
{
	if (n == 0)
		return memory_alloc(size);
	return n & (n - 1) ? items : memcpy(memory_alloc(2 * n * size), items, n * size);
}

char *string_trim(char *text)
{
	size_t len = strlen(text);

	while (len && strchr(" \t", text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

char *string_copy(const char *text)
{
	return string_copy_n(text, strlen(text));
}

char *string_copy_n(const char *bytes, size_t len)
{
	return memcpy(memory_alloc(len + 1), bytes, len);
}

char *string_format(const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = cell_arena_vprintf(arena, format, args);
	va_end(args);
	return must(text, strlen(format));
}

char *string_decode(const char *bytes, size_t len, size_t *ret_len)
{
	char *text = memory_alloc(DECODER_WHOLE_ROOM(len));

	*ret_len = decoder_whole(bytes, len, text);
	return text;
}

void strings_add(struct strings *strings, const char *text)
{
	array_add(strings->items, strings->n, text);
}

bool strings_has(const struct strings *strings, const char *text)
{
	for (size_t i = 0; i < strings->n; i++)
		if (strcmp(strings->items[i], text) == 0)
			return true;
	return false;
}

static int compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void strings_sort(struct strings *strings)
{
	if (strings->n)
		qsort(strings->items, strings->n, sizeof *strings->items, compare);
}

char *strings_join(const struct strings *strings, const char *separator)
{
	size_t size = 1;
	char *text, *at;

	for (size_t i = 0; i < strings->n; i++)
		size += strlen(separator) + strlen(strings->items[i]);
	at = text = memory_alloc(size);
	for (size_t i = 0; i < strings->n; i++)
		at = stpcpy(stpcpy(at, i ? separator : ""), strings->items[i]);
	return text;
}

char *string_concat_all(const char **parts)
{
	size_t size = 1;
	char *text;

	for (const char **part = parts; *part; part++)
		size += strlen(*part);
	text = memory_alloc(size);
	for (char *at = text; *parts; parts++)
		at = stpcpy(at, *parts);
	return text;
}
