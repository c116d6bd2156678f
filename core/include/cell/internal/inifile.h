/*
 * The reader of all settings files, as cell-settings(5) describes them: encodings, comments,
 * sections, "key = value", and indented lines that continue a value. Errors and warnings
 * start with "path:line:column". The reader's own messages never show a value. Pure.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

/* The longest line of a portable file. */
#define INIFILE_LINE_MAX 198

/* What a file's reader should show to its owner; "" if nothing. */
struct inifile_warning {
	char text[CELL_ERROR_TEXT_MAX]; /* the first warning, and how many follow */
};

struct inifile {
	/* The caller sets these, and zeroes the rest. */
	const char *path; /* for messages */
	struct cell_error *err;
	void *userdata;
	/*
	 * The callbacks return 0 or the result of inifile_fail(). Their strings last until
	 * the parse ends. COLUMN is where the line's text starts. KEY is NULL if the line
	 * continues the last value. Without on_section the file is flat: it has no sections,
	 * and no line continues another.
	 */
	int (*on_section)(void *userdata, const char *name, size_t column);
	int (*on_value)(void *userdata, const char *key, size_t column, char *value);
	/* Instead of these two, for lines that are not "key = value". */
	int (*on_line)(void *userdata, size_t column, char *line);
	/* Whether KEY takes free text, in which " #" starts no comment. NULL: no key does. */
	bool (*is_text)(void *userdata, const char *key);
	const char *quotes;   /* of a flat file: characters that may enclose a whole value */
	bool allows_empty;    /* a key may have no value */
	bool allows_rest;     /* text after a section header is only a warning */
	bool allows_inline;   /* "key = value" may follow a section header on its line */
	bool doubts_comments; /* warn of one like " #1" after a value */
	bool is_portable;     /* every release must read it: only UTF-8, and short lines */

	/* Callbacks may read these. Lines and columns count from 1. */
	int failed; /* the first failure */
	unsigned line_number;
	size_t value_column;
	struct inifile_warning warning;

	unsigned n_warnings;
	const char *key; /* the last one in this section */
	bool has_section;
};

/*
 * Parse LEN BYTES in any encoding of <cell/internal/decoder.h>. Returns 0,
 * CELL_INVALID_ARGUMENT or -ENOMEM. It may be called again with another path and text; the
 * warnings add up.
 */
int inifile_parse(struct inifile *file, const char *bytes, size_t len);

/* Fail at LINE and COLUMN. Only the first failure counts; it is returned again. */
int inifile_fail_at(struct inifile *file, unsigned line, size_t column, const char *format,
		    ...) __attribute__((format(printf, 4, 5)));

/* The same in the current line. */
#define inifile_fail(file, ...) inifile_fail_at(file, (file)->line_number, __VA_ARGS__)

/* Fail: KEY is unknown. GUESS is the key that may be meant; if NULL, the error names PAGE. */
int inifile_fail_key(struct inifile *file, size_t column, const char *key, const char *guess,
		     const char *page);

/* The current line is accepted, but may not mean what its author wanted. */
void inifile_warn(struct inifile *file, size_t column, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Write WARNING to the log, unless it is empty. For daemons; it is the only I/O here. */
void inifile_log(const struct inifile_warning *warning);

/* WORD, printable and short enough for a message. */
struct inifile_shown {
	char text[48];
};
struct inifile_shown inifile_show(const char *word);

/*
 * The next word of VALUE at *AT, which moves behind it; NULL at the end or on failure.
 * Spaces, and with COMMAS also commas, separate words; "double quotes" keep them together.
 */
char *inifile_word(struct inifile *file, char *value, char **at, bool commas,
		   size_t *ret_column);
