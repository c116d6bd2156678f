#include <cell/internal/driver/view.h>

#include "null_lists.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/sql.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/seal.h>
#include <cell/internal/table/write_flags.h>

/* Of the key of a row with encrypted columns. */
#define SEALED_KEY_MAX 2048

static const struct table_column sealed_column = {
	.name = "",
	.type = TABLE_COLUMN_TYPE_BYTES,
	.nullable = true,
	.fallback = "",
	.computed = "",
	.native = "",
	.renamed_from = "",
};

static bool columns_fill(struct driver_view *view)
{
	const struct schema *schema = view->schema, *now = view->now->schema;

	view->columns =
		cell_arena_calloc(&view->arena, schema->n_columns + 1, sizeof *view->columns);
	if (!view->columns)
		return false;
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *told = schema->columns[i].told;
		int at = schema_column_by_number(now, told->number);
		const char *name = at < 0 ? told->name : now->columns[at].told->name;

		name = external_column_name(now->told, name);
		view->has_encrypted |= told->encrypted;
		view->columns[i] = (struct driver_column){
			.told = told,
			.stored = told->encrypted ? &sealed_column : told,
			.name = name,
			.quoted = sql_name(name, &view->arena),
			.sorts_by_bytes = true,
		};
		if (!view->columns[i].quoted)
			return false;
	}
	return true;
}

int driver_view_new(struct driver_view **ret, struct schema *schema, struct driver_view *now,
		    struct cell_error *err)
{
	struct driver_view *view = calloc(1, sizeof *view);

	if (!view) {
		schema_free(schema);
		return no_memory(err, "a table");
	}
	cell_arena_init(&view->arena, 0);
	view->refs = 1;
	view->schema = schema;
	view->now = now ? driver_view_ref(now) : view;
	view->store = view->now->schema->told->store;
	view->name = view->now->schema->told->name;
	view->is_external = table_is_external(schema->told);
	view->relation = sql_name(external_table_name(view->now->schema->told), &view->arena);
	view->alive = "true";
	if (!view->relation || !columns_fill(view)) {
		driver_view_unref(view);
		return no_memory(err, "a table");
	}
	*ret = view;
	return 0;
}

struct driver_view *driver_view_ref(struct driver_view *view)
{
	view->refs++;
	return view;
}

void driver_view_unref(struct driver_view *view)
{
	if (!view || --view->refs)
		return;
	if (view->now != view)
		driver_view_unref(view->now);
	schema_free(view->schema);
	cell_arena_deinit(&view->arena);
	free(view);
}

void driver_view_unrefp(struct driver_view **view)
{
	driver_view_unref(*view);
}

/* ---- rows ---- */

int driver_row_new(const struct driver_env *env, const struct driver_view *view,
		   struct value **ret)
{
	*ret = cell_arena_calloc(env->arena, view->schema->n_columns + 1, sizeof **ret);
	return *ret ? 0 : no_memory(env->err, "a row of %s", view->name);
}

int driver_row_decode(const struct driver_env *env, const struct driver_view *view,
		      const uint8_t *bytes, size_t len, struct value **ret)
{
	return driver_row_new(env, view, ret)
		       ?: row_decode(view->schema, bytes, len, *ret, env->arena, env->err);
}

int driver_row_encode(const struct driver_env *env, const struct driver_view *view,
		      const struct value *values, struct cell_bytes *ret)
{
	uint8_t *bytes = cell_arena_alloc(env->arena, row_bound(view->schema, values) + 1);

	if (!bytes)
		return no_memory(env->err, "a row of %s", view->name);
	ret->at = bytes;
	ret->len = (size_t)(row_encode(view->schema, values, bytes) - bytes);
	return 0;
}

static bool is_null_list(const struct value *value)
{
	return value->kind == VALUE_NULL || (value->kind == VALUE_LIST && !value->bytes);
}

int driver_row_encode_exact(const struct driver_env *env, const struct driver_view *view,
			    const struct value *values, struct cell_bytes *ret)
{
	return driver_row_encode(env, view, values, ret)
		       ?: null_lists_add(env, view, values, ret);
}

int null_lists_add(const struct driver_env *env, const struct driver_view *view,
		   const struct value *values, struct cell_bytes *row)
{
	const size_t n = view->schema->n_columns;
	uint8_t *bytes, *end;

	if (!view->now->is_adopted || !view->schema->has_lists)
		return 0;
	bytes = cell_arena_alloc(env->arena, row->len + n * WRITE_FLAG_BYTES_MAX);
	if (!bytes)
		return no_memory(env->err, "a row of %s", view->name);
	end = mempcpy(bytes, row->at, row->len);
	for (size_t i = 0; i < n; i++) {
		const struct table_column *column = view->columns[i].told;

		if (column->repeated && !column_is_optional_list(column) &&
		    is_null_list(&values[i]))
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, column->number);
	}
	*row = (struct cell_bytes){ .at = bytes, .len = (size_t)(end - bytes) };
	return 0;
}

int tool_flags_add(const struct driver_env *env, const struct driver_view *view,
		   const struct value *values, struct cell_bytes *row)
{
	const size_t n = view->schema->n_columns;
	uint8_t *bytes, *end;

	if (!view->now->is_adopted)
		return 0;
	bytes = cell_arena_alloc(env->arena, row->len + (n + 1) * WRITE_FLAG_BYTES_MAX);
	if (!bytes)
		return no_memory(env->err, "a row of %s", view->name);
	end = mempcpy(bytes, row->at, row->len);
	if (view->now->is_partial)
		end = write_flag_encode(end, WRITE_FLAG_PARTIAL, 0);
	for (size_t i = 0; i < n; i++)
		if (values[i].has_lost_null)
			end = write_flag_encode(end, WRITE_FLAG_LOST_NULL,
						view->columns[i].told->number);
	*row = (struct cell_bytes){ .at = bytes, .len = (size_t)(end - bytes) };
	return null_lists_add(env, view, values, row);
}

struct cell_bytes null_lists_strip(struct cell_bytes row)
{
	struct part field;

	for (const uint8_t *at = row.at; row.len && part_next(&at, row.at + row.len, &field);)
		if (field.field == WRITE_FLAG_NULL_LIST)
			return (struct cell_bytes){ .at = row.at,
						    .len = (size_t)(field.start - row.at) };
	return row;
}

int driver_row_copy(const struct driver_env *env, const struct driver_view *view,
		    const struct value *values, struct value **ret)
{
	size_t n = view->schema->n_columns;
	struct value *copy = arena_copy(env->arena, values, n * sizeof *values);

	if (!copy)
		return no_memory(env->err, "a row of %s", view->name);
	for (struct value *it = copy; it < copy + n; it++) {
		if (it->kind < VALUE_TEXT || is_null_list(it))
			continue;
		it->bytes = arena_copy(env->arena, it->bytes, it->len);
		if (!it->bytes)
			return no_memory(env->err, "a row of %s", view->name);
	}
	*ret = copy;
	return 0;
}

/* ---- encrypted columns ---- */

typedef __typeof__(seal_value) crypt_fn;

static int row_crypt(const struct driver_env *env, const struct driver_view *view,
		     crypt_fn *crypt, struct value *values, struct value **ret)
{
	const struct schema *schema = view->schema;
	uint8_t key[SEALED_KEY_MAX];
	struct seal_place place = { .store = view->store, .table = view->name, .key = key };
	int r;

	*ret = values;
	if (!view->has_encrypted)
		return 0;
	*ret = arena_copy(env->arena, values, schema->n_columns * sizeof *values);
	if (!*ret)
		return no_memory(env->err, "a row of %s", view->name);
	r = row_key(schema, &schema->keys[0], values, schema->keys[0].n, false, key,
		    sizeof key, &place.key_len, env->err);
	for (size_t i = 0; !r && i < schema->n_columns; i++) {
		const struct table_column *told = view->columns[i].told;

		place.column = told->number;
		if (told->encrypted && values[i].kind != VALUE_NULL)
			r = crypt(env->seal, &place, told, &values[i], &(*ret)[i], env->arena,
				  env->err);
		if (r == CELL_DATA_LOSS)
			view->now->has_unopened = true;
		if (r == CELL_DATA_LOSS && seal_number(&values[i]) > seal_newest(env->seal))
			return cell_fail(
				env->err, CELL_FAILED_PRECONDITION,
				"%s.%s is sealed with key %u, which this node lacks: its "
				"file keys is older than the data; see `cell health`",
				view->name, told->name, seal_number(&values[i]));
	}
	return r;
}

int driver_row_seal(const struct driver_env *env, const struct driver_view *view,
		    struct value *values, struct value **ret)
{
	return row_crypt(env, view, seal_value, values, ret);
}

int driver_row_unseal(const struct driver_env *env, const struct driver_view *view,
		      struct value *values, struct value **ret)
{
	return row_crypt(env, view, unseal_value, values, ret);
}

static int log_crypt(const struct driver_env *env, const struct seal_place *place,
		     crypt_fn *crypt, struct cell_bytes *row)
{
	const struct value from = { .kind = VALUE_BYTES, .bytes = row->at, .len = row->len };
	struct value to;
	int r = crypt(env->seal, place, &sealed_column, &from, &to, env->arena, env->err);

	if (!r)
		*row = (struct cell_bytes){ .at = to.bytes, .len = to.len };
	return r;
}

int driver_log_seal(const struct driver_env *env, const struct driver_view *view,
		    struct cell_bytes *row)
{
	const struct seal_place place = { .store = view->store, .table = view->name };

	return view->has_encrypted ? log_crypt(env, &place, seal_value, row) : 0;
}

int driver_log_unseal(const struct driver_env *env, const struct driver_view *view,
		      const char *store, const char *name, struct cell_bytes *row)
{
	const struct seal_place place = { .store = store ?: view->store,
					  .table = name ?: view->name };

	if (!row->len || !view->has_encrypted)
		return 0;
	return log_crypt(env, &place, unseal_value, row);
}
