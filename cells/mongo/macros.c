/* The attributes that mongo:: has besides those of every table. */
#include "mongo.h"

#include <cell/internal/table/time_form.h>

static const struct cell_macro_argument table_arguments[] = {
	TABLE_NAME_ARGUMENT,
	TABLE_SHARED_ARGUMENT,
	TABLE_PREFIX_ARGUMENT,
	TABLE_MODE_ARGUMENTS,
	TABLE_PARTITIONS_ARGUMENT,
	TABLE_EXTERNAL_ARGUMENT,
	{ 0 },
};

static const struct cell_macro_argument field_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The field's name in the documents." },
	{ 0 },
};

#define ON_MEMBER CELL_MACRO_BIT(MACRO_PLACE_MEMBER)

const struct cell_macro mongo_macros[] = {
	{ .name = "collection",
	  .arguments = table_arguments,
	  .doc = "Stores rows of this struct as documents of a MongoDB collection.\n"
		 "An existing collection is adopted, and keeps the fields that the struct lacks." },
	{ .name = "table", .arguments = table_arguments, .doc = "The same as collection." },
	{ .name = "field",
	  .places = ON_MEMBER,
	  .arguments = field_arguments,
	  .doc = "Stores the member in a field of another name." },
	{ .name = "object_id",
	  .places = ON_MEMBER,
	  .doc = "An ObjectId, as 24 hexadecimal digits." },
	{ .name = "uuid", .places = ON_MEMBER, .doc = "A UUID, as 16 bytes." },
	{ .name = "date",
	  .places = ON_MEMBER,
	  .doc = "A BSON date, which has whole milliseconds." },
	{ .name = "decimal",
	  .places = ON_MEMBER,
	  .doc = "A Decimal128 in a nested struct, as text." },
	{ .name = "time",
	  .places = ON_MEMBER,
	  .arguments = time_form_arguments,
	  .doc = "Stores a cell_time in another unit than microseconds, or as text." },
	{ 0 },
};

static const struct form {
	const char *macro;
	enum table_column_type type;
	uint32_t size; /* of fixed bytes */
	const char *member;
} forms[] = {
	{ "object_id", TABLE_COLUMN_TYPE_TEXT, 0, "a const char *" },
	{ "uuid", TABLE_COLUMN_TYPE_BYTES, 16, "a uint8_t [16]" },
	{ "date", TABLE_COLUMN_TYPE_TIME, 0, "a cell_time" },
};

static const struct macro_attribute *attribute_of(const struct macro_member *member,
						  const char *name)
{
	return cell_macro_find(member->attributes, member->n_attributes, "mongo", name);
}

static bool form_fits(const struct form *form, const struct table_column *column)
{
	if (column->type != form->type || column_is_nested(column))
		return false;
	return !form->size || (column->fixed && column->length == form->size);
}

int macros_native(struct cell_macro_work *work, const struct macro_member *member,
		  struct table_column *column)
{
	const struct macro_attribute *at;
	const char *name;

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		at = attribute_of(member, forms[i].macro);
		if (!at)
			continue;
		if (!form_fits(&forms[i], column))
			return cell_macro_refuse(work, at, NULL, "'%s' must be %s",
						 member->name, forms[i].member);
		column->native = forms[i].macro;
	}
	at = attribute_of(member, "decimal");
	if (at)
		return cell_macro_refuse(
			work, at, NULL,
			"'%s' is not in a nested struct; remove the attribute, and make it a cell_decimal",
			member->name);
	if (time_form_read(work, member, "mongo", column) < 0)
		return CELL_INVALID_ARGUMENT;
	at = attribute_of(member, "field");
	if (!at)
		return 0;
	name = cell_macro_text(work, at, "name", "");
	if (!field_name_is_valid(name))
		return cell_macro_refuse(work, at, cell_macro_argument(work, at, "name"),
					 FIELD_NAME_RULE);
	column->native = cell_macro_printf(work, "%s%s" TABLE_NATIVE_FIELD "%s",
					   column->native, *column->native ? " " : "", name);
	return column->native ? 0 : -ENOMEM;
}
