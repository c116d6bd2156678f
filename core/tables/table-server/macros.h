/* One function for each macro, and what they share. */
#pragma once

#include "emit.h"
#include "read.h"

#include <cell/internal/macrocheck.h>

int macro_table_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_table_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_persist_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_persist_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_entries_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_crud_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_crud_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_atomic_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_atomic_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_idempotent_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_idempotent_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_migration_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_migration_expand(struct cell_macro_work *work, const struct macro_attribute *mine);

/* Whether TYPE is uint64_t *. */
bool macro_points_to_uint64(const struct cell_macro_work *work, uint32_t type);

/* For what needs a table around it: refuses if the struct has neither table nor persist. */
int macro_part_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
/* The same, but a state is refused too. */
int macro_table_part_plan(struct cell_macro_work *work, const struct macro_attribute *mine);

/* That the database's cell is called, and that the live table is looked at. */
int macro_plan_uses(const struct read *read);
/* Number, declare and describe READ: its descriptor is the piece that stands once. */
int macro_describe(struct read *read, struct text *once);
/* The attribute cell::NAME on the definition of the declared struct; NULL if it is not there.
 */
const struct macro_attribute *macro_cell_attribute(const struct cell_macro_work *work,
						   const char *name);
/* The value of its argument ARGUMENT, or its first without a name; NULL if there is none. */
const char *macro_cell_argument(const struct macro_attribute *at, const char *argument);
/* "bank-office" as part of an identifier. */
const char *macro_word(struct cell_macro_work *work, const char *name);

/* The provider's attribute that makes this declaration a table, by either name; or NULL. */
const struct macro_attribute *macro_table_attribute(const struct cell_macro_work *work);
