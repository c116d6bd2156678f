/* The namespace audit::. Pure. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit audit_kit;

/* arguments.c: put the statements that add the function's parameters to `cell_run`. */
int arguments_put(struct cell_macro_work *work, struct cell_piece *piece);

/* "KIND:ID" as "STORE/KIND:ID"; any other SUBJECT as it is. NULL without memory. */
const char *subject_qualify(struct cell_macro_work *work, const char *subject);
/* The code that takes the subject from an output, once `cell_err` has the function's result.
 */
int output_subjects_put(struct cell_macro_work *work, struct cell_piece *piece);
