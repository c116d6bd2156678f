/* Which rule a refused commit has broken: a Violation, on its way into the error's details.
 */
#pragma once

#include "draft.h"

/* The commit breaks a rule on the N COLUMNS of TABLE. It is noted as far as memory allows. */
void violation_note(struct draft *draft, enum table_violation_kind kind,
		    const struct catalog_table *table, const uint16_t *columns, size_t n);

/* The same for TABLE's unique INDEX; 0 is its key. */
void violation_note_index(struct draft *draft, const struct catalog_table *table,
			  size_t index);
