/* BSON as the trees of <cell/internal/table/merge.h>, and back. */
#include "merge.h"

#include "field_exact.h"
#include "path.h"

#include <cell/internal/array.h>
#include <cell/internal/decimal_real.h>
#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/merge.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>

/* A new item takes its types from this many old ones. */
#define MODELS_MAX 32

/* ---- reading ---- */

static enum merge_kind kind_of(bson_type_t type)
{
	switch ((int)type) {
	case BSON_TYPE_DOCUMENT: return MERGE_OBJECT;
	case BSON_TYPE_ARRAY: return MERGE_LIST;
	case BSON_TYPE_NULL: return MERGE_NULL;
	default: return MERGE_SCALAR;
	}
}

/* Add the fields of the document BYTES to NODE. The `own` of each is a bson_value_t. */
static bool below_read(struct merge_node *node, unsigned depth, struct cell_arena *arena)
{
	const struct cell_bytes bytes = node->bytes;
	struct merge_node *below = NULL;
	bson_iter_t at;
	bool has_next =
		bson_iter_init_from_data(&at, bytes.at, bytes.len) && bson_iter_next(&at);

	while (has_next) {
		struct merge_node *next = array_push(arena, below, node->n);
		const char *name = bson_iter_key(&at);
		const uint8_t *start = (const uint8_t *)name + strlen(name) + 1;
		size_t end = bytes.len - 1;

		if (!next)
			return false;
		*next = (struct merge_node){
			.kind = kind_of(bson_iter_type(&at)),
			.type = (int)bson_iter_type(&at),
			.name = name,
			.own = arena_copy(arena, bson_iter_value(&at), sizeof(bson_value_t)),
		};
		has_next = bson_iter_next(&at);
		if (has_next)
			end = bson_iter_offset(&at);
		next->bytes = (struct cell_bytes){ .at = start,
						   .len = (size_t)(bytes.at + end - start) };
		if (!next->own || (next->kind >= MERGE_OBJECT && depth < MERGE_DEPTH_MAX &&
				   !below_read(next, depth + 1, arena)))
			return false;
	}
	node->below = below;
	return true;
}

/* ---- a changed value keeps the stored type, if that can hold it ---- */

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

static bson_value_t value_convert(const bson_value_t *value, const bson_value_t *model,
				  struct cell_arena *arena)
{
	bson_value_t converted = *value;
	bool fits = false;

	if (value->value_type == BSON_TYPE_UTF8)
		fits = text_convert(&converted, model, arena);
	else if (value->value_type == BSON_TYPE_DECIMAL128)
		fits = decimal_convert(&converted, model->value_type);
	else if (value->value_type == BSON_TYPE_INT32 ||
		 value->value_type == BSON_TYPE_INT64 ||
		 value->value_type == BSON_TYPE_DOUBLE)
		fits = number_convert(&converted, model->value_type);
	converted.value_type = model->value_type;
	return fits ? converted : *value;
}

/* ---- writing ---- */

/* Stored values in the same place as a written one. It takes their type if they agree. */
struct models {
	const struct merge_node *at[MODELS_MAX];
	size_t n;
};

static void models_add(struct models *models, const struct merge_node *nodes, size_t n)
{
	for (size_t i = 0; i < n && models->n < MODELS_MAX; i++)
		if (nodes[i].kind != MERGE_NULL)
			models->at[models->n++] = &nodes[i];
}

/* Those for NODE, which is below the value that has OUTER. */
static struct models models_of(const struct merge_node *node, bool is_item,
			       const struct models *outer)
{
	struct models models = { 0 };

	models_add(&models, node->models, node->n_models);
	for (size_t i = 0; i < outer->n; i++) {
		const struct merge_node *member = merge_member(outer->at[i], node->name);

		if (is_item)
			models_add(&models, outer->at[i]->below, outer->at[i]->n);
		else if (member)
			models_add(&models, member, 1);
	}
	return models;
}

static bool models_agree(const struct models *models)
{
	for (size_t i = 1; i < models->n; i++)
		if (models->at[i]->type != models->at[0]->type)
			return false;
	return models->n > 0;
}

static bool node_append(bson_t *doc, const char *key, const struct merge_node *node,
			const struct models *models, struct cell_arena *arena);

static bool below_append(bson_t *doc, const char *key, const struct merge_node *node,
			 const struct models *models, struct cell_arena *arena)
{
	cell_cleanup(doc_freep) bson_t *inner = bson_new();
	const bool is_list = node->kind == MERGE_LIST;

	for (size_t i = 0; i < node->n; i++) {
		const struct merge_node *it = &node->below[i];
		const struct models own = models_of(it, is_list, models);

		if (!node_append(inner, is_list ? DOC_INDEX(i) : it->name, it, &own, arena))
			return false;
	}
	if (is_list)
		return BSON_APPEND_ARRAY(doc, key, inner);
	return BSON_APPEND_DOCUMENT(doc, key, inner);
}

static bool node_append(bson_t *doc, const char *key, const struct merge_node *node,
			const struct models *models, struct cell_arena *arena)
{
	bson_value_t value = *(const bson_value_t *)node->own;

	if (node->is_rebuilt || (models->n && node->kind >= MERGE_OBJECT))
		return below_append(doc, key, node, models, arena);
	if (models_agree(models))
		value = value_convert(node->own, models->at[0]->own, arena);
	return BSON_APPEND_VALUE(doc, key, &value);
}

/* VALUES has the stored value, the one that was read, and the new one. */
static int values_merge(bson_t *doc, const struct field_change *change, const bson_t *values,
			const struct merge *merge)
{
	struct merge_node all = { .bytes = { .at = bson_get_data(values),
					     .len = values->len } };
	struct merge_part part = { .old_shape = change->from->shape,
				   .shape = change->to->shape };
	struct models models = { 0 };
	struct merge_node merged;
	int r = 0;

	if (!below_read(&all, 0, merge->arena) || all.n != 3)
		return no_memory(merge->err, "field '%s'", merge->column);
	part.stored = &all.below[0];
	part.before = &all.below[1];
	part.after = &all.below[2];
	/* What only Cell has written keeps the order of the struct. */
	if (!change->is_adopted && merge_node_equal(part.stored, part.before))
		merged = *part.after;
	else
		r = merge_value(merge, &part, &merged);
	if (r)
		return r;
	models_add(&models, merged.models, merged.n_models);
	if (!node_append(doc, merge->column, &merged, &models, merge->arena))
		return no_memory(merge->err, "field '%s'", merge->column);
	return 0;
}

int field_merge(bson_t *doc, const struct field_change *change, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	cell_cleanup(doc_freep) bson_t *values = bson_new();
	struct merge merge = { .column = change->to->name,
			       .is_migration = change->from->column != change->to->column,
			       .arena = &scratch,
			       .err = err };
	bson_iter_t at;

	if (!doc_find(change->stored, change->from->name, &at))
		return field_append(doc, merge.column, change->to, change->after, err);
	merge.has_rounded = field_float_rounds(&at, change->from);
	if (!bson_append_iter(values, "stored", -1, &at))
		return no_memory(err, "field '%s'", merge.column);
	return field_append(values, "before", change->from, change->before, err)
		       ?: field_append(values, "after", change->to, change->after, err)
		       ?: values_merge(doc, change, values, &merge);
}
