/* What the cell serves. SELF is a struct indexes. */
#pragma once

#include <cell/macro.h>
#include <search.cell.h>

extern const struct search_handlers search_handlers;
extern const struct cell_macro_provider search_provider;

/* For health_on_ask(). */
void health_update(struct cell_call *call, void *self);

/* For cell_macro_provider. */
int index_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		    bool only_check);
