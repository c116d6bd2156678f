/* The lock has "member KIND.NAME = FORM" for each stored member. Another would read as empty.
 */
#include "macros.h"

#include <string.h>

static bool line_is_in(const struct macro_kept *line, const struct macro_kept_of *lines)
{
	for (size_t i = 0; i < lines->n_kept; i++)
		if (strcmp(lines->kept[i].key, line->key) == 0 &&
		    strcmp(lines->kept[i].value, line->value) == 0)
			return true;
	return false;
}

/* The first of LINES that OTHERS lack, or NULL. */
static const struct macro_kept *line_only_in(const struct macro_kept_of *lines,
					     const struct macro_kept_of *others)
{
	for (size_t i = 0; i < lines->n_kept; i++)
		if (!line_is_in(&lines->kept[i], others))
			return &lines->kept[i];
	return NULL;
}

int lock_update(struct cell_macro_work *work, const struct macro_attribute *mine,
		const struct macro_kept_of *stored)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	int err = 0;

	for (size_t i = 0; i < request->n_kept; i++) {
		const struct macro_kept *old = line_only_in(&request->kept[i], stored);
		const struct macro_kept *new = line_only_in(stored, &request->kept[i]);

		if (!old || !new)
			continue;
		err = cell_macro_refuse(work, mine, NULL,
					"%s (%s) would not have the content of %s (%s)",
					new->key, new->value, old->key, old->value);
		cell_macro_note(work,
				"if that is meant, delete the line with '%s' from "
				".cell/collab.schema.lock",
				old->key);
	}
	for (size_t i = 0; !err && i < stored->n_kept; i++)
		err = cell_macro_keep(work, stored->kept[i].key, stored->kept[i].value);
	return err;
}
