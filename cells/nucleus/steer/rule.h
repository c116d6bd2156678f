/* The mark `near` of a method, as its cell's schema has it. Pure. */
#pragma once

#include "locator.cell.h"
#include "steering.cell.h"

#include <cell/internal/descriptor.h>

struct near_rule {
	struct locator_table table;    /* its name is NULL for near(caller) */
	struct steering_layout layout; /* only the path and the key */
	struct part message;           /* the type that has the key */
};

/*
 * Read the mark of METHOD from the schema SET into ARENA. Returns 0, -ENOMEM, CELL_NOT_FOUND
 * if there is no such mark, or CELL_INVALID_ARGUMENT if it is wrong.
 */
int near_rule_read(struct part set, const struct steering_method *method,
		   struct cell_arena *arena, struct near_rule *ret_rule,
		   struct cell_error *err);

/* The layout points into RULE and MAP. */
struct steering_layout near_rule_layout(const struct near_rule *rule,
					const struct locator_map *map);
