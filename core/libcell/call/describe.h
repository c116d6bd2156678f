/*
 * `cell-sandbox --describe` starts a program only to learn its schema. The program has no
 * node then: it provisions nothing, runs no start function, and does not serve.
 */
#pragma once

#include <cell/call.h>
#include <stdbool.h>
#include <stdlib.h>

/* The descriptor that gets the schema. */
#define DESCRIBE_VARIABLE "CELL_DESCRIBE_FD"

static inline bool describe_is_wanted(void)
{
	return getenv(DESCRIBE_VARIABLE) != NULL;
}

struct cell_provision;

/*
 * Both write there, and block. They return 0 or an error in CALL. The first writes an item of
 * Description in proto/ops_release.proto. The second ends with the reply of Ops.Schema.
 */
int describe_provision(struct cell_call *call, const struct cell_provision *provision);
int describe_write(struct cell_call *call);
