/* For the macros of other cells that stand at a table. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/macro.h>
#include <string.h>

/* MINE must hear of each change. Refuse it if the table is external; else return 0. */
static inline int external_refuse_watcher(struct cell_macro_work *work,
					  const struct macro_attribute *mine)
{
	const struct macro_attribute *table = table_engine_attribute(work, "table");

	for (size_t i = 0; table && i < table->n_values; i++) {
		if (strcmp(table->values[i].name, "external") != 0 ||
		    !table->values[i].integer)
			continue;
		return cell_macro_refuse(
			work, mine, NULL,
			"'%s' is external, so it has no triggers that tell of "
			"its owner's writes",
			cell_macro_declaration(work)->name);
	}
	return 0;
}
