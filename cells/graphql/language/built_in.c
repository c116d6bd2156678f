/* The parts that each schema has, by the specification of September 2025. */
#include "schema.h"

#include <string.h>

#define N_ITEMS(array) (sizeof(array) / sizeof *(array))
#define WORDS(...)     ((const char *const[]){ __VA_ARGS__, NULL })

struct argument {
	const char *name, *type, *default_text;
};

struct field {
	const char *name, *type;
	const struct argument *argument; /* or NULL */
};

static const struct argument include_deprecated = { "includeDeprecated", "Boolean!",
						    "false" };
static const struct argument type_name = { .name = "name", .type = "String!" };

static const struct field schema_fields[] = {
	{ "description", "String", NULL },
	{ "types", "[__Type!]!", NULL },
	{ "queryType", "__Type!", NULL },
	{ "mutationType", "__Type", NULL },
	{ "subscriptionType", "__Type", NULL },
	{ "directives", "[__Directive!]!", NULL },
	{ 0 },
};

static const struct field type_fields[] = {
	{ "kind", "__TypeKind!", NULL },
	{ "name", "String", NULL },
	{ "description", "String", NULL },
	{ "specifiedByURL", "String", NULL },
	{ "fields", "[__Field!]", &include_deprecated },
	{ "interfaces", "[__Type!]", NULL },
	{ "possibleTypes", "[__Type!]", NULL },
	{ "enumValues", "[__EnumValue!]", &include_deprecated },
	{ "inputFields", "[__InputValue!]", &include_deprecated },
	{ "ofType", "__Type", NULL },
	{ "isOneOf", "Boolean", NULL },
	{ 0 },
};

static const struct field field_fields[] = {
	{ "name", "String!", NULL },
	{ "description", "String", NULL },
	{ "args", "[__InputValue!]!", &include_deprecated },
	{ "type", "__Type!", NULL },
	{ "isDeprecated", "Boolean!", NULL },
	{ "deprecationReason", "String", NULL },
	{ 0 },
};

static const struct field input_value_fields[] = {
	{ "name", "String!", NULL },
	{ "description", "String", NULL },
	{ "type", "__Type!", NULL },
	{ "defaultValue", "String", NULL },
	{ "isDeprecated", "Boolean!", NULL },
	{ "deprecationReason", "String", NULL },
	{ 0 },
};

static const struct field enum_value_fields[] = {
	{ "name", "String!", NULL },
	{ "description", "String", NULL },
	{ "isDeprecated", "Boolean!", NULL },
	{ "deprecationReason", "String", NULL },
	{ 0 },
};

static const struct field directive_fields[] = {
	{ "name", "String!", NULL },
	{ "description", "String", NULL },
	{ "isRepeatable", "Boolean!", NULL },
	{ "locations", "[__DirectiveLocation!]!", NULL },
	{ "args", "[__InputValue!]!", &include_deprecated },
	{ 0 },
};

static const struct {
	const char *name, *description;
	const struct field *fields;
} objects[] = {
	{ "__Schema", "The types and directives of this server.", schema_fields },
	{ "__Type", "A type. Its kind says which fields apply.", type_fields },
	{ "__Field", "A field of an object.", field_fields },
	{ "__InputValue", "An argument, or a field of an input object.", input_value_fields },
	{ "__EnumValue", "A value of an enum.", enum_value_fields },
	{ "__Directive", "A directive, and where it is allowed.", directive_fields },
};

static const struct {
	const char *name, *description;
	const char *const *locations;
	struct argument argument;
} directives[] = {
	{ .name = "include",
	  .description = "Selects this only if the argument is true.",
	  .locations = WORDS("FIELD", "FRAGMENT_SPREAD", "INLINE_FRAGMENT"),
	  .argument = { .name = "if", .type = "Boolean!" } },
	{ .name = "skip",
	  .description = "Leaves this out if the argument is true.",
	  .locations = WORDS("FIELD", "FRAGMENT_SPREAD", "INLINE_FRAGMENT"),
	  .argument = { .name = "if", .type = "Boolean!" } },
	{ .name = "deprecated",
	  .description = "New clients should not use this.",
	  .locations = WORDS("FIELD_DEFINITION", "ARGUMENT_DEFINITION",
			     "INPUT_FIELD_DEFINITION", "ENUM_VALUE"),
	  .argument = { "reason", "String!", "\"No longer supported\"" } },
	{ .name = "specifiedBy",
	  .description = "Names the page that defines a scalar.",
	  .locations = WORDS("SCALAR"),
	  .argument = { .name = "url", .type = "String!" } },
	{ .name = "oneOf",
	  .description = "This input object takes exactly one field.",
	  .locations = WORDS("INPUT_OBJECT") },
};

/* The type that the LEN bytes of TEXT spell. NULL without memory. */
static const struct gql_type *type_read(struct gql_schema *schema, const char *text,
					size_t len)
{
	const char *name;

	if (text[len - 1] == '!') {
		const struct gql_type *type = type_read(schema, text, len - 1);

		return type ? type->non_null : NULL;
	}
	if (text[0] == '[')
		return gql_list_of(schema->arena, type_read(schema, text + 1, len - 2));
	name = cell_arena_strndup(schema->arena, text, len);
	return name ? gql_type_find(schema, name) : NULL;
}

static struct gql_type *add_type(struct gql_schema *schema, enum gql_kind kind,
				 const char *name, const char *description)
{
	struct gql_type *type = gql_type_add(schema, kind, name);

	if (!type)
		return NULL;
	type->description = description;
	type->is_built_in = true;
	return type;
}

static struct gql_type *add_scalar(struct gql_schema *schema, enum gql_scalar scalar,
				   const char *name, const char *description)
{
	struct gql_type *type = add_type(schema, GQL_SCALAR, name, description);

	if (type)
		type->scalar = scalar;
	return type;
}

static void add_enum(struct gql_schema *schema, const char *name, const char *description,
		     const char *const *values)
{
	struct gql_type *type = add_type(schema, GQL_ENUM, name, description);

	for (; *values; values++)
		gql_field_add(schema, type, *values, NULL);
}

static void add_argument(struct gql_schema *schema, struct gql_field *field,
			 const struct argument *row)
{
	const struct gql_type *type = type_read(schema, row->type, strlen(row->type));
	struct gql_field *argument = gql_argument_add(schema, field, row->name, type);

	if (argument)
		argument->default_text = row->default_text;
}

static struct gql_field *add_field(struct gql_schema *schema, struct gql_type *parent,
				   struct field row)
{
	const struct gql_type *type = type_read(schema, row.type, strlen(row.type));
	struct gql_field *field = gql_field_add(schema, parent, row.name, type);

	if (row.argument)
		add_argument(schema, field, row.argument);
	return field;
}

static void add_introspection(struct gql_schema *schema)
{
	struct gql_type unlisted = { .kind = GQL_OBJECT };

	add_enum(schema, "__TypeKind", "The kinds of types.",
		 WORDS("SCALAR", "OBJECT", "INTERFACE", "UNION", "ENUM", "INPUT_OBJECT",
		       "LIST", "NON_NULL"));
	add_enum(schema, "__DirectiveLocation", "The places of directives.",
		 WORDS("QUERY", "MUTATION", "SUBSCRIPTION", "FIELD", "FRAGMENT_DEFINITION",
		       "FRAGMENT_SPREAD", "INLINE_FRAGMENT", "VARIABLE_DEFINITION", "SCHEMA",
		       "SCALAR", "OBJECT", "FIELD_DEFINITION", "ARGUMENT_DEFINITION",
		       "INTERFACE", "UNION", "ENUM", "ENUM_VALUE", "INPUT_OBJECT",
		       "INPUT_FIELD_DEFINITION"));
	for (size_t i = 0; i < N_ITEMS(objects); i++)
		add_type(schema, GQL_OBJECT, objects[i].name, objects[i].description);
	for (size_t i = 0; i < N_ITEMS(objects); i++)
		for (const struct field *row = objects[i].fields; row->name; row++)
			add_field(schema, gql_type_find(schema, objects[i].name), *row);

	schema->typename_field =
		add_field(schema, &unlisted, (struct field){ "__typename", "String!", NULL });
	schema->schema_field =
		add_field(schema, &unlisted, (struct field){ "__schema", "__Schema!", NULL });
	schema->type_field = add_field(schema, &unlisted,
				       (struct field){ "__type", "__Type", &type_name });
}

static void add_directives(struct gql_schema *schema)
{
	schema->directives = cell_arena_calloc(schema->arena, N_ITEMS(directives),
					       sizeof *schema->directives);
	if (!schema->directives) {
		schema->failed = true;
		return;
	}
	for (size_t i = 0; i < N_ITEMS(directives); i++) {
		struct gql_field owner = { 0 };

		if (directives[i].argument.name)
			add_argument(schema, &owner, &directives[i].argument);
		schema->directives[schema->n_directives++] = (struct gql_directive_type){
			.name = directives[i].name,
			.description = directives[i].description,
			.locations = directives[i].locations,
			.arguments = owner.arguments,
		};
	}
}

struct gql_schema *gql_schema_new(struct cell_arena *arena)
{
	struct gql_schema *schema = cell_arena_calloc(arena, 1, sizeof *schema);

	if (!schema)
		return NULL;
	schema->arena = arena;
	schema->integer = add_scalar(schema, GQL_INT, "Int", "A signed integer of 32 bits.");
	schema->real =
		add_scalar(schema, GQL_FLOAT, "Float", "A finite floating-point number.");
	schema->string = add_scalar(schema, GQL_STRING, "String", "Unicode text.");
	schema->boolean = add_scalar(schema, GQL_BOOLEAN, "Boolean", "True or false.");
	schema->id = add_scalar(schema, GQL_ID, "ID", "An identifier, as a string.");
	add_introspection(schema);
	add_directives(schema);
	return schema->failed ? NULL : schema;
}
