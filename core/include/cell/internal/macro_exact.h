/* Tells a macro whether a type is cell_decimal or cell_date. */
#pragma once

#include <cell/macro.h>
#include <string.h>

static inline bool macro_type_is_decimal(const struct macro_type *plain)
{
	return plain && plain->kind == MACRO_TYPE_KIND_STRUCT &&
	       strcmp(plain->tag, "cell__decimal") == 0;
}

static inline bool macro_is_decimal(const struct cell_macro_work *work, uint32_t index)
{
	return macro_type_is_decimal(cell_macro_plain_type(work, index));
}

static inline bool macro_is_date(const struct cell_macro_work *work, uint32_t index)
{
	const struct macro_type *plain = cell_macro_plain_type(work, index);

	for (const struct macro_type *type = cell_macro_type(work, index);
	     plain && type != plain; type = cell_macro_type(work, type->element))
		if (strcmp(type->tag, "cell__date") == 0)
			return true;
	return false;
}

/* "cell_decimal", "cell_date", or NULL for any other type. */
static inline const char *macro_exact_name(const struct cell_macro_work *work, uint32_t index)
{
	if (macro_is_decimal(work, index))
		return "cell_decimal";
	return macro_is_date(work, index) ? "cell_date" : NULL;
}
