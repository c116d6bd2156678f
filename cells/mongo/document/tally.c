#include "tally.h"

#include "nested_type.h"

/* The types that a nested member reads as text. */
enum sort {
	SORT_STRING,
	SORT_ID,
	SORT_DECIMAL,
	SORT_DATE,
	SORT_BYTES,
	SORT_UUID,
	SORT_OTHER
};

struct tally_counts {
	size_t n[SORT_OTHER + 1];
};

static const struct {
	const char *values, *advice;
} sorts[] = {
	[SORT_STRING] = { "strings", "make its member a plain const char *" },
	[SORT_ID] = { "ObjectIds", "make its member a const char * with mongo::object_id" },
	[SORT_DECIMAL] = { "decimals", "make its member a const char * with mongo::decimal" },
	[SORT_DATE] = { "dates", "make its member a cell_time" },
	[SORT_BYTES] = { "binary data", "make its member a const uint8_t * with a count" },
	[SORT_UUID] = { "UUIDs", "remove its member" },
};

static enum sort value_sort(const bson_iter_t *at)
{
	bson_subtype_t subtype;
	const uint8_t *bytes;
	uint32_t len;

	switch ((int)bson_iter_type(at)) {
	case BSON_TYPE_UTF8: return SORT_STRING;
	case BSON_TYPE_OID: return SORT_ID;
	case BSON_TYPE_DECIMAL128: return SORT_DECIMAL;
	case BSON_TYPE_DATE_TIME: return SORT_DATE;
	case BSON_TYPE_BINARY:
		bson_iter_binary(at, &subtype, &len, &bytes);
		return subtype == BSON_SUBTYPE_UUID ? SORT_UUID : SORT_BYTES;
	default: return SORT_OTHER;
	}
}

/* Of the new values of MEMBER. */
static enum sort member_sort(const struct field *field, const struct cell_nested *member)
{
	if (nested_native_of(member) == NESTED_NATIVE_OBJECT_ID)
		return SORT_ID;
	if (nested_native_of(member) == NESTED_NATIVE_DECIMAL)
		return SORT_DECIMAL;
	switch (member->kind) {
	case CELL_COLUMN_TEXT:
	case CELL_COLUMN_CHARS: return SORT_STRING;
	case CELL_COLUMN_BYTES:
	case CELL_COLUMN_BLOCK: return field->is_owners ? SORT_BYTES : SORT_STRING;
	case CELL_NESTED_TIME: return field->is_owners ? SORT_DATE : SORT_STRING;
	default: return SORT_OTHER;
	}
}

/* COUNTS begins with that of MEMBER. */
static void value_add(struct tally_counts *counts, const bson_iter_t *at,
		      const struct cell_nested *member)
{
	bson_iter_t inner;

	if (!bson_iter_recurse(at, &inner)) {
		counts->n[value_sort(at)]++;
		return;
	}
	while (bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, member);

		if (below)
			value_add(counts + (below - member), &inner, below);
	}
}

bool tally_add(struct tally *tally, const bson_t *doc)
{
	const size_t n = tally->layout->schema->n_columns;

	if (!tally->columns)
		tally->columns = cell_arena_calloc(tally->arena, n, sizeof *tally->columns);
	if (!tally->columns)
		return false;
	for (size_t i = 0; i < n; i++) {
		const struct field *field = &tally->layout->fields[i];
		bson_iter_t at;

		if (field->form != FORM_NESTED || !doc_find(doc, field->name, &at))
			continue;
		if (!tally->columns[i])
			tally->columns[i] =
				cell_arena_calloc(tally->arena, field->shape->n_below + 1u,
						  sizeof **tally->columns);
		if (!tally->columns[i])
			return false;
		value_add(tally->columns[i], &at, field->shape);
	}
	return true;
}

/* The most frequent one. OWN wins a tie. */
static enum sort usual_sort(const struct tally_counts *counts, enum sort own)
{
	enum sort usual = own;

	for (enum sort it = 0; own != SORT_OTHER && it < SORT_OTHER; it++)
		if (counts->n[it] > counts->n[usual])
			usual = it;
	return usual;
}

bool tally_find_misfit(const struct tally *tally, const char **ret)
{
	*ret = NULL;
	for (size_t i = 0; tally->columns && i < tally->layout->schema->n_columns; i++) {
		const struct field *field = &tally->layout->fields[i];

		for (size_t k = 1; tally->columns[i] && k <= field->shape->n_below; k++) {
			const enum sort own = member_sort(field, &field->shape[k]);
			const enum sort usual = usual_sort(&tally->columns[i][k], own);

			if (usual == own)
				continue;
			*ret = cell_arena_printf(
				tally->arena,
				"field '%s' of %s has %s, but a write would add %s; %s",
				nested_member_path(field, &field->shape[k], tally->arena),
				tally->layout->collection, sorts[usual].values,
				sorts[own].values, sorts[usual].advice);
			return *ret != NULL;
		}
	}
	return true;
}
