/* From the types of a macro's request to the model. */
#include "struct.h"

#include "../base/array.h"
#include "../model/comment.h"

#include <cell/codec.h>
#include <cell/internal/macro_exact.h>

/* Type names that Python or the generated modules need for themselves. */
#define RESERVED                                                                             \
	"Annotated Array BigInt False Infinity Literal None Number Object String "           \
	"TextEncoder True ValueError"

struct reader {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	bool has_names_as_written;
	struct model model;
	struct map messages, enums; /* by their names in C */
	struct scope types;
};

static const enum gen_kind kinds[] = {
	[CELL_MEMBER_BOOL] = GEN_BOOL,      [CELL_MEMBER_INT32] = GEN_INT32,
	[CELL_MEMBER_UINT32] = GEN_UINT32,  [CELL_MEMBER_INT64] = GEN_INT64,
	[CELL_MEMBER_UINT64] = GEN_UINT64,  [CELL_MEMBER_FLOAT] = GEN_FLOAT,
	[CELL_MEMBER_DOUBLE] = GEN_DOUBLE,  [CELL_MEMBER_ENUM] = GEN_ENUM,
	[CELL_MEMBER_TEXT] = GEN_STRING,    [CELL_MEMBER_CHARS] = GEN_STRING,
	[CELL_MEMBER_BYTES] = GEN_BYTES,    [CELL_MEMBER_BLOCK] = GEN_BYTES,
	[CELL_MEMBER_STRUCT] = GEN_MESSAGE, [CELL_MEMBER_POINTER] = GEN_MESSAGE,
};

static int name_check(const struct reader *reader, const char *name)
{
	if (name_is_identifier(name))
		return 0;
	return cell_macro_refuse(reader->work, reader->mine, NULL,
				 "'%s': a name in a model needs ASCII letters, digits and _",
				 name);
}

static int enum_read(struct reader *reader, const struct cell_macro_member *member,
		     struct model_field *field)
{
	const struct macro_type *type = cell_macro_plain_type(reader->work, member->value);
	const char *key = gen_printf("%s %s", type->tag, member->enum_name);
	struct gen_text notes = { 0 };
	struct map numbers = { 0 };
	struct model_enum *e;

	field->enumeration = map_get(&reader->enums, key);
	if (field->enumeration)
		return 0;
	field->enumeration = e = gen_take(sizeof *e);
	for (size_t i = 0; i < type->n_enumerators; i++) {
		const struct macro_enumerator *from = &type->enumerators[i];
		struct model_value value = { .name = from->name,
					     .doc = comment_clean(from->doc),
					     .number = (int32_t)from->value };

		if (name_check(reader, value.name) < 0)
			return CELL_INVALID_ARGUMENT;
		value.is_alias = map_put(&numbers, gen_printf("%d", value.number), from);
		if (*value.doc)
			gen_put(&notes, "\n- %s: %s", value.name, value.doc);
		array_add(e->values, e->n_values, value);
	}
	/* No format has a place for the comment of a single value. */
	e->doc = code_paragraphs(comment_clean(type->doc), notes.len ? notes.bytes + 1 : "");
	e->flat_name = scope_claim(&reader->types, name_title(member->enum_name));
	map_put(&reader->enums, key, e);
	array_add(reader->model.enums, reader->model.n_enums, e);
	return 0;
}

/* Returns NULL, or what is wrong. */
static const char *map_read(struct model_field *field)
{
	if (!field->is_repeated || !field->message || field->message->n_fields != 2)
		return "cell::map needs a list of pairs";
	field->map_key = &field->message->fields[0];
	field->map_value = &field->message->fields[1];
	if (field->map_key->kind == GEN_DOUBLE || field->map_value->map_key)
		return "a map cannot have this key or value";
	field->message = NULL;
	field->is_repeated = false;
	return NULL;
}

static const struct model_message *message_read(struct reader *reader, uint32_t index,
						unsigned depth);

static int field_read(struct reader *reader, const struct cell_macro_member *member,
		      struct model_message *m, unsigned depth)
{
	const struct macro_member *at = member->at;
	struct model_field field = {
		.name = at->name,
		.json_name = reader->has_names_as_written ? at->name : name_json(at->name),
		.doc = comment_clean(at->doc),
		.kind = kinds[member->kind],
		.is_repeated = member->is_repeated,
		.has_presence = member->has || member->kind == CELL_MEMBER_POINTER,
	};
	const char *why, *exact = macro_exact_name(reader->work, member->value);

	if (exact)
		return cell_macro_refuse(reader->work, reader->mine, NULL,
					 "%s.%s: a model cannot check a %s; use const char *",
					 m->name, at->name, exact);
	if (name_check(reader, at->name) < 0 ||
	    (field.kind == GEN_ENUM && enum_read(reader, member, &field) < 0))
		return CELL_INVALID_ARGUMENT;
	if (field.kind == GEN_MESSAGE) {
		field.message = message_read(reader, member->value, depth + 1);
		if (!field.message)
			return CELL_INVALID_ARGUMENT;
	}
	why = limits_read(&field, member, reader->work);
	if (!why && cell_macro_find(at->attributes, at->n_attributes, "cell", "map"))
		why = map_read(&field);
	for (size_t i = 0; i < m->n_fields; i++)
		if (strcmp(m->fields[i].json_name, field.json_name) == 0)
			why = gen_printf("'%s' has the same name in JSON; rename one",
					 m->fields[i].name);
	if (why && depth == 0)
		return cell_macro_refuse_member(reader->work, at->name, "%s.%s: %s", m->name,
						at->name, why);
	if (why)
		return cell_macro_refuse(reader->work, reader->mine, NULL, "%s.%s: %s",
					 m->name, at->name, why);
	array_add(m->fields, m->n_fields, field);
	return 0;
}

/* NULL after a refusal. */
static const struct model_message *message_read(struct reader *reader, uint32_t index,
						unsigned depth)
{
	const struct macro_type *type = cell_macro_plain_type(reader->work, index);
	const struct macro_attribute *message;
	struct model_message *m;
	const char *name;

	if (!type || depth > CELL_NESTING_MAX) {
		(void)cell_macro_refuse(reader->work, reader->mine, NULL,
					"a struct is unknown, or nests more than %d deep",
					CELL_NESTING_MAX);
		return NULL;
	}
	if (map_get(&reader->messages, type->tag))
		return map_get(&reader->messages, type->tag);
	if (name_check(reader, type->tag) < 0)
		return NULL;
	message = cell_macro_find(type->attributes, type->n_attributes, "cell", "message");
	name = message ? cell_macro_text(reader->work, message, "name", type->tag)
		       : type->tag;
	if (*name == '.') {
		(void)cell_macro_refuse(reader->work, reader->mine, NULL,
					"struct %s is a message of another cell; copy its "
					"members into a struct of your own",
					type->tag);
		return NULL;
	}
	m = gen_take(sizeof *m);
	m->name = type->tag;
	m->flat_name = scope_claim(&reader->types, name_title(name));
	m->doc = comment_clean(type->doc);
	for (size_t i = 0; i < type->n_members;) {
		struct cell_macro_member member;

		if (cell_macro_member(reader->work, type, &i, &member) < 0 ||
		    field_read(reader, &member, m, depth) < 0)
			return NULL;
	}
	map_put(&reader->messages, m->name, m);
	array_add(reader->model.messages, reader->model.n_messages, m);
	return m;
}

int struct_read(struct model *ret_model, struct cell_macro_work *work,
		const struct macro_attribute *mine, bool has_names_as_written)
{
	struct reader reader = { work, mine, has_names_as_written,
				 .types.keywords = RESERVED };
	const struct model_message *top =
		message_read(&reader, cell_macro_declaration(work)->type, 0);

	if (!top)
		return CELL_INVALID_ARGUMENT;
	reader.model.name = top->name;
	*ret_model = reader.model;
	return 0;
}
