#include "sdl.h"

#include <cell/internal/strbuf.h>
#include <string.h>

#define INDENT 2

static void put_string(struct strbuf *out, const char *text)
{
	strbuf_put(out, "\"");
	for (; *text; text++) {
		if (*text == '"' || *text == '\\')
			strbuf_put(out, "\\%c", *text);
		else if (*text == '\n')
			strbuf_put(out, "\\n");
		else if ((uint8_t)*text < ' ')
			strbuf_put(out, "\\u%04X", (unsigned)*text);
		else
			strbuf_add(out, text, 1);
	}
	strbuf_put(out, "\"");
}

/* Whether TEXT has several lines, and a block string keeps it as it is. */
static bool suits_block_string(const char *text)
{
	if (!strchr(text, '\n') || strstr(text, "\"\"\""))
		return false;
	for (const char *at = text; *at; at++)
		if ((uint8_t)*at < ' ' && *at != '\n' && *at != '\t')
			return false;
	return (uint8_t)text[0] > ' ' && (uint8_t)text[strlen(text) - 1] > ' ';
}

static void put_block_string(struct strbuf *out, const char *text, int indent)
{
	strbuf_put(out, "\"\"\"\n");
	while (*text) {
		int len = (int)strcspn(text, "\n");

		strbuf_put(out, "%*s%.*s\n", len ? indent : 0, "", len, text);
		text += len;
		if (*text)
			text++;
	}
	strbuf_put(out, "%*s\"\"\"", indent, "");
}

static void put_description(struct strbuf *out, const char *text, int indent)
{
	if (!text)
		return;
	strbuf_put(out, "%*s", indent, "");
	if (suits_block_string(text))
		put_block_string(out, text, indent);
	else
		put_string(out, text);
	strbuf_put(out, "\n");
}

static void put_arguments(struct strbuf *out, const struct gql_fields *arguments);

static void put_field(struct strbuf *out, const struct gql_field *field)
{
	strbuf_put(out, "%s", field->name);
	if (field->arguments.n)
		put_arguments(out, &field->arguments);
	if (field->type) {
		const char *type = gql_type_text(out->arena, field->type);

		if (strchr(type, '?'))
			out->failed = true;
		strbuf_put(out, ": %s", type);
	}
	if (field->default_text)
		strbuf_put(out, " = %s", field->default_text);
	if (field->deprecation) {
		strbuf_put(out, " @deprecated(reason: ");
		put_string(out, field->deprecation);
		strbuf_put(out, ")");
	}
}

static void put_lines(struct strbuf *out, const struct gql_fields *fields, int indent)
{
	for (size_t i = 0; i < fields->n; i++) {
		put_description(out, fields->items[i]->description, indent);
		strbuf_put(out, "%*s", indent, "");
		put_field(out, fields->items[i]);
		strbuf_put(out, "\n");
	}
}

static bool have_description(const struct gql_fields *fields)
{
	for (size_t i = 0; i < fields->n; i++)
		if (fields->items[i]->description)
			return true;
	return false;
}

static void put_arguments(struct strbuf *out, const struct gql_fields *arguments)
{
	if (have_description(arguments)) {
		strbuf_put(out, "(\n");
		put_lines(out, arguments, 2 * INDENT);
		strbuf_put(out, "%*s)", INDENT, "");
		return;
	}
	for (size_t i = 0; i < arguments->n; i++) {
		strbuf_put(out, "%s", i ? ", " : "(");
		put_field(out, arguments->items[i]);
	}
	strbuf_put(out, ")");
}

static void put_interfaces(struct strbuf *out, const struct gql_schema *schema,
			   const struct gql_type *object)
{
	const char *separator = "implements";

	for (size_t i = 0; i < schema->n_types; i++) {
		if (!gql_type_is_interface_of(schema->types[i], object))
			continue;
		strbuf_put(out, " %s %s", separator, schema->types[i]->name);
		separator = "&";
	}
}

static void put_type(struct strbuf *out, const struct gql_schema *schema,
		     const struct gql_type *type)
{
	static const char *const keywords[] = {
		[GQL_SCALAR] = "scalar", [GQL_OBJECT] = "type", [GQL_INTERFACE] = "interface",
		[GQL_UNION] = "union",   [GQL_ENUM] = "enum",   [GQL_INPUT_OBJECT] = "input",
	};

	strbuf_put(out, "\n");
	put_description(out, type->description, 0);
	strbuf_put(out, "%s %s", keywords[type->kind], type->name);
	put_interfaces(out, schema, type);
	for (size_t i = 0; type->kind == GQL_UNION && i < type->n_possible; i++)
		strbuf_put(out, " %s %s", i ? "|" : "=", type->possible[i]->name);
	if (type->fields.n) {
		strbuf_put(out, " {\n");
		put_lines(out, &type->fields, INDENT);
		strbuf_put(out, "}");
	}
	strbuf_put(out, "\n");
}

const char *gql_sdl_print(struct cell_arena *arena, const struct gql_schema *schema)
{
	struct strbuf out = strbuf_new(arena);

	/* Without this, a reader would take any type of the name Subscription for a root. */
	strbuf_put(&out, "schema {\n");
	for (enum gql_operation_kind kind = GQL_QUERY; kind < GQL_OPERATION_KINDS; kind++)
		if (schema->roots[kind])
			strbuf_put(&out, "  %s: %s\n", gql_operation_word(kind),
				   schema->roots[kind]->name);
	strbuf_put(&out, "}\n");
	for (size_t i = 0; i < schema->n_types; i++)
		if (!schema->types[i]->is_built_in)
			put_type(&out, schema, schema->types[i]);
	return strbuf_text(&out);
}
