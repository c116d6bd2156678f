#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/macro_oneof.h>
#include <string.h>

/*
 * What the source says of members that are gone. A struct may be a table too. So `renamed`
 * and `dropped` count in any namespace: the source need not say a thing twice.
 */

static const struct macro_type *own_type(struct cell_macro_work *work)
{
	return cell_macro_type(work, cell_macro_declaration(work)->type);
}

/* Whether the member PAIR is the has_x or n_x of the member NAME. */
static bool is_pair_of(const char *pair, const char *name)
{
	return (strncmp(pair, "has_", 4) == 0 && strcmp(pair + 4, name) == 0) ||
	       (strncmp(pair, "n_", 2) == 0 && strcmp(pair + 2, name) == 0);
}

const struct macro_attribute *member_renamed(struct cell_macro_work *work, const char *name)
{
	const struct macro_type *type =
		macro_fields(cell_macro_request(work), own_type(work));

	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		if (strcmp(member->name, name) != 0 &&
		    !(i + 1 < type->n_members && strcmp(member[1].name, name) == 0 &&
		      is_pair_of(member->name, name)))
			continue;
		for (size_t k = 0; k < member->n_attributes; k++)
			if (strcmp(member->attributes[k].name, "renamed") == 0 &&
			    member->attributes[k].n_values == 1)
				return &member->attributes[k];
	}
	return NULL;
}

bool member_is_dropped(struct cell_macro_work *work, const char *name)
{
	const struct macro_type *type = own_type(work);

	for (size_t i = 0; i < type->n_attributes; i++) {
		const struct macro_attribute *at = &type->attributes[i];

		for (size_t k = 0; strcmp(at->name, "dropped") == 0 && k < at->n_values; k++)
			if (strcmp(at->values[k].text, name) == 0)
				return true;
	}
	return false;
}

const char *gone_namespace(struct cell_macro_work *work)
{
	const struct macro_type *type = own_type(work);

	for (size_t i = 0; i < type->n_attributes; i++)
		if (strcmp(type->attributes[i].name, "table") == 0)
			return type->attributes[i].ns;
	return "cell";
}

bool message_has(const struct gen_message *m, const char *name)
{
	for (size_t i = 0; i < m->n_fields; i++)
		if (strcmp(m->fields[i].name, name) == 0)
			return true;
	return false;
}

static int check_renamed(struct cell_macro_work *work, const struct gen_message *m, size_t i)
{
	const struct macro_attribute *at = member_renamed(work, m->fields[i].name);
	const char *from = at ? at->values[0].text : NULL;

	if (!at || strcmp(at->ns, "cell") != 0)
		return 0;
	if (message_has(m, from))
		return cell_macro_refuse(work, at, at->values, "'%s' is still a member",
					 from);
	if (member_is_dropped(work, from))
		return cell_macro_refuse(work, at, at->values, "'%s' is dropped, too", from);
	return 0;
}

static int check_dropped(struct cell_macro_work *work, const struct gen_message *m,
			 const struct macro_attribute *at)
{
	static const char usage[] =
		"it takes names of members that are gone: dropped(\"nick\")";

	if (!at->n_values)
		return cell_macro_refuse(work, at, NULL, "%s", usage);
	for (const struct macro_value *v = at->values; v < at->values + at->n_values; v++) {
		if (*v->name || v->kind != MACRO_VALUE_KIND_STRING)
			return cell_macro_refuse(work, at, v, "%s", usage);
		if (message_has(m, v->text))
			return cell_macro_refuse(work, at, v, "'%s' is still a member",
						 v->text);
	}
	return 0;
}

int message_check_gone(struct cell_macro_work *work, const struct gen_message *m)
{
	const struct macro_type *type = own_type(work);
	int r = 0;

	for (size_t i = 0; r == 0 && i < m->n_fields; i++)
		r = check_renamed(work, m, i);
	for (size_t i = 0; r == 0 && i < type->n_attributes; i++)
		if (strcmp(type->attributes[i].ns, "cell") == 0 &&
		    strcmp(type->attributes[i].name, "dropped") == 0)
			r = check_dropped(work, m, &type->attributes[i]);
	return r;
}
