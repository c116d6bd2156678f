/*
 * Stand-ins for what JavaScript writes, but yrs or jansson refuse. No client gets one. Pure.
 *
 * In JSON, a NUL and half a surrogate pair become U+FFFD, and an integer of over 64 bits gets
 * a fraction. In a key, the escape's digits follow. Broken JSON stays broken.
 */
#pragma once

#include "update.h"

#include <jansson.h>

/* A value keeps its NUL. The caller owns the result. NULL if JSON is broken, or without
 * memory. */
json_t *stand_in_parse(struct cell_bytes json);

/* Replace the values of UPDATE that yrs cannot read. False without memory. */
bool stand_in_update(struct update *update, struct cell_arena *arena);

/* In a key, the four hex digits of the replaced code unit follow it. */
#define STAND_IN_MARK "\uFFFD"

/* Whether the text at AT has that form by itself. Its U+FFFD must then be replaced, too. */
bool stand_in_looks_replaced(const char *at, const char *end);
