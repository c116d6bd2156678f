/*
 * The input is a line with a document, a line with its variables, and the bytes of every
 * reply. Without such bytes, each resolver returns its request. The response is always JSON.
 */
#include "graphql/execution/run.h"

#include "resolved_api.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *line_take(struct cell_bytes *input, size_t *ret_len)
{
	const uint8_t *line = input->at, *end = memchr(line, '\n', input->len);

	*ret_len = end ? (size_t)(end - line) : input->len;
	input->at += *ret_len + (end != NULL);
	input->len -= (size_t)(input->at - line);
	return (const char *)line;
}

static const char *respond(const struct gql_request *request, struct cell_bytes reply,
			   struct cell_arena *arena)
{
	struct gql_run *run = gql_run_new(request, arena);
	struct gql_call *calls;
	struct cell_bytes json;
	size_t n;

	while ((n = gql_run_next(run, &calls)))
		for (size_t i = 0; i < n; i++)
			calls[i].reply = reply.len ? reply : calls[i].request;
	cell_assert(gql_run_response(run, &json) == 0);
	/* A result that is left over means that some parent got the result of another. */
	for (size_t i = 0; !run->abort_reason && i < request->plan->n_resolvers; i++)
		cell_assert(run->queues[i].n_written == run->queues[i].n_results);
	return (const char *)json.at;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct cell_arena api_arena;
	static struct gql_cache *cache;
	struct cell_bytes input = { .at = data, .len = size };
	struct cell_arena arena = { 0 };
	struct gql_errors errors = { .arena = &arena };
	struct gql_params params = { 0 };
	struct gql_request *request = NULL;
	json_auto_t *response = NULL;
	json_error_t error;
	const char *text;
	size_t len;
	int r;

	if (!cache)
		cache = gql_cache_new(resolved_api(&api_arena));
	params.query = line_take(&input, &params.query_len);
	text = line_take(&input, &len);
	(void)json_parse(&params.variables, text, len, "variables", NULL);
	r = gql_request_new(&request, cache, &params, &errors);
	json_decref(params.variables);
	text = r < 0 ? gql_errors_json(&errors, r) : respond(request, input, &arena);
	response = json_loads(text, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, &error);
	cell_assert(response || json_error_code(&error) == json_error_null_byte_in_key);
	gql_request_free(request);
	cell_arena_deinit(&arena);
	return 0;
}
