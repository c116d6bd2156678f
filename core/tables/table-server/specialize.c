#include <cell/internal/table/specialize.h>

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/part.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/json_text.h>
#include <cell/internal/table/value.h>
#include <inttypes.h>
#include <stdlib.h>

#define CONDITION_STARTS "( WHERE ON HAVING"
#define CONDITION_ENDS   ") GROUP ORDER LIMIT RETURNING"

struct parameter {
	const struct table_column *type;
	bool has_value;      /* it is neither NULL nor an empty list */
	bool has_text;       /* it differs from '', also for a type that ignores spaces */
	bool is_used;        /* somewhere else than before IS NULL; a list: in an IN */
	struct strbuf items; /* of a list, as JSON */
};

struct rewrite {
	struct sql_bound *bound;
	enum sql_syntax syntax;
	bool is_for_check;
	struct cell_arena *arena;
	struct cell_error *err;
	struct parameter *parameters; /* $1 first */
	const struct sql_token *tokens;
	struct strbuf text;
	const char *rest; /* of the old text: it is not yet in the new one */
};

/* ---- parameters ---- */

static struct parameter *parameter_by_number(const struct rewrite *w, uint64_t number)
{
	if (number - 1 >= w->bound->n_types)
		return NULL;
	return &w->parameters[number - 1];
}

static struct parameter *parameter_of(const struct rewrite *w, const struct sql_token *token)
{
	if (token->kind != SQL_PARAMETER)
		return NULL;
	return parameter_by_number(w, strtoull(token->text + 1, NULL, 10));
}

static int parameters_read(struct rewrite *w)
{
	const struct cell_bytes row = w->bound->parameters;
	struct part field;

	for (size_t i = 0; i < w->bound->n_types; i++) {
		const struct table_column *type = &w->bound->types[i];
		struct parameter *parameter = parameter_by_number(w, type->number);

		if (!parameter || parameter->type)
			return cell_fail(w->err, CELL_INVALID_ARGUMENT,
					 "parameter %u of %zu has a wrong number",
					 type->number, w->bound->n_types);
		*parameter =
			(struct parameter){ .type = type,
					    .has_value = w->is_for_check && type->repeated,
					    .items = strbuf_new(w->arena) };
	}
	for (const uint8_t *at = row.at; row.len && at < row.at + row.len;) {
		struct parameter *parameter;

		if (!part_next(&at, row.at + row.len, &field))
			return cell_fail(w->err, CELL_INVALID_ARGUMENT,
					 "the parameters are damaged");
		parameter = parameter_by_number(w, field.field);
		if (!parameter)
			continue;
		if (parameter->type->type == TABLE_COLUMN_TYPE_TEXT) {
			parameter->has_value = true;
			parameter->has_text = part_len(&field) && *field.at != ' ';
		} else if (!parameter->type->repeated || part_len(&field)) {
			parameter->has_value = true;
		}
	}
	return 0;
}

/* ---- lists for SQLite ---- */

static int items_add(struct rewrite *w, struct parameter *list, const struct part *field)
{
	struct value rest = { .kind = VALUE_LIST,
			      .bytes = field->at,
			      .len = part_len(field) },
		     item;

	if (list->type->type == TABLE_COLUMN_TYPE_TEXT) {
		if (field->wire != 2 || memchr(rest.bytes, '\0', rest.len))
			return cell_fail(w->err, CELL_INVALID_ARGUMENT,
					 "an item of $%u is no text", field->field);
		strbuf_put(&list->items, ",");
		json_text_put(&list->items, (const char *)rest.bytes, rest.len);
		return 0;
	}
	while (value_next(&rest, list->type->type, &item)) {
		if (item.kind == VALUE_UINT && item.natural > INT64_MAX)
			return cell_fail(
				w->err, CELL_OUT_OF_RANGE,
				"an item of $%u is above 2^63 - 1, which SQL cannot hold",
				field->field);
		strbuf_put(&list->items, ",%" PRId64,
			   item.kind == VALUE_BOOL ? item.boolean : item.integer);
	}
	if (rest.len)
		return cell_fail(w->err, CELL_INVALID_ARGUMENT, "the list $%u is damaged",
				 field->field);
	return 0;
}

/* Add LIST to ROW, as one field of text. Each of its items has a comma before it. */
static void array_put(struct strbuf *row, const struct parameter *list)
{
	const char *items = list->items.text + (list->items.len > 0);
	uint8_t head[20],
		*end = cell_encode_varint(head, (uint64_t)list->type->number << 3 | 2);

	end = cell_encode_varint(end, strlen(items) + strlen("[]"));
	strbuf_add(row, (const char *)head, (size_t)(end - head));
	strbuf_put(row, "[%s]", items);
	row->failed |= list->items.failed;
}

static int lists_to_json(struct rewrite *w)
{
	struct sql_bound *bound = w->bound;
	const struct cell_bytes old = bound->parameters;
	struct table_column *types =
		array_copy(w->arena, bound->types, bound->n_types, 0, sizeof *types);
	struct strbuf row = strbuf_new(w->arena);
	struct part field;

	for (const uint8_t *at = old.at;
	     old.len && part_next(&at, old.at + old.len, &field);) {
		struct parameter *parameter = parameter_by_number(w, field.field);

		if (!parameter || !parameter->type->repeated)
			strbuf_add(&row, (const char *)field.start,
				   (size_t)(field.end - field.start));
		else if (items_add(w, parameter, &field) < 0)
			return w->err->code;
	}
	for (size_t i = 0; types && i < bound->n_types; i++) {
		if (!types[i].repeated)
			continue;
		array_put(&row, parameter_by_number(w, types[i].number));
		types[i].type = TABLE_COLUMN_TYPE_TEXT;
		types[i].repeated = false;
	}
	if (!types || row.failed)
		return no_memory(w->err, "the lists of a query");
	bound->types = types;
	bound->parameters =
		(struct cell_bytes){ .at = (const uint8_t *)row.text, .len = row.len };
	return 0;
}

/* ---- the text ---- */

/* Put TEXT in place of the old text from START to END. Spaces fill it up. */
static void replace(struct rewrite *w, const char *start, const char *end, const char *text)
{
	strbuf_add(&w->text, w->rest, (size_t)(start - w->rest));
	strbuf_put(&w->text, "%-*s", (int)(end - start), text);
	w->rest = end;
}

/* In these three, AT is a parameter. */
static bool is_null_test(const struct sql_token *at)
{
	return sql_token_is(at + 1, "IS") && sql_token_is(at + 2, "NULL");
}

static bool is_empty_test(const struct sql_token *at)
{
	return sql_token_is(at + 1, "=") && at[2].kind == SQL_STRING && !*at[2].text;
}

static bool is_in_list(const struct rewrite *w, const struct sql_token *at)
{
	return at - w->tokens > 3 && sql_token_is(at - 2, "IN") &&
	       sql_token_is(at - 1, "(") && sql_token_is(at + 1, ")");
}

static int list_rewrite(struct rewrite *w, const struct sql_token *at,
			const struct parameter *list)
{
	const struct table_column *type = list->type;
	const enum value_kind kind = value_kind_of(type->type);
	/* PostgreSQL would run this, and not take an empty list for NULL. */
	const bool is_stray_test = list->is_used && sql_token_is(at + 1, "IS ISNULL NOTNULL");

	if (w->syntax == SQL_SYNTAX_POSTGRES && !is_stray_test) {
		if (is_in_list(w, at) && sql_token_is(at - 3, "NOT"))
			replace(w, at[-3].start, at[-1].start, "<>ALL");
		else if (is_in_list(w, at))
			replace(w, at[-3].end, at[-1].start, "=ANY");
		return 0;
	}
	if (!is_in_list(w, at))
		return cell_fail(
			w->err, CELL_INVALID_ARGUMENT,
			"$%u is a list: write x IN ($%u), or ($%u IS NULL OR x IN ($%u))",
			type->number, type->number, type->number, type->number);
	if (kind == VALUE_NULL || kind == VALUE_REAL || kind == VALUE_BYTES)
		return cell_fail(
			w->err, CELL_INVALID_ARGUMENT,
			"the list $%u must have whole numbers, enums, times or texts",
			type->number);
	if (!w->is_for_check) {
		replace(w, at->start, at->start, "SELECT value FROM json_each(");
		replace(w, at->end, at->end, ")");
	}
	return 0;
}

/* The OR beside the test of three tokens at AT, if that test begins or ends a condition. */
static const struct sql_token *or_find(const struct rewrite *w, const struct sql_token *at)
{
	if (at == w->tokens || at[-1].start < w->rest)
		return NULL;
	if (sql_token_is(at - 1, CONDITION_STARTS) && sql_token_is(at + 3, "OR"))
		return at + 3;
	if (sql_token_is(at - 1, "OR") &&
	    (at[3].kind == SQL_END || sql_token_is(at + 3, CONDITION_ENDS)))
		return at - 1;
	return NULL;
}

/* The test itself must go, since PostgreSQL cannot tell a parameter's type from it. */
static bool null_test_rewrite(struct rewrite *w, const struct sql_token *at, bool has_value)
{
	const struct sql_token *sign = or_find(w, at);

	if (!sign)
		return false;
	if (sign > at)
		replace(w, at->start, sign->end, has_value ? " 1=1 AND" : " 1=1 OR");
	else
		replace(w, sign->start, at[2].end, has_value ? "AND 1=1" : "OR 1=1");
	return true;
}

/* The test stays, negated, since it may give the parameter its type. */
static void empty_test_rewrite(struct rewrite *w, const struct sql_token *at)
{
	const struct sql_token *sign = or_find(w, at);

	if (!sign)
		return;
	if (sign > at) {
		replace(w, at->start, at->start, "NOT ");
		replace(w, sign->start, sign->end, "AND");
	} else {
		replace(w, sign->start, sign->end, "AND NOT");
	}
}

static int text_rewrite(struct rewrite *w)
{
	const struct sql_token *at;

	for (at = w->tokens; at->kind != SQL_END; at++) {
		struct parameter *parameter = parameter_of(w, at);

		if (parameter && parameter->type->repeated)
			parameter->is_used |= is_in_list(w, at);
		else if (parameter)
			parameter->is_used |= !is_null_test(at);
	}
	for (at = w->tokens; at->kind != SQL_END; at++) {
		const struct parameter *parameter = parameter_of(w, at);

		if (!parameter)
			continue;
		if (parameter->is_used && is_null_test(at) &&
		    null_test_rewrite(w, at, parameter->has_value))
			continue;
		if (parameter->type->repeated) {
			if (list_rewrite(w, at, parameter) < 0)
				return w->err->code;
		} else if (parameter->has_text && is_empty_test(at)) {
			empty_test_rewrite(w, at);
		}
	}
	strbuf_add(&w->text, w->rest, strlen(w->rest));
	if (w->text.failed)
		return no_memory(w->err, "a query");
	w->bound->text = w->text.text;
	return 0;
}

static int specialize(struct rewrite *w)
{
	const struct sql_bound *bound = w->bound;
	bool has_list = false;
	int r;

	for (size_t i = 0; i < bound->n_types; i++)
		has_list |= bound->types[i].repeated;
	/* Most statements have neither a list nor a test, and are not worth parsing. */
	if (!bound->n_types ||
	    (!has_list && !strstr(bound->text, "''") && !strcasestr(bound->text, "null")))
		return 0;
	w->parameters = cell_arena_calloc(w->arena, bound->n_types, sizeof *w->parameters);
	w->tokens = sql_tokens_in(w->syntax, bound->text, w->arena);
	if (!w->parameters || !w->tokens)
		return no_memory(w->err, "a query");
	w->text = strbuf_new(w->arena);
	w->rest = bound->text;
	r = parameters_read(w) ?: text_rewrite(w);
	if (r < 0 || !has_list || w->syntax != SQL_SYNTAX_SQLITE || w->is_for_check)
		return r;
	return lists_to_json(w);
}

int sql_specialize(struct sql_bound *bound, enum sql_syntax syntax, struct cell_arena *arena,
		   struct cell_error *err)
{
	return specialize(&(struct rewrite){
		.bound = bound, .syntax = syntax, .arena = arena, .err = err });
}

int sql_specialize_for_check(struct sql_bound *bound, enum sql_syntax syntax,
			     struct cell_arena *arena, struct cell_error *err)
{
	return specialize(&(struct rewrite){ .bound = bound,
					     .syntax = syntax,
					     .is_for_check = true,
					     .arena = arena,
					     .err = err });
}

int sql_specialize_request(struct query_request *request, enum sql_syntax syntax,
			   struct cell_arena *arena, struct cell_error *err)
{
	struct sql_bound bound = {
		.text = request->text,
		.types = request->parameter_types,
		.n_types = request->n_parameter_types,
		.parameters = { .at = request->parameters, .len = request->n_parameters },
	};
	int r = sql_specialize(&bound, syntax, arena, err);

	if (r < 0)
		return r;
	request->text = bound.text;
	request->parameter_types = bound.types;
	request->parameters = bound.parameters.at;
	request->n_parameters = bound.parameters.len;
	return 0;
}
