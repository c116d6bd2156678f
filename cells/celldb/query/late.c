/*
 * Late checks. A statement can be right for one value of a parameter or a column, and wrong
 * for another. The type check notes how it uses them, and each run checks their values.
 */
#include "term.h"

#include <cell/internal/memory.h>
#include <fnmatch.h>

/* The years 1973 to 5138. No time in seconds or days is that large. */
#define MICROSECONDS_MIN 100000000000000
#define MICROSECONDS_MAX 100000000000000000
/* The same years in seconds, which is more than any Julian day. */
#define SECONDS_MIN 100000000
#define SECONDS_MAX 100000000000
/* Longer text is checked by its start. */
#define TEXT_SIZE 128
/* A statement notes so many uses. No budget counts their memory. */
#define USES_MAX 1000

/* What a parameter or a column is compared with, or taken for. */
struct use {
	struct use *next;
	struct term value; /* without its tokens and choices */
	int32_t offset;    /* of a parameter that stands alone beside a value; else -1 */
	bool is_bound;     /* of a range; with "=", a search may try any text on a number */
	bool ignores_case, is_json_item;
};

/* ---- notes ---- */

static void use_add(struct typing *typing, struct use **list, struct use use)
{
	struct statement *statement = typing->statement;
	const char *literal = use.value.literal;
	struct use *copy;

	for (const struct use *at = *list; at && !literal; at = at->next)
		if (at->value.type == use.value.type && at->value.table == use.value.table &&
		    at->value.column == use.value.column && at->offset == use.offset &&
		    at->ignores_case == use.ignores_case)
			return;
	if (typing->n_uses == USES_MAX)
		return;
	typing->n_uses++;
	copy = cell_arena_alloc(&statement->arena, sizeof *copy);
	if (literal)
		use.value.literal = cell_arena_strndup(&statement->arena, literal,
						       strnlen(literal, TEXT_SIZE - 1));
	if (!copy || (literal && !use.value.literal)) {
		(void)no_memory(&statement->error, "a query");
		return;
	}
	*copy = use;
	copy->next = *list;
	*list = copy;
}

void late_compare(struct typing *typing, const struct term *value, const struct term *other)
{
	struct use use = { .value = { .type = value->type,
				      .table = value->table,
				      .column = value->column,
				      .literal = value->literal,
				      .width = value->width,
				      .may_be_duration = value->may_be_duration },
			   .offset = -1,
			   .is_json_item = other->is_json_item,
			   .ignores_case = other->has_collation || value->has_collation };

	if (other->type == TERM_TEXT && other->table &&
	    (term_is_encoded(value) || term_is_hex(value)) && !typing->n_guards)
		use_add(typing, &other->table->columns[other->column].uses, use);
	if (!other->parameter)
		return;
	if (term_is_single(other, SQL_PARAMETER) && !term_has_labels(value))
		use.offset = (int32_t)(other->first->start - typing->statement->text);
	use.is_bound = sql_token_is(other->first - 1, "< <= > >= BETWEEN");
	use.ignores_case |= other->type == TERM_TEXT; /* as from upper() */
	use_add(typing, &typing->statement->uses[other->parameter - 1], use);
}

void late_time(struct typing *typing, const struct term *value, enum term_type unit)
{
	const struct use use = { .value.type = unit, .offset = -1 };
	bool is_guarded = typing->n_guards || value->when ||
			  (value->n_choices && value->choices[0]->when);

	if (value->parameter)
		use_add(typing, &typing->statement->uses[value->parameter - 1],
			(struct use){ .value.type =
					      unit == TERM_SECONDS ? unit : TERM_DATE_TEXT,
				      .offset = -1 });
	else if (value->type == TERM_INTEGER && value->table && !is_guarded)
		use_add(typing, &value->table->columns[value->column].uses, use);
}

/* The column that gives a parameter its type, if its USES agree in all N_PLACES. */
static struct column_ref encoded_find(const struct use *uses, size_t n_places)
{
	const struct term *found = NULL;
	size_t n = 0;

	for (const struct use *use = uses; use; use = use->next) {
		const struct term *value = &use->value;

		if (use->offset < 0)
			continue;
		n++;
		if (value->type == TERM_NULL)
			continue;
		if (!term_is_encoded(value) || !value->table)
			return (struct column_ref){ 0 };
		if (found &&
		    (found->type != value->type ||
		     (value->type == TERM_ENUM && term_column(found) != term_column(value))))
			return (struct column_ref){ 0 };
		found = value;
	}
	if (!found || n < n_places)
		return (struct column_ref){ 0 };
	return (struct column_ref){ .table = found->table, .column = found->column };
}

void late_finish(struct typing *typing, const struct sql_token *tokens)
{
	struct statement *statement = typing->statement;
	unsigned n_places[SCHEMA_COLUMNS_MAX + 1] = { 0 };

	for (; tokens->kind != SQL_END; tokens++)
		n_places[typing_parameter(typing, tokens)]++;
	for (size_t i = 0; i < statement->n_parameters; i++)
		statement->encoded[i] = encoded_find(statement->uses[i], n_places[i + 1]);
}

/* ---- checks ---- */

static void text_copy(char out[static TEXT_SIZE], const struct value *value)
{
	size_t len = value->len < TEXT_SIZE ? value->len : TEXT_SIZE - 1;

	if (len)
		memcpy(out, value->bytes, len);
	out[len] = '\0';
}

/* Whether TEXT means a value that USE has in another form. */
static bool is_misspelled(const struct use *use, const char *text)
{
	const struct term *value = &use->value;
	char item[JSON_ITEM_SIZE];

	if (use->is_json_item && json_first_text(item, text))
		text = item;
	if (term_is_hex(value)) {
		const char *wrong = value->type == TERM_UPPER_HEX ? "-abcdef" : "-ABCDEF";

		return term_is_spelled(&(struct term){ .type = TERM_UUID }, text) &&
		       strpbrk(text, use->ignores_case ? "-" : wrong);
	}
	if (value->type == TERM_INTEGER && !use->is_bound)
		return false;
	if (value->type == TERM_INTEGER || value->type == TERM_SECONDS)
		return use->offset >= 0 && term_is_spelled(value, text);
	return term_is_encoded(value) && term_is_spelled(value, text);
}

static int text_refuse(uint32_t number, const struct term *value, struct cell_error *err)
{
	if (!value->table)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "$%u is text, and is compared with another form: pass %s",
				 number, term_form(value));
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "$%u is text, and is compared with %s.%s: pass %s", number,
			 value->table->source->declared->told->name, term_column(value)->name,
			 term_form(value));
}

/* Dates are compared as text, so TEXT must have the form that USE has. */
static int date_text_check(const struct use *use, uint32_t number, const char *text,
			   struct cell_error *err)
{
	const struct term *value = &use->value;

	if (use->offset < 0)
		return 0;
	if (value->type == TERM_DATE_TEXT && value->width > 10 &&
	    fnmatch("*-[0-9][0-9]T*", text, 0) == 0)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"$%u is compared with a date's text: write datetime($%u) in place of $%u",
			number, number, number);
	if (value->type == TERM_DATE_PART && value->width == 2 &&
	    fnmatch("[0-9]", text, 0) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "$%u is compared with two digits: pass 0%s", number, text);
	return 0;
}

static int text_check(const struct statement *statement, uint32_t number, const char *text,
		      struct cell_error *err)
{
	const struct column_ref *ref = &statement->encoded[number - 1];
	const struct use *uses = statement->uses[number - 1];

	if (ref->table) {
		struct term column = term_of_column(ref->table, ref->column);

		if (column.type == TERM_UUID || !text_is_sql_number(text))
			return text_refuse(number, &column, err);
	}
	/* The statement may expect this very text, as in "$1 = 'ALL' OR status = $1". */
	for (const struct use *use = uses; use; use = use->next)
		if (use->value.literal && strcmp(use->value.literal, text) == 0)
			return 0;
	for (const struct use *use = uses; use; use = use->next) {
		if (is_misspelled(use, text))
			return text_refuse(number, &use->value, err);
		if (date_text_check(use, number, text, err) < 0)
			return err->code;
	}
	return 0;
}

static bool is_between(const struct value *value, int64_t min, int64_t max)
{
	return (value->kind == VALUE_INT || value->kind == VALUE_UINT) &&
	       value->integer >= min && value->integer < max;
}

/* As time_factor(). A time's own type, or whole seconds, show that 1970 is meant. */
static int parameter_factor(const struct table_column *parameter, const struct value *value)
{
	if (value->kind == VALUE_REAL)
		return time_factor(value->real);
	if (parameter->type == TABLE_COLUMN_TYPE_TIME || !is_between(value, 0, INT64_MAX) ||
	    value->integer % 1000000 == 0)
		return 1;
	return time_factor((double)value->integer);
}

int late_check_parameter(const struct statement *statement,
			 const struct table_column *parameter, const struct value *value,
			 struct cell_error *err)
{
	uint32_t number = parameter->number;
	int factor = parameter_factor(parameter, value);
	char text[TEXT_SIZE];

	if (value->kind == VALUE_TEXT) {
		text_copy(text, value);
		return text_check(statement, number, text, err);
	}
	for (const struct use *use = statement->uses[number - 1]; use; use = use->next) {
		enum term_type type = use->value.type;

		if (type == TERM_DATE_PART && value->kind != VALUE_NULL && use->offset >= 0)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is compared with a date's text: write CAST($%u AS INTEGER) in place of $%u",
				number, number, number);
		if (type == TERM_DATE_TEXT && use->offset >= 0 &&
		    is_between(value, 1, MICROSECONDS_MIN))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is a number, and is compared with a date's text: pass text such as 2031-05-06",
				number);
		if (term_is_hex(&use->value) && use->offset >= 0 &&
		    value->kind == VALUE_BYTES)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is a blob, and is compared with text: write %s(hex($%u)) in place of $%u",
				number, type == TERM_UPPER_HEX ? "upper" : "lower", number,
				number);
		if (type == TERM_TIME && !use->value.may_be_duration && factor > 1)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is compared with a time in microseconds: write $%u * %d in place of $%u",
				number, number, factor, number);
		if (!is_between(value, MICROSECONDS_MIN, MICROSECONDS_MAX))
			continue;
		if (type == TERM_SECONDS)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is a time in microseconds: write $%u / 1000000 for its seconds",
				number, number);
		if (type == TERM_DATE_TEXT)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is a time in microseconds: write date($%u / 1000000, 'unixepoch') for its date, or datetime() likewise",
				number, number);
	}
	return 0;
}

int late_check_column(const struct vtab *table, size_t column, const struct value *value,
		      struct cell_error *err)
{
	const struct table_table *told = table->source->declared->told;
	const char *name = told->columns[column].name;
	char text[TEXT_SIZE] = "";

	if (value->kind == VALUE_TEXT)
		text_copy(text, value);
	for (const struct use *use = table->columns[column].uses; use; use = use->next) {
		const char *unit = use->value.type == TERM_JULIAN_DAY ? ", 'unixepoch'" : "";

		if (is_between(value, MICROSECONDS_MIN, MICROSECONDS_MAX))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a time in microseconds: write %s / 1000000%s in place of %s",
				told->name, name, name, unit, name);
		if (*unit && is_between(value, SECONDS_MIN, SECONDS_MAX))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a time in seconds: write %s%s in place of %s",
				told->name, name, name, unit, name);
		if (use->value.type == TERM_UUID || !is_misspelled(use, text))
			continue;
		if (term_is_hex(&use->value))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a uuid as text: write %s(replace(%s, '-', '')) in place of %s",
				told->name, name,
				use->value.type == TERM_UPPER_HEX ? "upper" : "lower", name,
				name);
		if (use->value.type == TERM_TIME)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a date as text: write unixepoch(%s) * 1000000 in place of %s",
				told->name, name, name, name);
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s has names, and is compared with an enum's number: write CASE %s WHEN 'NAME' THEN number ... END",
			told->name, name, name);
	}
	return 0;
}
