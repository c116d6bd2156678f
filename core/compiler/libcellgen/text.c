#include <cell/internal/gen.h>

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_COLUMNS 90
#define TAB_COLUMNS      8

/* What a run has taken: blocks in a list, with their bytes behind them. */
struct block {
	struct block *next;
	_Alignas(max_align_t) unsigned char bytes[];
};

static struct {
	jmp_buf out_of_memory;
	struct block *blocks;
	size_t left_bytes;
	bool is_on;
} run;

int gen_run(int (*fn)(void *userdata), void *userdata)
{
	return gen_run_within(SIZE_MAX, fn, userdata);
}

int gen_run_within(size_t limit_bytes, int (*fn)(void *userdata), void *userdata)
{
	int r = -ENOMEM;

	run.left_bytes = limit_bytes;
	run.is_on = true;
	if (!setjmp(run.out_of_memory))
		r = fn(userdata);
	run.is_on = false;
	while (run.blocks) {
		struct block *block = run.blocks;

		run.blocks = block->next;
		free(block);
	}
	return r;
}

void *gen_take(size_t size)
{
	const size_t left = run.is_on ? run.left_bytes : SIZE_MAX;
	struct block *block = left > sizeof *block && size < left - sizeof *block
				      ? calloc(1, sizeof *block + (size ? size : 1))
				      : NULL;

	if (block && run.is_on) {
		run.left_bytes -= sizeof *block + size;
		block->next = run.blocks;
		run.blocks = block;
	}
	if (block)
		return block->bytes;
	if (run.is_on)
		longjmp(run.out_of_memory, 1);
	fprintf(stderr, "no memory for %zu bytes\n", size);
	exit(1);
}

static void *on_alloc(void *, size_t size)
{
	return gen_take(size);
}

static void on_free(void *, void *)
{
}

ProtobufCAllocator gen_allocator = { .alloc = on_alloc, .free = on_free };

char *gen_vprintf(const char *format, va_list args)
{
	va_list again;
	char *text;
	int len;

	va_copy(again, args);
	len = vsnprintf(NULL, 0, format, args);
	text = gen_take(len < 0 ? 1 : (size_t)len + 1);
	if (len > 0)
		(void)vsnprintf(text, (size_t)len + 1, format, again);
	va_end(again);
	return text;
}

char *gen_printf(const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = gen_vprintf(format, args);
	va_end(args);
	return text;
}

void gen_add(struct gen_text *text, const char *bytes)
{
	size_t len = strlen(bytes);

	if (text->room - text->len <= len) {
		size_t room = 2 * text->len + len + 64;
		char *more = gen_take(room);

		if (text->len)
			memcpy(more, text->bytes, text->len);
		text->bytes = more;
		text->room = room;
	}
	memcpy(text->bytes + text->len, bytes, len + 1);
	text->len += len;
}

void gen_put(struct gen_text *text, const char *format, ...)
{
	char small[256]; /* most texts fit, and then take no memory of their own */
	va_list args, again;
	int len;

	va_start(args, format);
	va_copy(again, args);
	len = vsnprintf(small, sizeof small, format, args);
	gen_add(text, (size_t)len < sizeof small ? small : gen_vprintf(format, again));
	va_end(again);
	va_end(args);
}

void gen_put_literal(struct gen_text *out, const char *text)
{
	gen_add(out, "\"");
	for (; *text; text++) {
		if (*text == '"' || *text == '\\' || *text == '?')
			gen_put(out, "\\%c", *text);
		else if (*text == '\n')
			gen_add(out, text[1] ? "\\n\"\n\t\t\"" : "\\n");
		else if ((unsigned char)*text < ' ')
			gen_put(out, "\\%03o", (unsigned char)*text);
		else
			gen_put(out, "%c", *text);
	}
	gen_add(out, "\"");
}

static size_t columns(const char *text)
{
	size_t n = 0;

	for (; *text; text++)
		n = *text == '\n' ? 0 : *text == '\t' ? n + TAB_COLUMNS : n + 1;
	return n;
}

void gen_put_call(struct gen_text *text, const char *head, const char *const *args, size_t n,
		  const char *tail)
{
	static const char indent[] = "\n\t\t";
	size_t column = columns(head) + 1;

	gen_put(text, "%s(", head);
	for (size_t i = 0; i < n; i++) {
		size_t len = strlen(args[i]) + 1 + (i + 1 < n ? 0 : strcspn(tail, "\n"));

		if (i && column + 1 + len > LINE_MAX_COLUMNS) {
			gen_add(text, indent);
			column = 2 * TAB_COLUMNS;
		} else if (i) {
			gen_add(text, " ");
			column++;
		}
		gen_put(text, "%s%s", args[i], i + 1 < n ? "," : "");
		column += len;
	}
	gen_put(text, ")%s", tail);
}
