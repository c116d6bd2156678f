/* The checks of each macro that opens a handler to the web. */
#pragma once

#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <cell/kit.h>

static inline bool macro_guard_is_among(const struct macro_attribute *attributes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (macro_is_guard(attributes[i].ns, attributes[i].name))
			return true;
	return false;
}

/*
 * Whether a guard is on the declaration, at file scope, or on the handler's service. The
 * registration checks it again, with the whole schema.
 */
static inline bool macro_is_guarded(struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	const struct macro_type *state =
		request->declaration->n_parameters > 1 ? cell_macro_pointee(work, 1) : NULL;

	return macro_guard_is_among(request->attributes, request->n_attributes) ||
	       macro_guard_is_among(request->context, request->n_context) ||
	       (state && macro_guard_is_among(state->attributes, state->n_attributes));
}

/* Refuse MINE, which makes a NOUN, unless it is public or has a guard. */
static inline int macro_need_guard(struct cell_macro_work *work,
				   const struct macro_attribute *mine, const char *noun,
				   bool is_public)
{
	if (is_public || macro_is_guarded(work))
		return 0;
	(void)cell_macro_refuse(work, mine, NULL, "a %s needs `public = true`", noun);
	cell_macro_note(work, "with it, anybody who reaches the port may call the handler");
	cell_macro_note(work, "or give it a guard, such as auth::protected");
	return CELL_INVALID_ARGUMENT;
}

/* The schema tells callers the guards, but only validate::checked enforces them. */
static inline void macro_warn_unchecked(struct cell_macro_work *work,
					const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	if (cell_macro_has(work, "validate", "checked"))
		return;
	for (size_t i = 1; i < function->n_parameters; i++) {
		const struct macro_type *type =
			macro_fields(cell_macro_request(work), cell_macro_pointee(work, i));

		for (size_t k = 0;
		     type && !cell_macro_is_output(work, i) && k < type->n_members; k++) {
			const struct macro_member *member = &type->members[k];

			for (size_t a = 0; a < member->n_attributes; a++)
				if (strcmp(member->attributes[a].ns, "validate") == 0)
					return cell_macro_warn(
						work, mine,
						"nothing checks the guard of '%s'; add validate::checked",
						member->name);
		}
	}
}
