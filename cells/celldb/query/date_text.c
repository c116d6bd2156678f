/*
 * Dates and times of day as text. SQLite compares them byte by byte. So texts of two widths
 * are never equal, and a day is less than its own midnight.
 */
#include "term.h"

#include <fnmatch.h>

#define DD    "[0-9][0-9]"
#define MONTH DD DD "-" DD
#define DAY   MONTH "-" DD

/* The start of a year. It ends with the start of a day. */
static const char least[] = "0000-01-01 00:00:00";

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_CASEFOLD) == 0;
}

bool text_is_clock(const char *text)
{
	return matches("[0-9]:" DD "*", text) || matches(DD ":" DD "*", text);
}

/* Whether TEXT says no more than its first WIDTH bytes. START has the least value of each. */
static bool ends_at(const char *text, size_t width, const char *start)
{
	const char *rest = text + width;

	for (start += width; *start; start++, rest++)
		if (*rest != *start && !(*start == ' ' && *rest == 'T'))
			break;
	return !rest[strspn(rest, ".0Z")];
}

/* The width of the largest unit at whose start TEXT lies; 0 if there is none. */
static size_t text_precision(const char *text)
{
	static const size_t widths[] = { YEAR_WIDTH, MONTH_WIDTH, DAY_WIDTH };

	if (!matches(DAY "*", text))
		return 0;
	for (size_t i = 0; i < sizeof widths / sizeof *widths; i++)
		if (ends_at(text, widths[i], least))
			return widths[i];
	return 0;
}

static size_t modified_precision(size_t precision, const char *modifier)
{
	size_t step = 0;

	if (matches("start of year", modifier))
		return YEAR_WIDTH;
	if (matches("start of month", modifier))
		return MONTH_WIDTH;
	if (matches("start of day", modifier))
		return precision ?: DAY_WIDTH;
	if (matches("* year*", modifier))
		step = YEAR_WIDTH;
	else if (matches("* month*", modifier))
		step = MONTH_WIDTH;
	else if (matches("*day*", modifier))
		step = DAY_WIDTH;
	if (!precision || !step || strchr(modifier, '.'))
		return 0;
	return step > precision ? step : precision;
}

struct term date_text_call(const struct sql_token *name, const struct term *arguments,
			   size_t n)
{
	struct term result = { .type = TERM_DATE_TEXT, .width = DATETIME_WIDTH };

	if (sql_token_is(name, "time CURRENT_TIME"))
		result = (struct term){ .type = TERM_CLOCK_TEXT, .width = CLOCK_WIDTH };
	if (n && term_is_single(arguments, SQL_STRING) && arguments->literal)
		result.precision = text_precision(arguments->literal);
	else if (n && arguments->type == TERM_DATE_TEXT)
		result.precision = arguments->precision;
	if (n == 1 && term_is_single(arguments, SQL_PARAMETER))
		result.date_parameter = arguments->parameter;
	for (size_t i = 1; i < n; i++) {
		const char *modifier = arguments[i].literal ?: "";

		result.precision = modified_precision(result.precision, modifier);
		if (matches("subsec*", modifier))
			result.width += strlen(".000");
	}
	if (sql_token_is(name, "date CURRENT_DATE")) {
		result.width = DAY_WIDTH;
		if (!result.precision)
			result.precision = DAY_WIDTH;
	}
	return result;
}

struct term date_text_format(const char *format)
{
	static const struct {
		const char *format;
		enum term_type type;
		size_t width, precision;
	} forms[] = {
		{ "%Y-%m", TERM_DATE_TEXT, MONTH_WIDTH, 0 },
		{ "%Y-%m-01", TERM_DATE_TEXT, DAY_WIDTH, MONTH_WIDTH },
		{ "%Y-%m-%d", TERM_DATE_TEXT, DAY_WIDTH, DAY_WIDTH },
		{ "%Y-%m-%d %H:%M", TERM_DATE_TEXT, DATETIME_WIDTH - 3, 0 },
		{ "%Y-%m-%d %H:%M:%S", TERM_DATE_TEXT, DATETIME_WIDTH, 0 },
		{ "%H:%M", TERM_CLOCK_TEXT, CLOCK_WIDTH - 3, 0 },
		{ "%H:%M:%S", TERM_CLOCK_TEXT, CLOCK_WIDTH, 0 },
	};

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
		if (strcmp(format, forms[i].format) == 0)
			return (struct term){ .type = forms[i].type,
					      .width = forms[i].width,
					      .precision = forms[i].precision };
	if (matches("%Y-*", format))
		return (struct term){ .type = TERM_DATE_TEXT };
	return (struct term){ .type = TERM_UNKNOWN };
}

/* ---- comparisons ---- */

/* Whether TEXT is a date or a time of day, in a form that does not sort as VALUE does. */
static bool is_malformed(const struct term *value, const char *text)
{
	if (value->type == TERM_CLOCK_TEXT)
		return matches("[1-9]", text) || matches("[0-9][:.]*", text) ||
		       matches("[0-9]*[ap]m", text) || matches(DD "[.0-9]*", text);
	if (matches(DAY "*", text))
		return value->width > DAY_WIDTH &&
		       (matches(DAY "?[0-9]:*", text) || matches("*[ap]m", text));
	return matches("[0-9]*[-/.]*[-/.]*[0-9]", text) || matches(DD DD "-[1-9]", text) ||
	       matches(DD DD "/[0-9]*", text) || text_is_clock(text) ||
	       matches("[12][09]" DD "[01][0-9][0-3][0-9]", text);
}

/* Whether a text of WIDTH is compared by RELATION with a longer one that means the same. */
static bool misses_start(size_t width, enum relation relation, size_t precision)
{
	return relation == RELATION_LESS && precision && precision <= width;
}

/* Whether TEXT begins as a date does, or as a time of day if VALUE is one. */
static bool begins_like(const struct term *value, const char *text)
{
	if (value->type == TERM_CLOCK_TEXT)
		return matches(DD "*", text);
	return matches(DD DD, text) || matches(MONTH "*", text);
}

enum date_fit date_text_fit(const struct term *value, const char *text)
{
	bool is_clock = value->type == TERM_CLOCK_TEXT;
	const char *start = is_clock ? least + DAY_WIDTH + 1 : least;
	size_t len = strlen(text);

	if (!value->width)
		return DATE_FITS;
	if (is_malformed(value, text))
		return DATE_MALFORMED;
	if (value->width > DAY_WIDTH && matches(DAY "T*", text))
		return DATE_HAS_T;
	if (!begins_like(value, text) || len == value->width)
		return DATE_FITS;
	if (value->relation == RELATION_EQUAL)
		return len < value->width ? DATE_TOO_SHORT : DATE_TOO_LONG;
	if (len == DAY_WIDTH && len < value->width &&
	    misses_start(len, relation_mirror(value->relation), value->precision))
		return DATE_TOO_SHORT;
	/* One more byte, as in < '2031-05-06Z', is a way to say <=. */
	if (value->relation == RELATION_LESS && value->width + 1 < len &&
	    value->width < strlen(start) && ends_at(text, value->width, start))
		return DATE_TOO_LONG;
	return DATE_FITS;
}

bool date_text_misses(const struct term *value, const char *text)
{
	return misses_start(value->width, value->relation, text_precision(text));
}

const char *date_text_example(const struct term *value)
{
	if (value->type == TERM_CLOCK_TEXT)
		return value->width < CLOCK_WIDTH ? "07:08" : "07:08:09";
	if (value->width == MONTH_WIDTH)
		return "2031-05";
	return value->width > DAY_WIDTH ? "2031-05-06 07:08:09" : "2031-05-06";
}

/* Advise the first WIDTH bytes of LONGER. */
static void width_refuse(struct typing *typing, const struct term *longer, size_t width)
{
	static const char reason[] = "dates and times are compared as text, and these two "
				     "differ in length";

	if (longer->literal)
		typing_refuse(typing, reason, longer, "'%.*s'", (int)width, longer->literal);
	else if (longer->type == TERM_DATE_TEXT && width == DAY_WIDTH)
		typing_refuse(typing, reason, longer, "date(%.*s)", SPELLING(longer));
	else
		typing_refuse(typing, reason, longer, "substr(%.*s, 1, %zu)",
			      SPELLING(longer), width);
}

static void literal_compare(struct typing *typing, const struct term *value,
			    const struct term *other)
{
	const char *text = other->literal;

	switch (date_text_fit(value, text)) {
	case DATE_FITS: break;
	case DATE_MALFORMED:
		if (value->type == TERM_CLOCK_TEXT && matches("[0-9]:*[0-9]", text))
			term_refuse(typing, value, other, "'0%s'", text);
		term_refuse(typing, value, other, "text such as '%s'",
			    date_text_example(value));
		break;
	case DATE_HAS_T:
		term_refuse(typing, value, other, "datetime(%.*s)", SPELLING(other));
		break;
	case DATE_TOO_SHORT: width_refuse(typing, value, strlen(text)); break;
	case DATE_TOO_LONG: width_refuse(typing, other, value->width); break;
	}
}

void date_text_compare(struct typing *typing, const struct term *value,
		       const struct term *other)
{
	if (other->literal && term_is_single(other, SQL_STRING) && !other->n_choices)
		literal_compare(typing, value, other);
	if (value->type == TERM_CLOCK_TEXT && term_is_number(other))
		term_refuse(typing, value, other, "text such as '%s'",
			    date_text_example(value));
	if (value->type == TERM_CLOCK_TEXT && other->type == TERM_DATE_TEXT)
		term_refuse(typing, value, other, "time(%.*s)", SPELLING(other));
	if (other->type != value->type || !value->width || value->width >= other->width)
		return;
	if (value->relation == RELATION_EQUAL ||
	    (value->type == TERM_DATE_TEXT &&
	     misses_start(value->width, value->relation, other->precision)))
		width_refuse(typing, other, value->width);
	else if (value->type == TERM_DATE_TEXT && value->width <= DAY_WIDTH &&
		 other->date_parameter)
		late_date(typing, value, other->date_parameter);
}
