/* postgres:: at compile time: what all tables have (table_macros()), and PostgreSQL's own. */
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/driver/column_order.h>
#include <cell/internal/table/signature.h>

#define ON_MEMBER CELL_MACRO_BIT(MACRO_PLACE_MEMBER)

static const struct cell_macro_argument table_arguments[] = {
	TABLE_NAME_ARGUMENT,
	{ .name = "schema",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .doc = "Its PostgreSQL schema. Default: \"public\"." },
	TABLE_SHARED_ARGUMENT,
	TABLE_PREFIX_ARGUMENT,
	TABLE_MODE_ARGUMENTS,
	TABLE_SERVER_ARGUMENTS,
	TABLE_EXTERNAL_ARGUMENT,
	{ 0 },
};

static const struct cell_macro_argument length_arguments[] = {
	{ .name = "n",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The length in characters." },
	{ 0 },
};

static const struct cell_macro_argument numeric_arguments[] = {
	{ .name = "precision",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .doc = "The number of digits. Default: no limit." },
	{ .name = "scale",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .fallback = "0",
	  .doc = "The number of digits after the point." },
	{ 0 },
};

static const struct cell_macro_argument timestamp_arguments[] = {
	{ .name = "precision",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .doc = "The digits of a second that are kept, 0 to 6. Default: 6." },
	{ 0 },
};

static const struct cell_macro_argument type_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The name of the PostgreSQL type, such as \"interval\"." },
	{ 0 },
};

static const struct cell_macro_argument enum_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The name of the PostgreSQL type. Its labels are the enumerators." },
	{ 0 },
};

const struct cell_macro postgres_macros[] = {
	{ .name = "table",
	  .arguments = table_arguments,
	  .doc = "Stores rows of this struct in a PostgreSQL table.\n"
		 "An existing table is adopted, if it has a column of the right type for every member." },
	{ .name = "varchar",
	  .places = ON_MEMBER,
	  .arguments = length_arguments,
	  .doc = "Text with a maximum length." },
	{ .name = "char",
	  .places = ON_MEMBER,
	  .arguments = length_arguments,
	  .doc = "Text of a fixed length, padded with blanks." },
	{ .name = "numeric",
	  .places = ON_MEMBER,
	  .arguments = numeric_arguments,
	  .doc = "A decimal number, as a cell_decimal or as text." },
	{ .name = "smallint", .places = ON_MEMBER, .doc = "A 16-bit integer." },
	{ .name = "date", .places = ON_MEMBER, .doc = "Days since 1970-01-01." },
	{ .name = "timestamp",
	  .places = ON_MEMBER,
	  .arguments = timestamp_arguments,
	  .doc = "Microseconds since 1970-01-01, without a time zone." },
	{ .name = "timestamptz",
	  .places = ON_MEMBER,
	  .arguments = timestamp_arguments,
	  .doc = "Microseconds since 1970-01-01 UTC." },
	{ .name = "uuid", .places = ON_MEMBER, .doc = "A UUID, as 16 bytes." },
	{ .name = "json", .places = ON_MEMBER, .doc = "JSON, stored as text." },
	{ .name = "jsonb", .places = ON_MEMBER, .doc = "JSON, stored in parsed form." },
	{ .name = "enum",
	  .places = ON_MEMBER,
	  .arguments = enum_arguments,
	  .doc = "A PostgreSQL enum type, which is created if it is missing." },
	{ .name = "type",
	  .places = ON_MEMBER,
	  .arguments = type_arguments,
	  .doc = "Any other PostgreSQL type, read and written as text." },
	{ .name = "outside_writes",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .doc = "Watches and readers of the table also see the writes of SQL and of other programs." },
	{ .name = "query",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_PROTOTYPE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_BODY),
	  .arguments = signature_arguments,
	  .doc = "The function runs this statement.\n"
		 "The server checks it, and its types, while the program is compiled.",
	  .plan = macro_query_plan,
	  .expand = macro_query_expand },
	{ 0 },
};

const struct table_provider postgres_provider = {
	.ns = "postgres",
	.cell = "postgres",
	.no_modes =
		"leave it out, and let all nodes use one PostgreSQL cluster; or use db::, "
		"see db-macros(7)",
	.has_partitions = true,
	.has_replicas = true,
	.native = native_read,
	.check_order = column_order_check_declared,
};
