/* The macros check and mark. Tables, topics and the other stores read the marks, and seal. */
#include "macros.h"

#include "security_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/personal_numbers.h>
#include <cell/internal/table/engine.h>
#include <errno.h>
#include <string.h>

#define UUID_BYTES 16

static const struct macro_type *own_type(struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

static bool is_message(struct cell_macro_work *work)
{
	return cell_macro_has(work, "cell", "message");
}

/* Whether another attribute of the struct acts on ours. */
static bool has_reader(struct cell_macro_work *work)
{
	return is_message(work) || cell_macro_has(work, "mail", "template") ||
	       table_engine_attribute(work, "table");
}

/* Read the member NAME together with its has_x and n_x. */
static int member_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const char *name, struct cell_macro_member *ret_member)
{
	const struct macro_type *type = own_type(work);

	for (size_t i = 0; i < type->n_members; i++)
		if (strcmp(macro_field_name(type, i), name) == 0)
			return cell_macro_member(work, type, &i, ret_member);
	(void)cell_macro_refuse(work, mine, NULL, "struct %s has no member '%s'", type->tag,
				name);
	return CELL_INVALID_ARGUMENT;
}

/* --- subject ------------------------------------------------------------------------- */

static bool can_be_id(const struct cell_macro_member *member)
{
	switch (member->kind) {
	case CELL_MEMBER_INT32:
	case CELL_MEMBER_UINT32:
	case CELL_MEMBER_INT64:
	case CELL_MEMBER_UINT64:
	case CELL_MEMBER_TEXT:
	case CELL_MEMBER_CHARS: return !member->is_repeated;
	case CELL_MEMBER_BLOCK: return member->length == UUID_BYTES;
	default: return false;
	}
}

static int subject_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	struct macro_subject subject;
	struct cell_macro_member id;
	int err;

	(void)arguments;
	if (!macro_subject(work, own_type(work), &subject))
		return cell_macro_refuse(work, mine, NULL,
					 "put it on the definition of a struct");
	if (!has_reader(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"'%s' needs the attribute db::table or cell::message",
			own_type(work)->tag);
	err = member_read(work, mine, subject.member, &id);
	if (err)
		return err;
	if (!can_be_id(&id))
		return cell_macro_refuse_member(
			work, subject.member,
			"the id of a subject must be an integer, a text, or a UUID as uint8_t[16]");
	if (macro_is_secret(id.at) ||
	    table_engine_find(work, id.at->attributes, id.at->n_attributes, "encrypted")) {
		(void)cell_macro_refuse_member(
			work, subject.member,
			"the id of a subject is shown and never erased, so '%s' cannot be personal or secret",
			subject.member);
		cell_macro_note(work, "give each subject a number or a UUID");
		return CELL_INVALID_ARGUMENT;
	}
	if (!subject.of) {
		(void)cell_macro_refuse(work, mine, NULL,
					"say which table has the subjects that '%s' names",
					subject.member);
		cell_macro_note(work, "write security::subject(%s, of = \"customer\")",
				subject.member);
		return CELL_INVALID_ARGUMENT;
	}
	return macro_need_kind(work, mine, "of", subject.of)
		       ?: cell_plan_use(work, mine, "security", "app");
}

static int subject_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	const char *program = cell_macro_request(work)->program;
	struct security_subject_mark mark;
	struct macro_subject subject;

	(void)arguments;
	if (!is_message(work) || !macro_subject(work, own_type(work), &subject))
		return 0;
	mark = (struct security_subject_mark){ .member = subject.member, .of = subject.of };
	if (*program && !strchr(mark.of, '/'))
		mark.of = cell_macro_printf(work, "%s/%s", program, mark.of);
	if (!mark.of)
		return -ENOMEM;
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = MARK_SUBJECT,
						    .type = &security_subject_mark_type,
						    .value = &mark });
}

/* --- pii ----------------------------------------------------------------------------- */

/* A personal struct is sealed as a whole, so a forget of its own subject would miss it. */
static int inner_subject_check(struct cell_macro_work *work,
			       const struct macro_attribute *mine)
{
	const struct macro_type *type =
		macro_fields(cell_macro_request(work), own_type(work));

	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_attribute *pii = macro_pii(work, &type->members[i]);
		const struct macro_type *inner = cell_macro_type(work, type->members[i].type);

		while (inner && inner->element)
			inner = cell_macro_type(work, inner->element);
		if (pii && pii->id == mine->id && inner &&
		    macro_subject(work, inner, &(struct macro_subject){ 0 }))
			return cell_macro_refuse(
				work, mine, NULL,
				"struct %s has a subject of its own; mark its members instead",
				inner->tag);
	}
	return 0;
}

static int pii_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *arguments)
{
	const struct macro_type *type = own_type(work);
	int err = macro_need_field(work, mine);

	(void)arguments;
	if (err)
		return err;
	if (table_engine_attribute(work, "table"))
		return macro_need_subject(work, mine, type);
	if (!has_reader(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"'%s' needs the attribute db::table or cell::message", type->tag);
	return inner_subject_check(work, mine);
}

static int pii_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments)
{
	const struct security_pii_mark mark = { .audited = macro_pii_is_audited(mine) };
	int err;

	(void)arguments;
	if (!is_message(work))
		return 0;
	/* Older tools know only this mark. */
	err = cell_macro_mark(work, mine, &(struct cell_mark){ .number = MARK_SECRET });
	if (err)
		return err;
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = MARK_PII,
						    .type = &security_pii_mark_type,
						    .value = &mark });
}

/* --- the table ----------------------------------------------------------------------- */

static const struct cell_kit_argument subject_arguments[] = {
	{ .name = "member",
	  .kind = CELL_KIT_NAME,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The member that holds the subject's id." },
	{ .name = "of",
	  .kind = CELL_KIT_TEXT,
	  .doc = "The table of the subjects: \"customer\" or \"shop/customer\". Default: the member's db::ref, else this table." },
	{ 0 },
};

static const struct cell_kit_argument pii_arguments[] = {
	{ .name = "audited",
	  .kind = CELL_KIT_FLAG,
	  .doc = "Each read is an entry of the audit log." },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "subject",
	  .doc = "Says whose personal data a table or message holds.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .arguments = subject_arguments,
	  .plan = subject_plan,
	  .expand = subject_expand },
	{ .name = "pii",
	  .doc = "Personal data: it is redacted, and stored only under its subject's key.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .arguments = pii_arguments,
	  .plan = pii_plan,
	  .expand = pii_expand },
	{ 0 },
};

const struct cell_kit security_kit = { .ns = "security",
				       .macros = macros,
				       .link = "-lcell-security" };
