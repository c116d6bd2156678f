#include "problem.h"

#include <cell/internal/out.h>
#include <cell/internal/text.h>

/* TEXT with '?' for each byte that is not UTF-8. NULL if it is NULL, or without memory. */
static char *mended(const char *text, struct cell_arena *arena)
{
	char *copy = text ? cell_arena_strdup(arena, text) : NULL;
	size_t len = copy ? strlen(copy) : 0;

	for (size_t i = 0, n; i < len; i += n ?: 1)
		if (!(n = utf8_read(copy + i, len - i, NULL)))
			copy[i] = '?';
	return copy;
}

/* "count: is too large" */
static const char *fault_text(const struct json_fault *fault, struct cell_arena *arena)
{
	return *fault->field ? cell_arena_printf(arena, "%s: %s", fault->field, fault->why)
			     : fault->why;
}

const char *problem_message(const struct problem *problem, struct cell_arena *arena)
{
	const char *text =
		problem->n_faults ? fault_text(problem->faults, arena) : problem->detail;

	if (text && problem->n_faults > 1)
		text = cell_arena_printf(arena, "%s (and %zu more)", text,
					 problem->n_faults - 1);
	return mended(text, arena) ?: problem->title;
}

/* {"email": ["is taken"]}. What is not about one field is about "body". */
static json_t *fields_of(const struct json_fault *faults, size_t n, struct cell_arena *arena)
{
	json_t *fields = json_object();

	for (size_t i = 0; i < n; i++) {
		const char *key = *faults[i].field ? mended(faults[i].field, arena) : "body";

		if (!json_object_get(fields, key))
			(void)json_object_set_new(fields, key, json_array());
		(void)json_array_append_new(json_object_get(fields, key),
					    json_string(mended(faults[i].why, arena)));
	}
	return fields;
}

/* A copy of TEMPLATE, with values in place of the strings that name them. */
static json_t *template_fill(json_t *template, const struct problem *problem,
			     struct cell_arena *arena)
{
	const char *word = json_string_value(template) ?: "", *key;
	const struct json_fault whole = { "", problem_message(problem, arena) };
	const struct json_fault *faults = problem->n_faults ? problem->faults : &whole;
	size_t n = problem->n_faults ?: 1;
	json_t *filled, *value;

	if (strcmp(word, "$status") == 0)
		return json_integer(problem->status);
	if (strcmp(word, "$code") == 0)
		return json_string(cell_status_name(problem->code));
	if (strcmp(word, "$message") == 0)
		return json_string(whole.why);
	if (strcmp(word, "$fields") == 0)
		return fields_of(faults, n, arena);
	if (strcmp(word, "$messages") == 0) {
		filled = json_array();
		for (size_t i = 0; i < n; i++)
			(void)json_array_append_new(
				filled,
				json_string(mended(fault_text(&faults[i], arena), arena)));
		return filled;
	}
	filled = json_copy(template);
	for (size_t i = 0; i < json_array_size(template); i++)
		(void)json_array_set_new(filled, i,
					 template_fill(json_array_get(template, i), problem,
						       arena));
	json_object_foreach(template, key, value)(void)
		json_object_set_new(filled, key, template_fill(value, problem, arena));
	return filled;
}

static json_t *standard_of(const struct problem *problem, struct cell_arena *arena)
{
	json_t *errors = problem->n_faults ? json_array() : NULL;

	for (size_t i = 0; i < problem->n_faults; i++)
		(void)json_array_append_new(errors,
					    json_pack("{s:s, s:s}", "field",
						      mended(problem->faults[i].field, arena),
						      "detail",
						      mended(problem->faults[i].why, arena)));
	return json_pack("{s:s, s:i, s:s, s:s*, s:o*}", "title", problem->title, "status",
			 (int)problem->status, "code", cell_status_name(problem->code),
			 "detail",
			 errors || problem->detail ? problem_message(problem, arena) : NULL,
			 "errors", errors);
}

const char *problem_text(const struct problem *problem, const struct rest_plan *plan,
			 struct cell_arena *arena)
{
	json_t *template = NULL, *body = NULL;
	const char *kept;
	char *text;

	if (!plan->errors)
		body = standard_of(problem, arena);
	else if (json_parse(&template, plan->errors, strlen(plan->errors), "", NULL) == 0)
		body = template_fill(template, problem, arena);
	text = body ? out_json_text(body, false) : NULL;
	kept = text ? cell_arena_strdup(arena, text) : NULL;
	free(text);
	json_decref(body);
	json_decref(template);
	return kept;
}

const char *problem_field_name(const struct rest_plan *plan, const char *name,
			       struct cell_arena *arena)
{
	const struct schema_message *type = plan->method->in;
	char *words = cell_arena_strdup(arena, name), *word;
	struct strbuf text = strbuf_new(arena);

	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (*b->name && !b->is_nested && strcmp(b->field->name, name) == 0)
			return b->name;
	}
	while ((word = strsep(&words, "."))) {
		size_t len = strcspn(word, "[");
		const char *member = cell_arena_strndup(arena, word, len) ?: "";
		const struct schema_field *field =
			type ? schema_field_named(type, member) : NULL;
		/* The client does not see the name of the member that is the body. */
		bool is_body = field && plan->in.is_bare &&
			       field->name == plan->in.body->fields->name;

		strbuf_put(&text, "%s%s%s", text.len ? "." : "",
			   is_body ? ""
			   : field ? rest_name(plan, field)
				   : member,
			   word + len);
		type = field ? field->message : NULL;
	}
	return strbuf_text(&text) ?: name;
}
