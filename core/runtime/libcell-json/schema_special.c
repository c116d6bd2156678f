/* Messages of protobuf that JSON spells in a way of their own. */
#include "schema_index.h"

#include <cell/internal/json/schema.h>
#include <string.h>

#define PACKAGE "google.protobuf."

/* What the mapping relies on: the type of each field, the first of which has number 1. */
#define FIELDS_MAX 6

static const struct special {
	const char *name;
	enum schema_special special;
	size_t n_fields;
	struct {
		enum field_type type;
		bool is_repeated;
		const char *message; /* its last part, or NULL */
	} fields[FIELDS_MAX];
} specials[] = {
	{ "Timestamp",
	  SCHEMA_TIMESTAMP,
	  2,
	  { { .type = FIELD_INT64 }, { .type = FIELD_INT32 } } },
	{ "Duration",
	  SCHEMA_DURATION,
	  2,
	  { { .type = FIELD_INT64 }, { .type = FIELD_INT32 } } },
	{ "DoubleValue", SCHEMA_WRAPPER, 1, { { .type = FIELD_DOUBLE } } },
	{ "FloatValue", SCHEMA_WRAPPER, 1, { { .type = FIELD_FLOAT } } },
	{ "Int64Value", SCHEMA_WRAPPER, 1, { { .type = FIELD_INT64 } } },
	{ "UInt64Value", SCHEMA_WRAPPER, 1, { { .type = FIELD_UINT64 } } },
	{ "Int32Value", SCHEMA_WRAPPER, 1, { { .type = FIELD_INT32 } } },
	{ "UInt32Value", SCHEMA_WRAPPER, 1, { { .type = FIELD_UINT32 } } },
	{ "BoolValue", SCHEMA_WRAPPER, 1, { { .type = FIELD_BOOL } } },
	{ "StringValue", SCHEMA_WRAPPER, 1, { { .type = FIELD_STRING } } },
	{ "BytesValue", SCHEMA_WRAPPER, 1, { { .type = FIELD_BYTES } } },
	{ "Struct",
	  SCHEMA_STRUCT,
	  1,
	  { { .type = FIELD_MESSAGE,
	      .is_repeated = true,
	      .message = "Struct.FieldsEntry" } } },
	{ "Value",
	  SCHEMA_VALUE,
	  6,
	  { { .type = FIELD_ENUM },
	    { .type = FIELD_DOUBLE },
	    { .type = FIELD_STRING },
	    { .type = FIELD_BOOL },
	    { .type = FIELD_MESSAGE, .message = "Struct" },
	    { .type = FIELD_MESSAGE, .message = "ListValue" } } },
	{ "ListValue",
	  SCHEMA_LIST_VALUE,
	  1,
	  { { .type = FIELD_MESSAGE, .is_repeated = true, .message = "Value" } } },
	{ "FieldMask",
	  SCHEMA_FIELD_MASK,
	  1,
	  { { .type = FIELD_STRING, .is_repeated = true } } },
	{ "Any", SCHEMA_ANY, 2, { { .type = FIELD_STRING }, { .type = FIELD_BYTES } } },
};

static bool is_known_as(const struct schema_message *m, const char *name)
{
	return strncmp(m->name, PACKAGE, sizeof PACKAGE - 1) == 0 &&
	       strcmp(m->name + sizeof PACKAGE - 1, name) == 0;
}

static const struct special *special_find(const char *name)
{
	if (strncmp(name, PACKAGE, sizeof PACKAGE - 1) != 0)
		return NULL;
	name += sizeof PACKAGE - 1;
	for (size_t i = 0; i < sizeof specials / sizeof specials[0]; i++)
		if (strcmp(name, specials[i].name) == 0)
			return &specials[i];
	return NULL;
}

enum schema_special schema_special(const char *name)
{
	const struct special *special = special_find(name);

	return special ? special->special : SCHEMA_ORDINARY;
}

bool schema_special_is_sane(const struct schema_message *m)
{
	const struct special *special = special_find(m->name);

	if (special && m->n_fields != special->n_fields)
		return false;
	for (size_t i = 0; special && i < m->n_fields; i++) {
		const struct schema_field *field = m->by_number[i];
		const char *message = special->fields[i].message;

		if (field->number != i + 1 || field->type != special->fields[i].type ||
		    field->is_repeated != special->fields[i].is_repeated ||
		    (message && !is_known_as(field->message, message)) ||
		    (field->enumeration && !field->enumeration->is_null) ||
		    (m->special == SCHEMA_STRUCT && !field->is_map))
			return false;
	}
	return true;
}
