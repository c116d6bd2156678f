#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <stdlib.h>
#include <string.h>

/*
 * Field numbers. What a number meant once it means for ever: those of members that are gone
 * are kept as reserved, and <cell/internal/numbers.h> settles what a merge left twice.
 *
 * The lock has "field NAME" = "N" for each field, and "reserved N" = "NAME". A message that
 * it knows nothing of, as its lock was lost or it is of a program that was written anew, has
 * the numbers that the running program tells in its schema, in the same form.
 */

#define NUMBER_MAX     536870911u
#define RESERVED_FIRST 19000u /* protobuf's own */
#define RESERVED_LAST  19999u

struct numbering {
	struct cell_macro_work *work;
	const struct macro_kept_of *kept; /* NULL = nothing */
};

/* What the lock has, as the request says. */
static const struct macro_kept_of *kept_locked(const struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_kept; i++)
		if (strcmp(request->kept[i].ns, "cell") == 0 && request->kept[i].n_kept)
			return &request->kept[i];
	return NULL;
}

/* --- the live schema -------------------------------------------------------------------- */

static void *on_alloc(void *, size_t size)
{
	return gen_take(size);
}

static void on_free(void *, void *)
{
}

/* The message called NAME in PACKAGE, or NULL. */
static const Google__Protobuf__DescriptorProto *live_message(
	const Google__Protobuf__FileDescriptorSet *set, const char *package, const char *name)
{
	for (size_t i = 0; i < set->n_file; i++) {
		const Google__Protobuf__FileDescriptorProto *file = set->file[i];

		if (!file->package || strcmp(file->package, package) != 0)
			continue;
		for (size_t k = 0; k < file->n_message_type; k++)
			if (file->message_type[k]->name &&
			    strcmp(file->message_type[k]->name, name) == 0)
				return file->message_type[k];
	}
	return NULL;
}

/* Such a cell is no earlier version of PROGRAM, and a question would start it. */
bool shipped_cell_has_name(struct cell_call *call, const char *program)
{
	const struct core_list_request request = { .cell = program, .after_name = "" };
	struct core_cell_page page;

	return facts_give_way(facts_shipped(program)) &&
	       core_list_cells(call, &request, &page) == 0 && page.n_cells == 1 &&
	       !page.cells[0].of_user;
}

struct live_schema live_schema_ask(struct cell_macro_work *work)
{
	const char *program = cell_macro_request(work)->program;
	struct live_schema live = { .len = 0 };

	if ((!kept_locked(work) || macro_numbers_collide(work, "field", kept_locked(work))) &&
	    is_cell_name(program) && !shipped_cell_has_name(cell_macro_call(work), program) &&
	    schema_ask(cell_macro_call(work), program, &live.bytes, &live.len) < 0)
		live.len = 0;
	return live;
}

/*
 * What the program, if it runs, says of M. That is no state of the expansion: what is found
 * goes to the lock, and from then on the lock decides.
 */
static const struct macro_kept_of *kept_live(struct cell_macro_work *work,
					     const struct live_schema *schema,
					     const struct gen_message *m)
{
	const char *program = cell_macro_request(work)->program;
	ProtobufCAllocator memory = { .alloc = on_alloc, .free = on_free };
	const Google__Protobuf__DescriptorProto *live = NULL;
	const Google__Protobuf__FileDescriptorSet *set;
	struct macro_kept_of *kept;
	struct macro_kept *list;

	if (!schema->len)
		return NULL;
	set = google__protobuf__file_descriptor_set__unpack(&memory, schema->len,
							    schema->bytes);
	if (set)
		live = live_message(set,
				    gen_printf("cell.%s.v1", service_word(work, program)),
				    m->full_name + 1);
	if (!live)
		return NULL;
	kept = gen_take(sizeof *kept);
	list = gen_take((live->n_field + 1) * sizeof *list);
	*kept = (struct macro_kept_of){ .ns = "cell", .kept = list };
	for (size_t i = 0; i < live->n_field; i++)
		if (live->field[i]->name && live->field[i]->number > 0 &&
		    (uint32_t)live->field[i]->number <= NUMBER_MAX)
			list[kept->n_kept++] = (struct macro_kept){
				.key = gen_printf("field %s", live->field[i]->name),
				.value = gen_printf("%d", live->field[i]->number),
			};
	return kept;
}

/* --- the lock --------------------------------------------------------------------------- */

static uint32_t number_of(const char *text)
{
	char *end;
	unsigned long value = strtoul(text, &end, 10);

	return *end || end == text || value > NUMBER_MAX ? 0 : (uint32_t)value;
}

/* The name that the lock gives NUMBER to, beside EXCEPT; NULL if there is none. */
static const char *kept_name(const struct macro_kept_of *kept, uint32_t number,
			     const char *except)
{
	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *name = text_after(kept->kept[i].key, "field ");
		const char *gone = text_after(kept->kept[i].key, "reserved ");

		if (name && number_of(kept->kept[i].value) == number &&
		    (!except || strcmp(name, except) != 0))
			return name;
		if (gone && number_of(gone) == number &&
		    (!except || strcmp(kept->kept[i].value, except) != 0))
			return kept->kept[i].value;
	}
	return NULL;
}

/* The value of "field NAME"; NULL if there is none. */
static const char *kept_field(const struct macro_kept_of *kept, const char *field)
{
	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *name = text_after(kept->kept[i].key, "field ");

		if (name && strcmp(name, field) == 0)
			return kept->kept[i].value;
	}
	return NULL;
}

/* The number that the lock reserves for the member NAME, which is gone; 0 if there is none.
 */
static uint32_t kept_reserved(const struct macro_kept_of *kept, const char *name)
{
	uint32_t last = 0;

	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *number = text_after(kept->kept[i].key, "reserved ");

		if (number && strcmp(kept->kept[i].value, name) == 0 &&
		    number_of(number) > last)
			last = number_of(number);
	}
	return last;
}

/* The former name of the member NAME; "" if the source gives none. */
static const char *former_name(struct cell_macro_work *work, const char *name)
{
	const struct macro_attribute *renamed = member_renamed(work, name);

	return renamed ? renamed->values[0].text : "";
}

static int lock_check(const struct numbering *numbering, const struct gen_message *m)
{
	const struct macro_kept_of *kept = numbering->kept;
	struct cell_macro_work *work = numbering->work;

	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *name = text_after(kept->kept[i].key, "field ");
		uint32_t number = name ? number_of(kept->kept[i].value) : 0;

		if (name && !number) {
			(void)cell_macro_refuse(
				work, NULL, NULL,
				"%s.%s: '%s' in .cell/cell.schema.lock is not a field number",
				m->tag, name, kept->kept[i].value);
			return CELL_INVALID_ARGUMENT;
		}
		for (size_t j = 0; name && j < i; j++) {
			const char *other = text_after(kept->kept[j].key, "field ");

			/* A merge may leave the lines of both names. */
			if (!other || strcmp(former_name(work, name), other) == 0 ||
			    strcmp(former_name(work, other), name) == 0)
				continue;
			if (number_of(kept->kept[j].value) == number &&
			    strcmp(other, name) != 0) {
				(void)cell_macro_refuse(
					work, NULL, NULL,
					"%s.%s: both field %u ('%s', '%s') in .cell/cell.schema.lock",
					m->tag, other, number, other, name);
			} else if (strcmp(other, name) == 0 &&
				   number_of(kept->kept[j].value) != number) {
				(void)cell_macro_refuse(
					work, NULL, NULL,
					"%s.%s: both field %s and field %s in .cell/cell.schema.lock",
					m->tag, name, kept->kept[j].value,
					kept->kept[i].value);
			} else {
				continue;
			}
			cell_macro_note(
				work, "keep the one already deployed, delete the other line");
			return CELL_INVALID_ARGUMENT;
		}
	}
	return 0;
}

static const struct macro_attribute *number_attribute(struct cell_macro_work *work,
						      const struct gen_field *field)
{
	const struct macro_declaration *declaration = cell_macro_declaration(work);
	const struct macro_type *type =
		macro_fields(cell_macro_request(work),
			     cell_macro_type(work, declaration->type));

	for (size_t i = 0; i < type->n_members; i++)
		if (strcmp(type->members[i].name, field->name) == 0)
			return cell_macro_find(type->members[i].attributes,
					       type->members[i].n_attributes, "cell",
					       "field");
	return NULL;
}

/* The number of FIELD in the lock, under its name or its former one; 0 if it has none. */
static int known(const struct numbering *numbering, struct gen_field *field)
{
	struct cell_macro_work *work = numbering->work;
	const char *from = former_name(work, field->name);
	const char *own = kept_field(numbering->kept, field->name);
	const char *former = kept_field(numbering->kept, from);

	field->number = own      ? number_of(own)
			: former ? number_of(former)
				 : kept_reserved(numbering->kept, from);
	if (!former || field->number == number_of(former))
		return 0;
	(void)cell_macro_refuse_member(
		work, field->name, "'%s' is field %s, and cannot become '%s', field %s, too",
		from, former, field->name, own);
	cell_macro_note(work, "to give up field %s, remove '%s' and build; then rename '%s'",
			own, field->name, from);
	return CELL_INVALID_ARGUMENT;
}

static int given(const struct numbering *numbering, const struct gen_message *m,
		 struct gen_field *field)
{
	struct cell_macro_work *work = numbering->work;
	const struct macro_attribute *attribute = number_attribute(work, field);
	const struct macro_value *value;
	const char *other;

	if (!attribute)
		return known(numbering, field);
	value = cell_macro_argument(work, attribute, "number");
	if (!value || value->integer < 1 || value->integer > NUMBER_MAX ||
	    (value->integer >= RESERVED_FIRST && value->integer <= RESERVED_LAST)) {
		(void)cell_macro_refuse(work, attribute, value,
					"field numbers are 1 to %u, except %u to %u",
					NUMBER_MAX, RESERVED_FIRST, RESERVED_LAST);
		return CELL_INVALID_ARGUMENT;
	}
	field->number = (uint32_t)value->integer;
	other = kept_name(numbering->kept, field->number, field->name);
	for (size_t i = 0; other && i < m->n_fields; i++)
		if (strcmp(m->fields[i].name, other) == 0)
			return 0; /* swapped on purpose, or twice: seen below */
	if (other && strcmp(other, former_name(work, field->name)) != 0) {
		(void)cell_macro_refuse(
			work, attribute, value,
			"number %u belonged to '%s'; numbers are never used again",
			field->number, other);
		cell_macro_note(
			work, "if it is renamed, write [[cell::renamed(from = \"%s\")]] too",
			other);
		return CELL_INVALID_ARGUMENT;
	}
	return 0;
}

static int clash(struct cell_macro_work *work, const struct gen_message *m)
{
	for (size_t i = 0; i < m->n_fields; i++)
		for (size_t j = 0; j < i; j++) {
			if (!m->fields[i].number ||
			    m->fields[i].number != m->fields[j].number)
				continue;
			(void)cell_macro_refuse_member(work, m->fields[i].name,
						       "'%s' and '%s' are both field %u",
						       m->fields[j].name, m->fields[i].name,
						       m->fields[i].number);
			cell_macro_note(work, "give one of them another number");
			return CELL_INVALID_ARGUMENT;
		}
	return 0;
}

/* A member that the lock has, and of which the source does not say what became of it. */
static const char *vanished(const struct numbering *numbering, const struct gen_message *m)
{
	const struct macro_kept_of *kept = numbering->kept;

	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *name = text_after(kept->kept[i].key, "field ");
		bool is_there = !name || message_has(m, name) ||
				member_is_dropped(numbering->work, name);

		for (size_t k = 0; !is_there && k < m->n_fields; k++)
			is_there = m->fields[k].number == number_of(kept->kept[i].value);
		if (!is_there)
			return name;
	}
	return NULL;
}

/* With a new number, a renamed member would be zero for all callers that are running. */
static int refuse_renames(const struct numbering *numbering, const struct gen_message *m)
{
	struct cell_macro_work *work = numbering->work;
	const char *gone = vanished(numbering, m);

	for (size_t i = 0; gone && i < m->n_fields; i++) {
		const char *name = m->fields[i].name;

		if (m->fields[i].number)
			continue;
		(void)cell_macro_refuse_member(work, name,
					       "'%s' is new in struct %s, and '%s' is gone: "
					       "is it a rename?",
					       name, m->tag, gone);
		cell_macro_note(
			work,
			"if so, write [[%s::renamed(from = \"%s\")]] before its new name",
			gone_namespace(work), gone);
		cell_macro_note(work, "if not, write [[%s::dropped(\"%s\")]] at the struct",
				gone_namespace(work), gone);
		return CELL_INVALID_ARGUMENT;
	}
	return 0;
}

static bool is_taken(const struct macro_kept_of *kept, const struct gen_message *m,
		     uint32_t number)
{
	for (size_t i = 0; i < m->n_fields; i++)
		if (m->fields[i].number == number)
			return true;
	return kept_name(kept, number, NULL) || macro_number_contested(kept, number) ||
	       (number >= RESERVED_FIRST && number <= RESERVED_LAST);
}

static void remember(const struct numbering *numbering, const struct gen_message *m)
{
	const struct macro_kept_of *kept = numbering->kept;
	struct cell_macro_work *work = numbering->work;

	for (size_t i = 0; i < m->n_fields; i++)
		(void)cell_macro_keep(work, gen_printf("field %s", m->fields[i].name),
				      gen_printf("%u", m->fields[i].number));
	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		const char *name = text_after(kept->kept[i].key, "field ");
		const char *number = text_after(kept->kept[i].key, "reserved ");
		bool used = false;

		number = name ? kept->kept[i].value : number;
		name = name ? name : kept->kept[i].value;
		for (size_t j = 0; j < m->n_fields; j++)
			used |= number && m->fields[j].number == number_of(number);
		if (number && !used)
			(void)cell_macro_keep(work, gen_printf("reserved %s", number), name);
	}
}

int message_number(struct cell_macro_work *work, const struct live_schema *live,
		   struct gen_message *m, bool keep)
{
	struct numbering numbering = { work, kept_locked(work) };
	const struct macro_kept_of *running = kept_live(work, live, m);
	struct macro_kept_of settled;
	uint32_t next = 1;
	int r;

	if (numbering.kept)
		settled = macro_numbers_settle(work, "field", numbering.kept, running);
	numbering.kept = numbering.kept ? &settled : running;
	r = message_check_gone(work, m);
	if (r == 0)
		r = lock_check(&numbering, m);
	for (size_t i = 0; i < m->n_fields && r == 0; i++)
		r = given(&numbering, m, &m->fields[i]);
	if (r == 0)
		r = clash(work, m);
	if (r == 0)
		r = refuse_renames(&numbering, m);
	if (r < 0)
		return r;
	for (size_t i = 0; i < m->n_fields; i++) {
		if (m->fields[i].number)
			continue;
		while (is_taken(numbering.kept, m, next))
			next++;
		m->fields[i].number = next;
	}
	gen_message_sort(m);
	while (is_taken(numbering.kept, m, next))
		next++;
	r = wire_check(work, numbering.kept, m, next);
	if (r == 0 && keep) {
		remember(&numbering, m);
		wire_remember(work, numbering.kept, m);
	}
	return r;
}
