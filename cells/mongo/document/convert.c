#include "convert.h"

#include "field_exact.h"

#include <cell/internal/decimal_real.h>
#include <cell/internal/rfc3339.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>

static bool decimal_make(bson_value_t *value)
{
	char text[CELL_DECIMAL_TEXT_SIZE];
	cell_decimal decimal;

	if (value->value_type == BSON_TYPE_INT32)
		(void)snprintf(text, sizeof text, "%" PRId32, value->value.v_int32);
	else if (value->value_type == BSON_TYPE_INT64)
		(void)snprintf(text, sizeof text, "%" PRId64, value->value.v_int64);
	else if (decimal_from_real(value->value.v_double, &decimal) == 0)
		(void)cell_decimal_format(decimal, text);
	else
		return false;
	return bson_decimal128_from_string(text, &value->value.v_decimal128);
}

static bool number_convert(bson_value_t *value, bson_type_t type)
{
	const bool is_real = value->value_type == BSON_TYPE_DOUBLE;
	int64_t whole = value->value_type == BSON_TYPE_INT32 ? value->value.v_int32
							     : value->value.v_int64;
	const double real = is_real ? value->value.v_double : (double)whole;

	if (type == BSON_TYPE_DECIMAL128)
		return decimal_make(value);
	/* Below 2^53, each type has all whole numbers. */
	if (!(fabs(real) < 0x1p53) || real != (double)(int64_t)real ||
	    (real == 0 && signbit(real)))
		return false;
	whole = (int64_t)real;
	if (type == BSON_TYPE_DOUBLE)
		value->value.v_double = real;
	else if (type == BSON_TYPE_INT64)
		value->value.v_int64 = whole;
	else if (type == BSON_TYPE_INT32 && whole >= INT32_MIN && whole <= INT32_MAX)
		value->value.v_int32 = (int32_t)whole;
	else
		return false;
	return true;
}

static bool decimal_convert(bson_value_t *value, bson_type_t type)
{
	char text[BSON_DECIMAL128_STRING];
	cell_decimal decimal;
	double real;

	bson_decimal128_to_string(&value->value.v_decimal128, text);
	real = strtod(text, NULL);
	if (type == BSON_TYPE_DECIMAL128 || cell_decimal_parse(text, &decimal) < 0 ||
	    !(fabs(real) < 0x1p53) || !field_decimal_is_real(text, real))
		return false;
	*value = (bson_value_t){ .value_type = BSON_TYPE_DOUBLE, .value.v_double = real };
	return type == BSON_TYPE_DOUBLE || number_convert(value, type);
}

static bool binary_convert(bson_value_t *value, const bson_value_t *model,
			   struct cell_arena *arena)
{
	const char *text = value->value.v_utf8.str;
	const size_t size = value->value.v_utf8.len;
	uint8_t *bytes = cell_arena_alloc(arena, size + 1);
	size_t len;

	if (!bytes || sodium_base642bin(bytes, size, text, size, NULL, &len, NULL,
					sodium_base64_VARIANT_ORIGINAL) < 0)
		return false;
	*value = *model;
	value->value.v_binary.data = bytes;
	value->value.v_binary.data_len = (uint32_t)len;
	if (len != model->value.v_binary.data_len)
		value->value.v_binary.subtype = BSON_SUBTYPE_BINARY;
	return true;
}

/* A nested member has these types as text. */
static bool text_convert(bson_value_t *value, const bson_value_t *model,
			 struct cell_arena *arena)
{
	const char *text = value->value.v_utf8.str;
	cell_time time;

	switch ((int)model->value_type) {
	case BSON_TYPE_DATE_TIME:
		if (!time_parse(&time, text))
			return false;
		value->value.v_datetime = time / 1000 - (time % 1000 < 0);
		return true;
	case BSON_TYPE_OID:
		if (strspn(text, "0123456789abcdef") != 24 || text[24])
			return false;
		bson_oid_init_from_string(&value->value.v_oid, text);
		return true;
	case BSON_TYPE_DOUBLE:
		value->value.v_double = strtod(text, NULL);
		return strcmp(text, "NaN") == 0 ||
		       strcmp(text + (*text == '-'), "Infinity") == 0;
	case BSON_TYPE_DECIMAL128:
		return bson_decimal128_from_string(text, &value->value.v_decimal128);
	case BSON_TYPE_BINARY: return binary_convert(value, model, arena);
	default: return false;
	}
}

static bool subtype_convert(bson_value_t *value, const bson_value_t *model)
{
	if (model->value_type != BSON_TYPE_BINARY ||
	    value->value.v_binary.data_len != model->value.v_binary.data_len)
		return false;
	value->value.v_binary.subtype = model->value.v_binary.subtype;
	return true;
}

bson_value_t convert_value(const bson_value_t *value, const bson_value_t *model,
			   struct cell_arena *arena)
{
	bson_value_t converted = *value;
	bool fits = false;

	if (value->value_type == BSON_TYPE_UTF8)
		fits = text_convert(&converted, model, arena);
	else if (value->value_type == BSON_TYPE_BINARY)
		fits = subtype_convert(&converted, model);
	else if (value->value_type == BSON_TYPE_DECIMAL128)
		fits = decimal_convert(&converted, model->value_type);
	else if (value->value_type == BSON_TYPE_INT32 ||
		 value->value_type == BSON_TYPE_INT64 ||
		 value->value_type == BSON_TYPE_DOUBLE)
		fits = number_convert(&converted, model->value_type);
	converted.value_type = model->value_type;
	return fits ? converted : *value;
}
