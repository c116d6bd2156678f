#include "migrate_shared.h"

#include <string.h>

bool migration_is_of_shared_state(const struct migration *migration)
{
	return migration->after->told->shared && migration->after->keys[0].n == 0;
}

/* The check that says: there is to be none. */
#define LIFTED "true"

/* Whether M adds or lifts a check at COLUMN; "" is the struct. */
static bool has_other(const struct migration *m, const char *column)
{
	const struct table_table *after = m->after->told;

	for (size_t i = 0; i < after->n_checks; i++)
		if (strcmp(after->checks[i].text, LIFTED) == 0 &&
		    strcmp(after->checks[i].column, column) == 0)
			return true;
	for (size_t i = 0; i < m->n_steps; i++)
		if (m->steps[i].kind == MIGRATION_ADD_CHECK &&
		    strcmp(m->steps[i].member, column) == 0)
			return true;
	return false;
}

bool migration_overlooks_check(const struct migration *m, const struct migration_step *step)
{
	const struct table_check *check;
	int was, is;

	if (step->kind != MIGRATION_DROP_CHECK || !migration_is_of_shared_state(m))
		return false;
	check = &m->before->told->checks[step->before];
	if (strcmp(check->text, LIFTED) == 0)
		return false;
	was = schema_column_by_name(m->before, check->column);
	if (was < 0)
		return !has_other(m, "");
	is = schema_column_by_number(m->after, m->before->told->columns[was].number);
	return is >= 0 && !has_other(m, m->after->told->columns[is].name);
}
