#include "params.h"

#include "../rest/request.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/url.h>
#include <strings.h>

#define wrong(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static int value_parse(json_t **ret_value, struct cell_bytes text, const char *name,
		       struct cell_error *err)
{
	int r = request_parse_json(ret_value, text, err);

	return r < 0 ? cell_wrap(err, r, "%s", name) : 0;
}

int params_parse_json(json_t **ret_object, struct cell_bytes text, const char *name,
		      struct cell_error *err)
{
	json_auto_t *value = NULL;
	int r = value_parse(&value, text, name, err);

	if (r < 0)
		return r;
	if (!json_is_object(value))
		return wrong(err, "%s must be one JSON object", name);
	*ret_object = json_incref(value);
	return 0;
}

/* Links and caches add parameters of their own, so unknown ones are ignored. */
static int parameter_add(json_t *object, const char *name, char *text, struct cell_error *err)
{
	const bool is_json =
		strcmp(name, "variables") == 0 || strcmp(name, "extensions") == 0;
	struct cell_bytes plain = { .at = (const uint8_t *)text };
	json_t *value = NULL;
	int r = 0;

	if (!is_json && strcmp(name, "query") != 0 && strcmp(name, "operationName") != 0)
		return 0;
	if (json_object_get(object, name))
		return wrong(err, "%s is given twice", name);
	for (char *plus = text; (plus = strchr(plus, '+'));)
		*plus = ' ';
	if (url_unescape(text) < 0)
		return wrong(err, "%s has a bad %% escape", name);
	plain.len = strlen(text);
	if (!cell_text_is_valid(plain.at, plain.len))
		return wrong(err, "%s is not UTF-8", name);
	if (is_json)
		r = value_parse(&value, plain, name, err);
	else
		value = json_string(text);
	if (r == 0 && json_object_set_new(object, name, value) < 0)
		return no_memory(err, "a request");
	return r;
}

int params_parse_url(json_t **ret_object, const char *query, struct cell_arena *arena,
		     struct cell_error *err)
{
	json_auto_t *object = json_object();
	char *rest = cell_arena_strdup(arena, query), *text;
	int r = 0;

	if (!object || !rest)
		return no_memory(err, "a request");
	while (r == 0 && (text = strsep(&rest, "&"))) {
		const char *name = strsep(&text, "=");

		if (text && *text)
			r = parameter_add(object, name, text, err);
	}
	if (r == 0)
		*ret_object = json_incref(object);
	return r;
}

/* A member that is null counts as absent. */
static json_t *member_get(const json_t *object, const char *name)
{
	json_t *value = json_object_get(object, name);

	return json_is_null(value) ? NULL : value;
}

int params_read(struct params *ret_params, const json_t *object, struct cell_error *err)
{
	const json_t *query = member_get(object, "query");
	const json_t *name = member_get(object, "operationName");
	const json_t *extensions = member_get(object, "extensions");
	json_t *variables = member_get(object, "variables");

	/* Apollo and urql send the document only after an error with this very text. */
	if (!query && member_get(extensions, "persistedQuery"))
		return cell_fail(err, CELL_UNIMPLEMENTED, "PersistedQueryNotSupported");
	if (!json_is_string(query))
		return wrong(err, "a request needs the parameter query, as a string");
	if (name && !json_is_string(name))
		return wrong(err, "operationName must be a string");
	if (variables && !json_is_object(variables))
		return wrong(err, "variables must be an object");
	if (extensions && !json_is_object(extensions))
		return wrong(err, "extensions must be an object");
	*ret_params = (struct params){
		.query = json_string_value(query),
		.query_len = json_string_length(query),
		.operation_name = json_string_length(name) ? json_string_value(name) : NULL,
		.variables = variables,
	};
	return 0;
}

static int on_json(const char *text, size_t len, void *userdata)
{
	strbuf_add(userdata, text, len);
	return 0;
}

int params_encode(struct graphql_request *ret_request, const struct params *params,
		  struct cell_arena *arena)
{
	const uint8_t *query = arena_copy(arena, params->query, params->query_len);
	const char *name = cell_arena_strdup(arena, params->operation_name ?: "");
	struct strbuf json = { .arena = arena };

	if (json_object_size(params->variables) &&
	    json_dump_callback(params->variables, on_json, &json, JSON_COMPACT) < 0)
		return -ENOMEM;
	if (!query || !name || json.failed)
		return -ENOMEM;
	*ret_request = (struct graphql_request){ .query = query,
						 .n_query = params->query_len,
						 .operation_name = name,
						 .variables = (const uint8_t *)json.text,
						 .n_variables = json.len };
	return 0;
}

/* ---- connection_init ---- */

/* The protocol does not say where a credential goes. Clients use all of these. */
static const struct spelling {
	const char *member, *header, *prefix;
} spellings[] = {
	{ "authorization", "authorization", "" },
	{ "token", "authorization", "Bearer " },
	{ "authToken", "authorization", "Bearer " },
	{ "x-api-key", "x-api-key", "" },
};

/* The text of the member NAME, in any case. NULL if it is absent or empty. */
static const char *text_find(json_t *object, const char *name)
{
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value) {
		if (strcasecmp(key, name) == 0 && json_string_length(value))
			return json_string_value(value);
	}
	return NULL;
}

static int header_replace(struct exchange *head, const char *name, const char *value,
			  struct cell_arena *arena, struct cell_error *err)
{
	struct exchange_header *all =
		cell_arena_calloc(arena, head->n_headers + 1, sizeof *all);
	size_t n = 0;

	if (!all || !value)
		return no_memory(err, "a credential");
	all[n++] = (struct exchange_header){ .name = name, .value = value };
	for (size_t i = 0; i < head->n_headers; i++)
		if (strcmp(head->headers[i].name, name) != 0)
			all[n++] = head->headers[i];
	head->headers = all;
	head->n_headers = n;
	return 0;
}

int params_add_credential(struct exchange *head, json_t *payload, struct cell_arena *arena,
			  struct cell_error *err)
{
	enum { CREDENTIAL_MAX_BYTES = 16 * 1024 };
	json_t *headers = json_object_get(payload, "headers");

	for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
		const struct spelling *it = &spellings[i];
		const char *text =
			text_find(payload, it->member) ?: text_find(headers, it->member);

		if (!text)
			continue;
		if (strlen(text) > CREDENTIAL_MAX_BYTES || strpbrk(text, "\r\n"))
			return wrong(err, "%s must be one line of at most 16 KiB",
				     it->member);
		return header_replace(head, it->header,
				      cell_arena_printf(arena, "%s%s", it->prefix, text),
				      arena, err);
	}
	return 0;
}
