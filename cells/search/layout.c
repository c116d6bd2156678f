#include "layout.h"

#include "words.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/json_text.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/nested.h>

#define SIGN_BIT (UINT64_C(1) << 63)

const char *column_obstacle(const struct table_column *column, bool is_text)
{
	if (column->encrypted)
		return "is encrypted, and an index would keep it in plain text";
	if (column->secret)
		return "is secret, and an index would keep it in plain text";
	if (nested_has_oneof(column))
		return "has a tagged union, which an index cannot have";
	if (is_text)
		return column->type == TABLE_COLUMN_TYPE_TEXT ? NULL : "is not text";
	if (column_is_exact(column))
		return "is a cell_decimal or a cell_date, which a filter cannot have";
	return value_kind_of(column->type) == VALUE_BYTES
		       ? "is not a number, a bool, an enum, a time or text"
		       : NULL;
}

size_t layout_class(const struct layout *layout, const struct search_field *field)
{
	size_t i = 0;

	while (i < layout->n_classes && layout->weights[i] != field->weight)
		i++;
	return i;
}

int layout_filter(const struct layout *layout, const char *member)
{
	for (size_t i = 0; i < layout->n_filters; i++)
		if (strcmp(layout->filters[i]->name, member) == 0)
			return (int)i;
	return -1;
}

static int field_add(struct layout *layout, const struct search_field *field,
		     struct cell_error *err)
{
	const char *obstacle;

	if (!field->column || !schema_name_is_valid(field->column->name))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a member has no name");
	obstacle = column_obstacle(field->column, field->weight);
	if (!obstacle && field->is_filter)
		obstacle = column_obstacle(field->column, false);
	if (!obstacle && field->is_filter && layout->n_filters == FILTERS_MAX)
		obstacle = "is one filter too many: an index has at most 32";
	if (!obstacle && field->weight && layout_class(layout, field) == CLASSES_MAX)
		obstacle = "has a fifth weight: an index has at most four different ones";
	if (obstacle)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' %s", field->column->name,
				 obstacle);
	if (field->is_filter)
		layout->filters[layout->n_filters++] = field->column;
	if (field->weight && layout_class(layout, field) == layout->n_classes)
		layout->weights[layout->n_classes++] = field->weight;
	return 0;
}

static int layout_check(struct layout *layout, struct cell_error *err)
{
	const struct search_declaration *declaration = &layout->declaration;
	int r = 0;

	if (!table_engine_of_cell(declaration->cell) ||
	    !schema_store_is_valid(declaration->store) ||
	    !schema_name_is_valid(declaration->table) ||
	    declaration->n_fields > SCHEMA_COLUMNS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the index names no valid table");
	if (!language_is_known(declaration->language))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "this node lacks the language '%s'", declaration->language);
	for (size_t i = 0; r == 0 && i < declaration->n_fields; i++)
		r = field_add(layout, &declaration->fields[i], err);
	if (r == 0 && !layout->n_classes)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "no member has search::text, so there is nothing to find");
	return r;
}

int layout_new(struct layout **ret, struct cell_bytes bytes, struct cell_error *err)
{
	cell_cleanup(layout_freep) struct layout *layout = calloc(1, sizeof *layout);
	int r;

	if (!layout || !(layout->bytes.at = arena_copy(&layout->arena, bytes.at, bytes.len)))
		return no_memory(err, "an index");
	layout->bytes.len = bytes.len;
	if (message_decode(&layout->arena, &search_declaration_type, layout->bytes,
			   &layout->declaration, NULL) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the declaration is damaged");
	r = layout_check(layout, err);
	if (r < 0)
		return r;
	layout->stemmer = stemmer_new(layout->declaration.language);
	if (!layout->stemmer && strcmp(layout->declaration.language, language_name(0)) != 0)
		return no_memory(err, "a stemmer");
	*ret = cell_steal(&layout);
	return 0;
}

void layout_free(struct layout *layout)
{
	if (!layout)
		return;
	stemmer_free(layout->stemmer);
	cell_arena_deinit(&layout->arena);
	free(layout);
}

void layout_freep(struct layout **layout)
{
	layout_free(*layout);
}

bool layout_equal(const struct layout *a, const struct layout *b)
{
	return a->bytes.len == b->bytes.len &&
	       !memcmp(a->bytes.at, b->bytes.at, a->bytes.len);
}

/* ---- values ---- */

/* A column that has become secret counts as lost: its new declaration may come later. */
struct value column_value(const struct table_column *column, const struct schema *schema,
			  const struct value *values)
{
	int i = schema_column_by_number(schema, column->number);
	const struct table_column *now = i < 0 ? NULL : schema->columns[i].told;

	if (!now || now->secret || now->encrypted ||
	    value_kind_of(now->type) != value_kind_of(column->type))
		return (struct value){ .kind = VALUE_NULL };
	/* The items of a list can be read only by their own type. */
	if (now->repeated && now->type != column->type)
		return (struct value){ .kind = VALUE_NULL };
	return values[i];
}

bool value_next_text(struct value *value, struct value *ret_text)
{
	if (value->kind == VALUE_LIST)
		return value_next(value, TABLE_COLUMN_TYPE_TEXT, ret_text);
	*ret_text = *value;
	value->kind = VALUE_NULL;
	return ret_text->kind == VALUE_TEXT;
}

/* A negative double sorts backwards by its bits. */
static uint64_t bits_of(const struct value *value)
{
	double real;
	uint64_t bits;

	if (value->kind == VALUE_BOOL)
		return value->boolean;
	if (value->kind != VALUE_REAL)
		return value->natural ^ (value->kind == VALUE_INT ? SIGN_BIT : 0);
	real = value->real + 0.0; /* -0 becomes 0 */
	memcpy(&bits, &real, sizeof bits);
	return bits & SIGN_BIT ? ~bits : bits ^ SIGN_BIT;
}

int filter_encode(const struct value *value, struct cell_arena *arena, const char **ret)
{
	*ret = NULL;
	if (value->kind == VALUE_NULL || value->kind == VALUE_LIST)
		return 0;
	if (value->kind == VALUE_TEXT)
		*ret = cell_arena_strndup(arena, (const char *)value->bytes, value->len);
	else
		*ret = cell_arena_printf(arena, "%016" PRIx64, bits_of(value));
	return *ret ? 0 : -ENOMEM;
}

int filter_store(const struct table_column *column, struct value value,
		 struct cell_arena *arena, const char **ret)
{
	struct strbuf json = strbuf_new(arena);
	struct value item;

	if (!column->repeated)
		return filter_encode(&value, arena, ret);
	strbuf_put(&json, "[");
	while (value_next(&value, column->type, &item)) {
		const char *stored;

		if (filter_encode(&item, arena, &stored) < 0 || !stored)
			return -ENOMEM;
		if (json.len > 1)
			strbuf_put(&json, ",");
		json_text_put(&json, stored, strlen(stored));
	}
	strbuf_put(&json, "]");
	*ret = strbuf_text(&json);
	return *ret ? 0 : -ENOMEM;
}

/* A year, or seconds or milliseconds of our days. As microseconds they are early in 1970. */
static bool has_other_unit(const char *text)
{
	const long long number = strtoll(text, NULL, 10);

	return (number >= 1900 && number <= 2200) ||
	       (number >= 1000000000 && number < 10000000000000);
}

int filter_parse(const struct table_column *column, const char *text,
		 struct cell_arena *arena, const char **ret, struct cell_error *err)
{
	struct table_column plain = *column;
	struct value value;
	int r;

	if (column->type == TABLE_COLUMN_TYPE_TEXT) {
		*ret = text;
		return 0;
	}
	plain.nullable = false;
	plain.repeated = false;
	/* A program has a time as microseconds. */
	if (column->type == TABLE_COLUMN_TYPE_TIME && !strchr(text, ':')) {
		if (has_other_unit(text))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the filter on '%s': '%.40s' is no time; write "
					 "2031-05-06T07:08:09Z, or microseconds since 1970",
					 column->name, text);
		plain.type = TABLE_COLUMN_TYPE_INT64;
	}
	r = value_parse(&value, text, &plain, arena, err);
	if (r < 0)
		return cell_wrap(err, r, "the filter on '%s'", column->name);
	return filter_encode(&value, arena, ret) < 0 ? no_memory(err, "a filter") : 0;
}

const char *filter_print(const struct table_column *column, const char *stored,
			 struct cell_arena *arena)
{
	struct value value = { .kind = value_kind_of(column->type) };
	uint64_t bits = strtoull(stored, NULL, 16);

	if (value.kind == VALUE_TEXT)
		return stored;
	if (value.kind == VALUE_BOOL)
		value.boolean = bits;
	else if (value.kind == VALUE_REAL)
		value.natural = bits & SIGN_BIT ? bits ^ SIGN_BIT : ~bits;
	else
		value.natural = bits ^ (value.kind == VALUE_INT ? SIGN_BIT : 0);
	return value_print(&value, column, arena);
}

/* With the column's number, since a later declaration may choose another column. */
const char *expiry_encode(const struct schema *schema, int64_t time_us,
			  struct cell_arena *arena)
{
	return cell_arena_printf(arena, "%" PRIu32 " %016" PRIx64,
				 schema->told->indexes[schema->expires - 1].columns[0],
				 (uint64_t)time_us);
}
