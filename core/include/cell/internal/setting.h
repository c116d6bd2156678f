/*
 * A settings file as a table: each row has a key, a type, a place and a range.
 * cell-settings(5) describes the types. The table's own errors never show a value that could
 * be a secret. Pure.
 *
 *	static const struct setting rows[] = {
 *		{ "web", "port", SETTING_NUMBER, SETTING_AT(struct conf, port), .min = 1 },
 *		{ 0 },
 *	};
 *	struct setting_reader reader = { .file = { .path = path, .err = err },
 *		.rows = rows, .page = "cell-web(8)", .target = &conf_with_defaults };
 *
 *	return setting_parse(&reader, text, len);
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/inifile.h>
#include <stdint.h>

#define SETTING_ROWS_MAX 96

#define SETTING_NO_BREAK_SPACE "\xc2\xa0"

/* Values of `unit_ns`. */
#define SETTING_US UINT64_C(1000)
#define SETTING_MS (1000 * SETTING_US)
#define SETTING_S  (1000 * SETTING_MS)

/* The place of a value; and that of a list of strings, with its size_t COUNT. */
#define SETTING_AT(type, member)                                                             \
	.offset = offsetof(type, member), .size = sizeof(__typeof__(((type *)0)->member))
#define SETTING_LIST_AT(type, member, count)                                                 \
	SETTING_AT(type, member), .count_offset = offsetof(type, count)

enum setting_type {
	SETTING_CUSTOM, /* `take` stores it */
	SETTING_STRING, /* a const char * in the arena; a list of them ends with NULL */
	SETTING_BUFFER, /* an array of char */
	/* The place of these is a bool, an enum or an unsigned integer. */
	SETTING_BOOL,
	SETTING_CHOICE, /* stores `min` plus the index in `choices` */
	SETTING_NUMBER,
	SETTING_SIZE,
	SETTING_TIME,
};

/* What separates the items of a list. Indented lines continue a list. */
enum setting_list {
	SETTING_SINGLE,
	SETTING_COMMAS, /* commas or blanks */
	SETTING_BLANKS,
	SETTING_LINES,
};

/* Whether a file may have a key twice. Lists then add up; otherwise the last value counts. */
enum setting_repeat { SETTING_REPEAT_LISTS, SETTING_REPEAT_ALWAYS, SETTING_REPEAT_NEVER };

struct setting_reader;

struct setting {
	const char *section; /* NULL in a file without fixed sections */
	const char *key;     /* a final '*' matches any text; NULL ends the table */
	enum setting_type type;
	size_t offset, size, count_offset; /* an integer without a place is only checked */
	uint64_t min, max;                 /* as stored; max 0: all that fits */
	uint64_t unit_ns;                  /* a time is rounded down to this; 0: 1 ns */
	const char *const *choices;        /* in lower case; NULL ends them */
	const char *rule;                  /* follows "KEY must be"; NULL: type and range */
	/* Gets each value or item first, and may shorten it. Returns 0 or setting_fail(). */
	int (*take)(struct setting_reader *reader, char *value);
	enum setting_list list;
	enum setting_repeat repeat; /* if set, it overrides the reader's */
	bool allows_none;           /* "none" is 0 */
	bool is_percent;            /* a '%' may follow the number */
	bool is_text;               /* " #" may be part of the value */
};

struct setting_reader {
	/*
	 * The caller sets these, and zeroes the rest. The callbacks of FILE are optional, and
	 * get the reader as their userdata. A portable file has each section once, and only
	 * the spellings that every release reads.
	 */
	struct inifile file;
	const struct setting *rows;
	const char *page; /* the manual page that lists the keys */
	void *target;     /* the struct that has the places */
	void *userdata;
	struct cell_arena *arena; /* for strings and lists */
	size_t list_max;          /* items of a list; 0: no limit */
	enum setting_repeat repeat;

	/* Callbacks may read these. The key as written is `file.key`. */
	const char *section;
	const struct setting *row;
	size_t key_column, column;        /* the second is that of the value or item */
	unsigned lines[SETTING_ROWS_MAX]; /* where each row is first set; 0: nowhere */
	unsigned section_lines[SETTING_ROWS_MAX];
};

/* Read LEN BYTES into the target; a failure may leave it half set. As inifile_parse(). */
int setting_parse(struct setting_reader *reader, const char *bytes, size_t len);

/* The row for KEY in SECTION, or NULL. A NULL KEY finds the section's first row. */
const struct setting *setting_find(const struct setting *rows, const char *section,
				   const char *key);

/* The line of the header of SECTION, which is in the table; 0 if the file has none. */
unsigned setting_section_line(const struct setting_reader *reader, const char *section);

/* ---- for `take`; each reports its failure in `file.failed` ---- */

/* Fail with "KEY: " and the text. */
int setting_fail(struct setting_reader *reader, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Fail with "KEY must be " and the row's rule. */
int setting_refuse(struct setting_reader *reader);
int setting_no_memory(struct setting_reader *reader);

/* The place of the current row. */
void *setting_place(const struct setting_reader *reader);

/* VALUE as a SETTING_BOOL. */
int setting_bool(struct setting_reader *reader, const char *value, bool *ret_is_yes);

/* A copy of TEXT in the arena, or NULL. */
char *setting_keep(struct setting_reader *reader, const char *text);

/*
 * Add a zeroed item of SIZE bytes to the list whose pointer is at ARRAY, and count it in *N.
 * Another zeroed item follows it. Returns the item, or NULL.
 */
void *setting_push(struct setting_reader *reader, void *array, size_t *n, size_t size);

/* ---- the default steps, for a reader that has its own callbacks in `file` ---- */

int setting_enter(struct setting_reader *reader, const char *section, size_t column);
/* Make the row of KEY current. A NULL KEY continues the current list. */
int setting_select(struct setting_reader *reader, const char *key, size_t column);
/* Give VALUE, or each of its items, to the current row. */
int setting_store(struct setting_reader *reader, char *value);
