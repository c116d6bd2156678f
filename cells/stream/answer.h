/*
 * Answers the query "topic NAME" of other providers, with a Topic that has the fields.
 *
 * A new topic exists only after the compiler has succeeded. But all declarations of a file
 * are planned before any is expanded, also those in the lock that it wants. So a query finds
 * it among the last plans.
 */
#pragma once

#include "stream.h"

/* A plan has DECLARED, the encoded Topic of that NAME. 0 or -ENOMEM. */
int answer_remember(const char *name, struct cell_bytes declared);
/* The `query` of the provider. */
int answer_query(struct cell_call *call, void *self, const struct macro_query *query,
		 struct macro_query_result *ret_result);
