#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

/*
 * What a field's number means on the wire. Programs that were built earlier rely on it.
 *
 * The lock has "wire N NAME" = "TYPE" for each field, and "wire N NAME ENUMERATOR" = "VALUE"
 * for each value of its enum. The lines of what is gone stay, as it may come back. A line
 * counts only while the lock gives N to NAME: after a merge, people delete that line alone.
 */

struct line {
	uint32_t number;
	const char *field;
	const char *enumerator; /* NULL: VALUE is the field's type */
	const char *value;
};

struct lines {
	struct line *at;
	size_t n;
};

static bool is_owner(const struct macro_kept_of *kept, const char *number, const char *name)
{
	for (const struct macro_kept *k = kept->kept; k < kept->kept + kept->n_kept; k++)
		if ((strncmp(k->key, "field ", 6) == 0 && strcmp(k->key + 6, name) == 0 &&
		     strcmp(k->value, number) == 0) ||
		    (strncmp(k->key, "reserved ", 9) == 0 &&
		     strcmp(k->key + 9, number) == 0 && strcmp(k->value, name) == 0))
			return true;
	return false;
}

static struct lines lines_read(const struct macro_kept_of *kept)
{
	struct lines lines = { gen_take(((kept ? kept->n_kept : 0) + 1) * sizeof *lines.at),
			       0 };

	for (size_t i = 0; kept && i < kept->n_kept; i++) {
		char *rest = gen_printf("%s", kept->kept[i].key);
		const char *word = strsep(&rest, " "), *number = strsep(&rest, " ");
		const char *field = strsep(&rest, " ");

		if (field && strcmp(word, "wire") == 0 && is_owner(kept, number, field))
			lines.at[lines.n++] =
				(struct line){ (uint32_t)strtoul(number, NULL, 10), field,
					       rest, kept->kept[i].value };
	}
	return lines;
}

/* --- types ------------------------------------------------------------------------------ */

#define LIST        "list of "
#define ALTERNATIVE "alternative "

static const char *form_text(const struct gen_field *field)
{
	if (field->alternative)
		return ALTERNATIVE;
	return field->is_repeated ? LIST : "";
}

static const char *type_text(const struct gen_field *field)
{
	static const char *const names[] = {
		[GEN_INT32] = "int32",   [GEN_INT64] = "int64", [GEN_UINT32] = "uint32",
		[GEN_UINT64] = "uint64", [GEN_FLOAT] = "float", [GEN_DOUBLE] = "double",
		[GEN_BOOL] = "bool",     [GEN_ENUM] = "enum",   [GEN_STRING] = "string",
		[GEN_BYTES] = "bytes",
	};

	if (field->kind == GEN_MESSAGE && field->message->is_text)
		return gen_printf("%s%s", form_text(field), names[GEN_STRING]);
	return gen_printf("%s%s", form_text(field),
			  field->kind == GEN_MESSAGE ? field->message->type
						     : names[field->kind]);
}

static const char *item_of(const char *type)
{
	return text_after(type, LIST) ?: text_after(type, ALTERNATIVE) ?: type;
}

static bool is_varint(const char *item)
{
	return strncmp(item, "int", 3) == 0 || strncmp(item, "uint", 4) == 0 ||
	       strcmp(item, "bool") == 0 || strcmp(item, "enum") == 0;
}

/* The tag of a struct; NULL for other types. */
static const char *tag_of(const char *item)
{
	return strncmp(item, "struct ", 7) == 0 ? item + 7 : NULL;
}

static bool has_length(const char *item)
{
	return strcmp(item, "string") == 0 || strcmp(item, "bytes") == 0 || tag_of(item);
}

/* The former name that the attribute `renamed` of any namespace gives; "" if there is none.
 */
static const char *renamed_from(const struct macro_attribute *attributes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(attributes[i].name, "renamed") == 0 && attributes[i].n_values == 1)
			return attributes[i].values[0].text;
	return "";
}

static bool is_struct_renamed(struct cell_macro_work *work, const char *from, const char *to)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_types; i++) {
		const struct macro_type *type = &request->types[i];

		if (strcmp(type->tag, to) == 0 &&
		    strcmp(renamed_from(type->attributes, type->n_attributes), from) == 0)
			return true;
	}
	return false;
}

/* By the rules of protobuf. Lists of numbers are packed, so they are no single numbers. */
static bool is_compatible(struct cell_macro_work *work, const char *was, const char *is)
{
	const char *a = item_of(was), *b = item_of(is);

	/* A union would keep only one of the members that an earlier program sends. */
	if (starts_with(was, ALTERNATIVE) != starts_with(is, ALTERNATIVE))
		return false;
	if (!has_length(a) || !has_length(b))
		return (a == was) == (b == is) &&
		       (strcmp(a, b) == 0 || (is_varint(a) && is_varint(b)));
	return strcmp(a, b) == 0 || strcmp(a, "bytes") == 0 || strcmp(b, "bytes") == 0 ||
	       (tag_of(a) && tag_of(b) && is_struct_renamed(work, tag_of(a), tag_of(b)));
}

/* Whether the lock has a second type for the field of LINE. Only a merge leaves that. */
static bool has_two_types(const struct lines *all, const struct line *line)
{
	for (const struct line *other = all->at; other < all->at + all->n; other++)
		if (other->number == line->number && !other->enumerator &&
		    strcmp(other->value, line->value) != 0)
			return true;
	return false;
}

static int check_type(struct cell_macro_work *work, const struct gen_field *field,
		      const struct lines *all, const struct line *line, uint32_t unused)
{
	const char *was = line->value, *is = type_text(field);

	if (is_compatible(work, was, is))
		return 0;
	if (has_two_types(all, line)) {
		(void)cell_macro_refuse_member(
			work, field->name,
			"'%s' is %s, but a merged branch gave field %u the type %s",
			field->name, is, field->number, was);
		cell_macro_note(
			work,
			"if that branch was never deployed, delete its line 'wire %u %s' from .cell/cell.schema.lock; else write [[cell::field(%u)]] before the member",
			line->number, line->field, unused);
		return CELL_INVALID_ARGUMENT;
	}
	(void)cell_macro_refuse_member(
		work, field->name,
		"field %u was %s, and '%s' is %s: programs built earlier would misread it",
		field->number, was, field->name, is);
	if (tag_of(item_of(was)) && tag_of(item_of(is)))
		cell_macro_note(
			work,
			"if the struct is renamed, write [[cell::renamed(from = \"%s\")]] "
			"at %s",
			tag_of(item_of(was)), item_of(is));
	cell_macro_note(
		work,
		"keep the type, or write [[cell::field(%u)]] before the member: those "
		"programs then see no value",
		unused);
	return CELL_INVALID_ARGUMENT;
}

/* --- enums ------------------------------------------------------------------------------ */

static const char *enumerator_former(struct cell_macro_work *work, const char *name)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_types; i++)
		for (size_t k = 0; k < request->types[i].n_enumerators; k++) {
			const struct macro_enumerator *e = &request->types[i].enumerators[k];

			if (strcmp(e->name, name) == 0)
				return renamed_from(e->attributes, e->n_attributes);
		}
	return "";
}

static long long value_of(const struct line *line)
{
	return strtoll(line->value, NULL, 10);
}

/* The enumerators that the lock has for field NUMBER. */
static struct lines enumerators_of(const struct lines *all, uint32_t number)
{
	struct lines own = { gen_take((all->n + 1) * sizeof *own.at), 0 };

	for (size_t i = 0; i < all->n; i++)
		if (all->at[i].number == number && all->at[i].enumerator)
			own.at[own.n++] = all->at[i];
	return own;
}

static const struct line *by_name(const struct lines *old, const char *name)
{
	for (size_t i = 0; i < old->n; i++)
		if (strcmp(old->at[i].enumerator, name) == 0)
			return &old->at[i];
	return NULL;
}

static const struct line *by_value(const struct lines *old, long long value)
{
	for (size_t i = 0; i < old->n; i++)
		if (value_of(&old->at[i]) == value)
			return &old->at[i];
	return NULL;
}

/* The line of the enumerator NAME, under that name or its former one; NULL if it is new. */
static const struct line *known(struct cell_macro_work *work, const struct lines *old,
				const char *name)
{
	const struct line *line = by_name(old, name);

	return line ? line : by_name(old, enumerator_former(work, name));
}

/* Whether an enumerator that the lock knows still has VALUE. */
static bool is_held(struct cell_macro_work *work, const struct lines *old,
		    const struct gen_enumeration *e, int32_t value)
{
	for (size_t i = 0; i < e->n_values; i++)
		if (e->values[i].number == value && known(work, old, e->values[i].name))
			return true;
	return false;
}

/* The enumerators of E with the values that they had, and unused values for new ones. */
static const char *mended(struct cell_macro_work *work, const struct lines *old,
			  const struct gen_enumeration *e)
{
	const struct line *zero = by_value(old, 0);
	const char *first = zero ? zero->enumerator : e->values[0].name;
	struct gen_text rest = { .len = 0 };
	long long last = 0;

	for (size_t i = 0; i < old->n; i++)
		if (value_of(&old->at[i]) > last)
			last = value_of(&old->at[i]);
	for (size_t i = 0; i < e->n_values; i++) {
		const char *name = e->values[i].name;
		const struct line *line = known(work, old, name);

		if (line && strcmp(line->enumerator, name) != 0)
			name = gen_printf("%s [[cell::renamed(from = \"%s\")]]", name,
					  line->enumerator);
		if (line ? line == zero : name == first)
			first = name;
		else
			gen_put(&rest, ", %s = %lld", name, line ? value_of(line) : ++last);
	}
	return gen_printf("{ %s = 0%s }", first, rest.len ? rest.bytes : "");
}

/* Another enumerator that the lock gives the value of LINE; NULL if there is none. */
static const struct line *rival_of(const struct lines *old, const struct line *line)
{
	for (const struct line *other = old->at; other < old->at + old->n; other++)
		if (other != line && value_of(other) == value_of(line))
			return other;
	return NULL;
}

static int check_enum(struct cell_macro_work *work, const struct gen_field *field,
		      const struct lines *old)
{
	const struct gen_enumeration *e = field->enumeration;

	for (const struct gen_enum_value *v = e->values; v < e->values + e->n_values; v++) {
		const struct line *line = known(work, old, v->name);
		const struct line *rival = line ? rival_of(old, line) : NULL;

		if (!line || value_of(line) == v->number)
			continue;
		if (rival) {
			(void)cell_macro_refuse_member(
				work, field->name,
				"%s is %d now, but the lock gives both %s and %s the value %s, as after a merge",
				v->name, v->number, line->enumerator, rival->enumerator,
				line->value);
			cell_macro_note(
				work,
				"keep %s for the one that is deployed; give the other a new value, and delete its 'wire' lines from .cell/cell.schema.lock",
				line->value);
			return CELL_INVALID_ARGUMENT;
		}
		(void)cell_macro_refuse_member(
			work, field->name,
			"%s was %s, and is %d now: programs built earlier would misread '%s'",
			v->name, line->value, v->number, field->name);
		cell_macro_note(work, "write enum %s as %s", e->tag, mended(work, old, e));
		return CELL_INVALID_ARGUMENT;
	}
	for (const struct gen_enum_value *v = e->values; v < e->values + e->n_values; v++) {
		const struct line *line = by_value(old, v->number);

		if (!line || is_held(work, old, e, v->number))
			continue;
		(void)cell_macro_refuse_member(
			work, field->name,
			"%s has the value %d, which was %s: is it a rename?", v->name,
			v->number, line->enumerator);
		cell_macro_note(work, "if so, write %s [[cell::renamed(from = \"%s\")]]",
				v->name, line->enumerator);
		cell_macro_note(work, "if not, write enum %s as %s", e->tag,
				mended(work, old, e));
		return CELL_INVALID_ARGUMENT;
	}
	return 0;
}

/* --- a message -------------------------------------------------------------------------- */

static const struct gen_field *field_of(const struct gen_message *m, uint32_t number)
{
	for (size_t i = 0; i < m->n_fields; i++)
		if (m->fields[i].number == number)
			return &m->fields[i];
	return NULL;
}

int wire_check(struct cell_macro_work *work, const struct macro_kept_of *kept,
	       const struct gen_message *m, uint32_t unused)
{
	struct lines lines = lines_read(kept);
	int r = 0;

	for (size_t i = 0; r == 0 && i < lines.n; i++) {
		const struct gen_field *field = field_of(m, lines.at[i].number);

		if (!field || lines.at[i].enumerator)
			continue;
		r = check_type(work, field, &lines, &lines.at[i], unused);
		if (r == 0 && field->kind == GEN_ENUM) {
			struct lines old = enumerators_of(&lines, field->number);

			r = check_enum(work, field, &old);
		}
	}
	return r;
}

static void keep(struct cell_macro_work *work, struct line line)
{
	(void)cell_macro_keep(work,
			      gen_printf("wire %u %s%s%s", line.number, line.field,
					 line.enumerator ? " " : "",
					 line.enumerator ? line.enumerator : ""),
			      line.value);
}

/* Whether FIELD says anew what LINE said. */
static bool is_replaced(const struct line *line, const struct gen_field *field)
{
	for (size_t i = 0;
	     line->enumerator && field->kind == GEN_ENUM && i < field->enumeration->n_values;
	     i++)
		if (field->enumeration->values[i].number == value_of(line))
			return true;
	return !line->enumerator;
}

void wire_remember(struct cell_macro_work *work, const struct macro_kept_of *kept,
		   const struct gen_message *m)
{
	struct lines lines = lines_read(kept);

	for (struct line *line = lines.at; line < lines.at + lines.n; line++) {
		const struct gen_field *field = field_of(m, line->number);

		if (field)
			line->field = field->name;
		if (!field || !is_replaced(line, field))
			keep(work, *line);
	}
	for (const struct gen_field *f = m->fields; f < m->fields + m->n_fields; f++) {
		keep(work, (struct line){ f->number, f->name, NULL, type_text(f) });
		for (size_t i = 0; f->kind == GEN_ENUM && i < f->enumeration->n_values; i++) {
			const struct gen_enum_value *v = &f->enumeration->values[i];

			keep(work, (struct line){ f->number, f->name, v->name,
						  gen_printf("%d", v->number) });
		}
	}
}
