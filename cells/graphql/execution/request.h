/* A request that is ready to run. */
#pragma once

#include "execute.h"
#include "plan.h"

struct gql_request {
	const struct gql_schema *schema;
	struct gql_prepared *prepared;
	const struct gql_plan *plan;
	json_t *variables; /* with their defaults; NULL if the operation has none */
};
