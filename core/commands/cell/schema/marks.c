#include "marks.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/json/json.h>
#include <stdlib.h>

/* The schema of all proto/NAME_marks.proto: a schema made from attributes lacks them. */
#include <marks.set.h>

#define EXTENSION_MIN 1000

static const struct schema_field debug_redact = { .name = "debug_redact",
						  .number = MARK_DEBUG_REDACT,
						  .type = FIELD_BOOL };

/* NULL if nobody defines it. */
static const struct schema_field *definition(const struct marks *marks, uint32_t number)
{
	const struct schema_field *field =
		schema_extension(marks->schema, marks->kind, number);
	const struct schema *own;

	if (number == MARK_DEBUG_REDACT)
		return &debug_redact;
	if (!field && json_schema_of(marks_set, sizeof marks_set, &own, NULL) == 0)
		field = schema_extension(own, marks->kind, number);
	return field;
}

/* The value of the option NUMBER, read as the only FIELD of a message. NULL: it is none. */
static json_t *value_of(const struct marks *marks, struct schema_field field)
{
	struct schema_field *by_number = &field;
	const struct schema_message type = { .name = marks->kind,
					     .fields = &field,
					     .n_fields = 1,
					     .by_number = &by_number,
					     .schema = marks->schema };
	json_t *object = NULL, *value;

	field.has_presence = !field.is_repeated;
	if (json_from_bytes(&type, marks->options.bytes, marks->options.len,
			    CELL_JSON_PROTO_NAMES, "", &object, NULL) < 0)
		return NULL;
	value = json_incref(json_object_get(object, field.name));
	json_decref(object);
	return value;
}

/* Integers of 64 bits and enums are strings in JSON, but have no quotes in a .proto file. */
static void value_print(FILE *to, const struct schema_field *field, json_t *value)
{
	const struct schema_message *type = field ? field->message : NULL;
	const char *name;
	json_t *item;
	size_t i;

	if (json_is_array(value)) {
		fputc('[', to);
		json_array_foreach(value, i, item)
		{
			fputs(i ? ", " : "", to);
			value_print(to, field, item);
		}
		fputc(']', to);
	} else if (json_is_object(value) && type && !field->is_map) {
		fputc('{', to);
		json_object_foreach(value, name, item)
		{
			const struct schema_field *inner = schema_field_named(type, name);

			fprintf(to, " %s: ", inner ? name : "?");
			value_print(to, inner, item);
		}
		fputs(" }", to);
	} else if (json_is_string(value) && field && schema_wire_type(field->type) != 2) {
		fputs(json_string_value(value), to);
	} else {
		char *text = out_json_text(value, false);

		fputs(text ? text : "", to);
		free(text);
	}
}

/* Marks by name. One that nobody defines goes by its number, and is null. */
static json_t *marks_read(const struct marks *marks, json_t *numbers)
{
	const bool is_field = strcmp(marks->kind, "google.protobuf.FieldOptions") == 0;
	json_t *all = json_object();

	descriptor_walk(part, descriptor_of(marks->options.bytes, marks->options.len), 0) {
		const struct schema_field *field;
		char number[16];

		if (part.field < EXTENSION_MIN &&
		    !(is_field && part.field == MARK_DEBUG_REDACT))
			continue;
		field = definition(marks, part.field);
		(void)snprintf(number, sizeof number, "%u", part.field);
		if (json_object_get(all, field ? field->name : number))
			continue;
		(void)json_object_set_new(all, field ? field->name : number,
					  (field ? value_of(marks, *field) : NULL)
						  ?: json_null());
		(void)json_array_append_new(numbers, json_integer(part.field));
	}
	return all;
}

bool marks_print(const struct out *out, struct marks marks, const char *first,
		 const char *next, const char *last)
{
	json_t *numbers = json_array(), *all = marks_read(&marks, numbers), *value;
	const char *name;
	size_t n = 0;

	json_object_foreach(all, name, value)
	{
		const struct schema_field *field =
			definition(&marks,
				   (uint32_t)json_integer_value(json_array_get(numbers, n)));

		fputs(n++ ? next : first, out->file);
		fprintf(out->file, field == &debug_redact ? "%s = " : "(%s) = ", name);
		if (json_is_null(value))
			fputc('?', out->file);
		else
			value_print(out->file, field, value);
	}
	fputs(n ? last : "", out->file);
	json_decref(numbers);
	json_decref(all);
	return n;
}

json_t *marks_json(json_t *object, struct marks marks)
{
	json_t *all = marks_read(&marks, NULL);

	if (json_object_size(all))
		(void)json_object_set(object, "marks", all);
	json_decref(all);
	return object;
}
