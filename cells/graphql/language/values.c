/* The rules for arguments, for literals, and for the uses of variables. */
#include "validator.h"

#include <math.h>
#include <stdlib.h>

/* ---- variables ---- */

/* The variable that VALUE names, or NULL. */
static const struct gql_variable *variable_use(struct gql_validator *v,
					       const struct gql_value *value)
{
	const struct gql_variable *variable = gql_names_find(&v->variables, value->text);

	if (variable)
		v->variable_is_used[variable->index] = true;
	else
		gql_invalid(v, value->location, "The operation has no variable \"$%s\".",
			    value->text);
	return variable;
}

static bool type_fits(const struct gql_type *given, const struct gql_type *wanted)
{
	if (wanted->kind == GQL_NON_NULL && given->kind != GQL_NON_NULL)
		return false;
	given = gql_type_nullable(given);
	wanted = gql_type_nullable(wanted);
	if (given->kind == GQL_LIST && wanted->kind == GQL_LIST)
		return type_fits(given->of, wanted->of);
	return given == wanted;
}

/* With a default, a nullable variable may stand where null is not allowed. */
static bool has_default(const struct gql_variable *variable, const struct gql_value *use)
{
	if (use->definition && use->definition->default_text)
		return true;
	return variable->default_value && variable->default_value->kind != GQL_VALUE_NULL;
}

static void check_variable(struct gql_validator *v, const struct gql_value *value,
			   const struct gql_type *wanted)
{
	const struct gql_variable *variable = variable_use(v, value);
	const struct gql_type *given;

	if (!variable || !variable->type)
		return;
	given = has_default(variable, value) ? variable->type->non_null : variable->type;
	if (!type_fits(given, wanted))
		gql_invalid(v, value->location,
			    "Expected the type \"%s\", but \"$%s\" has \"%s\".",
			    gql_type_text(&v->scratch, wanted), variable->name,
			    gql_type_text(&v->scratch, variable->type));
}

/* ---- literals ---- */

static const char *literal_summary(const struct gql_value *value)
{
	switch (value->kind) {
	case GQL_VALUE_STRING: return "this string";
	case GQL_VALUE_LIST: return "a list";
	case GQL_VALUE_OBJECT: return "an object";
	default: return value->text;
	}
}

static void wrong_type(struct gql_validator *v, const struct gql_value *value,
		       const struct gql_type *type)
{
	gql_invalid(v, value->location, "Expected a value of the type \"%s\", not %s.",
		    gql_type_text(&v->scratch, type), literal_summary(value));
}

static bool fits_32_bits(const char *text)
{
	long long number = strtoll(text, NULL, 10);

	return number >= INT32_MIN && number <= INT32_MAX;
}

static bool scalar_accepts(const struct gql_type *type, const struct gql_value *value)
{
	bool is_int = value->kind == GQL_VALUE_INT;

	switch (type->scalar) {
	case GQL_INT: return is_int && fits_32_bits(value->text);
	case GQL_FLOAT:
		return (is_int || value->kind == GQL_VALUE_FLOAT) &&
		       isfinite(strtod(value->text, NULL));
	case GQL_STRING: return value->kind == GQL_VALUE_STRING;
	case GQL_BOOLEAN: return value->kind == GQL_VALUE_BOOLEAN;
	case GQL_ID: return is_int || value->kind == GQL_VALUE_STRING;
	case GQL_CUSTOM: break;
	}
	return !type->accepts || type->accepts(type, value);
}

/* The lists and objects in a custom scalar have no types. */
static void check_untyped(struct gql_validator *v, struct gql_value *value)
{
	if (value->kind == GQL_VALUE_VARIABLE)
		variable_use(v, value);
	if (value->kind == GQL_VALUE_OBJECT) {
		struct gql_names names = gql_names_of_values(v, value->items);

		gql_names_check_unique(v, &names, "field");
	}
	for (struct gql_value *item = value->items; item; item = item->next)
		check_untyped(v, item);
}

/* VALUE is not null, and TYPE has a name. */
static void check_literal(struct gql_validator *v, struct gql_value *value,
			  const struct gql_type *type)
{
	if (type->kind == GQL_INPUT_OBJECT && value->kind == GQL_VALUE_OBJECT) {
		gql_check_inputs(v, &(struct gql_inputs){ .owner = type->name,
							  .noun = "field",
							  .location = value->location,
							  .definitions = &type->fields,
							  .values = value->items });
	} else if (type->kind == GQL_ENUM && value->kind == GQL_VALUE_ENUM) {
		if (!gql_field_find(&type->fields, value->text))
			gql_unknown(v, value->location, type->name, "value", value->text,
				    &type->fields);
	} else if (type->kind == GQL_SCALAR && scalar_accepts(type, value)) {
		check_untyped(v, value);
	} else {
		wrong_type(v, value, type);
	}
}

void gql_check_value(struct gql_validator *v, struct gql_value *value,
		     const struct gql_type *type)
{
	const struct gql_type *nullable = gql_type_nullable(type);

	if (gql_validator_is_done(v))
		return;
	if (value->kind == GQL_VALUE_VARIABLE) {
		check_variable(v, value, type);
	} else if (value->kind == GQL_VALUE_NULL) {
		if (type->kind == GQL_NON_NULL)
			wrong_type(v, value, type);
	} else if (value->kind == GQL_VALUE_LIST && nullable->kind == GQL_LIST) {
		for (struct gql_value *item = value->items; item; item = item->next)
			gql_check_value(v, item, nullable->of);
	} else {
		/* One item may stand for a list. */
		check_literal(v, value, gql_type_named(type));
	}
}

void gql_check_inputs(struct gql_validator *v, const struct gql_inputs *inputs)
{
	const struct gql_fields *definitions = inputs->definitions;
	struct gql_names names = gql_names_of_values(v, inputs->values);

	gql_names_check_unique(v, &names, inputs->noun);
	for (struct gql_value *value = inputs->values; value; value = value->next) {
		if (gql_validator_is_done(v))
			return;
		value->definition = gql_field_find(definitions, value->name);
		if (value->definition)
			gql_check_value(v, value, value->definition->type);
		else
			gql_unknown(v, value->name_location, inputs->owner, inputs->noun,
				    value->name, definitions);
	}
	for (size_t i = 0; i < definitions->n; i++) {
		const struct gql_field *input = definitions->items[i];

		if (gql_field_is_required(input) && !gql_names_find(&names, input->name))
			gql_invalid(v, inputs->location,
				    "\"%s\" needs the %s \"%s\" of the type \"%s\".",
				    inputs->owner, inputs->noun, input->name,
				    gql_type_text(&v->scratch, input->type));
	}
}
