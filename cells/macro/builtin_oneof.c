/* cell::oneof generates nothing. It checks the form on which the other macros rely. */
#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/macro_oneof.h>
#include <strings.h>

static int form_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const struct macro_type *type)
{
	const struct macro_type *alternatives =
		macro_alternatives(cell_macro_request(work), type);

	if (alternatives && alternatives->n_members &&
	    cell_macro_plain_type(work, type->members[0].type)->kind == MACRO_TYPE_KIND_ENUM)
		return 0;
	(void)cell_macro_refuse(work, mine, NULL,
				"a tagged union has an enum, then a union without a name, "
				"and no other member");
	cell_macro_note(work, "write: enum { PAY_NONE, PAY_IBAN } kind; "
			      "union { const char *iban; };");
	return CELL_INVALID_ARGUMENT;
}

/* The tag and the union are no fields, so a mark on them would have no effect. */
static int marks_check(struct cell_macro_work *work, const struct macro_member *member)
{
	for (size_t i = 0; i < member->n_attributes; i++) {
		const struct macro_attribute *it = &member->attributes[i];

		if (!*member->name || strcmp(it->ns, "validate") != 0)
			return cell_macro_refuse_member(
				work, member->name,
				"%s::%s belongs on an alternative, not on the tag or the union",
				it->ns, it->name);
	}
	return 0;
}

/* PAY_GIFT_CARD names gift_card. */
static bool names_member(const char *enumerator, const char *member)
{
	const size_t len = strlen(enumerator), member_len = strlen(member);

	if (len > member_len && enumerator[len - member_len - 1] == '_')
		enumerator += len - member_len;
	return strcasecmp(enumerator, member) == 0;
}

static int tag_check(struct cell_macro_work *work, const struct macro_member *member,
		     const struct macro_type *alternatives)
{
	const struct macro_type *tag = cell_macro_plain_type(work, member->type);

	if (tag->size != sizeof(int32_t) || member->bits)
		return cell_macro_refuse_member(work, member->name,
						"'%s' must be an enum of four bytes",
						member->name);
	if (tag->n_enumerators != alternatives->n_members + 1)
		return cell_macro_refuse_member(
			work, member->name,
			"'%s' needs %zu enumerators: the first for none, and one for each alternative",
			member->name, alternatives->n_members + 1);
	for (size_t i = 0; i < tag->n_enumerators; i++) {
		const struct macro_enumerator *it = &tag->enumerators[i];

		if (it->value != (int64_t)i)
			return cell_macro_refuse_member(
				work, member->name, "%s must be %zu; leave out the values",
				it->name, i);
		if (i && !names_member(it->name, alternatives->members[i - 1].name))
			return cell_macro_refuse_member(
				work, member->name,
				"%s stands for '%s', so it must end with that name; "
				"give the enum the order of the union",
				it->name, alternatives->members[i - 1].name);
	}
	return 0;
}

static int alternatives_check(struct cell_macro_work *work,
			      const struct macro_type *alternatives)
{
	for (size_t i = 0; i < alternatives->n_members;) {
		struct cell_macro_member it;
		int r = cell_macro_member(work, alternatives, &i, &it);

		if (r < 0)
			return r;
		if (it.kind == CELL_MEMBER_POINTER)
			return cell_macro_refuse_member(
				work, it.at->name,
				"the alternative '%s' cannot be a pointer; hold the struct itself",
				it.at->name);
		if (it.has || it.count || it.is_repeated)
			return cell_macro_refuse_member(
				work, it.at->name,
				"the alternative '%s' must be one value; put it into a struct",
				it.at->name);
	}
	return 0;
}

int builtin_oneof_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	const struct macro_type *alternatives =
		macro_alternatives(cell_macro_request(work), type);
	int r = form_check(work, mine, type);

	for (size_t i = 0; r == 0 && i < type->n_members; i++)
		r = marks_check(work, &type->members[i]);
	if (r < 0)
		return r;
	return alternatives_check(work, alternatives)
		       ?: tag_check(work, &type->members[0], alternatives);
}
