/* Guards on the members of a struct: whether they make sense, and their marks. Pure. */
#pragma once

#include <cell/macro.h>

/* How deep guards may be in nested structs. */
#define RULES_DEPTH_MAX 16

bool rules_is_guard(const struct macro_attribute *attribute);

/* Whether any member of TYPE (a struct) has a guard of its own. */
bool rules_are_on(struct cell_macro_work *work, const struct macro_type *type);

/* The same, or a member of a struct in it has. */
bool rules_are_below(struct cell_macro_work *work, const struct macro_type *type);

/* Whether some member of TYPE must be an e-mail address. */
bool rules_want_email(struct cell_macro_work *work, const struct macro_type *type);

/*
 * Whether MINE, which stands on a member of TYPE, can be checked there: the member's type,
 * the bounds. 0, or CELL_INVALID_ARGUMENT after saying why not.
 */
int rules_check(struct cell_macro_work *work, const struct macro_type *type,
		const struct macro_attribute *mine);

/* Put the rule of MINE into the schema, if TYPE is a message. As cell_macro_mark(). */
int rules_mark(struct cell_macro_work *work, const struct macro_type *type,
	       const struct macro_attribute *mine);
