/* For macros whose arguments name the roles that a source declares. */
#pragma once

#include <auth_marks.cell.h>
#include <cell/cell.h>
#include <cell/internal/guess.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <cell/macro.h>

/* Add the roles among the N attributes of LIST to GUARD. */
static inline int macro_roles_add(struct cell_macro_work *work,
				  const struct macro_attribute *list, size_t n,
				  struct auth_guard *guard)
{
	struct cell_call *call = cell_macro_call(work);
	int r = 0;

	for (const struct macro_attribute *it = list; r == 0 && it < list + n; it++) {
		const struct macro_value *may = cell_macro_argument(work, it, "may");
		const struct macro_value *item = NULL;
		struct auth_role role = { 0 };

		if (strcmp(it->ns, MACRO_GUARDS) != 0 || strcmp(it->name, "role") != 0 ||
		    !it->n_values)
			continue;
		/* Only its own provider knows that the name may come first. */
		role.name = cell_macro_text(work, it, "name", it->values->text);
		while (r == 0 && may && (item = cell_macro_next(it, may, item)))
			r = cell_append(call, role.n_may, role.may, item->text);
		r = r ?: cell_append(call, guard->n_roles, guard->roles, role);
	}
	return r;
}

static inline bool macro_has_role(const struct auth_guard *guard, const char *name)
{
	for (size_t i = 0; i < guard->n_roles; i++)
		if (strcmp(guard->roles[i].name, name) == 0)
			return true;
	return false;
}

/* VALUE must name a declared role. Unless ONLY_ROLES, a permission will do. */
static inline int macro_grant_check(struct cell_macro_work *work,
				    const struct macro_attribute *mine,
				    const struct macro_value *value,
				    const struct auth_guard *guard, bool only_roles)
{
	struct guess guess = { .word = value->text };
	const char *what = only_roles ? "role" : "role or permission";

	/* Sources from before the guards have the feature off, and declare nothing. */
	if (macro_has_role(guard, value->text) || (guard->off && !guard->n_roles))
		return 0;
	for (size_t i = 0; i < guard->n_roles; i++) {
		const struct auth_role *role = &guard->roles[i];

		if (strings_have(role->may, role->n_may, value->text))
			return only_roles
				       ? cell_macro_refuse(work, mine, value,
							   "'%s' is a permission; leave out "
							   "`role =`",
							   value->text)
				       : 0;
		guess_try(&guess, role->name);
		for (size_t k = 0; !only_roles && k < role->n_may; k++)
			guess_try(&guess, role->may[k]);
	}
	if (guess.best)
		return cell_macro_refuse(work, mine, value,
					 "no %s '%s' is declared (did you mean '%s'?)", what,
					 value->text, guess.best);
	(void)cell_macro_refuse(work, mine, value, "no %s '%.80s' is declared", what,
				value->text);
	cell_macro_note(work,
			"declare it in this file or a header: [[auth::role(\"%.80s\")]];",
			value->text);
	return CELL_INVALID_ARGUMENT;
}
