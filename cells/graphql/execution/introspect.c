/* Answers __schema and __type from the schema itself. */
#include "input.h"
#include "writer.h"

/* Writes the field at PATH of OBJECT, which is a part of the schema. */
typedef bool field_writer(struct gql_writer *w, const struct gql_path *path,
			  const void *object);

static field_writer type_write, field_write;

static bool asks_for(const struct gql_path *path, const char *name)
{
	return strcmp(path->node->field->name, name) == 0;
}

static bool word_write(struct gql_writer *w, const char *word)
{
	gql_write_word(w, word);
	return true;
}

static bool text_write(struct gql_writer *w, const char *text)
{
	if (!text)
		return word_write(w, "null");
	json_out_mended(&w->data, text);
	return true;
}

static bool object_write(struct gql_writer *w, const struct gql_path *path,
			 field_writer *write, const void *object)
{
	const bool was_bubbling = w->is_bubbling;

	if (!object)
		return word_write(w, "null");
	if (!path->node->n_children)
		return gql_empty_write(w, path);
	for (size_t i = 0; i < path->node->n_children; i++) {
		const struct gql_node *child = &path->node->children[i];
		const struct gql_path inner = { .up = path, .node = child };
		size_t start;

		if (!gql_writer_has_room(w))
			return false;
		gql_write(w, child->prefix, child->prefix_len);
		start = w->data.len;
		if (child->source == GQL_FROM_TYPENAME)
			json_out_mended(&w->data, child->owner->name);
		else if (!write(w, &inner, object) &&
			 !gql_writer_recover(w, child->field->type, start, was_bubbling))
			return false;
	}
	return word_write(w, "}");
}

static bool item_write(struct gql_writer *w, const struct gql_path *list, size_t index,
		       field_writer *write, const void *object)
{
	const struct gql_path path = {
		.up = list, .node = list->node, .is_item = true, .index = index
	};

	json_out_item(&w->out);
	return object_write(w, &path, write, object);
}

static bool fields_write(struct gql_writer *w, const struct gql_path *path,
			 const struct gql_fields *fields)
{
	json_auto_t *wants_all =
		gql_argument_get(path->node, "includeDeprecated", w->run->request->variables);
	size_t n = 0;

	gql_write_word(w, "[");
	for (size_t i = 0; i < fields->n; i++) {
		if (fields->items[i]->deprecation && !json_is_true(wants_all))
			continue;
		if (!item_write(w, path, n++, field_write, fields->items[i]))
			return false;
	}
	return word_write(w, "]");
}

/* __Field, __InputValue and __EnumValue */
static bool field_write(struct gql_writer *w, const struct gql_path *path, const void *object)
{
	const struct gql_field *field = object;

	if (asks_for(path, "name"))
		return text_write(w, field->name);
	if (asks_for(path, "description"))
		return text_write(w, field->description);
	if (asks_for(path, "args"))
		return fields_write(w, path, &field->arguments);
	if (asks_for(path, "type"))
		return object_write(w, path, type_write, field->type);
	if (asks_for(path, "defaultValue"))
		return text_write(w, field->default_text);
	if (asks_for(path, "isDeprecated"))
		return word_write(w, field->deprecation ? "true" : "false");
	return text_write(w, field->deprecation);
}

static bool possible_write(struct gql_writer *w, const struct gql_path *path,
			   const struct gql_type *type)
{
	gql_write_word(w, "[");
	for (size_t i = 0; i < type->n_possible; i++)
		if (!item_write(w, path, i, type_write, type->possible[i]))
			return false;
	return word_write(w, "]");
}

static bool interfaces_write(struct gql_writer *w, const struct gql_path *path,
			     const struct gql_type *type)
{
	const struct gql_schema *schema = w->run->request->schema;
	size_t n = 0;

	gql_write_word(w, "[");
	for (size_t i = 0; i < schema->n_types; i++)
		if (gql_type_is_interface_of(schema->types[i], type) &&
		    !item_write(w, path, n++, type_write, schema->types[i]))
			return false;
	return word_write(w, "]");
}

static bool type_write(struct gql_writer *w, const struct gql_path *path, const void *object)
{
	static const struct {
		const char *name;
		const char *list; /* the field that has its fields or values */
	} kinds[] = {
		[GQL_SCALAR] = { "SCALAR", "" },
		[GQL_OBJECT] = { "OBJECT", "fields" },
		[GQL_INTERFACE] = { "INTERFACE", "fields" },
		[GQL_UNION] = { "UNION", "" },
		[GQL_ENUM] = { "ENUM", "enumValues" },
		[GQL_INPUT_OBJECT] = { "INPUT_OBJECT", "inputFields" },
		[GQL_LIST] = { "LIST", "" },
		[GQL_NON_NULL] = { "NON_NULL", "" },
	};
	const struct gql_type *type = object;

	if (asks_for(path, "kind"))
		return text_write(w, kinds[type->kind].name);
	if (asks_for(path, "name"))
		return text_write(w, type->name);
	if (asks_for(path, "ofType"))
		return object_write(w, path, type_write, type->of);
	if (asks_for(path, "description"))
		return text_write(w, type->description);
	if (asks_for(path, kinds[type->kind].list))
		return fields_write(w, path, &type->fields);
	if (asks_for(path, "interfaces") &&
	    (type->kind == GQL_OBJECT || type->kind == GQL_INTERFACE))
		return interfaces_write(w, path, type);
	if (asks_for(path, "possibleTypes") && type->n_possible)
		return possible_write(w, path, type);
	if (asks_for(path, "isOneOf") && type->kind == GQL_INPUT_OBJECT)
		return word_write(w, "false");
	return word_write(w, "null");
}

static bool directive_write(struct gql_writer *w, const struct gql_path *path,
			    const void *object)
{
	const struct gql_directive_type *directive = object;

	if (asks_for(path, "name"))
		return text_write(w, directive->name);
	if (asks_for(path, "description"))
		return text_write(w, directive->description);
	if (asks_for(path, "args"))
		return fields_write(w, path, &directive->arguments);
	if (asks_for(path, "isRepeatable"))
		return word_write(w, "false");
	gql_write_word(w, "[");
	for (const char *const *location = directive->locations; *location; location++) {
		json_out_item(&w->out);
		json_out_mended(&w->data, *location);
	}
	return word_write(w, "]");
}

static bool schema_write(struct gql_writer *w, const struct gql_path *path,
			 const void *object)
{
	static const char *const roots[] = { "queryType", "mutationType",
					     "subscriptionType" };
	const struct gql_schema *schema = object;
	bool is_good = true;

	for (size_t i = 0; i < GQL_OPERATION_KINDS; i++)
		if (asks_for(path, roots[i]))
			return object_write(w, path, type_write, schema->roots[i]);
	if (asks_for(path, "description"))
		return word_write(w, "null");
	gql_write_word(w, "[");
	if (asks_for(path, "types")) {
		for (size_t i = 0; is_good && i < schema->n_types; i++)
			is_good = item_write(w, path, i, type_write, schema->types[i]);
	} else {
		for (size_t i = 0; is_good && i < schema->n_directives; i++)
			is_good = item_write(w, path, i, directive_write,
					     &schema->directives[i]);
	}
	return is_good && word_write(w, "]");
}

bool gql_introspect(struct gql_writer *w, const struct gql_path *path)
{
	static const struct gql_failure no_name = { .status = CELL_INVALID_ARGUMENT,
						    .message = "name: a value is required" };
	const struct gql_request *request = w->run->request;
	json_auto_t *name = gql_argument_get(path->node, "name", request->variables);

	if (asks_for(path, "__schema"))
		return object_write(w, path, schema_write, request->schema);
	if (!json_is_string(name))
		return gql_writer_fail(w, path, &no_name);
	return object_write(w, path, type_write,
			    gql_type_find(request->schema, json_string_value(name)));
}
