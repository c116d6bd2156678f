/* The errors of GraphQL that the door writes by itself. Pure. */
#pragma once

#include <cell/arena.h>

/* The client sees all of it. */
struct refusal {
	int status;             /* 0 if nothing failed; its name becomes extensions.code */
	const char *message;    /* NULL for the name of the status */
	const char *extensions; /* more members as JSON, without braces; or NULL */
};

/* A JSON list with REFUSAL as its only error. NULL without memory. */
const char *refusal_json(struct refusal refusal, struct cell_arena *arena);
