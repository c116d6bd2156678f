/* sqlite:: has the attributes of all tables, the argument `file`, and the queries of db::. */
#include "sqlite.h"

#include <cell/internal/driver/column_order.h>
#include <cell/internal/table/signature.h>
#include <cell/internal/table/time_form.h>

static const struct cell_macro_argument table_arguments[] = {
	TABLE_NAME_ARGUMENT,
	{ .name = "file",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .doc = "The file that has all tables of the store. Default: STORE.db." },
	TABLE_SHARED_ARGUMENT,
	TABLE_PREFIX_ARGUMENT,
	TABLE_MODE_ARGUMENTS,
	TABLE_PARTITIONS_ARGUMENT,
	TABLE_EXTERNAL_ARGUMENT,
	{ 0 },
};

const struct cell_macro sqlite_macros[] = {
	{ .name = "table",
	  .arguments = table_arguments,
	  .doc = "Stores rows of this struct in an SQLite table.\n"
		 "An existing table is adopted, if it has a column of the right type for every member." },
	{ .name = "time",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .arguments = time_form_arguments,
	  .doc = "Stores a cell_time in another unit than microseconds, or as text." },
	TABLE_QUERY_MACRO,
	{ 0 },
};

/* celldb has the same SQL and the same types, and its check needs only the declarations. */
static int describe(struct cell_call *call, void *, const struct query_describe_request *in,
		    struct query_description *out)
{
	return query_queries_describe(cell_to(call, "celldb", 0), in, out);
}

static int native(struct cell_macro_work *work, const struct macro_member *member,
		  struct table_column *column)
{
	return time_form_read(work, member, "sqlite", column);
}

const struct table_provider sqlite_provider = {
	.ns = "sqlite",
	.cell = "sqlite",
	.no_modes = "an SQLite file is on one node; use db:: for a replicated table",
	.native = native,
	.describe = describe,
	.check_order = column_order_check_declared,
};
