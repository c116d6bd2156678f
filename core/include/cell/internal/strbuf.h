/*
 * Text that grows in an arena. A failure sticks, so add all the parts and check once. Pure.
 *
 *	struct strbuf sql = strbuf_new(arena);
 *
 *	strbuf_put(&sql, "SELECT %s", name);
 *	return strbuf_text(&sql);
 */
#pragma once

#include <cell/arena.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

/* One that has only its arena set is empty, too. Its text is NULL until something is added.
 */
struct strbuf {
	struct cell_arena *arena;
	char *text; /* ends with a NUL; moves when it grows */
	size_t len, room;
	bool failed;              /* a part is missing; the caller may set it, too */
	void (*on_failure)(void); /* for programs that end without memory; may be NULL */
};

/* An empty one, whose text is "". */
struct strbuf strbuf_new(struct cell_arena *arena);

/* Append LEN BYTES, or formatted text. */
void strbuf_add(struct strbuf *buf, const char *bytes, size_t len);
void strbuf_put(struct strbuf *buf, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void strbuf_vput(struct strbuf *buf, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));

/* The whole text, or NULL if a part is missing. */
static inline const char *strbuf_text(const struct strbuf *buf)
{
	return buf->failed ? NULL : buf->text;
}

/* WORD as one word for a shell: itself, or a quoted copy. NULL without memory. */
const char *shell_word(struct cell_arena *arena, const char *word);

/* cell_arena_printf() for a function that has a format of its own. */
char *cell_arena_vprintf(struct cell_arena *arena, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));
