/*
 * The private loopback of a cell: who gets one, and the names of its addresses. Pure.
 */
#pragma once

#include "../../runtime/machine/sandbox_mode.h"

#include <cell/arena.h>

struct cell_manifest;

/* The IPv4 address of the line I of [uses], in host order. */
uint32_t loopback_use_address(size_t i);

/* Whether the launcher must listen for a line of [uses] that has `tcp:`. */
bool loopback_has_uses(const struct cell_manifest *manifest);

/* Refuse a cell that needs a network namespace, if MODE has none. Returns 0 or a status. */
int loopback_check(const struct cell_manifest *manifest, enum sandbox_mode mode,
		   struct cell_error *err);

/*
 * The variables that tell cell-host of `port` and `tcp:`, as NAME=VALUE, and then NULL.
 * IS_PRIVATE: the cell has its own network namespace. NULL: no memory.
 */
const char *const *loopback_variables(const struct cell_manifest *manifest, bool is_private,
				      struct cell_arena *arena);

/* The text of /etc/hosts. Each cell behind `tcp:` has an address there. NULL: no memory. */
const char *loopback_hosts(const struct cell_manifest *manifest, struct cell_arena *arena);
