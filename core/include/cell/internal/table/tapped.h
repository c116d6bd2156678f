/* Which calls of a database may show their rows to `cell spy`. Pure. */
#pragma once

#include <cell/codec.h>
#include <table.cell.h>

/* Whether a column is secret or encrypted. */
bool table_has_secret(const struct table_table *table);

/* Whether the table REF is known to have no secret. It must not wait. */
typedef bool table_is_plain_fn(void *self, const struct table_table_ref *ref);

/* For cell_guard_taps(): whether REQUEST names tables, and FN is true for each of them. */
bool table_request_is_plain(const struct cell_method *method, struct cell_bytes request,
			    table_is_plain_fn *fn, void *self);
