/* Converts rows to PostgreSQL's binary formats and back. Pure. */
#include "../postgres.h"

#include <cell/cell.h>
#include <cell/internal/table/column_note.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/time_round.h>

/*
 * The difference to the last number that was seen has a sign: the server may be further than
 * we know. Rows that were written two thousand million transactions ago look younger, but the
 * same in each reading.
 */
uint64_t rows_version(const struct postgres *postgres, uint32_t xmin)
{
	uint64_t seen = pg_transaction_seen(postgres->pg),
		 base = postgres->catalog.restored.base;
	int32_t apart = (int32_t)(xmin - (uint32_t)seen);

	if (apart < 0 && (uint64_t)-(int64_t)apart >= seen)
		return base + xmin;
	return base + seen + (uint64_t)(int64_t)apart;
}

int rows_check(struct cell_call *call, const struct driver_view *view,
	       const struct pg_result *result, size_t first)
{
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct type *type = view_type(view, i);
		uint32_t oid = type->is_array ? type->array : type->oid;

		if (type->codec == TYPE_AS_TEXT)
			oid = TEXT_OID;
		if (pg_column_oid(result, first + i) != oid)
			return cell_refuse(
				call, CELL_ABORTED,
				"column %s of %s is no longer %s: the table was altered",
				view->columns[i].quoted, view->relation, type->name);
	}
	return 0;
}

static int column_read(const struct driver_env *env, const struct driver_view *view, size_t i,
		       struct cell_bytes in, struct value *ret)
{
	const struct table_column *column = view->columns[i].stored;
	const struct type *type = view_type(view, i);
	int r = type_decode(ret, type, column, in.at, in.len, env->arena, env->err);

	if (!r && type->is_array && type_has_bounds(in.at, in.len))
		r = column_note_add(COLUMN_NOTE_BOUNDS, view, i, "", env->err);
	if (r)
		return r;
	if (view_rounds_list(view, i)) {
		const struct table_column wide = float_widened(column);
		struct value doubles;

		r = type_decode(&doubles, type, &wide, in.at, in.len, env->arena, env->err)
			    ?: float_read(view, i, &doubles, env->err);
	} else if (!column->repeated) {
		r = float_read(view, i, ret, env->err);
	}
	if (!r && view->is_adopted)
		r = nested_check_stored(view->schema->columns[i].nested, ret, env->err);
	return r ? cell_wrap(env->err, r, "table %s", view->relation) : 0;
}

int rows_values(struct cell_call *call, const struct driver_view *view,
		const struct pg_result *result, size_t row, size_t first, struct value **ret)
{
	const struct driver_env env = { .arena = cell_arena(call),
					.err = cell_error_slot(call) };
	int r = driver_row_new(&env, view, ret);

	for (size_t i = 0; !r && i < view->schema->n_columns; i++) {
		size_t len = 0;
		const uint8_t *bytes = pg_cell(result, row, first + i, &len);

		r = column_read(&env, view, i, (struct cell_bytes){ .at = bytes, .len = len },
				&(*ret)[i]);
		if (!bytes && view->is_external && !view->columns[i].told->nullable &&
		    !view->columns[i].told->repeated)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"column %s of %s is NULL; put \"bool has_%s;\" before its member",
				view->columns[i].quoted, view->relation,
				view->columns[i].told->name);
	}
	return r;
}

int rows_parameter(struct cell_call *call, const struct driver_view *view, size_t column,
		   const struct value *value, struct pg_value *ret)
{
	return type_encode(ret, view_type(view, column), view->columns[column].stored, value,
			   cell_arena(call), cell_error_slot(call));
}

/* A time that names a row must stay as it is, unless default(now()) may have given it. */
static bool may_round(const struct schema *schema, size_t i, bool is_insert)
{
	if (is_insert && schema->columns[i].fallback == SCHEMA_FALLBACK_NOW)
		return true;
	return !time_names_a_row(schema, i);
}

int rows_parameters(struct cell_call *call, const struct driver_view *view,
		    const struct value *values, bool is_insert, struct pg_value **ret)
{
	static const struct value unused = { .kind = VALUE_NULL };
	size_t n_columns = view->schema->n_columns;
	struct pg_value *out =
		cell_arena_calloc(cell_arena(call), n_columns + 1, sizeof *out);
	int r = 0;

	if (!out)
		return cell_refuse(call, -ENOMEM, "a row of %s", view->name);
	for (size_t i = 0; !r && i < n_columns; i++) {
		bool is_used =
			!view->columns[i].is_generated || view->schema->columns[i].is_key;
		const struct value *value = is_used ? &values[i] : &unused;
		const struct table_column *stored = view->columns[i].stored;
		struct type type = *view_type(view, i);

		if (type.codec == TYPE_TIMESTAMP && may_round(view->schema, i, is_insert))
			type.round_us = type_time_unit(&type);
		r = type_check_stored(&type, stored, value, cell_error_slot(call))
			    ?: type_encode(&out[i], &type, stored, value, cell_arena(call),
					   cell_error_slot(call));
	}
	*ret = out;
	return r;
}

int rows_key(struct cell_call *call, const struct driver_view *view,
	     const struct schema_key *key, const struct value *values, struct pg_value **ret)
{
	struct pg_value *out = cell_arena_calloc(cell_arena(call), key->n + 1, sizeof *out);
	int r = 0;

	if (!out)
		return cell_refuse(call, -ENOMEM, "a key of %s", view->name);
	for (size_t i = 0; !r && i < key->n; i++)
		r = rows_parameter(call, view, key->columns[i], &values[key->columns[i]],
				   &out[i]);
	*ret = out;
	return r;
}

int rows_refuse_several(struct cell_call *call, const struct driver_view *view,
			const char *key)
{
	const char *why =
		": a table inherits from it, or its unique index is gone; use a postgres::query";

	if (view->defers_key)
		why = ", as its key is deferred: delete the old row before you insert the new one";
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s has several rows with %s%s",
			   view->name, key, why);
}
