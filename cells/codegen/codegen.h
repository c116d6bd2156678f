/* The state of the cell codegen, and its handlers. */
#pragma once

#include <cell/internal/condition.h>

struct cell_macro_provider;
struct codegen_handlers;

struct codegen {
	unsigned n_calls; /* running or waiting */
	unsigned n_workers;
	struct condition worker_ended;
};

/* They take a struct codegen as `self`. */
extern const struct codegen_handlers codegen_handlers;

extern const struct cell_macro_provider codegen_provider;
