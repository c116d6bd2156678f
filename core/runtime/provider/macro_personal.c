#include <cell/internal/personal_marks.h>

#include "macro_work.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/kit.h>
#include <string.h>

#define NAMESPACE  "security"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

/* The answer takes a list of all cells, so WORK keeps it. */
static bool is_taken(struct cell_macro_work *work)
{
	if (!work->has_asked_security)
		work->is_security_taken = macro_namespace_is_taken(work->call, NAMESPACE);
	work->has_asked_security = true;
	return work->is_security_taken;
}

static const struct macro_attribute *find(const struct cell_macro_work *work,
					  const struct macro_attribute *attributes, size_t n,
					  const char *name)
{
	const struct macro_attribute *found = cell_macro_find(attributes, n, NAMESPACE, name);

	if (found && is_taken((struct cell_macro_work *)work))
		return NULL;
	return found;
}

/* The argument NAME of any provider's attribute; "" finds the first one without a name. */
static const struct macro_value *argument(const struct macro_attribute *at, const char *name)
{
	for (size_t i = 0; at && i < at->n_values; i++)
		if (!at->values[i].parent && strcmp(at->values[i].name, name) == 0)
			return &at->values[i];
	return NULL;
}

static const char *first_text(const struct macro_attribute *at, const char *name)
{
	const struct macro_value *value = argument(at, name) ?: argument(at, "");

	return value ? value->text : NULL;
}

const struct macro_attribute *macro_pii(const struct cell_macro_work *work,
					const struct macro_member *member)
{
	return find(work, member->attributes, member->n_attributes, "pii");
}

bool macro_pii_is_audited(const struct macro_attribute *pii)
{
	const struct macro_value *audited = argument(pii, "audited");

	return audited && audited->integer;
}

/* The table that the member NAME refers to; or NULL. */
static const char *referenced(struct cell_macro_work *work, const struct macro_type *type,
			      const char *name)
{
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_attribute *all = type->members[i].attributes;
		const size_t n = type->members[i].n_attributes;
		const char *target;

		if (strcmp(type->members[i].name, name) != 0)
			continue;
		target = first_text(table_engine_find(work, all, n, "ref"), "table");
		if (!target)
			target = first_text(table_engine_find(work, all, n, "foreign_key"),
					    "ref");
		if (target)
			return cell_macro_printf(work, "%.*s", (int)strcspn(target, "."),
						 target);
	}
	return NULL;
}

bool macro_subject(struct cell_macro_work *work, const struct macro_type *type,
		   struct macro_subject *ret_subject)
{
	struct macro_subject it = { .at = find(work, type->attributes, type->n_attributes,
					       "subject") };
	const struct macro_attribute *table;
	const struct macro_value *of, *shared;

	if (!it.at)
		return false;
	table = table_engine_find(work, type->attributes, type->n_attributes, "table");
	of = argument(it.at, "of");
	it.member = first_text(it.at, "member") ?: "";
	it.of = of ? of->text : referenced(work, type, it.member);
	if (!it.of && table) {
		it.of = first_text(table, "name") ?: type->tag;
		it.is_kind = true;
	}
	shared = argument(table, "shared");
	if (it.of && shared && *shared->text && !strchr(it.of, '/'))
		it.of = cell_macro_printf(work, "%s/%s", shared->text, it.of);
	*ret_subject = it;
	return true;
}

int macro_need_kind(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char *name, const char *kind)
{
	const char *table = kind;
	size_t len = strspn(table, NAME_BYTES);

	if (len && table[len] == '/') {
		table += len + 1;
		len = strspn(table, NAME_BYTES);
	}
	if (len && !table[len])
		return 0;
	return cell_macro_refuse(
		work, mine, cell_macro_argument(work, mine, name),
		"'%s' names no table; write \"customer\" or \"shop/customer\"", kind);
}

/* The structs on the way down, which end the search in a type that contains itself. */
struct path {
	const struct macro_type *type;
	const struct path *outer;
};

static const struct macro_member *search(const struct cell_macro_work *work,
					 const struct macro_type *type,
					 const struct path *outer, bool stops_at_subject)
{
	while (type && type->element)
		type = cell_macro_type(work, type->element);
	if (!type)
		return NULL;
	for (const struct path *at = outer; at; at = at->outer)
		if (at->type == type)
			return NULL;
	if (stops_at_subject && find(work, type->attributes, type->n_attributes, "subject"))
		return NULL;
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *found = &type->members[i];

		if (!macro_pii(work, found))
			found = search(work, cell_macro_type(work, found->type),
				       &(struct path){ .type = type, .outer = outer },
				       stops_at_subject);
		if (found)
			return found;
	}
	return NULL;
}

/* Most sources have no personal data, and need no walk through their nested types. */
static bool has_any_pii(const struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_types; i++)
		for (size_t k = 0; k < request->types[i].n_members; k++)
			if (macro_pii(work, &request->types[i].members[k]))
				return true;
	return false;
}

const struct macro_member *macro_find_pii(const struct cell_macro_work *work,
					  const struct macro_type *type)
{
	return has_any_pii(work) ? search(work, type, NULL, false) : NULL;
}

int macro_need_subject(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct macro_type *type)
{
	const struct macro_member *member =
		has_any_pii(work) ? search(work, type, NULL, true) : NULL;

	if (!member)
		return 0;
	(void)cell_macro_refuse(
		work, mine, NULL,
		"'%s' is personal and would be stored, but struct %s names no subject",
		member->name, type->tag);
	cell_macro_note(
		work,
		"say whose data it is: put security::subject(MEMBER, of = \"customer\") on the struct");
	return CELL_INVALID_ARGUMENT;
}

int macro_need_reply_subject(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		if (cell_macro_is_output(work, i) &&
		    macro_need_subject(work, mine, cell_macro_pointee(work, i)) < 0)
			return CELL_INVALID_ARGUMENT;
	return 0;
}
