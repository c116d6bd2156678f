#include "document.h"

#include "field_exact.h"
#include "merge.h"
#include "nested.h"
#include "nested_type.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/column_note.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/value_decimal.h>
#include <math.h>

int layout_init(struct layout *ret, const struct schema *schema, const char *collection,
		struct cell_arena *arena, struct cell_error *err)
{
	*ret = (struct layout){
		.schema = schema,
		.fields =
			cell_arena_calloc(arena, schema->n_columns + 1, sizeof *ret->fields),
		.collection = cell_arena_strdup(arena, collection),
	};
	if (!ret->fields || !ret->collection)
		return no_memory(err, "table %s", schema->told->name);
	for (size_t i = 0; i < schema->n_columns; i++)
		ret->fields[i] = field_of(schema, i);
	return 0;
}

/* Fields mostly come in the order of the columns, so the search begins at FIRST. */
static int find_from(const struct layout *layout, const char *name, size_t first)
{
	size_t n = layout->schema->n_columns;

	for (size_t i = first; i < first + n; i++)
		if (strcmp(layout->fields[i % n].name, name) == 0)
			return (int)(i % n);
	return -1;
}

int layout_find(const struct layout *layout, const char *name)
{
	return find_from(layout, name, 0);
}

/* ---- reading ---- */

static int missing_fill(const struct layout *layout, size_t i, struct value *value,
			struct cell_error *err)
{
	const struct schema_column *column = &layout->schema->columns[i];
	const struct field *field = &layout->fields[i];
	bool may_lack = field_may_be_missing(field);

	if (column->told->nullable || column_is_optional_list(column->told))
		return 0;
	if (may_lack && column->told->repeated)
		value->kind = VALUE_LIST;
	else if (may_lack && column->fallback == SCHEMA_FALLBACK_VALUE)
		*value = column->value;
	else
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "field '%s' is missing or null", field->name);
	return 0;
}

struct noting {
	const struct driver_view *view;
	const struct cell_nested *shape;
	size_t column;
	struct value *value;
	struct cell_error *err;
};

static int loss_note(void *userdata, const struct cell_nested *member)
{
	const struct noting *it = userdata;

	if (!member) {
		it->view->now->is_partial = true;
		return 0;
	}
	it->value->has_lost_null = true;
	if (!nested_hides_null(member))
		return 0;
	return column_note_add(COLUMN_NOTE_AS_ZERO, it->view, it->column,
			       nested_path_of(it->shape, member).text, it->err);
}

/* Note what the struct of column I has converted, when it made VALUE of AT. */
static int nested_note(const struct layout *layout, size_t i, const bson_iter_t *at,
		       struct value *value, struct cell_error *err)
{
	const struct cell_nested *shape = layout->fields[i].shape;
	struct noting noting = {
		.view = layout->view, .shape = shape, .column = i, .value = value, .err = err
	};
	const int r = nested_type_each_loss(at, shape, loss_note, &noting);

	if (r || !nested_type_reads_as_text(at, shape))
		return r;
	return column_note_add(COLUMN_NOTE_AS_TEXT, layout->view, i, "", err);
}

static int column_read(const struct layout *layout, size_t i, const bson_iter_t *at,
		       struct value *ret, struct cell_arena *arena, struct cell_error *err)
{
	const struct field *field = &layout->fields[i];
	const bool is_widened = field->column != layout->schema->columns[i].told;
	int r = field_read(at, field, ret, arena, err);

	if (r || !layout->view)
		return r;
	ret->has_lost_null = field->is_owners && BSON_ITER_HOLDS_NULL(at);
	if (field->is_owners && field->form == FORM_NESTED)
		r = nested_note(layout, i, at, ret, err);
	if (r || is_widened || !field_float_rounds(at, field))
		return r;
	return float_note(layout->view, i, err);
}

static int fields_read(const struct layout *layout, const bson_t *doc, struct value *row,
		       struct cell_arena *arena, struct cell_error *err)
{
	int r = 0, column = -1;
	bson_iter_t at;

	if (!bson_iter_init(&at, doc))
		return cell_fail(err, CELL_FAILED_PRECONDITION, "it is not BSON");
	while (!r && bson_iter_next(&at)) {
		column = find_from(layout, bson_iter_key(&at), (size_t)column + 1);
		if (column >= 0)
			r = column_read(layout, (size_t)column, &at, &row[column], arena,
					err);
		else if (layout->is_adopted && layout->view)
			layout->view->now->is_partial = true;
	}
	for (size_t i = 0; !r && i < layout->schema->n_columns; i++)
		if (row[i].kind == VALUE_NULL)
			r = missing_fill(layout, i, &row[i], err);
	return r;
}

static int document_blame(const struct layout *layout, const bson_t *doc, int r,
			  struct cell_error *err)
{
	cell_cleanup(doc_freep) bson_t *id = bson_new();
	int column = layout_find(layout, FIELD_ID);
	bool is_secret = column >= 0 && layout->fields[column].column->secret;
	bson_iter_t at;
	char *json;

	if (!is_secret && doc_find(doc, FIELD_ID, &at))
		(void)bson_append_iter(id, NULL, 0, &at);
	json = bson_as_relaxed_extended_json(id, NULL);
	r = cell_wrap(err, r, "document %s of %s",
		      json && strlen(json) < 100 ? json : "{ … }", layout->collection);
	bson_free(json);
	return r;
}

int document_read(const struct layout *layout, const bson_t *doc, struct value **ret,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct value *row =
		cell_arena_calloc(arena, layout->schema->n_columns + 1, sizeof *row);
	int r;

	if (!row)
		return no_memory(err, "a row of %s", layout->collection);
	r = fields_read(layout, doc, row, arena, err);
	if (r)
		return document_blame(layout, doc, r, err);
	*ret = row;
	return 0;
}

/* ---- writing ---- */

static int field_store(bson_t *doc, const struct field *field, const struct value *value,
		       struct cell_error *err)
{
	/* MongoDB sorts it first, and no range has it. */
	if (field->is_indexed && value->kind == VALUE_REAL && isnan(value->real))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: an indexed column cannot be NaN in MongoDB",
				 field->column->name);
	return field_append(doc, field->name, field, value, err)
		       ?: nested_write_check(doc, field, err);
}

int document_write(bson_t *doc, const struct layout *layout, const struct value *row,
		   struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; !r && i < layout->schema->n_columns; i++)
		if (row[i].kind != VALUE_NULL || layout->fields[i].is_required)
			r = field_store(doc, &layout->fields[i], &row[i], err);
	return r;
}

static bool is_same(const struct value *before, const struct value *value)
{
	return value_is_same(before, value) &&
	       (value->kind != VALUE_REAL || signbit(value->real) == signbit(before->real));
}

/*
 * Whether field I needs no write to hold VALUE. A default may stand for a missing field, and
 * only our own collections get that field.
 */
static bool is_stored(const struct layout *layout, size_t i, const struct value *before,
		      const struct value *value)
{
	const struct schema_column *column = &layout->schema->columns[i];

	if (!is_same(before, value))
		return false;
	return layout->is_adopted || column->fallback != SCHEMA_FALLBACK_VALUE ||
	       !value_equal(&column->value, value);
}

/* Whether the items of the list may have several types. */
static bool is_list_of_numbers(const struct field *field)
{
	return field->column->repeated && field->form == FORM_PLAIN &&
	       strcmp(field_type(field), "number") == 0;
}

/* Whether other programs may have stored the number in another type than ours. */
static bool is_owners_number(const struct field *field, const struct value *value)
{
	if (!field->is_owners || field->form != FORM_PLAIN)
		return false;
	return value->kind == VALUE_INT || value->kind == VALUE_UINT ||
	       value->kind == VALUE_DECIMAL ||
	       (value->kind == VALUE_REAL && !isnan(value->real));
}

static bool has_plain_floats(const struct field *field)
{
	return field->column->type == TABLE_COLUMN_TYPE_FLOAT && field->form != FORM_SEALED;
}

bool document_needs_stored(const struct layout *layout, const struct value *before,
			   const struct value *after)
{
	for (size_t i = 0; i < layout->schema->n_columns; i++) {
		const struct field *field = &layout->fields[i];

		if (field->form == FORM_NESTED && !value_equal(&before[i], &after[i]))
			return true;
		if (is_stored(layout, i, &before[i], &after[i]))
			continue;
		if (before[i].kind != VALUE_NULL && is_owners_number(field, &after[i]))
			return true;
		if (is_list_of_numbers(field) ||
		    (has_plain_floats(field) && is_same(&before[i], &after[i])))
			return true;
	}
	return false;
}

static int plain_store(bson_t *set, const struct field_change *change, struct cell_error *err)
{
	if ((is_list_of_numbers(change->to) || is_owners_number(change->to, change->after)) &&
	    change->from->column->type == change->to->column->type)
		return field_merge(set, change, err);
	return field_store(set, change->to, change->after, err);
}

/* Store a value that is not nested. The stored field may have more digits than its floats. */
static int change_store(bson_t *set, const struct field_change *change,
			const struct schema_column *column, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_column wide = float_widened(change->from->column);
	struct field doubles = *change->from;
	struct value stored;
	bson_iter_t at;
	int r = 0;

	if (!has_plain_floats(change->from) || !has_plain_floats(change->to) ||
	    !doc_find(change->stored, change->from->name, &at) || BSON_ITER_HOLDS_NULL(&at))
		return plain_store(set, change, err);
	if (is_same(change->before, change->after)) {
		(void)bson_append_iter(set, change->to->name, -1, &at);
		return 0;
	}
	doubles.column = &wide;
	if (wide.repeated)
		r = field_read(&at, &doubles, &stored, &scratch, err)
			    ?: float_write_check(column, &stored, change->after, err);
	return r < 0 ? r : plain_store(set, change, err);
}

/* Whether a migration renames the field I of FROM, and STORED has a null there. */
static bool moves_null(const bson_t *stored, const struct layout *from, size_t i,
		       const struct layout *to)
{
	const struct field *field = &from->fields[i];
	const int next = schema_column_by_number(to->schema, field->column->number);
	bson_iter_t at;

	return from != to && next >= 0 && strcmp(to->fields[next].name, field->name) != 0 &&
	       doc_find(stored, field->name, &at) && BSON_ITER_HOLDS_NULL(&at);
}

int document_update(bson_t *update, const bson_t *stored, const struct layout *from,
		    const struct value *before, const struct layout *to,
		    const struct value *after, struct cell_error *err)
{
	cell_cleanup(doc_freep) bson_t *set = bson_new(), *unset = bson_new();
	int r = 0;

	for (size_t i = 0; !r && i < to->schema->n_columns; i++) {
		const struct field *field = &to->fields[i];
		int old = schema_column_by_number(from->schema, field->column->number);
		bool is_moved = old >= 0 && strcmp(from->fields[old].name, field->name) != 0;
		struct field_change change;

		if (after[i].kind == VALUE_NULL) {
			if (is_moved && moves_null(stored, from, (size_t)old, to))
				(void)BSON_APPEND_NULL(set, field->name);
			continue;
		}
		/* MongoDB lets no _id change, not even its scale. */
		if (old >= 0 && after[i].kind == VALUE_DECIMAL && !is_moved &&
		    strcmp(field->name, FIELD_ID) == 0)
			continue;
		if (old < 0 || before[old].kind == VALUE_NULL ||
		    !field_has_form_of(field, &from->fields[old])) {
			r = field_store(set, field, &after[i], err);
			continue;
		}
		change = (struct field_change){ .stored = stored,
						.from = &from->fields[old],
						.to = field,
						.before = &before[old],
						.after = &after[i],
						.is_adopted = to->is_adopted };
		if (field->form == FORM_NESTED) {
			if (is_moved || !value_equal(&before[old], &after[i]))
				r = field_merge(set, &change, err)
					    ?: nested_write_check(set, field, err);
		} else if (is_moved ||
			   !is_stored(from, (size_t)old, &before[old], &after[i])) {
			r = change_store(set, &change, &to->schema->columns[i], err);
		}
	}
	for (size_t i = 0; i < from->schema->n_columns; i++) {
		const char *name = from->fields[i].name;
		int next = find_from(to, name, i);
		bson_iter_t at;

		if (before[i].kind == VALUE_NULL && !moves_null(stored, from, i, to))
			continue;
		if (strcmp(name, FIELD_ID) == 0 || doc_find(set, name, &at) ||
		    (next >= 0 && after[next].kind != VALUE_NULL))
			continue;
		if (from->fields[i].is_required)
			(void)BSON_APPEND_NULL(set, name);
		else
			(void)BSON_APPEND_BOOL(unset, name, true);
	}
	if (!bson_empty(set))
		(void)BSON_APPEND_DOCUMENT(update, "$set", set);
	if (!bson_empty(unset))
		(void)BSON_APPEND_DOCUMENT(update, "$unset", unset);
	return r;
}
