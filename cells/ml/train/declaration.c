#include "declaration.h"

#include <cell/internal/encode.h>
#include <cell/internal/fnv.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/personal.h>
#include <endian.h>

#define REASON_PERSONAL "personal"
#define REASON_SECRET   "secret"

static bool index_has(const struct table_index *index, const struct table_column *column)
{
	for (size_t i = 0; index && i < index->n_columns; i++)
		if (index->columns[i] == column->number)
			return true;
	return false;
}

static bool is_key(const struct table_table *table, const struct table_column *column)
{
	for (size_t i = 0; i < table->n_indexes; i++)
		if (table->indexes[i].unique && table->indexes[i].n_columns == 1 &&
		    index_has(&table->indexes[i], column))
			return true;
	for (size_t i = 0; i < table->n_references; i++)
		if (table->references[i].column == column->number)
			return true;
	return column->serial || index_has(table->key, column) ||
	       personal_subject_of(table) == column - table->columns;
}

static const char *obstacle_of(const struct table_table *table,
			       const struct table_column *column)
{
	if (personal_is_member(table, column->name) ||
	    personal_is_hidden(table, (size_t)(column - table->columns)))
		return REASON_PERSONAL;
	if (column->encrypted || column->secret)
		return REASON_SECRET;
	if (is_key(table, column))
		return "a key";
	if (column->repeated || column_is_nested(column) ||
	    column->type == TABLE_COLUMN_TYPE_BYTES ||
	    column->type == TABLE_COLUMN_TYPE_MESSAGE)
		return "no single value";
	if (column->type == TABLE_COLUMN_TYPE_DECIMAL)
		return "a cell_decimal";
	return NULL;
}

const char *feature_obstacle(const struct table_table *table,
			     const struct table_column *column)
{
	/* A row that is not stored yet lacks the value, and it may give the target away. */
	if (*column->computed)
		return "computed";
	return obstacle_of(table, column);
}

const char *target_obstacle(const struct table_table *table,
			    const struct table_column *column)
{
	const char *obstacle = obstacle_of(table, column);

	if (!obstacle && feature_kind(column) == ML_KIND_TEXT)
		return "a text";
	return obstacle;
}

enum ml_kind feature_kind(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL: return ML_KIND_BOOL;
	case TABLE_COLUMN_TYPE_ENUM: return ML_KIND_ENUM;
	case TABLE_COLUMN_TYPE_TEXT: return ML_KIND_TEXT;
	default: return ML_KIND_NUMBER;
	}
}

static uint64_t hash_add(uint64_t hash, const char *name, uint32_t number)
{
	const uint32_t bytes = htole32(number);

	return fnv64(fnv64(hash, name, strlen(name) + 1), &bytes, sizeof bytes);
}

uint64_t declaration_sign(const struct ml_declaration *it, const struct table_table *table)
{
	uint64_t hash = hash_add(FNV64_BASIS, it->target->name, it->target->kind);

	for (size_t i = 0; i < it->n_classes; i++)
		hash = hash_add(hash, "", (uint32_t)it->classes[i]);
	for (size_t i = 0; i < it->n_features; i++)
		hash = hash_add(hash, it->features[i].name, it->features[i].kind);
	/* Another key holds other rows out. */
	for (size_t i = 0; i < table->n_columns; i++)
		if (index_has(table->key, &table->columns[i]))
			hash = hash_add(hash, table->columns[i].name, UINT32_MAX);
	return hash;
}

size_t declaration_outputs(const struct ml_declaration *it)
{
	return it->target->kind == ML_KIND_ENUM ? it->n_classes : 1;
}

/* The index of the feature NAME, or -1. The search begins at FIRST, where it usually is. */
static int feature_find(const struct ml_declaration *it, const char *name, size_t first)
{
	for (size_t i = first; i < first + it->n_features; i++)
		if (strcmp(it->features[i % it->n_features].name, name) == 0)
			return (int)(i % it->n_features);
	return -1;
}

static bool have_same_target(const struct ml_declaration *a, const struct ml_declaration *b)
{
	if (strcmp(a->target->name, b->target->name) != 0 ||
	    a->target->kind != b->target->kind || a->n_classes != b->n_classes)
		return false;
	return !a->n_classes ||
	       memcmp(a->classes, b->classes, a->n_classes * sizeof *a->classes) == 0;
}

bool declaration_select(const struct ml_declaration *program,
			const struct ml_declaration *model, const uint32_t *from,
			uint32_t to[static FEATURES_MAX])
{
	for (size_t i = 0; i < model->n_features; i++) {
		const int at = feature_find(program, model->features[i].name, i);

		if (at < 0 || program->features[at].kind != model->features[i].kind)
			return false;
		to[i] = from[at];
	}
	return have_same_target(program, model);
}

bool declaration_covers(const struct ml_declaration *program,
			const struct ml_declaration *model)
{
	uint32_t unused[FEATURES_MAX] = { 0 };

	return declaration_select(program, model, unused, unused);
}

bool declaration_forbids(const struct ml_declaration *program,
			 const struct ml_declaration *model)
{
	for (size_t i = 0; i < program->n_left_out; i++) {
		const struct ml_member *it = &program->left_out[i];

		if (strcmp(it->reason, REASON_PERSONAL) != 0 &&
		    strcmp(it->reason, REASON_SECRET) != 0)
			continue;
		if (feature_find(model, it->name, 0) >= 0 ||
		    strcmp(model->target->name, it->name) == 0)
			return true;
	}
	return false;
}

static bool is_whole(const struct ml_declaration *it)
{
	return it && table_engine_of_cell(it->cell) && schema_store_is_valid(it->store) &&
	       schema_name_is_valid(it->table) && it->target &&
	       (unsigned)it->target->kind <= ML_KIND_ENUM && it->rounds >= 1 &&
	       it->rounds <= ROUNDS_MAX && it->depth >= 1 && it->depth <= DEPTH_MAX &&
	       it->every_ms >= EVERY_MIN_MS && it->every_ms <= EVERY_MAX_MS;
}

int declaration_check(const struct ml_declaration *it, struct cell_error *err)
{
	size_t n_leaves;

	if (!is_whole(it))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the declaration of ml::train is damaged");
	if (!it->n_features)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%s' has no feature: keys and personal members are left out",
			it->table);
	if (it->n_features > FEATURES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' has %zu features, limit %d: mark some with ml::ignore",
				 it->table, it->n_features, FEATURES_MAX);
	if (it->target->kind == ML_KIND_ENUM &&
	    (it->n_classes < 2 || it->n_classes > CLASSES_MAX))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an enum target needs 2 to %d values, and '%s' has %zu",
				 CLASSES_MAX, it->target->name, it->n_classes);
	n_leaves = (declaration_outputs(it) * it->rounds) << it->depth;
	if (n_leaves > LEAVES_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the model could have %zu leaves, limit %d: lower rounds or depth",
			n_leaves, LEAVES_MAX);
	return 0;
}

int declaration_parse(struct cell_arena *arena, struct cell_bytes bytes,
		      struct ml_declaration *ret, const char **ret_name,
		      struct cell_error *err)
{
	int r = message_decode(arena, &ml_declaration_type, bytes, ret, err)
			?: declaration_check(ret, err);

	if (r < 0)
		return r;
	*ret_name = cell_arena_printf(arena, "%s/%s", ret->store, ret->table);
	return *ret_name ? 0 : no_memory(err, "a name");
}
