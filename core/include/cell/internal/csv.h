/*
 * CSV as spreadsheets and databases have it (RFC 4180): a line of names, then a row a line;
 * fields in quotes may have commas, quotes and newlines. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* No message is that large. It ends the search for a quote that is never closed. */
#define CSV_ROW_MAX ((size_t)64 * 1024 * 1024)
#define CSV_FIELDS_MAX 65536

struct csv_field {
	const char *text; /* with a NUL behind it */
	size_t len;
	bool is_quoted;
};

struct csv {
	FILE *file;
	char separator;
	unsigned long line; /* that the row begins in, from 1 */
	unsigned long next_line; /* set it if FILE is not at its start */
	/* the rest is its own */
	char *text;
	size_t len, size;
	struct csv_field *fields;
	size_t n_fields, max_fields;
};

enum csv_result {
	CSV_ROW,
	CSV_END,
	CSV_OPEN_QUOTE, /* the file ends in quotes that `line` has */
	CSV_AFTER_QUOTE, /* something stands between quotes and the separator */
	CSV_NUL,
	CSV_TOO_LONG,
	CSV_UNREADABLE, /* errno */
	CSV_NO_MEMORY
};

void csv_init(struct csv *csv, FILE *file, char separator);
void csv_deinit(struct csv *csv);

/*
 * The next row that has more than spaces in it: csv->fields, until the next call. Lines end
 * with LF, CR or both. Spaces around quotes are dropped, and all others are kept.
 */
enum csv_result csv_read(struct csv *csv);

/* The size of the space at TEXT, also of a no-break one; 0: there is none. */
size_t csv_space(const char *text, size_t len);
/* FIELD without the spaces around it, unless it is quoted. No NUL need follow its text. */
struct csv_field csv_trim(struct csv_field field);

struct csv_header {
	size_t offset;      /* of its line, in bytes */
	unsigned long line; /* from 1 */
	char separator;
	bool has_titles; /* lines with text stand above it */
};

/*
 * Find the line with the column names in START, the first LEN bytes of a file. It is the one
 * in which IS_NAME knows most fields. A line "sep=;" sets the separator. Without a known name
 * the result is the first line with text.
 */
struct csv_header csv_header_find(const char *start, size_t len,
				  bool (*is_name)(void *, struct csv_field), void *userdata);

/* One field, in quotes if it needs them or IS_QUOTED. */
void csv_write(FILE *file, const char *text, size_t len, bool is_quoted);

/*
 * Spreadsheets take text that begins with one of = + - @ for a formula, and run it, unless an
 * apostrophe is in front. So such text is written with one more, and read with one less. Whether
 * TEXT is such, whatever apostrophes it has in front.
 */
bool csv_is_formula(const char *text, size_t len);

/* ---- numbers: csv_number.c ---- */

/*
 * The decimal mark that the number TEXT proves: '.' for 3.25 and 1,234,567, and ',' for 3,25.
 * It is '?' for 1.299 and 1,299, which can be read in two ways, and 0 for all other text.
 */
char csv_number_mark(const char *text);

/*
 * Write TEXT, whose decimal mark is MARK, to OUT as in C: no groups of digits, no leading
 * zeros. With IS_WHOLE, a fraction of zeros goes too. OUT has room for TEXT and one more byte.
 * False if TEXT is no such number.
 */
bool csv_number(char *out, const char *text, char mark, bool is_whole);
