/* A query inside a transaction: it sees the writes so far, and says what it has read. */
#pragma once

#include "source.h"

/* Of one table in one query. Past that, the whole table counts as read. */
#define JOINED_RANGES_MAX 256
#define JOINED_KEYS_MAX   4096

/* As query_run(), which it calls at once if the request has no `joined`. */
int joined_run(struct context *context, struct cell_call *call, const struct request *request,
	       struct source *const *sources);
