/*
 * The types of a statement's expressions. SQLite compares any two values, and knows no enum,
 * time or uuid. So these rules refuse what would give wrong rows, and name what works.
 * They never refuse a term whose type is unknown. A refusal goes to the statement's `error`.
 */
#pragma once

#include "statement.h"
#include <cell/internal/table/token.h>

/* The arguments of "%.*s" for a term as it is written. */
#define SPELLING(term) (int)((term)->last->end - (term)->first->start), (term)->first->start

enum term_type {
	TERM_UNKNOWN,
	TERM_NULL,
	TERM_TEXT,
	TERM_BOOL,
	TERM_INTEGER,
	TERM_DECIMAL, /* an integer, cast to DECIMAL: SQLite leaves it an integer */
	TERM_NUMBER,
	TERM_EXACT, /* a cell_decimal, as text */
	TERM_ENUM,
	TERM_DIGITS, /* an enum or a time, cast to text */
	TERM_UUID,
	TERM_UUID_TEXT, /* its 16 bytes, cast to text */
	TERM_UPPER_HEX, /* of a uuid */
	TERM_LOWER_HEX,
	TERM_TIME,     /* microseconds */
	TERM_DURATION, /* microseconds */
	TERM_MILLISECONDS,
	TERM_SECONDS,
	TERM_SECONDS_TEXT,
	TERM_DATE_TEXT,
	TERM_CLOCK_TEXT, /* a time of day */
	TERM_DATE_PART,  /* digits from strftime(), as text */
	TERM_JULIAN_DAY,
	TERM_JSON_TIME, /* members of a nested column: both are strings */
	TERM_JSON_ENUM,
	TERM_YEAR, /* all that is left of a date's text in a sum or a cast */
};

/* Of "2031-05-06 07:08:09", and of its parts. */
enum {
	YEAR_WIDTH = 4,
	MONTH_WIDTH = 7,
	DAY_WIDTH = 10,
	DATETIME_WIDTH = 19,
	CLOCK_WIDTH = 8
};

/* What a comparison asks of one side. Each also stands for its negation, as < does for >=. */
enum relation { RELATION_EQUAL, RELATION_LESS, RELATION_GREATER };

/* What upper(), lower() and replace() have done to a text. */
struct text_edit {
	bool is_upper, is_lower;
	bool lacks_hyphens;
};

/* An expression, or a column of a table or a subquery. */
struct term {
	enum term_type type;
	const struct sql_token *first, *last;
	const char *literal; /* its value, if that is a string */
	double number;       /* its value, if `is_constant` */
	bool is_constant;
	double factor; /* of a product that is not constant: that of its constants; or 0 */
	uint32_t parameter; /* the number of the one that gives its value; or 0 */
	size_t width;       /* of a date's text; 0 = unknown */
	size_t precision; /* of a date's text: DAY_WIDTH at midnight, and so on; 0 = any time
			   */
	uint32_t date_parameter; /* the 1 of datetime($1); or 0 */
	enum relation relation;  /* to the other side, while it is compared */
	struct text_edit edit;
	struct column_ref edited; /* the text column that it is made of */
	const struct term *inner; /* the x of '%' || x || '%'; or NULL */
	bool has_collation;
	bool is_in_value_order; /* of a decimal: it has the collation `decimal` */
	bool is_stored;         /* a decimal column, which has the affinity TEXT */
	bool is_computed;       /* a decimal without any collation, not even BINARY */
	bool is_column;         /* so it has a collation, if only BINARY */
	bool may_be_collated;   /* a part of it has another collation than BINARY */
	bool is_json_item;      /* of the array that `parameter` gives */
	bool is_for_all_rows;   /* a branch of a CASE that a parameter picks */
	bool may_be_duration;   /* a time, less a number that may be another time */
	struct vtab *table;     /* with `column`: where its value comes from; or NULL */
	size_t column;
	const struct cell_nested *member; /* of a nested column, or all of it; or NULL */
	bool is_numeric; /* its affinity: text that it is compared with becomes a number */
	const struct term *items; /* of a row value */
	size_t n_items;
	const struct term **choices; /* the terms that term_merge() has made it of */
	size_t n_choices;
	const struct sql_token *when; /* of a THEN: the last token of its WHEN */
	const char *qualifier, *name; /* of a column; each may be NULL */
	const char *group; /* a second qualifier: the alias of its join in parentheses */
};

struct typing {
	struct statement *statement;
	struct cell_arena arena;
	int32_t offset;    /* of the refusal */
	unsigned n_uses;   /* that late.c has noted */
	unsigned n_guards; /* each THEN, ELSE or iif around this term: it sees only some rows
			    */
	const struct sql_token *lost; /* the first place behind which types are not known */
	const char *lost_advice;
};

/* ---- term.c ---- */

struct term term_of_column(struct vtab *table, size_t column);
struct term term_of_constant(const struct sql_token *token);
/* The number of the parameter TOKEN; 0 for any other token. */
uint32_t typing_parameter(const struct typing *typing, const struct sql_token *token);
/* A value that is either A or B. A mix with an enum, a time or a uuid has that type. */
struct term term_merge(struct typing *typing, struct term a, struct term b);

/* TERM must have a table. */
const struct table_column *term_column(const struct term *term);
bool term_is_single(const struct term *term, enum sql_token_kind kind);
/* Whether SQL has TERM in another form than people write. */
bool term_is_encoded(const struct term *term);
/* Whether TERM is an enum, a time or a uuid that may be mixed with text. */
bool term_has_labels(const struct term *term);
bool term_is_list(const struct term *term);
bool term_is_hex(const struct term *term);
/* How many of the time TERM make a second; 0 if it has no such unit. */
int term_per_second(const struct term *term);
/* Whether TERM is a number without a unit. */
bool term_is_number(const struct term *term);
/* Whether TERM is text that SQLite cannot read as a number. */
bool term_is_text_only(const struct term *term);
/* Whether TEXT is how people write a value of the enum, time or uuid TERM. */
bool term_is_spelled(const struct term *term, const char *text);
/* Whether TEXT is a uuid that differs from the hex TERM in form, even after EDIT. */
bool term_is_other_hex(const struct term *term, const char *text, struct text_edit edit);
/* Whether TEXT is a list, such as "OPEN,PAID", of values that TERM has in another form. */
bool term_is_listed(const struct term *term, const char *text, struct text_edit edit);
/* The enumerator NAME of the enum TERM, or NULL. */
const struct table_enum_value *term_enumerator(const struct term *term, const char *name);
enum relation relation_mirror(enum relation relation);
/* Copy the start of the first item of ARRAY. False if that is no string. */
#define JSON_ITEM_SIZE 100
bool json_first_text(char out[static JSON_ITEM_SIZE], const char *array);
/* What TERM is in SQL, such as "a time in microseconds". */
const char *term_form(const struct term *term);

/* Refuse WRONG for REASON. FORMAT gives what to write in its place. The first refusal stays.
 */
__attribute__((format(printf, 4, 5))) void typing_refuse(struct typing *typing,
							 const char *reason,
							 const struct term *wrong,
							 const char *format, ...);
/* The reason that names VALUE and its form. */
const char *term_reason(struct typing *typing, const struct term *value);
#define term_refuse(typing, value, ...)                                                      \
	typing_refuse(typing, term_reason(typing, value), __VA_ARGS__)
/* Advise FUNCTION of the seconds of TIME, in place of WRONG. */
void term_refuse_time(struct typing *typing, const struct term *time,
		      const struct term *wrong, const char *function);

/* ---- late.c ---- */

/* OTHER is compared with VALUE. If it is a parameter or a text column, check its values. */
void late_compare(struct typing *typing, const struct term *value, const struct term *other);
/* VALUE is looked for in the text OTHER, or OTHER in VALUE. Check the values of OTHER. */
void late_search(struct typing *typing, const struct term *value, const struct term *other);
/* The date's text VALUE is compared with datetime() of PARAMETER. */
void late_date(struct typing *typing, const struct term *value, uint32_t parameter);
/* VALUE is taken for UNIT, seconds or a Julian day. Check the values that it gets. */
void late_time(struct typing *typing, const struct term *value, enum term_type unit);
/* At the end: set the statement's `encoded`. TOKENS are all of the statement's. */
void late_finish(struct typing *typing, const struct sql_token *tokens);

/* ---- compare.c ---- */

void term_compare(struct typing *typing, const struct term *a, const struct term *b);
/* What makes microseconds of NUMBER, if it is a time in seconds or milliseconds; else 1. */
int time_factor(double number);
/* As term_per_second(), if NUMBER looks like a time of our years. */
int number_per_second(double number);
/* One of A and B is looked for in the text of the other. */
void term_search(struct typing *typing, const struct term *a, const struct term *b,
		 bool ignores_case);
/* SIGN is LIKE or GLOB. */
void term_match(struct typing *typing, const struct term *value, const struct sql_token *sign,
		const struct term *pattern);
/* OTHER is added to TIME, is subtracted from it, or divides it. It needs the same unit. */
void term_offset_check(struct typing *typing, const struct term *time,
		       const struct term *other);

/* ---- exact.c: each accepts any terms, and acts on decimals ---- */

/* Types are not known behind AT. ADVICE names what to write in its place. */
void exact_types_lost(struct typing *typing, const struct sql_token *at, const char *advice);
/* Refuse the statement at FIRST if it has decimals, and types were lost. */
void exact_finish(struct typing *typing, const struct sql_token *first);
/* TERM is sorted or grouped. */
void exact_order_check(struct typing *typing, const struct term *term);
/* ITEM is in the list of "LEFT IN (...)". */
void exact_item_check(struct typing *typing, const struct term *left,
		      const struct term *item);
void exact_compute_check(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b);
void exact_sign_check(struct typing *typing, const struct sql_token *sign,
		      const struct term *value);
/* TERM as the result of a function, a CASE or a subquery. */
struct term exact_computed(struct term term);
/* A decimal is cast to TYPE. */
struct term exact_cast(struct typing *typing, const struct sql_token *type);
/* These return whether they have dealt with the operation. */
bool exact_compare(struct typing *typing, const struct term *a, const struct term *b);
bool exact_merge(struct typing *typing, const struct term *a, const struct term *b,
		 struct term *mix);
bool exact_call(struct typing *typing, const struct sql_token *name,
		const struct term *arguments, size_t n, struct term *ret);

/* ---- date_text.c ---- */

/* The result of date(), time() or datetime(); and of strftime() with FORMAT. */
struct term date_text_call(const struct sql_token *name, const struct term *arguments,
			   size_t n);
struct term date_text_format(const char *format);
bool text_is_clock(const char *text);

/* In these, VALUE is a date's text or a time of day, and has its `relation`. */
enum date_fit { DATE_FITS, DATE_MALFORMED, DATE_HAS_T, DATE_TOO_SHORT, DATE_TOO_LONG };
enum date_fit date_text_fit(const struct term *value, const char *text);
/* Whether VALUE counts as less than datetime(TEXT), though they may mean the same. */
bool date_text_misses(const struct term *value, const char *text);
const char *date_text_example(const struct term *value);
void date_text_compare(struct typing *typing, const struct term *value,
		       const struct term *other);

/* ---- compute.c: each checks one operation, and returns its result ---- */

struct term term_compute(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b);
struct term term_cast(struct typing *typing, const struct term *value,
		      const struct sql_token *type);
struct term term_call(struct typing *typing, const struct sql_token *name,
		      const struct term *arguments, size_t n);
