/*
 * The clients' values as JSON. yrs rounds and drops some, so it gets a placeholder for each,
 * and the JSON that it writes then gets the values. Pure.
 *
 * What JSON cannot say becomes an object with the one key "$yjs".
 */
#pragma once

#include "update.h"

#include <jansson.h>

#define EXACT_PREFIX_SIZE 37

struct exact {
	char prefix[EXACT_PREFIX_SIZE]; /* of each placeholder: random, so no text has it */
	json_t *values;                 /* an empty array at first; the caller owns it */
};

/* Put placeholders, which are in ARENA, into UPDATE. False without memory. */
bool exact_take(struct exact *exact, struct update *update, struct cell_arena *arena);

/* A copy of JSON with the values, and with sorted keys elsewhere. NULL without memory. */
json_t *exact_fill(const struct exact *exact, json_t *json, struct cell_arena *arena);
