/* What libcell, the databases and the commands share about the tables of cell/own.h. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/internal/fnv.h>
#include <string.h>

/* PostgreSQL cuts longer names. */
#define OWN_SCHEMA_MAX 63

/*
 * The schema for the own tables of STORE, in an engine with schemas: all programs use the
 * same names for them. In ARENA; NULL without memory.
 */
static inline const char *own_schema(struct cell_arena *arena, const char *store)
{
	char *name = cell_arena_printf(arena, "cell_%s", store);

	if (name && strlen(name) > OWN_SCHEMA_MAX)
		name = cell_arena_printf(arena, "%.47s%016llx", name,
					 (unsigned long long)fnv64(FNV64_BASIS, store,
								   strlen(store)));
	for (char *at = name; at && *at; at++)
		*at = *at == '-' || *at == '.' ? '_' : *at;
	return name;
}
