/*
 * Reflection shows the methods that were added, and the types that they use. A cell's
 * other methods and types stay hidden, even in the same file. Pure.
 */
#pragma once

#include "grpc_reflection.cell.h"

struct schema_method;

/* It starts with only its arena set. It points into the methods' schemas. */
struct reflection {
	struct cell_arena *arena;
	struct shown_file **files;
	size_t n_files;
	struct shown_symbol *symbols;
	size_t n_symbols, n_walked;
	bool failed; /* no memory */
};

/* If two cells have a type of one name, the first counts. */
void reflection_add(struct reflection *reflection, const struct schema_method *method);

/* The encoded answer to REQUEST, in ARENA. `at` is NULL without memory. */
struct cell_bytes reflection_answer(const struct reflection *reflection,
				    const struct reflection_request *request,
				    struct cell_arena *arena);
