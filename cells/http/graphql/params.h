/*
 * Reads the parameters of a GraphQL request, from JSON or from the query of a URL. Pure.
 *
 * Each function returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT with a text for the client.
 */
#pragma once

#include "graphql.cell.h"

#include <cell/internal/http/exchange.h>
#include <jansson.h>

struct params {
	const char *query;
	size_t query_len;
	const char *operation_name; /* or NULL */
	json_t *variables;          /* an object, or NULL */
};

/* These two make an object, which is the caller's. The error calls TEXT by its NAME. */
int params_parse_json(json_t **ret_object, struct cell_bytes text, const char *name,
		      struct cell_error *err);
int params_parse_url(json_t **ret_object, const char *query, struct cell_arena *arena,
		     struct cell_error *err);

/*
 * *RET_PARAMS points into OBJECT, which may be NULL. CELL_UNIMPLEMENTED: it has only the hash
 * of a persisted query.
 */
int params_read(struct params *ret_params, const json_t *object, struct cell_error *err);

/* A request with a copy of PARAMS, in ARENA. Its other members are zero. */
int params_encode(struct graphql_request *ret_request, const struct params *params,
		  struct cell_arena *arena);

/*
 * Give HEAD the credential in the PAYLOAD of connection_init, as a header in ARENA. No other
 * header can be set this way, because a handler may trust those that a proxy sets.
 */
int params_add_credential(struct exchange *head, json_t *payload, struct cell_arena *arena,
			  struct cell_error *err);
