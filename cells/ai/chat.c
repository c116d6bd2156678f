#include "chat.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

#define FINDINGS_MAX 5
/* Braces at which an object is tried. Each try may read the whole text. */
#define TRIES_MAX 64

static const char review_task[] =
	"You review one C function. Its lines are numbered. Report only real bugs, not style. "
	"Answer in JSON: an object with the list \"findings\", which is empty if the function is "
	"correct. Each finding has \"line\" (its number), \"problem\" (one short sentence) and "
	"\"fix\" (C code that replaces this whole line, or an empty string).";

static const char test_task[] =
	"You test one C function. Write a few C statements that call it, and that check with "
	"assert() what it is meant to do. They become the body of a function, so write no "
	"#include and no main(). The variable `call` is a struct cell_call *. "
	"Answer in JSON: an object whose string \"statements\" has the code.";

/* The schema of an object that has exactly these PROPERTIES. Takes them. */
static json_t *object_schema(json_t *properties)
{
	json_t *required = json_array(), *value;
	const char *key;

	json_object_foreach(properties, key, value) {
		(void)json_array_append_new(required, json_string(key));
	}
	return json_pack("{ss so so sb}", "type", "object", "properties", properties,
			 "required", required, "additionalProperties", false);
}

static json_t *request_new(const char *name, const char *task, const char *text,
			   json_t *properties)
{
	json_t *format =
		json_pack("{ss s{ss sb so}}", "type", "json_schema", "json_schema", "name",
			  name, "strict", true, "schema", object_schema(properties));

	return json_pack("{s[{ss ss} {ss ss}] so si}", "messages", "role", "system",
			 "content", task, "role", "user", "content", text, "response_format",
			 format, "temperature", 0);
}

json_t *chat_review_request(const char *source, const json_t *, struct cell_arena *arena)
{
	json_t *finding = object_schema(json_pack("{s{ss} s{ss} s{ss}}", "line", "type",
						  "integer", "problem", "type", "string",
						  "fix", "type", "string"));
	struct strbuf text = strbuf_new(arena);

	for (unsigned line = 1; *source; line++) {
		size_t len = strcspn(source, "\n");

		strbuf_put(&text, "%u %.*s\n", line, (int)len, source);
		source += len + (source[len] == '\n');
	}
	return request_new("review", review_task, strbuf_text(&text),
			   json_pack("{s{ss so}}", "findings", "type", "array", "items",
				     finding));
}

/* Name the members of the structs below TYPE. The function's text does not show them. */
static void members_put(struct strbuf *text, const json_t *type, const char *path)
{
	const json_t *member;
	size_t i;

	while (json_object_get(type, "item"))
		type = json_object_get(type, "item");
	json_array_foreach(json_object_get(type, "members"), i, member) {
		const char *name = json_string_value(json_object_get(member, "name")) ?: "";

		if (path) {
			name = cell_arena_printf(text->arena, "%s.%s", path, name) ?: "";
			strbuf_put(text, "// %s: %s\n", name,
				   json_string_value(json_object_get(member, "kind")) ?: "");
		}
		members_put(text, member, name);
	}
}

json_t *chat_test_request(const char *source, const json_t *inputs, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	members_put(&text, inputs, NULL);
	strbuf_put(&text, "%s", source);
	return request_new("test", test_task, strbuf_text(&text),
			   json_pack("{s{ss}}", "statements", "type", "string"));
}

const char *chat_content(const json_t *reply)
{
	const json_t *choice = json_array_get(json_object_get(reply, "choices"), 0);
	const json_t *message = json_object_get(choice, "message");

	if (!message)
		return NULL;
	return json_string_value(json_object_get(message, "content")) ?: "";
}

/*
 * All whole objects in CONTENT, also nested ones. Some servers ignore the schema, so prose
 * may surround them. An answer that was cut short still has its first findings.
 */
static json_t *objects_find(const char *content)
{
	const char *at = strchr(strstr(content, "</think>") ?: content, '{');
	json_t *objects = json_array();

	for (unsigned i = 0; at && i < TRIES_MAX; i++, at = strchr(at + 1, '{'))
		(void)json_array_append_new(objects,
					    json_loads(at, JSON_DISABLE_EOF_CHECK, NULL));
	return objects;
}

bool chat_read_findings(const char *content, const struct span *span, json_t *list)
{
	json_auto_t *objects = objects_find(content);
	bool says_none = false;
	const json_t *object;
	size_t i;

	json_array_foreach(objects, i, object) {
		const char *problem = json_string_value(json_object_get(object, "problem"));
		const json_t *findings = json_object_get(object, "findings");

		says_none |= json_is_array(findings) && json_array_size(findings) == 0;
		if (problem && *problem && json_array_size(list) < FINDINGS_MAX)
			finding_add(list, span,
				    json_integer_value(json_object_get(object, "line")),
				    problem,
				    json_string_value(json_object_get(object, "fix")));
	}
	return says_none || json_array_size(list) > 0;
}

const char *chat_read_test(const char *content, const char *function,
			   struct cell_arena *arena)
{
	const char *call = cell_arena_printf(arena, "%s(", function);
	json_auto_t *objects = objects_find(content);
	const json_t *object;
	size_t i;

	json_array_foreach(objects, i, object) {
		const char *code = json_string_value(json_object_get(object, "statements"));

		if (call && code && strstr(code, call) && strstr(code, "assert") &&
		    code_is_printable(code))
			return cell_arena_strdup(arena, code);
	}
	return NULL;
}
