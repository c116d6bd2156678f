/* A schema registry with Confluent's REST API, and the schemas that it has given us. */
#pragma once

#include "codec.h"

#include <cell/call.h>

struct registry {
	const char *url, *user, *password_secret; /* the last two may be NULL */
};

/* The codec lasts until the caller's next wait, or its next question to the registry. */
struct registered {
	uint32_t id;
	const struct codec *codec;
};

/*
 * Both may wait. They return 0, CELL_INVALID_ARGUMENT if there is no such schema or it is of
 * no use, or another error if a later try may work.
 */
int registry_find(struct cell_call *call, const struct registry *registry, uint32_t id,
		  struct registered *ret);
/* Register SCHEMA for the values of TOPIC. With NULL, take their latest schema. */
int registry_choose(struct cell_call *call, const struct registry *registry,
		    const char *topic, const json_t *schema, struct registered *ret);

/* JSON as one line, in ARENA. NULL without memory. */
const char *json_line(const json_t *json, struct cell_arena *arena);
