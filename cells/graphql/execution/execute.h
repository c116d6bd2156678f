/*
 * Executes GraphQL requests level by level. It hands out calls, and the caller makes them.
 * Pure.
 *
 *	r = gql_request_new(&request, cache, &params, &errors);
 *	run = gql_run_new(request, arena);
 *	while ((n = gql_run_next(run, &calls)))
 *		make the N calls at once, and fill in their outcomes;
 *	r = gql_run_response(run, &json);
 *	gql_request_free(request);
 *
 * The first level of a subscription has one call, which opens the stream. If it has none, the
 * response says why. Each event gets a new run, and is the reply to that run's first call.
 */
#pragma once

#include "../binding/api.h"
#include "../language/errors.h"

#include <cell/codec.h>
#include <jansson.h>

/* The limits of one run. Past one, no more calls are made, and the response has no data. */
#define GQL_CALLS_MAX          1000
#define GQL_RESOLVED_MAX       100000             /* values that resolvers are asked for */
#define GQL_TRAFFIC_MAX_BYTES  (16 * 1024 * 1024) /* all requests and replies */
#define GQL_RESPONSE_MAX_BYTES (8 * 1024 * 1024)
/* Further fields that fail are null, but the response does not list their errors. */
#define GQL_FIELD_ERRORS_MAX 1000

/* The cache drops the least recently used documents to stay below this. */
#define GQL_CACHE_MAX_BYTES (8 * 1024 * 1024)

/* The prepared documents of a finished API. NULL without memory. */
struct gql_cache *gql_cache_new(const struct gql_api *api);
/* Accepts NULL. */
void gql_cache_free(struct gql_cache *cache);

struct gql_params {
	const char *query;
	size_t query_len;
	const char *operation_name; /* or NULL */
	json_t *variables;          /* an object from json_parse(), or NULL */
};

struct gql_request;

/*
 * Parse and validate the document, choose the operation, and check the variables. PARAMS is
 * not needed afterwards, but the API is. The request lives in the arena of ERRORS, and must
 * be freed.
 *
 * Returns 0 or -ENOMEM. Or it adds to ERRORS, and returns CELL_INVALID_ARGUMENT, or
 * CELL_RESOURCE_EXHAUSTED for a limit.
 */
int gql_request_new(struct gql_request **ret_request, struct gql_cache *cache,
		    const struct gql_params *params, struct gql_errors *errors);
/* Accepts NULL. */
void gql_request_free(struct gql_request *request);

enum gql_operation_kind gql_request_kind(const struct gql_request *request);

/* ERRORS as a JSON list, in their arena. STATUS becomes their code. NULL without memory. */
const char *gql_errors_json(const struct gql_errors *errors, int status);

/* The client sees all of it. */
struct gql_failure {
	int status;             /* 0 if nothing failed; its name becomes extensions.code */
	const char *message;    /* NULL for the name of the status */
	const char *extensions; /* more members as JSON, without braces; or NULL */
};

struct gql_call {
	const struct gql_resolver *resolver;
	bool needs_version; /* that of RESOLVER, as another lacks an argument or member */
	struct cell_bytes request;

	/* The caller sets one of these. They are not copied, and must last as long as the
	 * run. */
	struct cell_bytes reply;
	struct gql_failure failure;
};

/* All of a run lives in ARENA. NULL without memory. */
struct gql_run *gql_run_new(const struct gql_request *request, struct cell_arena *arena);

/* Take the outcomes of the last level. Returns how many calls the next has; 0 at the end. */
size_t gql_run_next(struct gql_run *run, struct gql_call **ret_calls);

/* The last reason why a reply did not fit its list of parents, for the log. Or NULL. */
const char *gql_run_fault(const struct gql_run *run);

/* {"data":...,"errors":[...]}, with a NUL behind it. Call it once. Returns 0 or -ENOMEM. */
int gql_run_response(struct gql_run *run, struct cell_bytes *ret_json);
