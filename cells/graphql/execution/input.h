/* From a client's variables and arguments to the requests of resolvers. Pure. */
#pragma once

#include "plan.h"

/*
 * Check the GIVEN variables, and add the defaults. The caller owns *ret_variables, which is
 * NULL if OPERATION has none. Returns as gql_request_new().
 */
int gql_variables_coerce(const struct gql_operation *operation, const json_t *given,
			 json_t **ret_variables, struct gql_errors *errors);

/*
 * Add the arguments of the resolver NODE to E's message, and take their size from
 * *BUDGET_BYTES. Returns 0; -EMSGSIZE past that budget; -ENOMEM; or a status, with a text for
 * the client.
 */
int gql_arguments_put(struct json_encoder *e, const struct gql_node *node,
		      const json_t *variables, size_t *budget_bytes);

/* The argument NAME of NODE, as a new value. It is null if it is absent. NULL without memory.
 */
json_t *gql_argument_get(const struct gql_node *node, const char *name,
			 const json_t *variables);
