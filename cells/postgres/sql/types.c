#include "types.h"

#include "type_name.h"

#include <string.h>

struct known {
	uint32_t oid, array;
	enum type_codec codec;
	const char *name, *array_name;
};

static const struct known known[] = {
	{ 16, 1000, TYPE_BOOL, "boolean", "boolean[]" },
	{ 17, 1001, TYPE_BYTEA, "bytea", "bytea[]" },
	{ 19, 1003, TYPE_TEXT, "name", "name[]" },
	{ 20, 1016, TYPE_INT8, "bigint", "bigint[]" },
	{ 21, 1005, TYPE_INT2, "smallint", "smallint[]" },
	{ 23, 1007, TYPE_INT4, "integer", "integer[]" },
	{ 25, 1009, TYPE_TEXT, "text", "text[]" },
	{ 26, 1028, TYPE_OID, "oid", "oid[]" },
	{ 114, 199, TYPE_TEXT, "json", "json[]" },
	{ 142, 143, TYPE_TEXT, "xml", "xml[]" },
	{ 700, 1021, TYPE_FLOAT4, "real", "real[]" },
	{ 701, 1022, TYPE_FLOAT8, "double precision", "double precision[]" },
	{ 705, 0, TYPE_TEXT, "unknown", "" },
	{ 1042, 1014, TYPE_TEXT, "character", "character[]" },
	{ 1043, 1015, TYPE_TEXT, "character varying", "character varying[]" },
	{ 1082, 1182, TYPE_DATE, "date", "date[]" },
	{ 1114, 1115, TYPE_TIMESTAMP, "timestamp without time zone", "timestamp without time zone[]" },
	{ 1184, 1185, TYPE_TIMESTAMP, "timestamp with time zone", "timestamp with time zone[]" },
	{ 1700, 1231, TYPE_NUMERIC, "numeric", "numeric[]" },
	{ 2278, 0, TYPE_VOID, "void", "" },
	{ 2950, 2951, TYPE_UUID, "uuid", "uuid[]" },
	{ 3802, 3807, TYPE_JSONB, "jsonb", "jsonb[]" },
};

bool type_by_oid(uint32_t oid, struct type *ret)
{
	for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
		bool is_array = known[i].array && known[i].array == oid;

		if (known[i].oid != oid && !is_array)
			continue;
		*ret = (struct type){
			.oid = known[i].oid,
			.array = known[i].array,
			.is_array = is_array,
			.codec = known[i].codec,
			.name = is_array ? known[i].array_name : known[i].name,
		};
		return true;
	}
	return false;
}

/* ---- which stands for which ------------------------------------------------------------------ */

static const char *scalar_declared(const struct table_column *column, struct cell_arena *)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL: return "boolean";
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_ENUM: return "integer";
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64: return "bigint";
	case TABLE_COLUMN_TYPE_TIME: return "timestamptz";
	case TABLE_COLUMN_TYPE_DECIMAL: return "numeric";
	case TABLE_COLUMN_TYPE_DATE: return "date";
	case TABLE_COLUMN_TYPE_UINT64: return "numeric(20,0)";
	case TABLE_COLUMN_TYPE_FLOAT: return "real";
	case TABLE_COLUMN_TYPE_DOUBLE: return "double precision";
	case TABLE_COLUMN_TYPE_TEXT:
		/* A limit in bytes is the cell's to see to: varchar(n) counts characters. */
		return "text";
	case TABLE_COLUMN_TYPE_BYTES:
	case TABLE_COLUMN_TYPE_MESSAGE:
	case TABLE_COLUMN_TYPE_UNSPECIFIED: break;
	}
	return "bytea";
}

const char *type_declared(const struct table_column *column, struct cell_arena *arena)
{
	const char *scalar;

	if (column->encrypted)
		return "bytea";
	if (*column->native)
		return column->native;
	scalar = scalar_declared(column, arena);
	return column->repeated ? cell_arena_printf(arena, "%s[]", scalar) : scalar;
}

static const char *member_of(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL: return "bool";
	case TABLE_COLUMN_TYPE_INT32: return "int32_t";
	case TABLE_COLUMN_TYPE_UINT32: return "uint32_t";
	case TABLE_COLUMN_TYPE_INT64: return "int64_t";
	case TABLE_COLUMN_TYPE_TIME: return "cell_time";
	case TABLE_COLUMN_TYPE_DECIMAL: return "cell_decimal";
	case TABLE_COLUMN_TYPE_DATE: return "cell_date";
	case TABLE_COLUMN_TYPE_UINT64: return "uint64_t";
	case TABLE_COLUMN_TYPE_FLOAT: return "float";
	case TABLE_COLUMN_TYPE_DOUBLE: return "double";
	case TABLE_COLUMN_TYPE_TEXT: return "text";
	case TABLE_COLUMN_TYPE_ENUM: return "an enum";
	case TABLE_COLUMN_TYPE_MESSAGE: return "a struct";
	case TABLE_COLUMN_TYPE_BYTES:
	case TABLE_COLUMN_TYPE_UNSPECIFIED: break;
	}
	return "bytes";
}

const char *type_member(const struct table_column *column, struct cell_arena *arena)
{
	const char *text = cell_arena_printf(arena, "%s%s%s (%s)", column->encrypted ? "encrypted " : "",
					     column->repeated ? "a list of " : "", member_of(column),
					     type_declared(column, arena));

	return text ? text : member_of(column);
}

#define BIT(codec) (1u << (codec))

/* The codecs that a table's column may have for a member, if it names no type of its own. */
static unsigned plain_codecs(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL: return BIT(TYPE_BOOL);
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_ENUM: return BIT(TYPE_INT4);
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64: return BIT(TYPE_INT8);
	case TABLE_COLUMN_TYPE_TIME: return BIT(TYPE_TIMESTAMP);
	case TABLE_COLUMN_TYPE_DATE: return BIT(TYPE_DATE);
	case TABLE_COLUMN_TYPE_DECIMAL:
	case TABLE_COLUMN_TYPE_UINT64: return BIT(TYPE_NUMERIC);
	case TABLE_COLUMN_TYPE_FLOAT: return BIT(TYPE_FLOAT4);
	case TABLE_COLUMN_TYPE_DOUBLE: return BIT(TYPE_FLOAT8);
	case TABLE_COLUMN_TYPE_TEXT: return BIT(TYPE_TEXT);
	case TABLE_COLUMN_TYPE_BYTES:
	case TABLE_COLUMN_TYPE_MESSAGE: return BIT(TYPE_BYTEA);
	case TABLE_COLUMN_TYPE_UNSPECIFIED: break;
	}
	return 0;
}

/* Those that hold every value of the member. */
static unsigned holding_codecs(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_INT32:
		return BIT(TYPE_INT4) | BIT(TYPE_INT8) | BIT(TYPE_NUMERIC) | BIT(TYPE_DATE) |
		       BIT(TYPE_FLOAT8);
	case TABLE_COLUMN_TYPE_ENUM:
		return BIT(TYPE_INT4) | BIT(TYPE_INT8) | BIT(TYPE_NUMERIC) | BIT(TYPE_LABEL);
	case TABLE_COLUMN_TYPE_UINT32: return BIT(TYPE_INT8) | BIT(TYPE_NUMERIC) | BIT(TYPE_OID);
	case TABLE_COLUMN_TYPE_INT64:
		return BIT(TYPE_INT8) | BIT(TYPE_NUMERIC) | BIT(TYPE_TIMESTAMP);
	/* Past the end of bigint it is refused when it comes to that: limits, counts. */
	case TABLE_COLUMN_TYPE_UINT64: return BIT(TYPE_NUMERIC) | BIT(TYPE_INT8);
	case TABLE_COLUMN_TYPE_FLOAT: return BIT(TYPE_FLOAT4) | BIT(TYPE_FLOAT8);
	case TABLE_COLUMN_TYPE_TEXT:
		return BIT(TYPE_TEXT) | BIT(TYPE_JSONB) | BIT(TYPE_NUMERIC) | BIT(TYPE_LABEL);
	case TABLE_COLUMN_TYPE_BYTES:
		/* Of another length than 16 it is refused when it comes to that. */
		return BIT(TYPE_BYTEA) |
		       (!column->fixed || column->length == 16 ? BIT(TYPE_UUID) : 0);
	default: return plain_codecs(column);
	}
}

/* Those whose every value the member holds; numbers of a sign that it lacks are refused. */
static unsigned held_codecs(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_INT32: return BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_DATE);
	case TABLE_COLUMN_TYPE_ENUM: return BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_LABEL);
	/* Its own column is a bigint. A larger value is refused when it comes to that. */
	case TABLE_COLUMN_TYPE_UINT32:
		return BIT(TYPE_OID) | BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_INT8);
	case TABLE_COLUMN_TYPE_INT64:
		return BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_INT8) | BIT(TYPE_TIMESTAMP) |
		       BIT(TYPE_OID);
	case TABLE_COLUMN_TYPE_UINT64:
		return BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_INT8) | BIT(TYPE_OID) |
		       BIT(TYPE_NUMERIC);
	case TABLE_COLUMN_TYPE_DECIMAL:
		return BIT(TYPE_INT2) | BIT(TYPE_INT4) | BIT(TYPE_INT8) | BIT(TYPE_NUMERIC);
	case TABLE_COLUMN_TYPE_DOUBLE:
		return BIT(TYPE_FLOAT4) | BIT(TYPE_FLOAT8) | BIT(TYPE_INT2) | BIT(TYPE_INT4);
	default: return holding_codecs(column);
	}
}

static bool shape_fits(const struct table_column *column, const struct type *type)
{
	return column->repeated == type->is_array;
}

bool type_as_text(const struct table_column *column, const struct type *type, struct type *ret)
{
	if (column->type != TABLE_COLUMN_TYPE_TEXT || column->repeated || column->encrypted ||
	    type_can_read(column, type) || !*column->native ||
	    !type_name_is(column->native, type))
		return false;
	*ret = (struct type){ .oid = type->is_array ? type->array : type->oid,
			      .codec = TYPE_AS_TEXT,
			      .name = type->name };
	return true;
}

bool type_is(const struct table_column *column, const struct type *type)
{
	if (column->encrypted)
		return type->codec == TYPE_BYTEA && !type->is_array;
	if (type_as_text(column, type, &(struct type){ 0 }))
		return true;
	if (!shape_fits(column, type))
		return false;
	if (*column->native)
		return type_name_is(column->native, type) && (held_codecs(column) & BIT(type->codec));
	/* json is text on the wire, and yet takes not every text. */
	if (type->oid == JSON_TYPE_OID || type->oid == XML_TYPE_OID)
		return false;
	/* citext compares in another way, so its member must say so. */
	if (type->codec == TYPE_TEXT && !type_by_oid(type->oid, &(struct type){ 0 }))
		return false;
	return plain_codecs(column) & BIT(type->codec);
}

bool type_can_read(const struct table_column *column, const struct type *type)
{
	return shape_fits(column, type) && (held_codecs(column) & BIT(type->codec));
}

bool type_is_wider(const struct table_column *column, const struct type *type)
{
	if (column->repeated || type->is_array || column->encrypted)
		return false;
	return (column->type == TABLE_COLUMN_TYPE_INT32 && type->codec == TYPE_INT8) ||
	       (column->type == TABLE_COLUMN_TYPE_UINT32 && type->codec == TYPE_NUMERIC);
}

bool type_can_write(const struct table_column *column, const struct type *type)
{
	/* The server reads any type from text. */
	if (type->codec == TYPE_UNKNOWN)
		return column->type == TABLE_COLUMN_TYPE_TEXT && !column->repeated;
	return shape_fits(column, type) && (holding_codecs(column) & BIT(type->codec));
}
