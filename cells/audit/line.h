/*
 * Entries and checkpoints as JSON: the lines of an export. Pure.
 *
 * A line is valid only if it equals what its bytes give here. So users' exports depend on
 * each key and value. Results are the caller's, or NULL without memory.
 */
#pragma once

#include "chain.h"

#include <jansson.h>
#include <trail.cell.h>

const char *outcome_name(enum trail_outcome outcome);

/* The entry NUMBER for people. */
json_t *entry_json(uint64_t number, const struct trail_entry *entry);

/* The same with all that verifies it. ARENA is for scratch. */
json_t *link_json(const struct audit_link *link, struct cell_arena *arena);
json_t *checkpoint_json(const struct audit_checkpoint *checkpoint, struct cell_arena *arena);

/* The results point into ARENA and VALUE. False if VALUE, which may be NULL, is no such
 * thing. */
bool link_parse(json_t *value, struct cell_arena *arena, struct audit_link *ret_link);
bool checkpoint_parse(json_t *value, struct cell_arena *arena,
		      struct audit_checkpoint *ret_checkpoint);
