/* BSON as the trees of <cell/internal/table/merge.h>, and back. */
#include "merge.h"

#include "convert.h"
#include "field_exact.h"
#include "path.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/merge.h>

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

/*
 * NODE has its times as text, and TYPED is the same value with dates. Take the `own` of
 * TYPED, which a new value gets. BYTES keep the microseconds.
 */
static void types_take(struct merge_node *node, const struct merge_node *typed)
{
	node->own = typed->own;
	for (size_t i = 0; i < node->n; i++)
		types_take((struct merge_node *)&node->below[i], &typed->below[i]);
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

/* Find the models of NODE. OUTER has the models of its parent. */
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
	if (!models_agree(models))
		return BSON_APPEND_VALUE(doc, key, &value);
	/* A string stays one. Its text follows its length. */
	if (node->type == BSON_TYPE_UTF8 && value.value_type == BSON_TYPE_DATE_TIME &&
	    models->at[0]->type == BSON_TYPE_UTF8)
		return BSON_APPEND_UTF8(doc, key,
					(const char *)node->bytes.at + sizeof(int32_t));
	value = convert_value(node->own, models->at[0]->own, arena);
	return BSON_APPEND_VALUE(doc, key, &value);
}

/* VALUES has the stored value, the one that was read, and the new one without and with dates.
 */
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

	if (!below_read(&all, 0, merge->arena) || all.n != 4)
		return no_memory(merge->err, "field '%s'", merge->column);
	types_take((struct merge_node *)&all.below[2], &all.below[3]);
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
	struct field from = *change->from, to = *change->to;
	bson_iter_t at;

	if (!doc_find(change->stored, change->from->name, &at))
		return field_append(doc, merge.column, change->to, change->after, err);
	merge.has_rounded = field_float_rounds(&at, change->from);
	if (!bson_append_iter(values, "stored", -1, &at))
		return no_memory(err, "field '%s'", merge.column);
	from.keeps_time_text = to.keeps_time_text = true;
	return field_append(values, "before", &from, change->before, err)
		       ?: field_append(values, "after", &to, change->after, err)
		       ?: field_append(values, "typed", change->to, change->after, err)
		       ?: values_merge(doc, change, values, &merge);
}
