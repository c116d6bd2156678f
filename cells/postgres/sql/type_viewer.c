#include "type_viewer.h"

#include "type_name.h"

#include <cell/decimal.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define TEXT "const char *"

/* postgres::type("NAME"), of the first LEN bytes. */
static const char *named(const char *name, size_t len, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "postgres::type(\"");
	for (size_t i = 0; i < len; i++)
		strbuf_put(&text, "%s%c", name[i] == '"' ? "\\" : "", name[i]);
	strbuf_put(&text, "\")");
	return strbuf_text(&text);
}

static const char *text_attribute(const struct type *type, struct cell_arena *arena)
{
	const char *name = type_base(type);
	const size_t len = strlen(name) - (type->is_array ? strlen("[]") : 0);
	unsigned n;

	if (type->oid == JSON_TYPE_OID || type->codec == TYPE_JSONB)
		return type->codec == TYPE_JSONB ? "postgres::jsonb" : "postgres::json";
	if (sscanf(name, "character varying(%u)", &n) == 1)
		return cell_arena_printf(arena, "postgres::varchar(%u)", n);
	if (sscanf(name, "character(%u)", &n) == 1)
		return cell_arena_printf(arena, "postgres::char(%u)", n);
	if (type->oid == TEXT_OID || starts_with(name, "character varying"))
		return "";
	return named(name, len, arena);
}

static const char *time_attribute(const struct type *type, struct cell_arena *arena)
{
	const bool has_zone = strstr(type_base(type), " with time zone");
	const int precision = type_name_precision(type_base(type));

	if (precision == 6)
		return has_zone ? "" : "postgres::timestamp";
	return cell_arena_printf(arena, "postgres::timestamp%s(%d)", has_zone ? "tz" : "",
				 precision);
}

/* False if the column allows more digits than a cell_decimal has. */
static bool decimal_view(const struct type *type, struct type_viewer *viewer,
			 struct cell_arena *arena)
{
	int precision = 0, scale = -1;

	(void)type_name_digits(type_base(type), &precision, &scale);
	if (scale >= 0 && scale <= precision)
		viewer->attribute = cell_arena_printf(arena, "postgres::numeric(%d, %d)",
						      precision, scale);
	viewer->type = "cell_decimal";
	viewer->header = "<cell/decimal.h>";
	return precision <= CELL_DECIMAL_DIGITS;
}

/* The member for one value of TYPE. False if it has none, or if there are no lists of it. */
static bool item_view(const struct type *type, struct type_viewer *viewer,
		      struct cell_arena *arena)
{
	switch (type->codec) {
	case TYPE_BOOL: viewer->type = "bool"; return true;
	case TYPE_INT2:
		viewer->type = "int32_t";
		viewer->attribute = "postgres::smallint";
		return true;
	case TYPE_INT4: viewer->type = "int32_t"; return true;
	case TYPE_INT8: viewer->type = "int64_t"; return true;
	case TYPE_FLOAT4: viewer->type = "float"; return true;
	case TYPE_FLOAT8: viewer->type = "double"; return true;
	case TYPE_TEXT:
	case TYPE_JSONB:
	case TYPE_LABEL:
		viewer->type = TEXT;
		viewer->attribute = text_attribute(type, arena);
		return true;
	case TYPE_TIMESTAMP:
		viewer->type = "cell_time";
		viewer->attribute = time_attribute(type, arena);
		return true;
	case TYPE_NUMERIC: return !type->is_array && decimal_view(type, viewer, arena);
	case TYPE_DATE:
		viewer->type = "cell_date";
		viewer->header = "<cell/date.h>";
		return !type->is_array;
	case TYPE_BYTEA:
		viewer->type = "const uint8_t *";
		viewer->has_count = true;
		return !type->is_array;
	case TYPE_UUID:
		viewer->type = "uint8_t";
		viewer->suffix = "[16]";
		viewer->attribute = "postgres::uuid";
		return !type->is_array;
	default: return false;
	}
}

int type_viewer_of(const struct type *type, struct type_viewer *ret, struct cell_arena *arena)
{
	const struct type_viewer plain = {
		.type = TEXT, .suffix = "", .attribute = "", .header = ""
	};
	const char *name = type_base(type);
	struct type_viewer viewer = plain;

	if (!type_name_is_valid(name))
		return CELL_UNIMPLEMENTED;
	if (!item_view(type, &viewer, arena)) {
		viewer = plain;
		viewer.attribute = named(name, strlen(name), arena);
	} else if (type->is_array) {
		viewer.is_list = viewer.has_count = true;
		viewer.type = strcmp(viewer.type, TEXT) == 0
				      ? TEXT "const *"
				      : cell_arena_printf(arena, "const %s *", viewer.type);
	}
	if (!viewer.type || !viewer.attribute)
		return -ENOMEM;
	*ret = viewer;
	return 0;
}
