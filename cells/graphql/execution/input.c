#include "input.h"

#include "../binding/scalar.h"
#include "../language/limit.h"

#include <cell/internal/json/members.h>
#include <cell/internal/json/parts.h>
#include <errno.h>
#include <string.h>

/* Each value counts as this much, besides its text. */
#define VALUE_BYTES 8

/*
 * Take the size of VALUE from *BUDGET_BYTES. A document can use one large variable many
 * times. False if the budget is too small, or VALUE has more LEVELS.
 */
static bool value_charge(json_t *value, size_t key_len, unsigned levels, size_t *budget_bytes)
{
	const size_t size = VALUE_BYTES + key_len + json_string_length(value);
	const char *key;
	json_t *inner;
	size_t i;

	if (!levels || size > *budget_bytes)
		return false;
	*budget_bytes -= size;
	json_array_foreach(value, i, inner) {
		if (!value_charge(inner, 0, levels - 1, budget_bytes))
			return false;
	}
	json_object_foreach(value, key, inner) {
		if (!value_charge(inner, strlen(key), levels - 1, budget_bytes))
			return false;
	}
	return true;
}

/* ---- variables ---- */

static bool is_enum_value(const struct gql_type *type, const json_t *value)
{
	const char *text = json_string_value(value);

	return text && strlen(text) == json_string_length(value) &&
	       gql_field_find(&type->fields, text);
}

/* An error does not show the value, which may be a secret. */
static int value_check(struct json_encoder *e, const struct json_path *path,
		       const struct gql_type *type, json_t *value);

static int list_check(struct json_encoder *e, const struct json_path *path,
		      const struct gql_type *type, json_t *list)
{
	struct json_path item = { .up = path };
	int r = 0;

	if (!json_is_array(list))
		return value_check(e, path, type->of, list);
	for (; r == 0 && item.index < json_array_size(list); item.index++)
		r = value_check(e, &item, type->of, json_array_get(list, item.index));
	return r;
}

static int object_check(struct json_encoder *e, const struct json_path *path,
			const struct gql_type *type, json_t *object)
{
	struct json_path inner = { .up = path };
	json_t *value;

	for (size_t i = 0; i < type->fields.n; i++) {
		inner.name = type->fields.items[i]->name;
		if (gql_field_is_required(type->fields.items[i]) &&
		    !json_object_get(object, inner.name))
			return json_path_fail(e, &inner, CELL_INVALID_ARGUMENT,
					      "a value is required");
	}
	json_object_foreach(object, inner.name, value) {
		const struct gql_field *field = gql_field_find(&type->fields, inner.name);
		int r;

		if (!field)
			return json_path_fail(e, &inner, CELL_INVALID_ARGUMENT,
					      "no such field in %s", type->name);
		r = value_check(e, &inner, field->type, value);
		if (r < 0)
			return r;
	}
	return 0;
}

static int value_check(struct json_encoder *e, const struct json_path *path,
		       const struct gql_type *type, json_t *value)
{
	if (!value || json_is_null(value)) {
		if (type->kind == GQL_NON_NULL)
			return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
					      "a value is required");
		return 0;
	}
	type = gql_type_nullable(type);
	if (type->kind == GQL_LIST)
		return list_check(e, path, type, value);
	if (type->kind == GQL_INPUT_OBJECT && json_is_object(value))
		return object_check(e, path, type, value);
	if (type->kind == GQL_ENUM && is_enum_value(type, value))
		return 0;
	if (type->kind == GQL_SCALAR && gql_scalar_accepts(type, value))
		return 0;
	return json_path_fail(e, path, CELL_INVALID_ARGUMENT, "the value is not a valid %s",
			      type->name);
}

static int variable_add(json_t *variables, const struct gql_variable *variable,
			const json_t *given, struct cell_error *err)
{
	json_auto_t *value = json_incref(json_object_get(given, variable->name));
	const struct json_path path = { .name = variable->name };
	struct json_encoder e = { .err = err };
	size_t budget_bytes = SIZE_MAX;

	if (!value && variable->default_value) {
		value = gql_literal_json(variable->default_value, NULL);
		if (!value)
			return json_path_fail(&e, &path, CELL_INVALID_ARGUMENT,
					      "the default is too large");
	}
	if (!value_charge(value, 0, GQL_NESTING_MAX, &budget_bytes))
		return json_path_fail(&e, &path, CELL_INVALID_ARGUMENT,
				      "the value has more than %d levels", GQL_NESTING_MAX);
	if (value && json_object_set_nocheck(variables, variable->name, value) < 0)
		return -ENOMEM;
	return value_check(&e, &path, variable->type, value);
}

int gql_variables_coerce(const struct gql_operation *operation, const json_t *given,
			 json_t **ret_variables, struct gql_errors *errors)
{
	json_auto_t *variables = operation->variables ? json_object() : NULL;

	for (const struct gql_variable *v = operation->variables; v; v = v->next) {
		struct cell_error err;
		int r = variable_add(variables, v, given, &err);

		if (r == -ENOMEM)
			return r;
		if (r < 0)
			(void)gql_errors_add(errors, v->location, "$%s", err.text);
	}
	if (errors->n)
		return CELL_INVALID_ARGUMENT;
	*ret_variables = json_incref(variables);
	return 0;
}

/* ---- arguments ---- */

static int object_put(struct json_encoder *e, const struct json_path *path,
		      const struct gql_shape *shape, json_t *object);

/* An ID may come as an integer. */
static int id_put(struct json_encoder *e, const struct json_path *path,
		  const struct schema_field *field, const json_t *value)
{
	json_auto_t *text = NULL;

	if (json_is_integer(value))
		text = json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value));
	else if (json_is_big(value))
		text = json_string(json_string_value(value) + 1);
	else
		return json_kind_fail(e, path, "an ID", value);
	return text ? json_put_one(e, path, 0, field, text) : -ENOMEM;
}

/* Whether the text VALUE is an integer as a result has it. No two such IDs name one row. */
static bool is_plain_integer(const json_t *value)
{
	const char *text = json_string_value(value);
	const size_t len = json_string_length(value), sign = *text == '-';

	if (text[sign] == '0')
		return len == 1;
	return len > sign && sign + strspn(text + sign, "0123456789") == len;
}

static int scalar_put(struct json_encoder *e, const struct json_path *path,
		      const struct gql_member *member, const json_t *value)
{
	struct json_time time = { .field = member->field, .digits = member->time_digits };
	struct schema_field field = *member->field;
	int r;

	if (member->is_id && field.type == FIELD_STRING && !json_is_text(value))
		return id_put(e, path, &field, value);
	if (member->is_id && field.type != FIELD_STRING && json_is_text(value) &&
	    !is_plain_integer(value))
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "this ID must be plain digits, without leading zeros");
	field.enumeration = member->enumeration;
	e->style = (struct json_style){ .times = &time, .n_times = 1 };
	r = json_put_one(e, path, 0, &field, value);
	e->style = (struct json_style){ 0 };
	return r;
}

static int value_put(struct json_encoder *e, const struct json_path *path,
		     const struct gql_member *member, json_t *value)
{
	size_t start;
	int r;

	if (!member->shape)
		return scalar_put(e, path, member, value);
	if (gql_member_is_object(member) && !json_is_object(value))
		return json_kind_fail(e, path, "an object", value);
	if (!gql_member_is_object(member) && !json_is_true(value))
		return json_kind_fail(e, path, "true", value);
	r = json_put_tag(e, member->field->number, 2);
	if (r < 0)
		return r;
	start = e->len;
	return object_put(e, path, member->shape, value) ?: json_close_at(e, start);
}

/* One value stands for a list with that item. */
static int member_put(struct json_encoder *e, const struct json_path *path,
		      const struct gql_member *member, json_t *value)
{
	struct json_path item = { .up = path };
	int r = 0;

	if (!member->field->is_repeated || !json_is_array(value))
		return value_put(e, path, member, value);
	for (; r == 0 && item.index < json_array_size(value); item.index++)
		r = value_put(e, &item, member, json_array_get(value, item.index));
	return r;
}

/* For an empty message, false means that it is absent. */
static bool is_set(const struct gql_member *member, const json_t *value)
{
	return value && !json_is_null(value) && !(member->shape && json_is_false(value));
}

static int oneof_check(struct json_encoder *e, const struct json_path *path,
		       const struct gql_shape *shape, const struct gql_member *member,
		       const json_t *object)
{
	if (!member->field->oneof)
		return 0;
	for (const struct gql_member *other = shape->members; other < member; other++)
		if (other->field->oneof == member->field->oneof &&
		    is_set(other, json_object_get(object, other->name)))
			return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
					      "only one of '%s' and '%s' may be set",
					      other->name, member->name);
	return 0;
}

static int object_put(struct json_encoder *e, const struct json_path *path,
		      const struct gql_shape *shape, json_t *object)
{
	struct json_path inner = { .up = path };
	json_t *value;

	json_object_foreach(object, inner.name, value) {
		const struct gql_member *member = gql_member_named(shape, inner.name);
		int r;

		inner.is_secret = member && member->field->is_secret;
		if (!member && !json_is_null(value))
			return json_path_fail(e, &inner, CELL_INVALID_ARGUMENT,
					      "this resolver does not know the field");
		/* A variable with a default may be null all the same. */
		if (member && member->is_required && json_is_null(value))
			return json_path_fail(e, &inner, CELL_INVALID_ARGUMENT,
					      "a value is required");
		if (!member || !is_set(member, value))
			continue;
		r = oneof_check(e, &inner, shape, member, object)
			    ?: member_put(e, &inner, member, value);
		if (r < 0)
			return r;
	}
	return 0;
}

static int flags_put(struct json_encoder *e, const struct gql_shape *request,
		     const json_t *arguments)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < request->n_flags; i++) {
		const struct gql_flag *flag = &request->flags[i];
		const json_t *value =
			members_value_at(request->message, arguments, flag->path);

		if (value && (!flag->wants_null || json_is_null(value)))
			r = json_add_text(e, flag->field, flag->field->name, "1", 1);
	}
	return r;
}

int gql_arguments_put(struct json_encoder *e, const struct gql_node *node,
		      const json_t *variables, size_t *budget_bytes)
{
	const struct gql_value all = { .kind = GQL_VALUE_OBJECT,
				       .items = node->selections[0]->arguments };
	const struct gql_shape *request = node->field->binding->request;
	json_auto_t *arguments = NULL;

	if (!all.items)
		return 0;
	arguments = gql_literal_json(&all, variables);
	if (!arguments)
		return cell_fail(e->err, CELL_OUT_OF_RANGE, "an argument is too large");
	/* The literal has its levels, and a variable in it has as many. */
	if (!value_charge(arguments, 0, 2 * GQL_NESTING_MAX, budget_bytes))
		return -EMSGSIZE;
	return object_put(e, NULL, request, arguments) ?: flags_put(e, request, arguments);
}

json_t *gql_argument_get(const struct gql_node *node, const char *name,
			 const json_t *variables)
{
	for (const struct gql_value *at = node->selections[0]->arguments; at; at = at->next)
		if (strcmp(at->name, name) == 0)
			return gql_literal_json(at, variables);
	return json_null();
}
