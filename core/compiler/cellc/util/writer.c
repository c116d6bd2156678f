#include "writer.h"

#include <cell/internal/text.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static _Noreturn void on_no_memory(void)
{
	(void)fputs("cellc: out of memory\n", stderr);
	exit(1);
}

void *must(void *pointer)
{
	if (!pointer)
		on_no_memory();
	return pointer;
}

char *must_printf(struct cell_arena *arena, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = cell_arena_vprintf(arena, format, args);
	va_end(args);
	return must(text);
}

void strings_unite(struct cell_arena *arena, const char *const **list, size_t *n,
		   const char *const *more, size_t n_more)
{
	const char **made = NULL;
	size_t n_made = 0;

	for (size_t i = 0; i < *n; i++)
		*must_add(arena, made, n_made) = (*list)[i];
	for (size_t i = 0; i < n_more; i++) {
		bool is_there = false;

		for (size_t k = 0; k < n_made && !is_there; k++)
			is_there = strcmp(made[k], more[i]) == 0;
		if (!is_there)
			*must_add(arena, made, n_made) = more[i];
	}
	*list = made;
	*n = n_made;
}

struct strbuf writer_new(struct cell_arena *arena)
{
	struct strbuf writer = { .arena = arena, .on_failure = on_no_memory };

	strbuf_add(&writer, "", 0);
	return writer;
}

void writer_quote(struct strbuf *writer, const char *text, const char *stop)
{
	for (const char *c = text; *c; c++) {
		unsigned char byte = (unsigned char)*c;

		if (byte <= ' ' || byte == '%' || byte == 0x7f || strchr(stop, byte))
			strbuf_put(writer, "%%%02X", byte);
		else
			strbuf_add(writer, c, 1);
	}
}

const char *hex_of(struct cell_arena *arena, const uint8_t *bytes, size_t n)
{
	char *text = must(cell_arena_alloc(arena, n * 2 + 1));

	for (size_t i = 0; i < n; i++) {
		text[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
		text[2 * i + 1] = "0123456789abcdef"[bytes[i] & 15];
	}
	text[2 * n] = 0;
	return text;
}

int hex_parse(struct cell_arena *arena, const char *text, uint8_t **ret_bytes, size_t *ret_n)
{
	size_t len = strlen(text);
	uint8_t *bytes;

	if (len % 2)
		return -EINVAL;
	bytes = must(cell_arena_alloc(arena, len / 2 + 1));
	for (size_t i = 0; i < len / 2; i++) {
		int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);

		if (high < 0 || low < 0)
			return -EINVAL;
		bytes[i] = (uint8_t)(high << 4 | low);
	}
	*ret_bytes = bytes;
	*ret_n = len / 2;
	return 0;
}
