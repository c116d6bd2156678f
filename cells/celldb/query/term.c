#include "term.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/uuid.h>
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

/* The arguments of "%.*s" for a term as it is written. */
#define SPELLING(term) (int)((term)->last->end - (term)->first->start), (term)->first->start

static const struct table_column *column_of(const struct term *term)
{
	return &term->table->source->declared->told->columns[term->column];
}

struct term term_of_column(struct vtab *table, size_t column)
{
	struct term term = { .table = table, .column = column };
	const struct table_column *told = column_of(&term);

	term.name = told->name;
	if (told->repeated)
		return term;
	term.is_numeric = value_kind_of(told->type) < VALUE_TEXT;
	if (told->type == TABLE_COLUMN_TYPE_TEXT)
		term.type = TERM_TEXT;
	else if (told->type == TABLE_COLUMN_TYPE_ENUM)
		term.type = TERM_ENUM;
	else if (told->type == TABLE_COLUMN_TYPE_TIME)
		term.type = TERM_TIME;
	else if (told->type == TABLE_COLUMN_TYPE_BYTES && told->fixed &&
		 told->length == UUID_BYTES)
		term.type = TERM_UUID;
	return term;
}

static bool is_single(const struct term *term, enum sql_token_kind kind)
{
	return term->first && term->first == term->last && term->first->kind == kind;
}

/* Whether SQL has TERM in another form than people write. */
static bool is_encoded(const struct term *term)
{
	return term->type == TERM_ENUM || term->type == TERM_TIME || term->type == TERM_UUID;
}

struct term term_merge(struct term a, struct term b)
{
	if (a.type == TERM_NULL)
		return b;
	if (b.type == TERM_NULL || (is_encoded(&a) && is_single(&b, SQL_CONSTANT)))
		return a;
	if (a.type != b.type)
		a = (struct term){ .first = a.first,
				   .last = a.last,
				   .is_numeric = a.is_numeric };
	if (!b.literal || text_is_sql_number(b.literal))
		a.literal = NULL;
	a.is_numeric |= b.is_numeric;
	return a;
}

/* ---- refusals ---- */

const char *column_sql_form(const struct table_column *column)
{
	if (column->type == TABLE_COLUMN_TYPE_ENUM)
		return "an enum's number";
	return column->type == TABLE_COLUMN_TYPE_TIME ? "a time in microseconds"
						      : "a blob of 16 bytes";
}

bool text_is_sql_number(const char *text)
{
	char *end;

	(void)strtod(text, &end);
	return end > text && !end[strspn(end, " \t\r\n")] && !strpbrk(text, "nNxX");
}

/* WRONG does not suit the column of VALUE. FORMAT gives what to write in its place. */
__attribute__((format(printf, 4, 5))) static void refuse(struct typing *typing,
							 const struct term *value,
							 const struct term *wrong,
							 const char *format, ...)
{
	struct cell_error *err = &typing->statement->error;
	const char *right;
	va_list args;

	if (err->code)
		return;
	va_start(args, format);
	right = cell_arena_vprintf(&typing->arena, format, args);
	va_end(args);
	if (!right) {
		(void)no_memory(err, "a query");
		return;
	}
	typing->offset = (int32_t)(wrong->first->start - typing->statement->text);
	(void)cell_fail(err, CELL_INVALID_ARGUMENT, "%s.%s is %s: write %s in place of %.*s",
			value->table->source->declared->told->name, column_of(value)->name,
			column_sql_form(column_of(value)), right, SPELLING(wrong));
}

/* Advise FUNCTION of the seconds of TIME, in place of WRONG. */
static void refuse_time(struct typing *typing, const struct term *time,
			const struct term *wrong, const char *function)
{
	refuse(typing, time, wrong, "%s((%.*s) / 1000000, 'unixepoch')", function,
	       SPELLING(time));
}

static void enum_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	const struct table_column *told = column_of(value);
	struct strbuf all = strbuf_new(&typing->arena);

	if (!other->literal || text_is_sql_number(other->literal))
		return;
	for (size_t i = 0; i < told->n_values; i++) {
		if (is_single(other, SQL_STRING) &&
		    strcmp(told->values[i].name, other->literal) == 0)
			refuse(typing, value, other, "%d", told->values[i].number);
		if (all.len < 80)
			strbuf_put(&all, "%s%d for %s", i ? ", " : "", told->values[i].number,
				   told->values[i].name);
	}
	refuse(typing, value, other, "a number, such as %s,", strbuf_text(&all) ?: "0");
}

static void uuid_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	char digits[2 * UUID_BYTES + 1];
	size_t n = 0;

	if (other->type != TERM_TEXT)
		return;
	for (const char *at = other->literal; at && *at && n < sizeof digits; at++)
		if (isxdigit((unsigned char)*at))
			digits[n++] = *at;
	if (n != sizeof digits - 1) {
		if (value->type == TERM_UUID)
			refuse(typing, value, other,
			       "a blob, x'...' with 32 hexadecimal digits,");
	} else if (value->type == TERM_UUID) {
		refuse(typing, value, other, "x'%.32s'", digits);
	} else {
		refuse(typing, value, other, "CAST(x'%.32s' AS TEXT)", digits);
	}
}

/* Whether TERM is text that SQLite cannot read as a number. */
static bool is_text_only(const struct term *term)
{
	return term->type == TERM_DATE_TEXT ||
	       (term->literal && !text_is_sql_number(term->literal));
}

/* The length of TERM if it is a year or a month, as '2031' or '2031-05'; else 0. */
static size_t period_len(const struct term *term)
{
	if (!term->literal || strspn(term->literal, "0123456789") != 4)
		return 0;
	if (!term->literal[4] || (term->literal[4] == '-' && strlen(term->literal) == 7))
		return strlen(term->literal);
	return 0;
}

static void time_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	if (period_len(other))
		refuse(typing, value, other, "unixepoch('%s%s') * 1000000", other->literal,
		       &"YYYY-01-01"[period_len(other)]);
	else if (other->type == TERM_SECONDS || other->type == TERM_SECONDS_TEXT)
		refuse(typing, value, other, "(%.*s) * 1000000", SPELLING(other));
	else if (other->type == TERM_YEAR)
		refuse(typing, value, other,
		       "a time such as unixepoch('2031-05-06', '-7 days') * 1000000");
	else if (other->literal && !*other->literal)
		refuse(typing, value, other, "a number, or test with IS NULL,");
	else if (is_text_only(other) || other->type == TERM_JULIAN_DAY)
		refuse(typing, value, other, "unixepoch(%.*s) * 1000000", SPELLING(other));
}

static void seconds_compare(struct typing *typing, const struct term *value,
			    const struct term *other)
{
	if (other->type == TERM_SECONDS_TEXT)
		refuse(typing, value, other, "CAST(%.*s AS INTEGER)", SPELLING(other));
	else if (is_text_only(other))
		refuse(typing, value, other, "unixepoch(%.*s)", SPELLING(other));
}

static void digits_compare(struct typing *typing, const struct term *value,
			   const struct term *other)
{
	if (is_text_only(other))
		refuse(typing, value, value, "%s, and compare it with a number,",
		       column_of(value)->name);
}

/* ---- operations ---- */

/* One with several uses may be text for a reason, as in "$1 = 'all' OR status = $1". */
static void parameter_note(struct typing *typing, const struct term *value,
			   const struct term *parameter)
{
	size_t i = strtoul(parameter->first->text + 1, NULL, 10) - 1;

	if (i < typing->statement->n_parameters && typing->n_uses[i] == 1)
		typing->statement->encoded[i] =
			(struct column_ref){ .table = value->table, .column = value->column };
}

static void column_compare(struct typing *typing, const struct term *value,
			   const struct term *other)
{
	if (!value->table)
		return;
	if (is_encoded(value) && is_single(other, SQL_PARAMETER))
		parameter_note(typing, value, other);
	switch (value->type) {
	case TERM_ENUM: enum_compare(typing, value, other); break;
	case TERM_DIGITS: digits_compare(typing, value, other); break;
	case TERM_UUID:
	case TERM_UUID_TEXT: uuid_compare(typing, value, other); break;
	case TERM_TIME: time_compare(typing, value, other); break;
	case TERM_SECONDS: seconds_compare(typing, value, other); break;
	case TERM_TEXT:
		if (other->is_numeric) {
			value->table->columns[value->column].is_read_as_number = true;
			typing->statement->needs_new_plan = true;
		}
		break;
	default: break;
	}
}

void term_compare(struct typing *typing, const struct term *a, const struct term *b)
{
	for (size_t i = 0; i < a->n_items && a->n_items == b->n_items; i++) {
		column_compare(typing, &a->items[i], &b->items[i]);
		column_compare(typing, &b->items[i], &a->items[i]);
	}
	column_compare(typing, a, b);
	column_compare(typing, b, a);
}

void term_match(struct typing *typing, const struct term *value, const struct term *pattern)
{
	const char *text = pattern->literal;

	if (value->type == TERM_TIME)
		refuse_time(typing, value, value, "datetime");
	else if (value->type == TERM_UUID)
		refuse(typing, value, value, "hex(%.*s), which has no hyphens,",
		       SPELLING(value));
	else if (value->type == TERM_DIGITS)
		digits_compare(typing, value, pattern);
	else if (value->type == TERM_ENUM && text && text[strspn(text, "0123456789%_*?[]^-")])
		enum_compare(typing, value, pattern);
}

struct term term_compute(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b)
{
	struct term result = { .type = a->type, .table = a->table, .column = a->column };

	if (a->type == TERM_TIME && sql_token_is(sign, "/") && is_single(b, SQL_CONSTANT) &&
	    strtod(b->first->text, NULL) == 1e6) {
		result.type = TERM_SECONDS;
		return result;
	}
	if (a->type == TERM_DATE_TEXT && sql_token_is(sign, "||"))
		return result;
	if (!sql_token_is(sign, "+ -"))
		return (struct term){ 0 };
	if (a->type == TERM_TIME && !b->literal)
		time_compare(typing, a, b);
	if (b->type == TERM_TIME)
		time_compare(typing, b, a);
	if (b->type != TERM_UNKNOWN)
		return (struct term){ 0 };
	if (a->type == TERM_SECONDS_TEXT)
		result.type = TERM_SECONDS;
	else if (a->type == TERM_DATE_TEXT)
		result.type = TERM_YEAR;
	else if (a->type != TERM_TIME && a->type != TERM_SECONDS &&
		 a->type != TERM_JULIAN_DAY)
		return (struct term){ 0 };
	return result;
}

/* VALUE as SQLite turns it into text. */
static struct term text_of(const struct term *value)
{
	struct term result = { .type = value->type,
			       .table = value->table,
			       .column = value->column };

	if (value->type == TERM_UUID)
		result.type = TERM_UUID_TEXT;
	else if (value->type == TERM_ENUM || value->type == TERM_TIME)
		result.type = TERM_DIGITS;
	else if (value->type != TERM_DATE_TEXT)
		return (struct term){ .type = TERM_TEXT, .literal = value->literal };
	return result;
}

struct term term_cast(struct typing *typing, const struct term *value,
		      const struct sql_token *type)
{
	/* From the word CAST to the closing parenthesis. */
	const struct term whole = { .first = value->first - 2,
				    .last = value->first[-1].next - 1 };
	struct term result = { .is_numeric = true };

	if (strcasestr(type->text, "char") || sql_token_is(type, "TEXT CLOB"))
		return text_of(value);
	if (sql_token_is(type, "BLOB"))
		return (struct term){ 0 };
	if (value->type == TERM_TIME && sql_token_is(type, "DATE TIME"))
		refuse_time(typing, value, &whole, type->text);
	if (value->type == TERM_TIME || value->type == TERM_ENUM ||
	    (value->literal && sql_token_is(type, "UUID")))
		result = *value;
	else if (value->type == TERM_SECONDS || value->type == TERM_SECONDS_TEXT)
		result.type = TERM_SECONDS;
	else if (is_text_only(value))
		result.type = TERM_YEAR;
	result.is_numeric = true;
	return result;
}

/* TIME is the time value of a date function, and N modifiers follow it. */
static void time_argument_check(struct typing *typing, const struct term *time, size_t n)
{
	const char *modifier = n ? time[1].literal : "", *unit = ", 'unixepoch'";

	if (modifier &&
	    (strcasecmp(modifier, "unixepoch") == 0 || strcasecmp(modifier, "auto") == 0))
		unit = "";
	if (time->type == TERM_TIME)
		refuse(typing, time, time, "(%.*s) / 1000000%s", SPELLING(time), unit);
	else if (time->type == TERM_SECONDS && time->table && modifier && *unit)
		refuse(typing, time, time, "%.*s%s", SPELLING(time), unit);
}

static enum term_type format_type(const char *format)
{
	if (format && strcmp(format, "%s") == 0)
		return TERM_SECONDS_TEXT;
	return format && starts_with(format, "%Y-") ? TERM_DATE_TEXT : TERM_UNKNOWN;
}

struct term term_call(struct typing *typing, const struct sql_token *name,
		      const struct term *arguments, size_t n)
{
	struct term result = { 0 };

	if (n && sql_token_is(name, "date datetime time unixepoch julianday"))
		time_argument_check(typing, arguments, n - 1);
	if (sql_token_is(name, "date datetime"))
		return (struct term){ .type = TERM_DATE_TEXT };
	if (sql_token_is(name, "unixepoch"))
		return (struct term){ .type = TERM_SECONDS };
	if (sql_token_is(name, "julianday"))
		return (struct term){ .type = TERM_JULIAN_DAY };
	if (!n)
		return result;
	if (sql_token_is(name, "strftime")) {
		if (n > 1)
			time_argument_check(typing, arguments + 1, n - 2);
		result.type = format_type(arguments->literal);
	} else if (sql_token_is(name, "lower upper trim")) {
		result = text_of(arguments);
	} else if (sql_token_is(name, "substr substring") && arguments->type == TERM_TIME) {
		refuse_time(typing, arguments, arguments, "datetime");
	} else if (sql_token_is(name, "nullif") && n == 2) {
		term_compare(typing, &arguments[0], &arguments[1]);
		result = arguments[0];
	} else if (sql_token_is(name, "iif") && n == 3) {
		result = term_merge(arguments[1], arguments[2]);
	} else if (sql_token_is(name, "lag lead first_value last_value nth_value") && n < 3) {
		result = arguments[0];
	} else if (sql_token_is(name, "min max coalesce ifnull")) {
		result = arguments[0];
		for (size_t i = 1; i < n; i++)
			result = term_merge(result, arguments[i]);
	}
	result.is_numeric = false;
	return result;
}
