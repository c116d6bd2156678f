/* Which recorded call answers a new one. Pure. */
#pragma once

#include <cell/error.h>
#include <jansson.h>
#include <stdbool.h>

#define TAPE_VERSION 1

/* Zero it, and set CALLS: a list of entries, which may hold any JSON. */
struct tape {
	json_t *calls;
	json_t *taken; /* the entries of this run, by the index of the recorded one */
};

/*
 * Take the first unused entry with the cell, method and request of ENTRY, and a key that
 * fits. Or NULL, and WHY names the field that differs from the next unused call of that
 * method.
 */
const json_t *cell_test_tape_take(struct tape *tape, json_t *entry, struct cell_error *why);

/* Whether all entries were taken. If not, WHY names the first that is left. */
bool cell_test_tape_is_done(const struct tape *tape, struct cell_error *why);
