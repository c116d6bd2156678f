/*
 * Definitions shared by the lock reader (lock_read.c, lock_parse.c) and writer
 * (lock_text.c), and with pack.c.
 */
#pragma once

#include "lock.h"

#include <string.h>

#define LOCK_FIRST     "cell-lock 2"
#define LOCK_FIRST_OLD "cell-lock 1"

/* What arguments are made of; '%' and blanks are quoted anyway. */
#define LOCK_ARGUMENT_STOP ",:!|{}=<>*"

/* The words for each value of an enum; they end with NULL. The first one may be NULL. */
extern const char *const lock_places[];    /* enum macro_place */
extern const char *const lock_additions[]; /* enum macro_addition */
extern const char *const lock_kinds[];     /* enum macro_value_kind */

/* struct lock_line, as strcmp() orders texts. */
int lock_lines_order(const void *a, const void *b);

static inline bool lock_line_begins(const struct lock_line *line, const char *word)
{
	return line->len >= strlen(word) && memcmp(line->text, word, strlen(word)) == 0;
}

static inline bool lock_line_is(const struct lock_line *line, const char *text)
{
	return line->len == strlen(text) && lock_line_begins(line, text);
}

/* The conflict markers that git left, up to the current line. */
struct lock_merge {
	unsigned first; /* the line of the first marker; 0 = none */
	bool is_in_base;
};

/* Whether LINE, with NUMBER, is a conflict marker or shows the common ancestor. */
static inline bool lock_merge_skips(struct lock_merge *merge, const struct lock_line *line,
				    unsigned number)
{
	const char *c = line->text;

	if (line->len < 7 || !((*c >= '<' && *c <= '>') || *c == '|') || memcmp(c, c + 1, 6))
		return merge->is_in_base;
	merge->is_in_base = *c == '|';
	merge->first = merge->first ?: number;
	return true;
}

struct lock_parser {
	struct lock *lock;
	struct cell_arena *arena;
	struct cell_error *err;
	const char *path;
	unsigned line; /* from 1 */
};

/* CELL_INVALID_ARGUMENT with "PATH:LINE: …". */
int lock_wrong(struct lock_parser *p, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Put what LINE says into the lock; LINE is changed, and must live as long. */
int lock_parse_line(struct lock_parser *p, char *line);
