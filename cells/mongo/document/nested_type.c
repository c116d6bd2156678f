#include "nested_type.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/table/nested.h>

const struct cell_nested *nested_member_below(const bson_iter_t *at, const bson_iter_t *inner,
					      const struct cell_nested *member)
{
	if (BSON_ITER_HOLDS_ARRAY(at))
		return member;
	if (member->form == CELL_NESTED_MAP)
		return nested_find(member, "value");
	return nested_find(member, bson_iter_key(inner));
}

const char *nested_member_path(const struct field *field, const struct cell_nested *member,
			       struct cell_arena *arena)
{
	struct strbuf path = strbuf_new(arena);

	strbuf_put(&path, "%s", field->name);
	for (const struct cell_nested *at = field->shape + 1; at <= member; at++)
		if (member < nested_next(at))
			strbuf_put(&path, ".%s", at->name);
	return strbuf_text(&path) ?: field->name;
}

const char *nested_type_wanted(const struct cell_nested *member)
{
	if (nested_native_of(member) == NESTED_NATIVE_OBJECT_ID)
		return "objectId";
	if (nested_native_of(member) == NESTED_NATIVE_DECIMAL)
		return "decimal";
	switch (member->kind) {
	case CELL_COLUMN_BOOL: return "bool";
	case CELL_COLUMN_INT32: return "int32";
	case CELL_COLUMN_UINT32: return "uint32";
	case CELL_COLUMN_INT64: return "int64";
	case CELL_COLUMN_UINT64: return "uint64";
	case CELL_COLUMN_FLOAT: return "float";
	case CELL_COLUMN_DOUBLE: return "double";
	default: return "its member";
	}
}

/* JSON has no such numbers, so we store these as strings. */
static bool is_quoted_number(const bson_iter_t *at, unsigned kind)
{
	const char *text = BSON_ITER_HOLDS_UTF8(at) ? bson_iter_utf8(at, NULL) : "";

	if (kind == CELL_COLUMN_FLOAT || kind == CELL_COLUMN_DOUBLE)
		return strcmp(text, "NaN") == 0 ||
		       strcmp(text + (*text == '-'), "Infinity") == 0;
	return kind == CELL_COLUMN_UINT64 && *text >= '1' && *text <= '9' &&
	       strtoull(text, NULL, 10) > INT64_MAX;
}

static bool scalar_fits(const bson_iter_t *at, const struct cell_nested *member)
{
	if (nested_native_of(member) == NESTED_NATIVE_OBJECT_ID)
		return BSON_ITER_HOLDS_OID(at);
	if (nested_native_of(member) == NESTED_NATIVE_DECIMAL)
		return BSON_ITER_HOLDS_DECIMAL128(at);
	switch (member->kind) {
	case CELL_COLUMN_BOOL: return BSON_ITER_HOLDS_BOOL(at);
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_UINT32:
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64:
	case CELL_COLUMN_FLOAT:
	case CELL_COLUMN_DOUBLE:
		return BSON_ITER_HOLDS_NUMBER(at) || BSON_ITER_HOLDS_DECIMAL128(at) ||
		       is_quoted_number(at, member->kind);
	default: return true;
	}
}

const struct cell_nested *nested_type_find_unfit(const bson_iter_t *at,
						 const struct cell_nested *shape,
						 bson_type_t *ret_type)
{
	bson_iter_t inner;

	if (!bson_iter_recurse(at, &inner)) {
		*ret_type = bson_iter_type(at);
		return BSON_ITER_HOLDS_NULL(at) || scalar_fits(at, shape) ? NULL : shape;
	}
	while (bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, shape);

		if (below)
			below = nested_type_find_unfit(&inner, below, ret_type);
		if (below)
			return below;
	}
	return NULL;
}

bool nested_type_reads_as_text(const bson_iter_t *at, const struct cell_nested *shape)
{
	bson_iter_t inner;

	if (!bson_iter_recurse(at, &inner))
		return nested_is_plain_text(shape) && !BSON_ITER_HOLDS_UTF8(at) &&
		       !BSON_ITER_HOLDS_NULL(at);
	while (bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, shape);

		if (below && nested_type_reads_as_text(&inner, below))
			return true;
	}
	return false;
}

int nested_type_each_loss(const bson_iter_t *at, const struct cell_nested *shape,
			  nested_loss_fn *fn, void *userdata)
{
	bson_iter_t inner;
	int r = 0;

	if (!bson_iter_recurse(at, &inner))
		return 0;
	while (!r && bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, shape);

		if (!below || BSON_ITER_HOLDS_NULL(&inner))
			r = fn(userdata, below);
		else
			r = nested_type_each_loss(&inner, below, fn, userdata);
	}
	return r;
}
