/* The rules for operators, casts and functions. */
#include "term.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/nested_json.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <strings.h>

#define COMPARISONS "= <> != < <= > >= LIKE"

/* A value of TYPE that is computed from VALUE. */
static struct term derived(const struct term *value, enum term_type type)
{
	return (struct term){ .type = type,
			      .table = value->table,
			      .column = value->column,
			      .may_be_duration = value->may_be_duration };
}

/* ---- operators ---- */

static bool is_whole(const struct term *term)
{
	return term->type == TERM_INTEGER || term->type == TERM_DECIMAL;
}

static double factor_of(const struct term *term)
{
	if (term->is_constant)
		return term->number;
	/* It has a unit already. */
	if (term->type == TERM_DURATION || term_per_second(term))
		return 0;
	return term->factor ?: 1;
}

static struct term number_compute(struct typing *typing, const struct term *a, char sign,
				  const struct term *b)
{
	const struct term *decimal = a->type == TERM_DECIMAL ? a : b;
	struct term result = { .type = TERM_NUMBER };

	if (is_whole(a) && is_whole(b))
		result.type = decimal->type;
	if (result.type == TERM_DECIMAL && sign == '/')
		typing_refuse(typing,
			      "SQLite has no decimals, so this division drops the fraction",
			      decimal, "CAST(%.*s AS REAL)", SPELLING(decimal));
	if (sign == '*' && a->is_constant != b->is_constant)
		result.factor = factor_of(a) * factor_of(b);
	if (!a->is_constant || !b->is_constant)
		return result;
	switch (sign) {
	case '+': result.number = a->number + b->number; break;
	case '-': result.number = a->number - b->number; break;
	case '*': result.number = a->number * b->number; break;
	default: return result;
	}
	result.is_constant = true;
	return result;
}

/* The type of a time in another unit; or TERM_UNKNOWN. */
static enum term_type scaled_type(const struct term *time, char sign, double factor)
{
	static const struct {
		enum term_type coarse, fine;
		double factor;
	} units[] = {
		{ TERM_SECONDS, TERM_TIME, 1e6 },
		{ TERM_SECONDS, TERM_MILLISECONDS, 1e3 },
		{ TERM_MILLISECONDS, TERM_TIME, 1e3 },
	};
	enum term_type type = time->type == TERM_SECONDS_TEXT ? TERM_SECONDS : time->type;

	for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
		if (sign == '*' && type == units[i].coarse && factor == units[i].factor)
			return units[i].fine;
		if (sign == '/' && type == units[i].fine && factor == units[i].factor)
			return units[i].coarse;
	}
	return TERM_UNKNOWN;
}

static bool is_date(const struct term *term)
{
	return term->type == TERM_DATE_TEXT ||
	       (term->literal && term_is_spelled(term, term->literal));
}

static struct term date_add(struct typing *typing, const struct term *a, char sign,
			    const struct term *b)
{
	static const char reason[] = "SQLite computes with a date's year only";
	const struct term whole = { .first = a->first, .last = b->last };
	const char *function = a->width > DAY_WIDTH ? "datetime" : "date";

	if (is_date(b) && sign == '-')
		typing_refuse(typing, reason, a, "julianday(%.*s)", SPELLING(a));
	else if (b->number > 0 && term_is_single(b, SQL_CONSTANT))
		typing_refuse(typing, reason, &whole, "%s(%.*s, '%c%g days')", function,
			      SPELLING(a), sign, b->number);
	else if (b->parameter || (term_is_number(b) && !term_is_single(b, SQL_CONSTANT)))
		typing_refuse(typing, reason, &whole, "%s(%.*s, %c(%.*s) || ' days')",
			      function, SPELLING(a), sign, SPELLING(b));
	return (struct term){ .type = TERM_YEAR };
}

static struct term sum_compute(struct typing *typing, const struct term *a, char sign,
			       const struct term *b)
{
	struct term result =
		derived(a, a->type == TERM_SECONDS_TEXT ? TERM_SECONDS : a->type);

	if (a->type == TERM_TIME)
		term_offset_check(typing, a, b);
	if (b->type == TERM_TIME)
		term_offset_check(typing, b, a);
	if (is_date(a))
		return date_add(typing, a, sign, b);
	if (a->type == TERM_JULIAN_DAY && is_date(b))
		term_compare(typing, a, b);
	if (a->type == TERM_TIME && b->type == TERM_TIME && sign == '-')
		return (struct term){ .type = TERM_DURATION };
	if (b->type != TERM_UNKNOWN && !term_is_number(b))
		return number_compute(typing, a, sign, b);
	if (!term_per_second(&result) && result.type != TERM_JULIAN_DAY)
		return number_compute(typing, a, sign, b);
	result.may_be_duration |= sign == '-' || b->type == TERM_UNKNOWN;
	return result;
}

static struct term concat_compute(struct typing *typing, const struct term *a,
				  const struct sql_token *sign, const struct term *b)
{
	const struct term *inner;

	/* As MySQL has it: a = 1 || b = 2 */
	if (a->first == a->last && sql_token_is(a->first - 1, COMPARISONS) && b->name &&
	    sql_token_is(b->last + 1, COMPARISONS))
		typing_refuse(typing, "|| joins text",
			      &(struct term){ .first = sign, .last = sign }, "OR");
	if ((a->width == DAY_WIDTH || a->parameter) && b->literal &&
	    strcmp(b->literal, " 00:00:00") == 0)
		return (struct term){ .type = TERM_DATE_TEXT,
				      .width = DATETIME_WIDTH,
				      .precision = DAY_WIDTH };
	if (is_date(a) || (b->literal && starts_with(b->literal, "-01")))
		return (struct term){ .type = TERM_DATE_TEXT };
	if (!a->literal == !b->literal)
		return (struct term){ 0 };
	inner = a->literal ? b : a;
	inner = inner->inner ?: array_copy(&typing->arena, inner, 1, 0, sizeof *inner);
	if (!inner)
		(void)no_memory(&typing->statement->error, "a query");
	return (struct term){ .inner = inner };
}

/* Whether a division from AT on may change the unit, as in "t / 86400 / 1000000". */
static bool is_scaled_later(const struct sql_token *at)
{
	for (; at->kind != SQL_END; at++) {
		double divisor = sql_token_is(at, "/") ? term_of_constant(at + 1).number : 0;

		if (divisor == 1e3 || divisor == 1e6)
			return true;
	}
	return false;
}

/* The member of a nested column at PATH, such as 'city' or '$.items[0].price'. */
static struct term member_at(const struct cell_nested *member, const struct term *path)
{
	static const char signs[] = "$.[]\"#";
	const char *at = path->literal ?: "0";

	for (size_t len; member && *(at += strspn(at, signs)); at += len) {
		char name[SCHEMA_NAME_MAX + 1];

		len = strcspn(at, signs);
		(void)snprintf(name, sizeof name, "%.*s", (int)len, at);
		if (member->form == CELL_NESTED_MAP)
			member = nested_find(member, "value");
		else if (!text_is_sql_number(name))
			member = nested_find(member, name);
	}
	if (member && member->kind == CELL_NESTED_TIME)
		return (struct term){ .type = TERM_JSON_TIME, .member = member };
	if (member && member->kind == CELL_COLUMN_ENUM)
		return (struct term){ .type = TERM_JSON_ENUM, .member = member };
	return (struct term){ .member = member };
}

struct term term_compute(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b)
{
	enum term_type scaled = scaled_type(a, *sign->text, b->number);

	exact_compute_check(typing, a, sign, b);
	if (sql_token_is(sign, "||"))
		return concat_compute(typing, a, sign, b);
	if (sql_token_is(sign, "-> ->>"))
		return member_at(a->member, b);
	if (sql_token_is(sign, "+ -"))
		return sum_compute(typing, a, *sign->text, b);
	if (!sql_token_is(sign, "* / %"))
		return (struct term){ 0 };
	if (scaled != TERM_UNKNOWN)
		return derived(a, scaled);
	if (sql_token_is(sign, "*") && scaled_type(b, '*', a->number) != TERM_UNKNOWN)
		return derived(b, scaled_type(b, '*', a->number));
	if ((a->type == TERM_TIME || a->type == TERM_DURATION) && sql_token_is(sign, "/") &&
	    b->is_constant && !is_scaled_later(b->last))
		term_offset_check(typing, a, b);
	return number_compute(typing, a, *sign->text, b);
}

/* ---- casts ---- */

/* VALUE as SQLite turns it into text. */
static struct term text_of(const struct term *value)
{
	struct term text = { .type = TERM_TEXT,
			     .literal = value->literal,
			     .parameter = value->parameter,
			     .has_collation = value->has_collation,
			     .is_json_item = value->is_json_item,
			     .edit = value->edit,
			     .edited = value->edited };

	if (term_has_labels(value))
		return (struct term){ .type = TERM_TEXT };
	if (value->type == TERM_UUID)
		return derived(value, TERM_UUID_TEXT);
	if (term_is_encoded(value) && value->table)
		return derived(value, TERM_DIGITS);
	if (value->type == TERM_DATE_TEXT || term_is_hex(value))
		return derived(value, value->type);
	if (value->type == TERM_TEXT && value->table && !value->n_choices)
		text.edited =
			(struct column_ref){ .table = value->table, .column = value->column };
	return text;
}

struct term term_cast(struct typing *typing, const struct term *value,
		      const struct sql_token *type)
{
	/* From the word CAST to the closing parenthesis. */
	const struct term whole = { .first = value->first - 2,
				    .last = value->first[-1].next - 1 };
	struct term result = { .is_numeric = true };

	if (value->type == TERM_EXACT)
		return exact_cast(typing, type);
	if (strcasestr(type->text, "char") || sql_token_is(type, "TEXT CLOB"))
		return text_of(value);
	if (sql_token_is(type, "BLOB"))
		return (struct term){ 0 };
	if (value->type == TERM_TIME && sql_token_is(type, "DATE TIME"))
		term_refuse_time(typing, value, &whole, type->text);
	if (is_date(value) && sql_token_is(type, "DATE TIME DATETIME TIMESTAMP TIMESTAMPTZ"))
		typing_refuse(typing, "this cast leaves only the year", &whole, "%s(%.*s)",
			      sql_token_is(type, "DATE TIME") ? type->text : "datetime",
			      SPELLING(value));
	if (sql_token_is(type, "DATE DATETIME TIMESTAMP TIMESTAMPTZ UUID"))
		result.parameter = value->parameter;
	if (is_whole(value) && sql_token_is(type, "DECIMAL NUMERIC"))
		result.type = TERM_DECIMAL;
	else if (value->type == TERM_TIME || value->type == TERM_ENUM ||
		 (value->literal && sql_token_is(type, "UUID")))
		result = *value;
	else if (value->type == TERM_SECONDS || value->type == TERM_SECONDS_TEXT)
		result.type = TERM_SECONDS;
	else if (value->type == TERM_MILLISECONDS)
		result = derived(value, value->type);
	else if (term_is_text_only(value))
		result.type = TERM_YEAR;
	result.is_numeric = true;
	return result;
}

/* ---- dates ---- */

/* Whether the query SQL gives NULL for TEXT. Versions of SQLite differ in what they know. */
static bool gives_null(struct typing *typing, const char *sql, const char *text)
{
	sqlite3_stmt *stmt = NULL;
	bool is_null = false;
	int code = sqlite3_prepare_v2(typing->statement->db, sql, -1, &stmt, NULL);

	if (code == SQLITE_OK)
		code = sqlite3_bind_text(stmt, 1, text, -1, NULL);
	if (code == SQLITE_OK)
		code = sqlite3_step(stmt);
	if (code == SQLITE_ROW)
		is_null = sqlite3_column_type(stmt, 0) == SQLITE_NULL;
	else if (code == SQLITE_NOMEM)
		(void)no_memory(&typing->statement->error, "a query");
	(void)sqlite3_finalize(stmt);
	return is_null;
}

/* Refuse an ARGUMENT that makes a date function NULL. SQL tries it out. */
static void literal_check(struct typing *typing, const struct term *argument, const char *sql,
			  const char *advice)
{
	if (argument->literal && term_is_single(argument, SQL_STRING) &&
	    gives_null(typing, sql, argument->literal))
		typing_refuse(typing, "SQLite cannot read this text", argument, "%s", advice);
}

/* A division would make 1970 of the text in a mix. */
static void labels_refuse(struct typing *typing, const struct term *time)
{
	for (size_t i = 0; i < time->n_choices; i++) {
		const struct term *choice = time->choices[i];

		if (choice->literal && !is_date(choice))
			term_refuse(typing, time, choice, "NULL");
		else if (choice->type == TERM_TEXT)
			term_refuse(typing, time, choice, "unixepoch(%.*s) * 1000000",
				    SPELLING(choice));
	}
}

/* TIME is the time value of a date function, and N modifiers follow it. */
static void time_argument_check(struct typing *typing, const struct term *time, size_t n)
{
	const char *modifier = n ? time[1].literal : "", *unit = ", 'unixepoch'";

	if (modifier &&
	    (strcasecmp(modifier, "unixepoch") == 0 || strcasecmp(modifier, "auto") == 0))
		unit = "";
	literal_check(typing, time, "SELECT date($1, 'auto')",
		      "NULL, 'now' or a time such as '2031-05-06 07:08:09'");
	for (size_t i = 1; i <= n; i++)
		literal_check(
			typing, &time[i], "SELECT date(2451545, $1)",
			"a modifier such as '-7 days', '+3 months', 'start of month' or 'weekday 1'");
	if (time->type == TERM_TIME) {
		labels_refuse(typing, time);
		term_refuse(typing, time, time, "(%.*s) / 1000000%s", SPELLING(time), unit);
	} else if (time->type == TERM_MILLISECONDS) {
		term_refuse(typing, time, time, "(%.*s) / 1000%s", SPELLING(time), unit);
	} else if (time->type == TERM_SECONDS && modifier && *unit) {
		term_refuse(typing, time, time, "%.*s%s", SPELLING(time), unit);
	}
	late_time(typing, time, modifier && *unit ? TERM_JULIAN_DAY : TERM_SECONDS);
}

static struct term strftime_call(struct typing *typing, const struct term *arguments,
				 size_t n)
{
	static const char advice[] = "a format such as '%Y-%m-%d %H:%M:%S'";
	const char *format = arguments->literal;

	if (n > 1)
		time_argument_check(typing, arguments + 1, n - 2);
	if (!format)
		return (struct term){ 0 };
	literal_check(typing, arguments, "SELECT strftime($1, 2451545)", advice);
	if (!strchr(format, '%') && strpbrk(format, "YMDHymd"))
		typing_refuse(typing, "this format has no field", arguments, "%s", advice);
	if (strcmp(format, "%s") == 0)
		return (struct term){ .type = TERM_SECONDS_TEXT };
	if (fnmatch("%[mdHMSW]", format, 0) == 0)
		return (struct term){ .type = TERM_DATE_PART, .width = 2 };
	if (!format[strspn(format, "%YmdHMSWwj")])
		return (struct term){ .type = TERM_DATE_PART };
	return date_text_format(format);
}

/* ---- functions ---- */

static struct term case_change(struct typing *typing, const struct term *value, bool to_upper)
{
	struct term result = text_of(value);
	char *text;

	if (term_is_hex(&result))
		result.type = to_upper ? TERM_UPPER_HEX : TERM_LOWER_HEX;
	result.edit.is_upper = to_upper;
	result.edit.is_lower = !to_upper;
	if (!result.literal)
		return result;
	text = cell_arena_strdup(&typing->arena, result.literal);
	if (!text)
		(void)no_memory(&typing->statement->error, "a query");
	for (char *at = text; at && *at; at++)
		*at = (char)(to_upper ? toupper((unsigned char)*at)
				      : tolower((unsigned char)*at));
	result.literal = text;
	return result;
}

/* Only replace(x, '-', '') has a known result. */
static struct term replace_call(struct typing *typing, const struct term *arguments)
{
	struct term result = text_of(arguments);
	char *text, *end;

	if (!arguments[1].literal || strcmp(arguments[1].literal, "-") != 0 ||
	    !arguments[2].literal || *arguments[2].literal ||
	    (result.type != TERM_TEXT && !term_is_hex(&result)))
		return (struct term){ 0 };
	result.edit.lacks_hyphens = true;
	if (!result.literal)
		return result;
	text = end = cell_arena_calloc(&typing->arena, strlen(result.literal) + 1, 1);
	if (!text)
		(void)no_memory(&typing->statement->error, "a query");
	for (const char *at = result.literal; text && *at; at++)
		if (*at != '-')
			*end++ = *at;
	result.literal = text;
	return result;
}

static struct term substring_call(struct typing *typing, const struct term *value)
{
	if (value->type == TERM_TIME)
		term_refuse_time(typing, value, value, "datetime");
	if (value->type == TERM_DATE_TEXT || value->type == TERM_CLOCK_TEXT)
		return (struct term){ .type = TERM_DATE_PART };
	if (term_is_hex(value) || value->type == TERM_UUID)
		return derived(value, value->type);
	return (struct term){ 0 };
}

/* A function that returns one of its arguments. Any other has no known type. */
static struct term choice_call(struct typing *typing, const struct sql_token *name,
			       const struct term *arguments, size_t n)
{
	struct term result = { 0 };

	if (sql_token_is(name, "nullif") && n == 2) {
		term_compare(typing, &arguments[0], &arguments[1]);
		result = arguments[0];
	} else if (sql_token_is(name, "iif if") && n == 3) {
		result = arguments[1];
		result.when = arguments[0].last;
		result = term_merge(typing, result, arguments[2]);
	} else if (sql_token_is(name, "lag lead") && n == 3) {
		result = term_merge(typing, arguments[0], arguments[2]);
	} else if (sql_token_is(name, "lag lead first_value last_value nth_value")) {
		result = arguments[0];
	} else if (sql_token_is(name, "min max coalesce ifnull")) {
		result = arguments[0];
		for (size_t i = 1; i < n; i++)
			result = term_merge(typing, result, arguments[i]);
	}
	result.is_numeric = false;
	return result;
}

struct term term_call(struct typing *typing, const struct sql_token *name,
		      const struct term *arguments, size_t n)
{
	struct term decimal;

	if (exact_call(typing, name, arguments, n, &decimal))
		return decimal;
	if (n && sql_token_is(name, "date datetime time unixepoch julianday"))
		time_argument_check(typing, arguments, n - 1);
	if (sql_token_is(name,
			 "date time datetime CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP"))
		return date_text_call(name, arguments, n);
	if (sql_token_is(name, "unixepoch"))
		return (struct term){ .type = TERM_SECONDS };
	if (sql_token_is(name, "julianday"))
		return (struct term){ .type = TERM_JULIAN_DAY };
	if (sql_token_is(name, "count length row_number rank dense_rank"))
		return (struct term){ .type = TERM_INTEGER };
	if (!n)
		return (struct term){ 0 };
	if (sql_token_is(name, "json_extract") && n == 2)
		return member_at(arguments->member, &arguments[1]);
	if (sql_token_is(name, "strftime"))
		return strftime_call(typing, arguments, n);
	if (sql_token_is(name, "lower upper"))
		return case_change(typing, arguments, sql_token_is(name, "upper"));
	if (sql_token_is(name, "trim"))
		return text_of(arguments);
	if (sql_token_is(name, "substr substring"))
		return substring_call(typing, arguments);
	if (sql_token_is(name, "hex") && arguments->type == TERM_UUID)
		return (struct term){ .type = TERM_UPPER_HEX };
	if (sql_token_is(name, "replace group_concat") && arguments->type == TERM_UUID)
		term_refuse(typing, arguments, arguments, "lower(hex(%.*s))",
			    SPELLING(arguments));
	if (sql_token_is(name, "replace") && n == 3)
		return replace_call(typing, arguments);
	if (sql_token_is(name, "instr like glob") && n > 1)
		term_search(typing, &arguments[0], &arguments[1], sql_token_is(name, "like"));
	if (sql_token_is(name, "avg abs round") &&
	    (arguments->type == TERM_TIME || arguments->type == TERM_DURATION))
		return derived(arguments, arguments->type);
	if (sql_token_is(name, "sum abs") &&
	    (is_whole(arguments) || arguments->type == TERM_BOOL))
		return (struct term){ .type = arguments->type == TERM_DECIMAL
						      ? TERM_DECIMAL
						      : TERM_INTEGER };
	if (sql_token_is(name, "sum total avg abs round"))
		return (struct term){ .type = TERM_NUMBER };
	return choice_call(typing, name, arguments, n);
}
