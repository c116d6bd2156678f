/* For a macro on the struct of a table. Pure. */
#pragma once

#include <cell/internal/table/engine.h>
#include <cell/macro.h>
#include <string.h>

/* The prefix of the table's functions. Facts come only after the plan, which needs it. */
static inline const char *table_noun(const struct cell_macro_work *work)
{
	const struct macro_declaration *declaration = cell_macro_declaration(work);
	const struct macro_type *type = cell_macro_plain_type(work, declaration->type);
	const struct macro_attribute *table =
		table_engine_find(work, type->attributes, type->n_attributes, "table");

	for (size_t i = 0; table && i < table->n_values; i++)
		if (strcmp(table->values[i].name, "prefix") == 0)
			return table->values[i].text;
	return declaration->name;
}
