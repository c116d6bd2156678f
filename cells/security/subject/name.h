/* The names of subjects, and their ids in rows. Pure. Results live in the arena. */
#pragma once

#include "ops_subject.cell.h"

#include <cell/internal/table/value.h>

/* Split "STORE/KIND:ID". Unless STORE is "", TEXT may leave it out. CELL_INVALID_ARGUMENT. */
int subject_parse(struct cell_arena *arena, const char *text, const char *store,
		  struct ops_subject *ret_subject, struct cell_error *err);

/* Whether the subject NAME is of KIND, which is "STORE/KIND". */
bool subject_is_of(const char *name, const char *kind);

/* For qsort() and bsearch() of subjects. */
int subject_compare(const void *one, const void *other);

/* ID as a value of COLUMN. CELL_INVALID_ARGUMENT if no row can have it, or -ENOMEM. */
int id_parse(struct cell_arena *arena, const char *id, const struct table_column *column,
	     struct value *ret_value);
