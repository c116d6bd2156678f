/*
 * MongoDB cannot compare tuples, so (a, b) > (1, 2) becomes a > 1, or a = 1 and b > 2. Its
 * comparisons match only values of the same type, so NULL needs terms of its own.
 */
#include "document.h"

#include <cell/internal/table/time_form.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/text.h>

struct builder {
	const struct layout *layout;
	const struct driver_scan *scan;
	struct cell_error *err;
	int error; /* the first one */
};

/* The rows that lie on one side of ROW in the order of the index, by its first N columns. */
struct bound {
	const struct value *row;
	size_t n;
	bool is_lower, is_included;
};

int filter_key(bson_t *filter, const struct layout *layout, const struct schema_key *key,
	       const struct value *row, struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; !r && i < key->n; i++) {
		const struct field *field = &layout->fields[key->columns[i]];
		struct value value = row[key->columns[i]];
		const struct time_form *form = time_form_of(field->column);
		char text[CELL_DECIMAL_TEXT_SIZE];

		/* It would be sent rounded, and find another row. */
		if (form && value.kind == VALUE_INT &&
		    time_form_floor(form, value.integer) != value.integer)
			return cell_fail(err, CELL_OUT_OF_RANGE,
					 "%s: the time does not fit %s", field->column->name,
					 form->name);
		/* Equal keys get equal filters: -0.0 equals 0.0, and 1.50 equals 1.5. */
		if (value.kind == VALUE_DECIMAL) {
			(void)cell_decimal_format(decimal_reduced(value_decimal_of(&value)),
						  text);
			value.bytes = (const uint8_t *)text;
			value.len = strlen(text);
		}
		if (value.kind == VALUE_REAL && value.real == 0)
			value.real = 0;
		r = field_append(filter, field->name, field, &value, err);
	}
	return r;
}

static int column_at(const struct builder *b, size_t i)
{
	return driver_order_column(b->layout->schema, b->scan->key, i);
}

/* Add to TERM that column I of the order compares to VALUE by OP. Returns TERM. */
static bson_t *compare(struct builder *b, bson_t *term, size_t i, const char *op,
		       const struct value *value)
{
	const struct field *field = &b->layout->fields[column_at(b, i)];
	const struct time_form *form = time_form_of(field->column);
	bson_t test;

	(void)BSON_APPEND_DOCUMENT_BEGIN(term, field->name, &test);
	/* A time between two that its form holds is sent as the earlier, and equals none. */
	if (form && value->kind == VALUE_INT &&
	    time_form_floor(form, value->integer) != value->integer) {
		if (strcmp(op, "$eq") == 0 && !b->error)
			b->error = field_append(&test, "$lt", field, value, b->err);
		op = strncmp(op, "$lt", 3) == 0 ? "$lte" : "$gt";
	}
	if (!b->error)
		b->error = field_append(&test, op, field, value, b->err);
	(void)bson_append_document_end(term, &test);
	return term;
}

/* A new term: the first N columns are those of ROW. */
static bson_t *equal_to(struct builder *b, const struct value *row, size_t n)
{
	bson_t *term = bson_new();

	for (size_t i = 0; i < n; i++)
		(void)compare(b, term, i, "$eq", &row[column_at(b, i)]);
	return term;
}

/* Add to ANY the rows within BOUND that first differ from it in column I. */
static void branches_add(struct builder *b, bson_t *any, const struct bound *bound, size_t i)
{
	static const struct value null = { .kind = VALUE_NULL };
	static const char *const ops[2][2] = { { "$lt", "$lte" }, { "$gt", "$gte" } };
	const struct value *value = &bound->row[column_at(b, i)];
	bool is_above = bound->is_lower != schema_key_descends(b->scan->key, i);
	const char *op = ops[is_above][bound->is_included && i + 1 == bound->n];

	if (value->kind == VALUE_NULL) {
		if (is_above)
			doc_push(any,
				 compare(b, equal_to(b, bound->row, i), i, "$ne", &null));
		return;
	}
	doc_push(any, compare(b, equal_to(b, bound->row, i), i, op, value));
	if (!is_above && b->layout->fields[column_at(b, i)].column->nullable)
		doc_push(any, compare(b, equal_to(b, bound->row, i), i, "$eq", &null));
}

static void bound_add(struct builder *b, bson_t *all, const struct bound *bound)
{
	cell_cleanup(doc_freep) bson_t *any = bson_new();
	size_t i = 0;

	/* No row of the scan differs in a fixed column. */
	while (i < b->scan->n_fixed && i < bound->n &&
	       value_equal(&bound->row[column_at(b, i)], &b->scan->from[column_at(b, i)]))
		i++;
	if (i == bound->n && bound->is_included)
		return;
	for (; i < bound->n; i++)
		branches_add(b, any, bound, i);
	if (bson_empty(any))
		doc_push(all, BCON_NEW(FIELD_ID, "{", "$in", "[", "]", "}"));
	else
		doc_push(all, BCON_NEW("$or", BCON_ARRAY(any)));
}

/* ---- prefixes ---- */

/* Make TEXT the first one after all that begin with it. It may grow by a byte. 0: none is. */
static size_t text_increment(uint8_t *text, size_t len)
{
	while (len) {
		size_t last = len - 1;
		uint32_t code = 0;

		while (last && (text[last] & 0xc0) == 0x80)
			last--;
		(void)utf8_read((const char *)text + last, len - last, &code);
		if (code < 0x10ffff)
			return last + utf8_put((char *)text + last,
					       code == 0xd7ff ? 0xe000 : code + 1);
		len = last;
	}
	return 0;
}

static size_t bytes_increment(uint8_t *bytes, size_t len)
{
	while (len && bytes[len - 1] == 0xff)
		len--;
	if (len)
		bytes[len - 1]++;
	return len;
}

/* Values of a fixed SIZE: compare with PREFIX, filled up with FILL. */
static bson_t *compare_filled(struct builder *b, size_t i, const char *op,
			      struct value prefix, size_t size, int fill)
{
	uint8_t *bytes = memset(bson_malloc(size), fill, size);
	bson_t *term;

	if (prefix.len < size) {
		prefix.bytes = memcpy(bytes, prefix.bytes, prefix.len);
		prefix.len = size;
	}
	term = compare(b, bson_new(), i, op, &prefix);
	bson_free(bytes);
	return term;
}

static void prefix_add(struct builder *b, bson_t *all, size_t i)
{
	const struct field *field = &b->layout->fields[column_at(b, i)];
	struct value value = b->scan->from[column_at(b, i)];
	bool is_id = field->form == FORM_OBJECT_ID;
	uint8_t *end;

	if (value.kind != VALUE_TEXT && value.kind != VALUE_BYTES) {
		b->error =
			cell_fail(b->err, CELL_INVALID_ARGUMENT, "a prefix is text or bytes");
		return;
	}
	if (is_id || field->column->fixed) {
		size_t size = is_id ? 2 * sizeof(bson_oid_t) : field->column->length;

		doc_push(all, compare_filled(b, i, "$gte", value, size, is_id ? '0' : 0));
		doc_push(all, compare_filled(b, i, "$lte", value, size, is_id ? 'f' : 0xff));
		return;
	}
	doc_push(all, compare(b, bson_new(), i, "$gte", &value));
	value.bytes = end = memcpy(bson_malloc(value.len + 1), value.bytes, value.len);
	if (value.kind == VALUE_TEXT)
		value.len = text_increment(end, value.len);
	else
		value.len = bytes_increment(end, value.len);
	if (value.len)
		doc_push(all, compare(b, bson_new(), i, "$lt", &value));
	bson_free(end);
}

int filter_scan(bson_t *filter, const struct layout *layout, const struct driver_scan *scan,
		struct cell_error *err)
{
	cell_cleanup(doc_freep) bson_t *all = bson_new();
	struct builder b = { .layout = layout, .scan = scan, .err = err };
	const struct bound from = {
		.row = scan->from, .n = scan->n_from, .is_lower = true, .is_included = true
	};
	const struct bound to = { .row = scan->to, .n = scan->n_to, .is_included = true };
	struct bound after = { .row = scan->after, .is_lower = !scan->is_backwards };

	if (scan->is_prefix) {
		doc_push(all, equal_to(&b, scan->from, scan->n_from - 1));
		prefix_add(&b, all, scan->n_from - 1);
	} else {
		doc_push(all, equal_to(&b, scan->from, scan->n_fixed));
		bound_add(&b, all, &from);
		bound_add(&b, all, &to);
	}
	while (column_at(&b, after.n) >= 0)
		after.n++;
	if (scan->after)
		bound_add(&b, all, &after);
	/* The server uses a partial index only for a filter that repeats its condition. */
	if (index_is_partial(layout, scan->key))
		doc_push(all, index_condition(layout, scan->key));
	(void)BSON_APPEND_ARRAY(filter, "$and", all);
	return b.error;
}
