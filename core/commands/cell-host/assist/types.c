#include "types.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_numbers.h>

/* Options of db_marks.proto. */
enum { MARK_TABLE = 211060, MARK_COLUMN };

/* After an error the reader goes on with empty values. types_read() returns that error. */
struct reader {
	struct types *types;
	struct cell_arena *arena;
	struct cell_error *err;
	int status;
	bool is_proto3;
};

static bool has_memory(struct reader *reader, const void *allocated)
{
	if (!allocated)
		reader->status = no_memory(reader->err, "a type");
	return allocated;
}

static const char *text_read(struct reader *reader, struct part element, uint32_t number)
{
	const char *text = "";

	if (reader->status >= 0)
		reader->status =
			descriptor_text(element, number, reader->arena, &text, reader->err);
	return text;
}

/* NULL if there is no such mark. */
static const void *mark_read(struct reader *reader, struct descriptor_marks marks,
			     uint32_t number, const struct cell_message_type *type)
{
	void *mark;

	if (reader->status < 0 || !descriptor_mark(marks, number).field)
		return NULL;
	mark = cell_arena_calloc(reader->arena, 1, type->size);
	if (has_memory(reader, mark))
		reader->status = descriptor_decode_mark(marks, number, type, mark,
							reader->arena, reader->err);
	return mark;
}

static void field_add(struct reader *reader, struct type_message *message, struct part from)
{
	const struct descriptor_marks marks =
		descriptor_marks(from, DESCRIPTOR_FIELD_OPTIONS);
	struct type_field *to = array_push(reader->arena, message->fields, message->n_fields);

	if (!has_memory(reader, to))
		return;
	to->name = text_read(reader, from, DESCRIPTOR_NAME);
	to->type_name = text_read(reader, from, DESCRIPTOR_FIELD_TYPE_NAME);
	to->number = (uint32_t)descriptor_get(from, DESCRIPTOR_FIELD_NUMBER).value;
	to->type = (uint32_t)descriptor_get(from, DESCRIPTOR_FIELD_TYPE).value;
	to->is_repeated =
		descriptor_get(from, DESCRIPTOR_FIELD_LABEL).value == DESCRIPTOR_REPEATED;
	to->is_optional = descriptor_get(from, DESCRIPTOR_FIELD_PROTO3_OPTIONAL).value;
	to->is_in_oneof = descriptor_get(from, DESCRIPTOR_FIELD_ONEOF).field;
	to->rules = mark_read(reader, marks, MARK_RULES, &validate_rules_type);
	reader->types->has_rules |= to->rules != NULL;
	to->column = mark_read(reader, marks, MARK_COLUMN, &db_column_type);
	to->is_personal = descriptor_mark(marks, MARK_PII).field;
	to->is_secret = descriptor_is_secret(marks) || (to->column && to->column->encrypted);
}

/* Returns its full name. */
static const char *type_add(struct reader *reader, const char *scope, struct part from,
			    const struct type_message *message)
{
	struct type *type = array_push(reader->arena, reader->types->at, reader->types->n);
	const char *name = text_read(reader, from, DESCRIPTOR_NAME);

	if (*scope)
		name = cell_arena_printf(reader->arena, "%s.%s", scope, name);
	if (!has_memory(reader, type) || !has_memory(reader, name))
		return "";
	*type = (struct type){ .all = reader->types,
			       .name = name,
			       .message = message,
			       .descriptor = from,
			       .is_proto3 = reader->is_proto3 };
	return name;
}

/* descriptor_is_valid() has limited the depth. */
static void message_add(struct reader *reader, const char *scope, struct part from)
{
	struct type_message *message = cell_arena_calloc(reader->arena, 1, sizeof *message);
	const char *name = type_add(reader, scope, from, message);

	if (!has_memory(reader, message))
		return;
	message->table = mark_read(reader, descriptor_marks(from, DESCRIPTOR_MESSAGE_OPTIONS),
				   MARK_TABLE, &db_table_type);
	descriptor_walk(field, from, DESCRIPTOR_MESSAGE_FIELD)
		field_add(reader, message, field);
	descriptor_walk(enumeration, from, DESCRIPTOR_MESSAGE_ENUM)
		(void)type_add(reader, name, enumeration, NULL);
	descriptor_walk(nested, from, DESCRIPTOR_MESSAGE_NESTED)
		message_add(reader, name, nested);
}

/* Link the fields of TYPE to the messages that are known to have rules. True: TYPE is new. */
static bool rules_note(struct type *type)
{
	const bool had_rules = type->has_rules;

	for (size_t i = 0; type->message && i < type->message->n_fields; i++) {
		struct type_field *field = &type->message->fields[i];

		if (field->type == FIELD_MESSAGE && !field->checked) {
			const struct type *inner = types_find(type->all, field->type_name);

			field->checked = type_has_rules(inner) ? inner : NULL;
		}
		type->has_rules |= field->rules || field->checked;
	}
	return type->has_rules && !had_rules;
}

/* Messages may contain each other. So this repeats until it finds no further one. */
static void rules_find(struct types *types)
{
	for (bool has_news = types->has_rules; has_news;) {
		has_news = false;
		for (size_t i = 0; i < types->n; i++)
			has_news |= rules_note(&types->at[i]);
	}
}

int types_read(const struct types **ret_types, struct cell_bytes set,
	       struct cell_arena *arena, struct cell_error *err)
{
	struct types *types = cell_arena_calloc(arena, 1, sizeof *types);
	struct reader reader = { .types = types, .arena = arena, .err = err };

	if (!descriptor_is_valid(descriptor_of(set.at, set.len)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the program's schema: it is no valid FileDescriptorSet");
	set.at = arena_copy(arena, set.at, set.len);
	if (!types || !set.at)
		return no_memory(err, "a schema");
	types->set = set;
	descriptor_walk(file, descriptor_of(set.at, set.len), DESCRIPTOR_SET_FILE) {
		const char *package = text_read(&reader, file, DESCRIPTOR_FILE_PACKAGE);
		const struct part syntax = descriptor_get(file, DESCRIPTOR_FILE_SYNTAX);

		reader.is_proto3 = part_is(&syntax, "proto3");
		descriptor_walk(enumeration, file, DESCRIPTOR_FILE_ENUM)
			(void)type_add(&reader, package, enumeration, NULL);
		descriptor_walk(message, file, DESCRIPTOR_FILE_MESSAGE)
			message_add(&reader, package, message);
	}
	if (reader.status < 0)
		return cell_wrap(err, reader.status, "the program's schema");
	rules_find(types);
	*ret_types = types;
	return 0;
}

const struct type *types_find(const struct types *types, const char *name)
{
	name += *name == '.';
	for (size_t i = 0; i < types->n; i++)
		if (strcmp(types->at[i].name, name) == 0)
			return &types->at[i];
	return NULL;
}
