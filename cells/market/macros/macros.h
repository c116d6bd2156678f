/* The attributes market::. See market-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit market_kit;

/* Each refuses MINE if another mesh would see personal data, at any depth. */

/* In the messages of the declared function. */
int personal_check_function(struct cell_macro_work *work, const struct macro_attribute *mine);
/* In the requests of a cell's SCHEMA: those that it offers, or all if it offers none. */
int personal_check_schema(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct cell_bytes schema);

/* The attribute cell::message of the function's parameter I; or NULL. */
static inline const struct macro_attribute *parameter_message(struct cell_macro_work *work,
							      size_t i)
{
	const struct macro_type *type = cell_macro_pointee(work, i);

	if (!type)
		return NULL;
	return cell_macro_find(type->attributes, type->n_attributes, "cell", "message");
}
