#include "term.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/uuid.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

/* A term remembers so many choices. Without a limit, each subquery could double them. */
#define CHOICES_MAX 32
/* A date from this year on stands for "never". As text it sorts behind all times, too. */
#define NEVER_YEAR 2099
/* A list is judged by the items that begin in so many bytes. */
#define LIST_CHECKED_MAX 64

const struct table_column *term_column(const struct term *term)
{
	return &term->table->source->declared->told->columns[term->column];
}

static enum term_type column_type(const struct schema *schema, size_t column)
{
	const struct table_column *declaration = schema->columns[column].told;

	if (schema->columns[column].fallback == SCHEMA_FALLBACK_NOW ||
	    (schema->expires && schema->keys[schema->expires].columns[0] == column))
		return TERM_TIME;
	switch (declaration->type) {
	case TABLE_COLUMN_TYPE_BOOL: return TERM_BOOL;
	case TABLE_COLUMN_TYPE_TEXT: return TERM_TEXT;
	case TABLE_COLUMN_TYPE_ENUM: return TERM_ENUM;
	case TABLE_COLUMN_TYPE_TIME: return TERM_TIME;
	case TABLE_COLUMN_TYPE_DECIMAL: return TERM_EXACT;
	case TABLE_COLUMN_TYPE_DATE: return TERM_DATE_TEXT;
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE: return TERM_NUMBER;
	case TABLE_COLUMN_TYPE_BYTES:
		return declaration->fixed && declaration->length == UUID_BYTES ? TERM_UUID
									       : TERM_UNKNOWN;
	default:
		return value_kind_of(declaration->type) < VALUE_REAL ? TERM_INTEGER
								     : TERM_UNKNOWN;
	}
}

struct term term_of_column(struct vtab *table, size_t column)
{
	struct term term = { .table = table, .column = column };
	const struct table_column *declaration = term_column(&term);

	term.name = declaration->name;
	term.member = table->source->declared->columns[column].nested;
	if (declaration->repeated)
		return term;
	term.is_numeric = value_kind_of(declaration->type) < VALUE_TEXT;
	term.type = column_type(table->source->declared, column);
	term.is_stored = term.is_in_value_order = term.type == TERM_EXACT;
	if (term.type == TERM_DATE_TEXT) {
		term.is_numeric = false;
		term.width = term.precision = DAY_WIDTH;
	}
	return term;
}

struct term term_of_constant(const struct sql_token *token)
{
	if (strchr(token->text, '\''))
		return (struct term){ 0 };
	return (struct term){ .type = strpbrk(token->text, ".eE") ? TERM_NUMBER
								  : TERM_INTEGER,
			      .number = strtod(token->text, NULL),
			      .is_constant = true };
}

uint32_t typing_parameter(const struct typing *typing, const struct sql_token *token)
{
	size_t number = token->kind == SQL_PARAMETER ? strtoul(token->text + 1, NULL, 10) : 0;

	return number <= typing->statement->n_parameters ? (uint32_t)number : 0;
}

bool term_is_single(const struct term *term, enum sql_token_kind kind)
{
	return term->first && term->first == term->last && term->first->kind == kind;
}

bool term_is_encoded(const struct term *term)
{
	return term->type == TERM_ENUM || term->type == TERM_TIME || term->type == TERM_UUID;
}

bool term_is_list(const struct term *term)
{
	return term->type == TERM_UNKNOWN && term->table && term_column(term)->repeated;
}

bool term_is_hex(const struct term *term)
{
	return term->type == TERM_UPPER_HEX || term->type == TERM_LOWER_HEX;
}

int term_per_second(const struct term *term)
{
	switch (term->type) {
	case TERM_TIME: return 1000000;
	case TERM_MILLISECONDS: return 1000;
	case TERM_SECONDS:
	case TERM_SECONDS_TEXT: return 1;
	default: return 0;
	}
}

bool term_is_number(const struct term *term)
{
	return term->type == TERM_INTEGER || term->type == TERM_DECIMAL ||
	       term->type == TERM_NUMBER;
}

bool text_is_sql_number(const char *text)
{
	char *end;

	(void)strtod(text, &end);
	return end > text && !end[strspn(end, " \t\r\n")] && !strpbrk(text, "nNxX");
}

bool term_is_text_only(const struct term *term)
{
	return term->type == TERM_DATE_TEXT ||
	       (term->literal && !text_is_sql_number(term->literal));
}

bool term_is_spelled(const struct term *term, const char *text)
{
	size_t len = strlen(text);

	if (term->type == TERM_UUID)
		return (len == 32 || len == 36) &&
		       strspn(text, "0123456789abcdefABCDEF-") == len;
	if (term->type != TERM_ENUM)
		return fnmatch("[0-9][0-9][0-9][0-9][-/][0-9]*", text, 0) == 0;
	for (size_t i = 0; i < term_column(term)->n_values; i++)
		if (strcasecmp(term_column(term)->values[i].name, text) == 0)
			return true;
	return false;
}

bool term_is_other_hex(const struct term *term, const char *text, struct text_edit edit)
{
	if (!term_is_spelled(&(struct term){ .type = TERM_UUID }, text))
		return false;
	if (!edit.lacks_hyphens && strchr(text, '-'))
		return true;
	return !term->has_collation && !edit.is_upper && !edit.is_lower &&
	       strpbrk(text, term->type == TERM_UPPER_HEX ? "abcdef" : "ABCDEF");
}

bool term_is_listed(const struct term *term, const char *text, struct text_edit edit)
{
	static const char separators[] = " ,;|%*\"'()[]{}";
	const char *at = text + strspn(text, separators);
	bool is_listed = false;

	while (*at && at - text < LIST_CHECKED_MAX) {
		size_t len = strcspn(at, separators);
		char word[LIST_CHECKED_MAX];

		(void)snprintf(word, sizeof word, "%.*s", (int)len, at);
		is_listed = term_is_hex(term) ? term_is_other_hex(term, word, edit)
					      : term_is_spelled(term, word);
		if (!is_listed)
			break;
		at += len + strspn(at + len, separators);
	}
	return is_listed;
}

const struct table_enum_value *term_enumerator(const struct term *term, const char *name)
{
	const struct table_column *declaration = term_column(term);

	for (size_t i = 0; i < declaration->n_values; i++)
		if (strcmp(declaration->values[i].name, name) == 0)
			return &declaration->values[i];
	return NULL;
}

enum relation relation_mirror(enum relation relation)
{
	if (relation == RELATION_EQUAL)
		return relation;
	return relation == RELATION_LESS ? RELATION_GREATER : RELATION_LESS;
}

bool json_first_text(char out[static JSON_ITEM_SIZE], const char *array)
{
	return sscanf(array, " [ \"%99[^\"]", out) == 1;
}

/* ---- mixes ---- */

bool term_has_labels(const struct term *term)
{
	for (size_t i = 0; term_is_encoded(term) && i < term->n_choices; i++)
		if (term->choices[i]->type != term->type && !term_is_number(term->choices[i]))
			return true;
	return false;
}

/* Whether the literal CHOICE may stay text beside VALUE, as in coalesce(sent, 'never'). */
static bool is_label(const struct term *value, const struct term *choice)
{
	const struct table_enum_value *named;

	if (!term_is_spelled(value, choice->literal))
		return true;
	if (value->type != TERM_ENUM)
		return value->type == TERM_TIME &&
		       strtol(choice->literal, NULL, 10) >= NEVER_YEAR;
	named = term_enumerator(value, choice->literal);
	/* CASE status WHEN 1 THEN 'PAID' ELSE status END leaves no 1 beside the name. */
	return !named || (choice->when && choice->when->kind == SQL_CONSTANT &&
			  term_of_constant(choice->when).number == named->number);
}

static void choice_check(struct typing *typing, struct term value, const struct term *choice)
{
	if (choice->parameter) {
		late_compare(typing, &value, choice);
		return;
	}
	if (choice->literal ? is_label(&value, choice) : choice->is_for_all_rows)
		return;
	value.n_choices = 0;
	if (choice->literal || (value.type == TERM_TIME && choice->type != TERM_TEXT))
		term_compare(typing, &value, choice);
}

/* Add the choices of TERM, or TERM itself, to those of MIX. */
static void choices_add(struct typing *typing, struct term *mix, const struct term *term)
{
	const struct term *copy;

	for (size_t i = 0; i < term->n_choices && mix->n_choices < CHOICES_MAX; i++)
		mix->choices[mix->n_choices++] = term->choices[i];
	if (term->n_choices || mix->n_choices == CHOICES_MAX)
		return;
	copy = array_copy(&typing->arena, term, 1, 0, sizeof *term);
	if (copy)
		mix->choices[mix->n_choices++] = copy;
	else
		(void)no_memory(&typing->statement->error, "a query");
}

/* Whether a mix of A and B, which differ in type, has that of A. */
static bool is_dominant(const struct term *a, const struct term *b)
{
	if (term_is_encoded(a))
		return !term_is_encoded(b);
	if (a->type == TERM_DATE_TEXT)
		return b->parameter || (b->literal && term_is_spelled(a, b->literal));
	return b->is_constant && (a->type == TERM_SECONDS || a->type == TERM_DURATION ||
				  a->type == TERM_NUMBER || a->type == TERM_BOOL);
}

struct term term_merge(struct typing *typing, struct term a, struct term b)
{
	struct term mix = { .first = a.first,
			    .last = a.last,
			    .is_numeric = a.is_numeric || b.is_numeric,
			    .may_be_duration = a.may_be_duration || b.may_be_duration };
	const struct term *typed = is_dominant(&b, &a) ? &b : &a;

	if (a.type == TERM_NULL)
		return b;
	if (b.type == TERM_NULL)
		return a;
	if (exact_merge(typing, &a, &b, &mix))
		return mix;
	if (a.type == b.type || typed == &b || is_dominant(&a, &b)) {
		mix.type = typed->type;
		mix.table = typed->table;
		mix.column = typed->column;
	}
	if (a.type == b.type && a.width == b.width)
		mix.width = a.width;
	if (a.type == b.type && b.literal && !text_is_sql_number(b.literal))
		mix.literal = a.literal;
	mix.choices = cell_arena_calloc(&typing->arena, CHOICES_MAX, sizeof(void *));
	if (!mix.choices) {
		(void)no_memory(&typing->statement->error, "a query");
		return mix;
	}
	choices_add(typing, &mix, &a);
	choices_add(typing, &mix, &b);
	for (size_t i = 0; term_is_encoded(&mix) && i < mix.n_choices; i++)
		choice_check(typing, mix, mix.choices[i]);
	return mix;
}

/* ---- refusals ---- */

const char *term_form(const struct term *term)
{
	switch (term->type) {
	case TERM_BOOL: return "0 or 1";
	case TERM_ENUM: return "an enum's number";
	case TERM_UUID:
	case TERM_UUID_TEXT: return "a blob of 16 bytes";
	case TERM_UPPER_HEX: return "upper-case digits without hyphens";
	case TERM_LOWER_HEX: return "lower-case digits without hyphens";
	case TERM_TIME: return "a time in microseconds";
	case TERM_DURATION: return "a duration in microseconds";
	case TERM_MILLISECONDS: return "a time in milliseconds";
	case TERM_SECONDS: return "a time in seconds";
	case TERM_JSON_TIME: return "a time as text";
	case TERM_JSON_ENUM: return "an enumerator's name";
	case TERM_JULIAN_DAY: return "a Julian day";
	case TERM_DATE_TEXT: return "a date as text";
	case TERM_CLOCK_TEXT: return "a time of day as text";
	case TERM_SECONDS_TEXT:
	case TERM_DATE_PART: return "text";
	default: return "a number";
	}
}

const char *term_reason(struct typing *typing, const struct term *value)
{
	struct term column;

	if (typing->statement->error.code)
		return NULL;
	if (!value->table) {
		/* A long expression would leave no room for the advice. */
		if (value->last->end - value->first->start > 50)
			return cell_arena_printf(&typing->arena, "the value is %s",
						 term_form(value));
		return cell_arena_printf(&typing->arena, "%.*s is %s", SPELLING(value),
					 term_form(value));
	}
	column = term_of_column(value->table, value->column);
	return cell_arena_printf(&typing->arena, "%s.%s is %s",
				 value->table->source->declared->told->name, column.name,
				 term_form(&column));
}

void typing_refuse(struct typing *typing, const char *reason, const struct term *wrong,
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
	if (!right || !reason) {
		(void)no_memory(err, "a query");
		return;
	}
	typing->offset = (int32_t)(wrong->first->start - typing->statement->text);
	(void)cell_fail(err, CELL_INVALID_ARGUMENT, "%s: write %s in place of %.*s", reason,
			right, SPELLING(wrong));
}

void term_refuse_time(struct typing *typing, const struct term *time,
		      const struct term *wrong, const char *function)
{
	term_refuse(typing, time, wrong, "%s((%.*s) / 1000000, 'unixepoch')", function,
		    SPELLING(time));
}
