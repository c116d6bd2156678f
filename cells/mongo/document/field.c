#include "field.h"

#include "field_exact.h"
#include "nested.h"
#include "path.h"

#include <cell/internal/table/external.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <sodium.h>

static bool is_indexed(const struct schema *schema, size_t column)
{
	for (size_t k = 0; k < schema->n_keys; k++)
		for (size_t i = 0; i < schema->keys[k].n; i++)
			if (schema->keys[k].columns[i] == column)
				return true;
	return false;
}

static enum field_form form_of(const struct table_column *column, bool is_in_index)
{
	if (column->encrypted)
		return FORM_SEALED;
	if (column_is_nested(column))
		return FORM_NESTED;
	if (starts_with(column->native, "object_id"))
		return FORM_OBJECT_ID;
	if (starts_with(column->native, "uuid"))
		return FORM_UUID;
	if (starts_with(column->native, "date"))
		return FORM_DATE;
	if (is_in_index && column->type == TABLE_COLUMN_TYPE_BYTES && !column->fixed)
		return FORM_HEX;
	return FORM_PLAIN;
}

struct field field_of(const struct schema *schema, size_t i)
{
	const struct table_column *column = schema->columns[i].told;
	const char *named = strstr(column->native, TABLE_NATIVE_FIELD);
	struct field field = { .name = column->name,
			       .column = column,
			       .shape = schema->columns[i].nested,
			       .is_indexed = is_indexed(schema, i),
			       .is_owners = table_is_external(schema->told) };

	field.form = form_of(column, field.is_indexed);
	if (table_is_external(schema->told))
		field.name = external_column_name(schema->told, column->name);
	else if (named)
		field.name = named + strlen(TABLE_NATIVE_FIELD);
	else if (schema->columns[i].is_key && schema->keys[0].n == 1)
		field.name = FIELD_ID;
	return field;
}

bool field_has_form_of(const struct field *field, const struct field *other)
{
	return field->form == other->form &&
	       column_is_exact(field->column) == column_is_exact(other->column) &&
	       time_form_of(field->column) == time_form_of(other->column);
}

const char *field_type(const struct field *field)
{
	if (field_is_exact(field))
		return field_exact_type(field);
	switch (field->form) {
	case FORM_OBJECT_ID: return "objectId";
	case FORM_DATE: return "date";
	case FORM_NESTED: return "object";
	case FORM_HEX: return "string";
	case FORM_UUID:
	case FORM_SEALED: return "binData";
	case FORM_PLAIN: break;
	}
	switch ((int)value_kind_of(field->column->type)) {
	case VALUE_BOOL: return "bool";
	case VALUE_TEXT: return "string";
	case VALUE_BYTES: return "binData";
	default: return "number";
	}
}

/* Upper case would come back as another text. */
static bool object_id_append(bson_t *doc, const char *key, const struct value *value)
{
	char text[25] = "";
	bson_oid_t id;

	if (value->len != sizeof text - 1)
		return false;
	memcpy(text, value->bytes, value->len);
	if (strspn(text, "0123456789abcdef") != value->len)
		return false;
	bson_oid_init_from_string(&id, text);
	return BSON_APPEND_OID(doc, key, &id);
}

static bool bytes_append(bson_t *doc, const char *key, enum field_form form,
			 const struct value *value)
{
	const uint8_t *bytes = value->len ? value->bytes : (const uint8_t *)"";
	size_t size = 2 * value->len + 1;
	char *hex;
	bool ok;

	if (value->kind == VALUE_TEXT)
		return bson_append_utf8(doc, key, -1, (const char *)bytes, (int)value->len);
	if (form != FORM_HEX)
		return BSON_APPEND_BINARY(doc, key,
					  form == FORM_UUID ? BSON_SUBTYPE_UUID
							    : BSON_SUBTYPE_BINARY,
					  bytes, (uint32_t)value->len);
	hex = sodium_bin2hex(bson_malloc(size), size, bytes, value->len);
	ok = BSON_APPEND_UTF8(doc, key, hex);
	bson_free(hex);
	return ok;
}

/* BSON has no unsigned type, but it compares all its numbers by value. */
static bool natural_append(bson_t *doc, const char *key, uint64_t natural)
{
	bson_decimal128_t decimal;
	char text[24];

	if (natural <= INT64_MAX)
		return BSON_APPEND_INT64(doc, key, (int64_t)natural);
	(void)snprintf(text, sizeof text, "%" PRIu64, natural);
	return bson_decimal128_from_string(text, &decimal) &&
	       BSON_APPEND_DECIMAL128(doc, key, &decimal);
}

static bool integer_append(bson_t *doc, const char *key, const struct field *field, int64_t n)
{
	enum table_column_type type = field->column->type;

	if (field->form == FORM_DATE)
		return BSON_APPEND_DATE_TIME(doc, key, n / 1000 - (n % 1000 < 0));
	if (type == TABLE_COLUMN_TYPE_INT32 || type == TABLE_COLUMN_TYPE_ENUM)
		return BSON_APPEND_INT32(doc, key, (int32_t)n);
	return BSON_APPEND_INT64(doc, key, n);
}

static bool value_append(bson_t *doc, const char *key, const struct field *field,
			 const struct value *value);

static bool list_append_items(bson_t *doc, const char *key, const struct field *field,
			      struct value list)
{
	cell_cleanup(doc_freep) bson_t *array = bson_new();
	struct value item;

	for (size_t i = 0; value_next(&list, field->column->type, &item); i++)
		if (!value_append(array, DOC_INDEX(i), field, &item))
			return false;
	return BSON_APPEND_ARRAY(doc, key, array);
}

static bool value_append(bson_t *doc, const char *key, const struct field *field,
			 const struct value *value)
{
	if (value->kind != VALUE_NULL && field_is_exact(field))
		return field_exact_append(doc, key, field, value);
	switch (value->kind) {
	case VALUE_NULL: return BSON_APPEND_NULL(doc, key);
	case VALUE_BOOL: return BSON_APPEND_BOOL(doc, key, value->boolean);
	case VALUE_INT: return integer_append(doc, key, field, value->integer);
	case VALUE_UINT: return natural_append(doc, key, value->natural);
	case VALUE_REAL: return BSON_APPEND_DOUBLE(doc, key, value->real);
	case VALUE_LIST: return list_append_items(doc, key, field, *value);
	case VALUE_DECIMAL:
	case VALUE_TEXT:
	case VALUE_BYTES: break;
	}
	if (field->form == FORM_OBJECT_ID)
		return object_id_append(doc, key, value);
	if (field->form == FORM_NESTED)
		return nested_append(doc, key, field, value);
	return bytes_append(doc, key, field->form, value);
}

int field_append(bson_t *doc, const char *key, const struct field *field,
		 const struct value *value, struct cell_error *err)
{
	if (value_append(doc, key, field, value))
		return 0;
	if (value->kind == VALUE_DECIMAL)
		return cell_fail(
			err, CELL_OUT_OF_RANGE,
			"%s: the number does not fit a Decimal128, which has 34 digits",
			field->column->name);
	if (field->form == FORM_OBJECT_ID)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: an ObjectId is 24 hexadecimal digits in lower case",
				 field->column->name);
	return cell_fail(err, CELL_INVALID_ARGUMENT, "%s does not fit a document",
			 field->column->name);
}

bool field_name_is_valid(const char *name)
{
	return *name && strlen(name) <= SCHEMA_NAME_MAX && !strpbrk(name, ".$");
}
