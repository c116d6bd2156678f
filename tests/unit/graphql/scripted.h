/* Runs requests against a script of calls. In all texts, ' stands for a double quote. */
#pragma once

#include "resolved_api.h"
#include "test.h"

static struct cell_arena arena;
static struct cell_error err;
static struct gql_cache *cache;
static struct gql_request *request;
static struct gql_run *run;
static struct gql_call *calls;

static inline void script_end(void)
{
	gql_request_free(cell_steal(&request));
	gql_cache_free(cell_steal(&cache));
	cell_arena_deinit(&arena);
}

static inline const char *quoted(const char *text)
{
	char *copy = cell_arena_strdup(&arena, text);

	for (char *at = copy; (at = strchr(at, '\''));)
		*at = '"';
	return copy;
}

static inline json_t *parsed(const char *text)
{
	json_t *value;

	ck_assert_msg(json_parse(&value, quoted(text), strlen(text), "", &err) == 0, "%s",
		      err.text);
	return value;
}

/* Returns the errors of the request, or NULL if it runs. */
static inline const char *start(const char *query, const char *name, const char *variables)
{
	json_auto_t *given = parsed(variables);
	const struct gql_params params = { .query = quoted(query),
					   .query_len = strlen(query),
					   .operation_name = name,
					   .variables = given };
	struct gql_errors errors = { .arena = &arena };
	int r;

	gql_request_free(cell_steal(&request));
	r = gql_request_new(&request, cache, &params, &errors);
	if (r < 0)
		return gql_errors_json(&errors, r);
	run = gql_run_new(request, &arena);
	return NULL;
}

#define starts_with_variables(query, variables)                                              \
	ck_assert_pstr_eq(start(query, NULL, variables), NULL)
#define starts(query) starts_with_variables(query, "{}")
#define level_has(n)  ck_assert_uint_eq(gql_run_next(run, &calls), n)

static inline void contains(const char *text, const char *part)
{
	ck_assert_msg(text && (strstr(text, part) || strstr(text, quoted(part))),
		      "no %s in %.900s", part, text ?: "NULL");
}

/* The next call of the level must be EXPECTED: "FIELD REQUEST". */
static inline void answers(const char *expected, const char *reply)
{
	struct gql_call *call = calls++;
	const struct schema_method *method = call->resolver->method;
	struct strbuf text = { .arena = &arena };
	json_auto_t *value = parsed(reply);

	strbuf_put(&text, "%s ", call->resolver->name);
	ck_assert_int_eq(json_text_from_bytes(&text, method->in, false, call->request.at,
					      call->request.len, &(struct json_style){ 0 },
					      &err),
			 0);
	ck_assert_str_eq(text.text, quoted(expected));
	ck_assert_msg(json_to_bytes(method->out, value, 0, "", &arena, &call->reply.at,
				    &call->reply.len, &err) == 0,
		      "%s", err.text);
}

/* The same for a new level with one call. */
static inline void answers_alone(const char *expected, const char *reply)
{
	level_has(1);
	answers(expected, reply);
}

static inline const char *response(void)
{
	struct cell_bytes json;

	level_has(0);
	ck_assert_int_eq(gql_run_response(run, &json), 0);
	return (const char *)json.at;
}

#define gives(data) ck_assert_str_eq(response(), quoted("{'data':" data "}"))
