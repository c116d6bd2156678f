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
 * All write there, and block. They return 0 or an error in CALL. The first two write fields
 * of Description in proto/ops_release.proto. The last ends with the reply of Ops.Schema.
 */
int describe_own_place(struct cell_call *call, uint32_t place, const char *engine);
int describe_provision(struct cell_call *call, const struct cell_provision *provision);
int describe_write(struct cell_call *call);
