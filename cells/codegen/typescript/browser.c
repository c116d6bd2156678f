#include "browser.h"

#include "../model/comment.h"
#include "typescript.h"

#include <string.h>

/* The types that the module declares or uses. */
static const char globals[] =
	"ArrayBuffer AsyncGenerator AsyncIterable Blob BodyInit BufferSource Client CloseEvent "
	"HttpError MessageEvent Omit Options Partial Promise Record Refusal RequestInit Response "
	"ReturnType Route Socket Transport";

struct browser {
	struct code *code;
	struct map types; /* the module's name for each schema of the document */
};

static const char *text_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

static bool has_text(const json_t *object, const char *key, const char *text)
{
	return strcmp(text_of(object, key), text) == 0;
}

static void doc_write(struct code *code, const json_t *object)
{
	typescript_doc(code, comment_clean(text_of(object, "description")), "");
}

/* ---- types ---- */

static const char *type_of(struct browser *b, const json_t *schema);

static const char *key_of(const char *name)
{
	return name_is_identifier(name) ? name : code_quote(name);
}

static const char *either(const char *first, const char *second)
{
	return *first ? gen_printf("%s | %s", first, second) : second;
}

static const char *object_type(struct browser *b, const json_t *schema)
{
	json_t *properties = json_object_get(schema, "properties"), *member;
	const json_t *others = json_object_get(schema, "additionalProperties");
	const json_t *required = json_object_get(schema, "required");
	struct code code = { .indent = "  " };
	const char *name;
	size_t n = 0;

	/* Unlike Record, this form may contain the type that it is part of. */
	if (!json_object_size(properties))
		return gen_printf("{ [key: string]: %s }",
				  json_is_false(others) ? "never" : type_of(b, others));
	code_open(&code, "{");
	/* Both are in the order of the members. */
	json_object_foreach(properties, name, member)
	{
		const char *next = json_string_value(json_array_get(required, n));
		const bool is_required = next && strcmp(next, name) == 0;

		n += is_required;
		doc_write(&code, member);
		code_line(&code, is_required ? "%s: %s;" : "%s?: %s | undefined;",
			  key_of(name), type_of(b, member));
	}
	code.depth--;
	code_put(&code, "}");
	return code_text(&code);
}

static const char *type_named(struct browser *b, const json_t *schema, const char *name)
{
	if (strcmp(name, "object") == 0)
		return object_type(b, schema);
	if (strcmp(name, "array") == 0) {
		name = type_of(b, json_object_get(schema, "items"));
		return gen_printf(name_is_identifier(name) ? "%s[]" : "(%s)[]", name);
	}
	return has_text(schema, "format", "binary")      ? "Blob"
	       : name_is_in(name, "integer number")      ? "number"
	       : name_is_in(name, "string boolean null") ? name
							 : "unknown";
}

static const char *type_of(struct browser *b, const json_t *schema)
{
	const json_t *choices = json_object_get(schema, "anyOf");
	const json_t *values = json_object_get(schema, "enum");
	const json_t *names = json_object_get(schema, "type");
	const char *type = "", *target = strrchr(text_of(schema, "$ref"), '/');

	if (target)
		return map_get(&b->types, target + 1) ?: "unknown";
	for (size_t i = 0; i < json_array_size(choices); i++)
		type = either(type, type_of(b, json_array_get(choices, i)));
	for (size_t i = 0; i < json_array_size(values); i++) {
		const json_t *value = json_array_get(values, i);
		const size_t len = json_dumpb(value, NULL, 0, JSON_ENCODE_ANY);
		char *literal = gen_take(len + 1);

		(void)json_dumpb(value, literal, len, JSON_ENCODE_ANY);
		type = either(type, literal);
	}
	for (size_t i = 0; !values && i < json_array_size(names); i++)
		type = either(type,
			      type_named(b, schema,
					 json_string_value(json_array_get(names, i)) ?: ""));
	return *type ? type : type_named(b, schema, text_of(schema, "type"));
}

static void types_write(struct browser *b, const json_t *components)
{
	json_t *schemas = json_object_get(components, "schemas"), *it;
	struct scope scope = { .keywords = globals };
	const char *name, *refusal = "Problem";
	struct map seen = { 0 };

	json_object_foreach(schemas, name, it)(void)
		map_put(&b->types, name, scope_claim(&scope, name_title(name)));
	json_object_foreach(schemas, name, it)
	{
		doc_write(b->code, it);
		code_line(b->code, "export type %s = %s;",
			  (const char *)map_get(&b->types, name), type_of(b, it));
		code_blank(b->code, 1);
	}
	json_object_foreach(json_object_get(components, "responses"), name, it)
	{
		const json_t *media =
			json_object_get(json_object_get(it, "content"), "application/json");
		const char *type = type_of(b, json_object_get(media, "schema"));

		if (media && !map_put(&seen, type, type))
			refusal = either(refusal, type);
	}
	code_line(b->code, "/** The body of an error. */\nexport type Refusal = %s;",
		  refusal);
	code_blank(b->code, 1);
}

/* ---- routes ---- */

/* The parts of one method of the client. */
struct call {
	const char *path, *query, *headers; /* expressions, or members of an object */
	const char *arguments;
	bool is_socket;
};

/* A browser sends cookies by itself, and no header of ours with a WebSocket. */
static void parameters_add(struct browser *b, struct call *call, const json_t *parameters)
{
	struct code type = { .indent = "  ", .depth = 1 };
	struct scope keys = { 0 };
	bool has_required = false;

	for (size_t i = 0; i < json_array_size(parameters); i++) {
		const json_t *it = json_array_get(parameters, i);
		const bool is_required = json_is_true(json_object_get(it, "required"));
		const bool is_header = has_text(it, "in", "header");
		const char **members = is_header ? &call->headers : &call->query;
		const char *name = text_of(it, "name"), *key, *value;

		if (has_text(it, "in", "cookie") || (is_header && call->is_socket))
			continue;
		key = key_of(scope_claim(&keys, name));
		value = gen_printf(*key == '"' ? "parameters[%s]" : "parameters.%s", key);
		has_required |= is_required;
		doc_write(&type, it);
		code_line(&type, is_required ? "%s: %s;" : "%s?: %s | undefined;", key,
			  type_of(b, json_object_get(it, "schema")));
		if (has_text(it, "in", "path"))
			call->path = code_replace(
				call->path, gen_printf("{%s}", name),
				gen_printf("\" + http.segment%s(%s) + \"",
					   json_object_get(it, "x-cell-segments") ? "s" : "",
					   value));
		else
			*members = gen_printf("%s%s: %s,\n", *members, key_of(name), value);
	}
	if (*code_text(&type))
		call->arguments = gen_printf("parameters: {\n%s}%s, ", code_text(&type),
					     has_required ? "" : " = {}");
}

/* The first form of content that HOLDER has, and its media type. */
static const json_t *content_first(const json_t *holder, const char **ret_type)
{
	void *first = json_object_iter(json_object_get(holder, "content"));

	*ret_type = first ? json_object_iter_key(first) : "";
	return json_object_get(json_object_iter_value(first), "schema");
}

/* The type of SCHEMA, or RAW if that is bytes. */
static const char *type_or(struct browser *b, const json_t *schema, const char *raw)
{
	if (json_object_get(schema, "x-cell-text"))
		return either(raw, "string");
	return has_text(schema, "format", "binary") ? raw : type_of(b, schema);
}

/* The function of the runtime that gives OPERATION's reply. */
static const char *reader_of(struct browser *b, const json_t *operation)
{
	const json_t *sends = json_object_get(operation, "x-cell-sends");
	const json_t *receives = json_object_get(operation, "x-cell-receives");
	const char *type;
	const json_t *reply = content_first(json_object_iter_value(json_object_iter(
						    json_object_get(operation, "responses"))),
					    &type);

	if (sends)
		return gen_printf("socket<%s, %s>", type_or(b, sends, "Blob | BufferSource"),
				  type_or(b, receives, "ArrayBuffer"));
	if (receives)
		return gen_printf("events<%s>", type_of(b, receives));
	if (has_text(reply, "format", "binary"))
		return "response";
	return gen_printf("json<%s>", reply ? type_of(b, reply) : "void");
}

static void members_write(struct code *code, const char *name, const char *members)
{
	if (!*members)
		return;
	code_open(code, "%s: {", name);
	code_put(code, "%s", members);
	code_close(code, "},");
}

static void socket_write(struct code *code, const json_t *operation)
{
	const json_t *protocols = json_object_get(operation, "x-cell-protocols");
	const char *list = "";

	for (size_t i = 0; i < json_array_size(protocols); i++)
		list = gen_printf("%s%s%s", list, i ? ", " : "",
				  code_quote(json_string_value(json_array_get(protocols, i))
						     ?: ""));
	if (*list)
		code_line(code, "protocols: [%s],", list);
	if (json_object_get(json_object_get(operation, "x-cell-sends"), "x-cell-text"))
		code_line(code, "sendsText: true,");
	if (json_object_get(json_object_get(operation, "x-cell-receives"), "x-cell-text"))
		code_line(code, "receivesText: true,");
}

static void call_write(struct browser *b, const char *name, const char *path,
		       const char *verb, const json_t *operation)
{
	struct call call = { code_quote(path), "", "", "",
			     json_object_get(operation, "x-cell-sends") != NULL };
	struct code *code = b->code;
	const char *type;
	const json_t *body = content_first(json_object_get(operation, "requestBody"), &type);

	parameters_add(b, &call, json_object_get(operation, "parameters"));
	doc_write(code, operation);
	code_open(code, "%s: (%s%s%s) =>", name, call.arguments,
		  body ? gen_printf("body: %s, ", type_or(b, body, "BodyInit")) : "",
		  call.is_socket ? "" : "options?: Options");
	code_open(code, "http.%s({", reader_of(b, operation));
	code_line(code, "method: \"%s\",\npath: %s,", name_upper(verb),
		  code_replace(call.path, ") + \"\"", ")"));
	members_write(code, "query", call.query);
	members_write(code, "headers", call.headers);
	socket_write(code, operation);
	if (body)
		code_line(code, "%s: body,",
			  name_is_in(type, "application/json")      ? "json"
			  : name_is_in(type, "multipart/form-data") ? "parts"
								    : "raw");
	code_close(code, call.is_socket ? "})," : "}, options),");
	code->depth--;
}

static void client_write(struct browser *b, json_t *paths)
{
	struct scope names = { .keywords = "then" }; /* or `await` would call it */
	json_t *item, *operation;
	const char *path, *verb;

	code_line(b->code,
		  "/** `base` is the server's URL. The default is the page's own. */");
	code_open(b->code,
		  "export function createClient(base = \"\", defaults: Options = {}) {");
	code_line(b->code, "const http = new Transport(base, defaults);");
	code_blank(b->code, 1);
	code_open(b->code, "return {");
	json_object_foreach(paths, path, item) json_object_foreach(item, verb, operation)
	{
		const char *id = text_of(operation, "operationId");
		const char *service = json_string_value(
			json_array_get(json_object_get(operation, "tags"), 0));
		const char *name = name_camel(id + strnlen(id, strlen(service ?: "")));

		name = scope_claim(&names, scope_has(&names, name) ? name_camel(id) : name);
		call_write(b, name, path, verb, operation);
	}
	code_close(b->code, "};");
	code_close(b->code, "}\n\nexport type Client = ReturnType<typeof createClient>;");
}

void browser_write(struct code *code, json_t *document)
{
	struct browser b = { .code = code };

	types_write(&b, json_object_get(document, "components"));
	code_put(code, "%s", browser_runtime);
	code_blank(code, 1);
	client_write(&b, json_object_get(document, "paths"));
}
