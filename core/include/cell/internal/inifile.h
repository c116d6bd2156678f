/*
 * Strict INI, as cell-manifest(5) describes it: sections, "key = value", comments, and indented
 * lines that continue a value. Errors start with "path:line:column". Pure.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

struct inifile {
	/* The caller sets these, and zeroes the rest. */
	const char *path; /* for messages */
	struct cell_error *err;
	void *userdata;
	/*
	 * Both return 0 or the result of inifile_fail(). Their strings last for the call. COLUMN
	 * is where the line's text starts. KEY is NULL if the line continues the last value.
	 */
	int (*on_section)(void *userdata, const char *name, size_t column);
	int (*on_value)(void *userdata, const char *key, size_t column, char *value);

	/* Callbacks may read these. Lines and columns count from 1. */
	int failed; /* the first failure */
	unsigned line_number;
	size_t value_column;

	const char *at;
	const char *end;
	const char *line; /* not terminated */
	size_t line_len;
	bool has_section;
	bool has_key; /* in this section */
	bool continues;
};

/* Parse LEN bytes of UTF-8. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int inifile_parse(struct inifile *file, const char *text, size_t len);

/* Fail at LINE and COLUMN. Only the first failure counts; it is returned again. */
int inifile_fail_at(struct inifile *file, unsigned line, size_t column, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* The same in the current line. */
#define inifile_fail(file, ...) inifile_fail_at(file, (file)->line_number, __VA_ARGS__)

/* WORD, printable and short enough for a message. */
struct inifile_shown {
	char text[48];
};
struct inifile_shown inifile_show(const char *word);

/*
 * The next word of VALUE at *AT, which moves behind it; NULL at the end or on failure. Spaces,
 * and with COMMAS also commas, separate words; "double quotes" keep them together.
 */
char *inifile_word(struct inifile *file, char *value, char **at, bool commas,
		   size_t *ret_column);
