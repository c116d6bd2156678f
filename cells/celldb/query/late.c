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
	bool is_json_item;
	bool is_searched;       /* as by instr() or LIKE */
	bool is_in_datetime;    /* a parameter, as in datetime($1) */
	bool has_other_purpose; /* its parameter, as in "date(t) = $1 OR name = $1" */
	struct text_edit edit;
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
		    at->value.has_collation == use.value.has_collation &&
		    at->value.width == use.value.width &&
		    at->value.relation == use.value.relation &&
		    at->is_searched == use.is_searched &&
		    at->is_in_datetime == use.is_in_datetime &&
		    memcmp(&at->edit, &use.edit, sizeof use.edit) == 0)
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

static struct use use_of(const struct term *value, const struct term *other)
{
	return (struct use){ .value = { .type = value->type,
					.table = value->table,
					.column = value->column,
					.literal = value->literal,
					.width = value->width,
					.precision = value->precision,
					.relation = value->relation,
					.has_collation =
						value->has_collation || other->has_collation,
					.may_be_duration = value->may_be_duration },
			     .offset = -1,
			     .is_json_item = other->is_json_item,
			     .edit = other->edit };
}

/* Note USE for the text column that OTHER comes from, if there is one. */
static void column_use_add(struct typing *typing, const struct term *other, struct use use)
{
	struct column_ref ref = other->edited;

	if (other->table)
		ref = (struct column_ref){ .table = other->table, .column = other->column };
	if (other->type == TERM_TEXT && ref.table && !typing->n_guards)
		use_add(typing, &ref.table->columns[ref.column].uses, use);
}

void late_compare(struct typing *typing, const struct term *value, const struct term *other)
{
	struct use use = use_of(value, other);

	if (term_is_encoded(value) || term_is_hex(value))
		column_use_add(typing, other, use);
	if (!other->parameter)
		return;
	if (term_is_single(other, SQL_PARAMETER) && !term_has_labels(value))
		use.offset = (int32_t)(other->first->start - typing->statement->text);
	use_add(typing, &typing->statement->uses[other->parameter - 1], use);
}

void late_search(struct typing *typing, const struct term *value, const struct term *other)
{
	struct use use = use_of(value, other);

	use.is_searched = true;
	column_use_add(typing, other, use);
	if (other->parameter)
		use_add(typing, &typing->statement->uses[other->parameter - 1], use);
}

void late_date(struct typing *typing, const struct term *value, uint32_t parameter)
{
	struct use use = use_of(value, &(struct term){ 0 });

	use.is_in_datetime = true;
	use_add(typing, &typing->statement->uses[parameter - 1], use);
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

/* Mark the USES of a parameter, unless it is a date in all its N_PLACES. */
static void other_purpose_mark(struct use *uses, size_t n_places)
{
	size_t n = 0;

	for (const struct use *use = uses; use; use = use->next) {
		const struct term *value = &use->value;

		if (use->offset >= 0 &&
		    (value->literal || value->type == TERM_NULL ||
		     value->type == TERM_DATE_TEXT || value->type == TERM_CLOCK_TEXT))
			n++;
	}
	for (struct use *use = uses; use; use = use->next)
		use->has_other_purpose = n < n_places;
}

void late_finish(struct typing *typing, const struct sql_token *tokens)
{
	struct statement *statement = typing->statement;
	unsigned n_places[SCHEMA_COLUMNS_MAX + 1] = { 0 };

	for (; tokens->kind != SQL_END; tokens++)
		n_places[typing_parameter(typing, tokens)]++;
	for (size_t i = 0; i < statement->n_parameters; i++) {
		statement->encoded[i] = encoded_find(statement->uses[i], n_places[i + 1]);
		other_purpose_mark(statement->uses[i], n_places[i + 1]);
	}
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
	if (use->is_searched)
		return term_is_listed(value, text, use->edit);
	if (term_is_hex(value))
		return term_is_other_hex(value, text, use->edit);
	/* With "=", a search may try any text on a number. */
	if (term_is_number(value) && value->relation == RELATION_EQUAL)
		return false;
	if (term_is_number(value) || value->type == TERM_SECONDS ||
	    value->type == TERM_MILLISECONDS)
		return use->offset >= 0 && term_is_spelled(value, text);
	return term_is_encoded(value) && term_is_spelled(value, text);
}

static int text_refuse(uint32_t number, const struct term *value, struct cell_error *err)
{
	if (term_is_hex(value))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"$%u is compared with hex(): pass %s, or write %s(replace($%u, '-', '')) in place of $%u",
			number, term_form(value),
			value->type == TERM_UPPER_HEX ? "upper" : "lower", number, number);
	if (!value->table)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "$%u is text, and is compared with another form: pass %s",
				 number, term_form(value));
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "$%u is text, and is compared with %s.%s: pass %s", number,
			 value->table->source->declared->told->name, term_column(value)->name,
			 term_form(value));
}

/* Whether one of USES suits TEXT, as in "date(t) = $1 OR strftime('%Y-%m', t) = $1". */
static bool has_suitable_use(const struct use *uses, const char *text)
{
	for (const struct use *use = uses; use; use = use->next)
		if (use->has_other_purpose || (use->value.width == strlen(text) &&
					       date_text_fit(&use->value, text) == DATE_FITS))
			return true;
	return false;
}

/* Dates are compared as text, so TEXT must have the form that USE has. */
static int date_text_check(const struct use *uses, const struct use *use, uint32_t number,
			   const char *text, struct cell_error *err)
{
	const struct term *value = &use->value;
	enum date_fit fit = DATE_FITS;

	if (use->is_in_datetime && date_text_misses(value, text))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"dates are compared as text, and these two differ in length: write %s$%u) in place of the longer one",
			value->width == DAY_WIDTH ? "date(" : "strftime('%Y-%m', ", number);
	if (use->offset < 0)
		return 0;
	if (value->type == TERM_DATE_TEXT || value->type == TERM_CLOCK_TEXT)
		fit = date_text_fit(value, text);
	if (fit == DATE_HAS_T)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"$%u is compared with a date's text: write datetime($%u) in place of $%u",
			number, number, number);
	if (fit != DATE_FITS && !has_suitable_use(uses, text))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"$%u is compared with %s of %zu characters: pass text such as %.*s",
			number, term_form(value), value->width, (int)value->width,
			date_text_example(value));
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
		if (!use->is_searched && term_is_list(&use->value))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "$%u is text, and SQL cannot look into the list %s",
					 number, term_column(&use->value)->name);
		if (is_misspelled(use, text))
			return text_refuse(number, &use->value, err);
		if (date_text_check(uses, use, number, text, err) < 0)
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

/* The parameter NUMBER has VALUE, and is compared with TIME in seconds or milliseconds. */
static int unit_check(const struct term *time, uint32_t number, const struct value *value,
		      struct cell_error *err)
{
	int unit = term_per_second(time), given = 0;

	if (is_between(value, 0, INT64_MAX))
		given = number_per_second((double)value->integer);
	if (!given || given == unit || time->may_be_duration)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "$%u is compared with %s: write $%u %c %d in place of $%u", number,
			 term_form(time), number, given < unit ? '*' : '/',
			 given < unit ? unit / given : given / unit, number);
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

		if (use->is_searched)
			continue;
		if ((type == TERM_MILLISECONDS || type == TERM_SECONDS) && use->offset >= 0 &&
		    unit_check(&use->value, number, value, err) < 0)
			return err->code;
		if (type == TERM_JSON_TIME && value->kind != VALUE_NULL)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is compared with a time as text: write unixepoch(MEMBER) * 1000000 in place of the member",
				number);
		if (type == TERM_JSON_ENUM && value->kind != VALUE_NULL)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is compared with an enumerator's name: pass text",
				number);
		if (type == TERM_DATE_PART && value->kind != VALUE_NULL && use->offset >= 0)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is compared with a date's text: write CAST($%u AS INTEGER) in place of $%u",
				number, number, number);
		if ((type == TERM_DATE_TEXT || type == TERM_CLOCK_TEXT) && use->offset >= 0 &&
		    is_between(value, 1, MICROSECONDS_MIN))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"$%u is a number, and is compared with %s: pass text such as %s",
				number, term_form(&use->value),
				date_text_example(&use->value));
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
	const struct table_table *declaration = table->source->declared->told;
	const char *name = declaration->columns[column].name;
	char text[TEXT_SIZE] = "";

	if (value->kind == VALUE_TEXT)
		text_copy(text, value);
	for (const struct use *use = table->columns[column].uses; use; use = use->next) {
		const char *unit = use->value.type == TERM_JULIAN_DAY ? ", 'unixepoch'" : "";

		if (is_between(value, MICROSECONDS_MIN, MICROSECONDS_MAX))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a time in microseconds: write %s / 1000000%s in place of %s",
				declaration->name, name, name, unit, name);
		if (*unit && is_between(value, SECONDS_MIN, SECONDS_MAX))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a time in seconds: write %s%s in place of %s",
				declaration->name, name, name, unit, name);
		if ((use->value.type == TERM_UUID && !use->is_searched) ||
		    !is_misspelled(use, text))
			continue;
		if (use->value.type == TERM_UUID)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a uuid as text: look for hex() of the blob in it",
				declaration->name, name);
		if (term_is_hex(&use->value))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a uuid as text: write %s(replace(%s, '-', '')) in place of %s",
				declaration->name, name,
				use->value.type == TERM_UPPER_HEX ? "upper" : "lower", name,
				name);
		if (use->value.type == TERM_TIME)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"%s.%s has a date as text: write unixepoch(%s) * 1000000 in place of %s",
				declaration->name, name, name, name);
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s has names, and is compared with an enum's number: write CASE %s WHEN 'NAME' THEN number ... END",
			declaration->name, name, name);
	}
	return 0;
}
