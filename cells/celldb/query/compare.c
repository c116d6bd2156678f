/* The rules for comparisons. In each, VALUE has the rule's type, and OTHER must suit it. */
#include "term.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/uuid.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

static void enum_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	const struct table_column *declaration = term_column(value);
	struct strbuf all = strbuf_new(&typing->arena);

	if (!other->literal || text_is_sql_number(other->literal))
		return;
	for (size_t i = 0; i < declaration->n_values; i++) {
		if (term_is_single(other, SQL_STRING) &&
		    strcmp(declaration->values[i].name, other->literal) == 0)
			term_refuse(typing, value, other, "%d",
				    declaration->values[i].number);
		if (all.len < 80)
			strbuf_put(&all, "%s%d for %s", i ? ", " : "",
				   declaration->values[i].number,
				   declaration->values[i].name);
	}
	term_refuse(typing, value, other, "a number, such as %s,", strbuf_text(&all) ?: "0");
}

/* Cell prints bytes as 0x0f10. In SQL that is a number, or text if it has quotes. */
static void bytes_compare(struct typing *typing, const struct term *value,
			  const struct term *other)
{
	const char *digits = text_after(other->first->text, "0x");

	if (!value->table || value->n_choices || other->first != other->last || !digits ||
	    term_column(value)->type != TABLE_COLUMN_TYPE_BYTES)
		return;
	if (other->first->kind == SQL_CONSTANT || other->first->kind == SQL_STRING)
		typing_refuse(typing, "SQL has another spelling for bytes", other, "x'%s'",
			      digits);
}

static void uuid_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	char digits[2 * UUID_BYTES + 1];
	size_t n = 0;

	if (value->type == TERM_UUID)
		bytes_compare(typing, value, other);
	if (other->type == TERM_UPPER_HEX ||
	    (other->type == TERM_TEXT && other->name && value->type == TERM_UUID))
		term_refuse(typing, value, value, "hex(%.*s)", SPELLING(value));
	if (other->type == TERM_LOWER_HEX)
		term_refuse(typing, value, value, "lower(hex(%.*s))", SPELLING(value));
	if (other->type != TERM_TEXT)
		return;
	for (const char *at = other->literal; at && *at && n < sizeof digits; at++)
		if (isxdigit((unsigned char)*at))
			digits[n++] = *at;
	if (n != sizeof digits - 1 || other->n_choices) {
		if (value->type == TERM_UUID)
			term_refuse(typing, value, other,
				    "a blob, x'...' with 32 hexadecimal digits,");
	} else if (value->type == TERM_UUID) {
		term_refuse(typing, value, other, "x'%.32s'", digits);
	} else {
		term_refuse(typing, value, other, "CAST(x'%.32s' AS TEXT)", digits);
	}
}

static void hex_case_compare(struct typing *typing, const struct term *value,
			     const struct term *other)
{
	if (other->literal)
		return;
	if (value->type == TERM_UPPER_HEX && other->edit.is_lower)
		term_refuse(typing, value, other, "upper(%.*s)", SPELLING(other));
	if (value->type == TERM_LOWER_HEX && other->edit.is_upper)
		term_refuse(typing, value, other, "lower(%.*s)", SPELLING(other));
}

static void hex_compare(struct typing *typing, const struct term *value,
			const struct term *other, bool ignores_case)
{
	const char *text = other->literal;
	bool is_upper = value->type == TERM_UPPER_HEX;

	if (term_is_single(other, SQL_CONSTANT) && other->type == TERM_UNKNOWN)
		term_refuse(typing, value, other, "%s(hex(%.*s))",
			    is_upper ? "upper" : "lower", SPELLING(other));
	if (text && strncmp(text, "0x", 2) == 0)
		term_refuse(typing, value, other, "%s(substr(%.*s, 3))",
			    is_upper ? "upper" : "lower", SPELLING(other));
	if (!ignores_case)
		hex_case_compare(typing, value, other);
	if (!text || text[strspn(text, "0123456789abcdefABCDEF-%_*?")])
		return;
	if (strchr(text, '-') ||
	    (!ignores_case && strpbrk(text, is_upper ? "abcdef" : "ABCDEF")))
		term_refuse(typing, value, other, "%s(replace(%.*s, '-', ''))",
			    is_upper ? "upper" : "lower", SPELLING(other));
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

/* What turns seconds into the unit of the time VALUE. */
static const char *unit_scale(const struct term *value)
{
	if (value->type == TERM_TIME)
		return " * 1000000";
	return value->type == TERM_MILLISECONDS ? " * 1000" : "";
}

/* VALUE is a time in microseconds, milliseconds or seconds. */
static void time_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	int unit = term_per_second(value), other_unit = term_per_second(other);
	const char *scale = unit_scale(value);

	if (period_len(other) && !term_is_single(other, SQL_STRING))
		term_refuse(typing, value, other, "unixepoch(%.*s || '%s')%s",
			    SPELLING(other), &"YYYY-01-01"[period_len(other)], scale);
	else if (period_len(other))
		term_refuse(typing, value, other, "unixepoch('%s%s')%s", other->literal,
			    &"YYYY-01-01"[period_len(other)], scale);
	else if (other_unit && other_unit < unit)
		term_refuse(typing, value, other, "(%.*s) * %d", SPELLING(other),
			    unit / other_unit);
	else if (other->type == TERM_YEAR)
		term_refuse(typing, value, other,
			    "a time such as unixepoch('2031-05-06', '-7 days')%s", scale);
	else if (other->literal && !*other->literal)
		term_refuse(typing, value, other, "a number, or test with IS NULL,");
	else if (other->type == TERM_CLOCK_TEXT ||
		 (other->literal && text_is_clock(other->literal)))
		term_refuse(typing, value, value, "time((%.*s) / %d, 'unixepoch')",
			    SPELLING(value), unit);
	else if (term_is_text_only(other) || other->type == TERM_JULIAN_DAY)
		term_refuse(typing, value, other, "unixepoch(%.*s)%s", SPELLING(other),
			    scale);
}

/* A date without quotes is a number: 20310506, or the difference 2031-05-06. */
static void bare_date_compare(struct typing *typing, const struct term *value,
			      const struct term *other)
{
	const char *text = other->first->start;
	char date[sizeof "2031-05-06"];
	ptrdiff_t len = other->last->end - text;

	if (!other->is_constant || (len != 8 && len != 10))
		return;
	if (len == 8)
		(void)snprintf(date, sizeof date, "%.4s-%.2s-%.2s", text, text + 4, text + 6);
	else
		(void)snprintf(date, sizeof date, "%.10s", text);
	if (fnmatch("[12][09][0-9][0-9]-[01][0-9]-[0-3][0-9]", date, 0) != 0 ||
	    strstr(date, "-00"))
		return;
	if (term_per_second(value))
		term_refuse(typing, value, other, "unixepoch('%s')%s", date,
			    unit_scale(value));
	else
		term_refuse(typing, value, other, "'%s'", date);
}

int time_factor(double number)
{
	/* The years 1998 to 2286. As microseconds, all these are in early 1970. */
	if (number >= 9e8 && number < 1e10)
		return 1000000;
	return number >= 9e11 && number < 1e13 ? 1000 : 1;
}

/* Whether N is a limit rather than a time: a round number, all nines, or all bits. */
static bool is_limit(int64_t n, int64_t round)
{
	return n % round == 0 || (n + 1) % round == 0 || (n & (n + 1)) == 0;
}

int number_per_second(double number)
{
	/* The years 1998 to 2099. */
	for (int unit = 1; unit <= 1000000; unit *= 1000)
		if (number >= 9e8 * unit && number < 4.1e9 * unit &&
		    !is_limit((int64_t)number, 100000000LL * unit))
			return unit;
	return 0;
}

static void bare_time_compare(struct typing *typing, const struct term *value,
			      const struct term *other)
{
	double number = other->literal ? strtod(other->literal, NULL) : other->number;
	int unit = term_per_second(value), other_unit = number_per_second(number);

	if (value->may_be_duration)
		return;
	bare_date_compare(typing, value, other);
	if (value->type == TERM_TIME)
		other_unit = unit / time_factor(number);
	if (other_unit && other_unit < unit)
		term_refuse(typing, value, other, "(%.*s) * %d", SPELLING(other),
			    unit / other_unit);
	else if (other_unit > unit)
		term_refuse(typing, value, other, "(%.*s) / %d", SPELLING(other),
			    other_unit / unit);
}

/* Whether NUMBER is whole hours or days in seconds, and no round number of microseconds. */
static bool is_span_in_seconds(double number)
{
	int64_t n = number > 0 && number < 1e9 ? (int64_t)number : 0;

	if ((double)n != number)
		return false;
	return (n % 3600 == 0 && n % 1000 != 0) || (n % 86400 == 0 && n % 100000 != 0);
}

/* Whether TERM has the factor 1000000, or 1000 twice: then it counts microseconds. */
static bool has_million(const struct term *term)
{
	double product = 1;

	for (const struct sql_token *at = term->first; at <= term->last; at++) {
		double number = at->kind == SQL_CONSTANT ? term_of_constant(at).number : 0;

		if (number == 1e3 || number == 1e6)
			product *= number;
	}
	return product >= 1e6;
}

static void duration_compare(struct typing *typing, const struct term *value,
			     const struct term *other)
{
	double span = other->is_constant ? other->number : other->factor;
	/* As microseconds, whole minutes are meant. */
	bool is_in_milliseconds =
		is_span_in_seconds(span / 1000) && (int64_t)span % 60000000 != 0;

	if (is_span_in_seconds(span) && !has_million(other))
		term_refuse(typing, value, other, "((%.*s) * 1000000)", SPELLING(other));
	else if (is_in_milliseconds && !has_million(other))
		term_refuse(typing, value, other, "((%.*s) * 1000)", SPELLING(other));
	else if (other->literal && term_is_text_only(other))
		term_refuse(typing, value, other,
			    "microseconds, such as 7 * 86400000000 for 7 days,");
}

void term_offset_check(struct typing *typing, const struct term *time,
		       const struct term *other)
{
	if (!other->literal || term_is_spelled(time, other->literal))
		time_compare(typing, time, other);
	duration_compare(typing, time, other);
}

static void seconds_compare(struct typing *typing, const struct term *value,
			    const struct term *other)
{
	late_time(typing, other, TERM_SECONDS);
	if (other->type == TERM_SECONDS_TEXT && !value->is_numeric)
		term_refuse(typing, value, other, "CAST(%.*s AS INTEGER)", SPELLING(other));
	/* Four digits may be a number of seconds. */
	if (!other->literal || !text_is_sql_number(other->literal))
		time_compare(typing, value, other);
	bare_time_compare(typing, value, other);
}

static void digits_compare(struct typing *typing, const struct term *value,
			   const struct term *other)
{
	if (term_is_text_only(other))
		term_refuse(typing, value, value, "%s, and compare it with a number,",
			    term_column(value)->name);
}

static void date_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	bare_date_compare(typing, value, other);
	if (other->type == TERM_YEAR)
		term_refuse(typing, value, other, "a date such as date('now', '-7 days')");
	date_text_compare(typing, value, other);
}

static void date_part_compare(struct typing *typing, const struct term *value,
			      const struct term *other)
{
	bool lacks_zero = value->width == 2 && other->literal &&
			  fnmatch("[0-9]", other->literal, 0) == 0;

	if (lacks_zero || (term_is_number(other) && !other->is_numeric))
		term_refuse(typing, value, value, "CAST(%.*s AS INTEGER)", SPELLING(value));
}

static void bool_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	if (!other->literal || !*other->literal || !term_is_single(other, SQL_STRING))
		return;
	if (strchr("tTyY", *other->literal))
		term_refuse(typing, value, other, "true");
	else if (strchr("fFnN", *other->literal))
		term_refuse(typing, value, other, "false");
}

static void number_compare(struct typing *typing, const struct term *value,
			   const struct term *other)
{
	if (other->type != TERM_DATE_TEXT &&
	    !(other->literal && term_is_spelled(value, other->literal)))
		return;
	if (value->table && value->type == TERM_INTEGER)
		typing_refuse(
			typing,
			"a number is compared with a date's text; if it counts microseconds",
			other, "unixepoch(%.*s) * 1000000", SPELLING(other));
	else if (!value->is_constant && !value->n_choices)
		typing_refuse(typing, "a number is compared with a date's text", other,
			      "unixepoch(%.*s), scaled from seconds to the number's unit,",
			      SPELLING(other));
}

/* SQLite reads '100' as a number only beside a column or a cast. */
static void quoted_number_compare(struct typing *typing, const struct term *value,
				  const struct term *other)
{
	if (value->is_numeric || !other->literal || !term_is_single(other, SQL_STRING) ||
	    !text_is_sql_number(other->literal))
		return;
	if (term_is_number(value) || value->type == TERM_ENUM || value->type == TERM_TIME ||
	    value->type == TERM_MILLISECONDS || value->type == TERM_SECONDS ||
	    value->type == TERM_DURATION)
		term_refuse(typing, value, other, "%s", other->literal);
}

static void type_compare(struct typing *typing, const struct term *value,
			 const struct term *other)
{
	late_compare(typing, value, other);
	switch (value->type) {
	case TERM_UNKNOWN: bytes_compare(typing, value, other); break;
	case TERM_BOOL: bool_compare(typing, value, other); break;
	case TERM_INTEGER:
	case TERM_DECIMAL:
	case TERM_NUMBER: number_compare(typing, value, other); break;
	case TERM_ENUM: enum_compare(typing, value, other); break;
	case TERM_DIGITS: digits_compare(typing, value, other); break;
	case TERM_UUID:
	case TERM_UUID_TEXT: uuid_compare(typing, value, other); break;
	case TERM_UPPER_HEX:
	case TERM_LOWER_HEX:
		hex_compare(typing, value, other,
			    value->has_collation || other->has_collation);
		break;
	case TERM_TIME:
	case TERM_MILLISECONDS:
		time_compare(typing, value, other);
		bare_time_compare(typing, value, other);
		break;
	case TERM_JSON_TIME:
		if (term_is_number(other) || term_per_second(other))
			term_refuse(typing, value, value, "unixepoch(%.*s) * %d",
				    SPELLING(value), term_per_second(other) ?: 1000000);
		break;
	case TERM_JSON_ENUM:
		if (term_is_number(other) || other->type == TERM_ENUM)
			term_refuse(typing, value, other, "a name in quotes");
		break;
	case TERM_DURATION: duration_compare(typing, value, other); break;
	case TERM_SECONDS: seconds_compare(typing, value, other); break;
	case TERM_DATE_TEXT: date_compare(typing, value, other); break;
	case TERM_CLOCK_TEXT: date_text_compare(typing, value, other); break;
	case TERM_SECONDS_TEXT:
	case TERM_DATE_PART: date_part_compare(typing, value, other); break;
	case TERM_JULIAN_DAY:
		if (term_is_text_only(other))
			term_refuse(typing, value, other, "julianday(%.*s)", SPELLING(other));
		break;
	case TERM_TEXT:
		if (value->table && other->is_numeric) {
			value->table->columns[value->column].avoids_index = true;
			typing->statement->needs_new_plan = true;
		}
		break;
	default: break;
	}
	quoted_number_compare(typing, value, other);
}

/* ---- mixes ---- */

/* Whether the text OTHER is meant for a label of the mix VALUE, such as 'never'. */
static bool is_for_label(const struct term *value, const struct term *other)
{
	if (other->type != TERM_TEXT || !term_has_labels(value))
		return false;
	if (!other->literal || !term_is_spelled(value, other->literal))
		return true;
	for (size_t i = 0; i < value->n_choices; i++)
		if (value->choices[i]->literal &&
		    strcmp(value->choices[i]->literal, other->literal) == 0)
			return true;
	return false;
}

/* Whether no one spelling of TEXT suits both the mix VALUE and its CHOICE. */
static bool is_conflict(const struct term *value, const struct term *choice, const char *text)
{
	const struct table_enum_value *a, *b;

	if (value->type != TERM_ENUM || choice->type != TERM_ENUM)
		return choice->type == TERM_TEXT && choice->table;
	a = term_enumerator(value, text);
	b = term_enumerator(choice, text);
	return a && (!b || a->number != b->number);
}

/* VALUE meets text. The blob of a list equals no text, and matches no pattern. */
static void list_check(struct typing *typing, const struct term *value)
{
	if (term_is_list(value) && value->first)
		typing_refuse(typing, "SQL cannot look into this list", value,
			      "a column with a list of structs, which is JSON,");
}

static void mix_compare(struct typing *typing, const struct term *value,
			const struct term *other)
{
	if (other->type == TERM_TEXT)
		list_check(typing, value);
	if (!term_is_encoded(value)) {
		type_compare(typing, value, other);
		return;
	}
	if (is_for_label(value, other))
		return;
	for (size_t i = 0; other->type == value->type && i < value->n_choices; i++)
		if (!value->choices[i]->literal && value->type == TERM_TIME)
			type_compare(typing, value, value->choices[i]);
		else
			late_compare(typing, value, value->choices[i]);
	for (size_t i = 0; other->literal && i < value->n_choices; i++)
		if (is_conflict(value, value->choices[i], other->literal))
			typing_refuse(typing, "the value mixes columns of two types", value,
				      "a comparison for each column");
	type_compare(typing, value, other);
	for (size_t i = 0; !term_is_encoded(other) && i < other->n_choices; i++) {
		const struct term *choice = other->choices[i];

		if (!choice->literal || term_is_spelled(value, choice->literal))
			type_compare(typing, value, choice);
	}
}

void term_compare(struct typing *typing, const struct term *a, const struct term *b)
{
	for (size_t i = 0; i < a->n_items && a->n_items == b->n_items; i++) {
		struct term left = a->items[i], right = b->items[i];

		left.relation = a->relation;
		right.relation = b->relation;
		if (exact_compare(typing, &left, &right))
			continue;
		mix_compare(typing, &left, &right);
		mix_compare(typing, &right, &left);
	}
	if (exact_compare(typing, a, b))
		return;
	mix_compare(typing, a, b);
	mix_compare(typing, b, a);
}

/* ---- searches in text ---- */

static void search_check(struct typing *typing, struct term value, const struct term *other)
{
	const char *function = value.type == TERM_UPPER_HEX ? "upper" : "lower";

	if (value.type == TERM_DIGITS || value.type == TERM_UUID_TEXT)
		value.type = term_of_column(value.table, value.column).type;
	if (term_has_labels(&value) || (!term_is_encoded(&value) && !term_is_hex(&value)))
		return;
	if (!value.has_collation)
		hex_case_compare(typing, &value, other);
	late_search(typing, &value, other);
	if (!other->literal || !term_is_listed(&value, other->literal, other->edit))
		return;
	if (value.type == TERM_ENUM)
		enum_compare(typing, &value, other);
	else if (value.type == TERM_TIME)
		term_refuse_time(typing, &value, &value, "date");
	else if (value.type == TERM_UUID)
		term_refuse(typing, &value, &value, "hex(%.*s)", SPELLING(&value));
	else
		term_refuse(typing, &value, other, "%s(replace(%.*s, '-', ''))", function,
			    SPELLING(other));
}

void term_search(struct typing *typing, const struct term *a, const struct term *b,
		 bool ignores_case)
{
	struct term left = *(a->inner ?: a), right = *(b->inner ?: b);

	left.has_collation = ignores_case;
	right.has_collation = ignores_case;
	search_check(typing, left, &right);
	search_check(typing, right, &left);
}

void term_match(struct typing *typing, const struct term *value, const struct sql_token *sign,
		const struct term *pattern)
{
	const char *text = pattern->literal;

	list_check(typing, value);
	if (term_has_labels(value) && !(text && isdigit((unsigned char)*text)))
		return;
	if (term_is_hex(value))
		hex_compare(typing, value, pattern, sql_token_is(sign, "LIKE"));
	else if (value->type == TERM_TIME)
		term_refuse_time(typing, value, value, "datetime");
	else if (value->type == TERM_UUID)
		term_refuse(typing, value, value, "hex(%.*s)", SPELLING(value));
	else if (value->type == TERM_DIGITS)
		digits_compare(typing, value, pattern);
	else if (value->type == TERM_ENUM && text && text[strspn(text, "0123456789%_*?[]^-")])
		enum_compare(typing, value, pattern);
	term_search(typing, value, pattern, sql_token_is(sign, "LIKE"));
}
