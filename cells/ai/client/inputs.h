/* Makes edge values and random values from a description; see ../describe.h. */
#pragma once

#include <cell/call.h>
#include <jansson.h>

#define INPUTS_TEXT_SIZE 200

/*
 * The arguments of ROUND, as one struct. The same round has the same values, and the first
 * rounds have small ones. TEXT gets them for people. Aborts without memory.
 * DESCRIPTION may also have a list of integers, `literals`.
 *
 * Each object is a block of its own, so that the sanitizer sees its bounds. None is ever
 * freed, because the function may keep it or free it.
 */
void *cell_ai_inputs(const json_t *description, unsigned round, struct cell_call *call,
		     char text[static INPUTS_TEXT_SIZE]);
