/* The parameters of a GraphQL request, as a URL's query, a body and connection_init have
 * them. */
#include "http/graphql/params.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The cell graphql must get the very values that the door has parsed. */
static void encoding_check(const struct params *params, struct cell_arena *arena)
{
	struct graphql_request request;
	json_auto_t *variables = NULL;

	cell_assert(!params->query[params->query_len]);
	cell_assert(params_encode(&request, params, arena) == 0);
	cell_assert(request.n_query == params->query_len);
	if (!json_object_size(params->variables))
		return;
	variables = json_loadb((const char *)request.variables, request.n_variables,
			       JSON_ALLOW_NUL, NULL);
	cell_assert(json_equal(variables, params->variables));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	const struct cell_bytes body = { .at = data, .len = size };
	json_auto_t *object = NULL;
	struct exchange head = { 0 };
	struct params params;
	struct cell_error err;

	if (params_parse_json(&object, body, "the body", &err) < 0 &&
	    params_parse_url(&object, text, &arena, &err) < 0)
		return 0;
	if (params_read(&params, object, &err) == 0)
		encoding_check(&params, &arena);
	if (params_add_credential(&head, object, &arena, &err) == 0 && head.n_headers)
		cell_assert(!strpbrk(head.headers->value, "\r\n"));
	return 0;
}
