#include <cell/internal/driver/by_key.h>

#include "by_key_read.h"
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/increment.h>

#define WIRE_VARINT 0
#define WIRE_BYTES  2

/* ---- the statement. These return false if it must run as a query. ---- */

struct updating {
	struct driver_session s;
	struct driver_env env;
	const struct query_request *in;
	enum sql_syntax syntax;
	struct driver_view *view;
	const struct by_key_term *terms;
	struct value *patch; /* the key, and the new values */
	struct strbuf sums;  /* as fields */
};

static void varint_put(struct strbuf *out, uint64_t value)
{
	uint8_t bytes[10];

	strbuf_add(out, (const char *)bytes,
		   (size_t)(cell_encode_varint(bytes, value) - bytes));
}

static bool is_integer(const struct table_column *column)
{
	return !column->repeated && column->type >= TABLE_COLUMN_TYPE_INT32 &&
	       column->type <= TABLE_COLUMN_TYPE_UINT64;
}

/* The parameter of TERM, unless it is NULL or a list. */
static const struct table_column *parameter_find(const struct updating *u,
						 const struct by_key_term *term,
						 struct part *ret)
{
	const struct part all = { .at = u->in->parameters,
				  .end = u->in->parameters + u->in->n_parameters };

	*ret = part_find(&all, term->parameter);
	for (size_t i = 0; ret->field && i < u->in->n_parameter_types; i++) {
		const struct table_column *type = &u->in->parameter_types[i];

		if (type->number == term->parameter && !type->repeated)
			return type;
	}
	return NULL;
}

static bool integer_find(const struct updating *u, const struct by_key_term *term,
			 int64_t *ret)
{
	const struct table_column *type;
	struct part field;

	*ret = term->constant;
	if (!term->parameter)
		return true;
	type = parameter_find(u, term, &field);
	*ret = (int64_t)field.value;
	return type && is_integer(type) && field.wire == WIRE_VARINT &&
	       (*ret >= 0 || value_kind_of(type->type) == VALUE_INT);
}

static bool integer_fits(const struct table_column *column, int64_t value)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_INT32: return value >= INT32_MIN && value <= INT32_MAX;
	case TABLE_COLUMN_TYPE_UINT32: return value >= 0 && value <= UINT32_MAX;
	case TABLE_COLUMN_TYPE_UINT64: return value >= 0;
	default: return is_integer(column);
	}
}

/* Add the field of the column I to ROW. The server alone converts between other types. */
static bool value_put(const struct updating *u, size_t i, struct strbuf *row)
{
	const struct table_column *column = u->view->columns[i].told, *type;
	const struct by_key_term *term = &u->terms[i];
	struct part field;
	int64_t integer;

	if (column->repeated || column->encrypted || u->view->schema->columns[i].nested)
		return false;
	type = term->parameter ? parameter_find(u, term, &field) : NULL;
	if (type && type->type == column->type) {
		varint_put(row, column->number << 3 | field.wire);
		if (field.wire == WIRE_BYTES)
			varint_put(row, part_len(&field));
		strbuf_add(row, (const char *)field.at, part_len(&field));
		return true;
	}
	if (!integer_find(u, term, &integer) || !integer_fits(column, integer))
		return false;
	varint_put(row, column->number << 3 | WIRE_VARINT);
	varint_put(row, (uint64_t)integer);
	return true;
}

static bool values_read(struct updating *u)
{
	struct strbuf row = strbuf_new(u->env.arena);

	for (size_t i = 0; i < u->view->schema->n_columns; i++)
		if (u->terms[i].is_given && !u->terms[i].sign && !value_put(u, i, &row))
			return false;
	return !row.failed && driver_row_decode(&u->env, u->view, (const uint8_t *)row.text,
						row.len, &u->patch) == 0;
}

/* Whether the transaction's writes so far leave the row alone. A deletion may cascade. */
static bool is_untouched(const struct updating *u)
{
	const struct query_request *in = u->in;

	for (size_t i = 0; in->joined && i < in->joined->n_writes; i++) {
		const struct table_write *write = &in->joined->writes[i];
		const struct cell_bytes key = write_key(write);
		struct value *row;

		if (write->kind == TABLE_WRITE_KIND_DELETE ||
		    write->kind == TABLE_WRITE_KIND_REMOVE || write->table >= in->n_tables)
			return false;
		if (strcmp(in->tables[write->table].name, in->updated->name) != 0)
			continue;
		if (driver_row_decode(&u->env, u->view, key.at, key.len, &row) ||
		    driver_key_compare(u->view->schema->keys, row, u->patch) == 0)
			return false;
	}
	return true;
}

static bool sums_make(struct updating *u, const struct value *stored)
{
	const struct schema *schema = u->view->schema;

	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;
		struct increment it = { .column = column->number };
		uint8_t head[TABLE_INCREMENT_HEAD];

		if (!u->terms[i].sign)
			continue;
		if (!is_integer(column) || !integer_find(u, &u->terms[i], &it.by) ||
		    __builtin_mul_overflow(it.by, u->terms[i].sign, &it.by))
			return false;
		increment_encode(it, head);
		if (!by_key_add(&u->env, schema, head, stored, u->patch))
			return false;
		varint_put(&u->sums, TABLE_PATCH_SUM << 3 | WIRE_BYTES);
		varint_put(&u->sums, sizeof head);
		strbuf_add(&u->sums, (const char *)head, sizeof head);
	}
	return !u->sums.failed;
}

/* With the version that a get would give the client. */
static bool stored_get(struct updating *u, struct driver_row *ret)
{
	const struct driver_ops *ops = u->s.driver->ops;
	const struct schema *schema = u->view->schema;

	if (!ops->has_filters && driver_view_used(u->s.driver, u->view) != u->view)
		return false;
	if (ops->get(&u->s, u->view, schema->keys, u->patch, ret) || !ret->values)
		return false;
	if (ops->has_filters)
		return true;
	return !reading_is_expired(schema, ret->values, driver_moment().now_us) &&
	       driver_row_unseal(&u->env, u->view, ret->values, &ret->values) == 0 &&
	       reading_version(&u->env, u->view, ret) == 0;
}

static bool patch_make(struct updating *u, struct query_item *ret)
{
	struct driver_row stored = { 0 };
	const struct schema_key *key;
	struct cell_bytes row;

	if (driver_open(&u->s) || driver_view_find(&u->s, u->in->updated, &u->view))
		return false;
	key = u->view->schema->keys;
	u->terms = by_key_read(u->view, u->syntax, u->in->text, u->env.arena);
	if (!u->terms || !values_read(u) || !is_untouched(u))
		return false;
	if (!stored_get(u, &stored) || driver_key_compare(key, stored.values, u->patch) != 0)
		return false;
	if (!sums_make(u, stored.values) ||
	    driver_row_encode(&u->env, u->view, u->patch, &row))
		return false;
	strbuf_add(&u->sums, (const char *)row.at, row.len);
	*ret = (struct query_item){ .done = true,
				    .patch = (const uint8_t *)u->sums.text,
				    .n_patch = u->sums.len,
				    .patched_version = stored.version };
	return !u->sums.failed;
}

int by_key_run(struct cell_call *call, struct driver *driver, enum sql_syntax syntax,
	       const struct query_request *in, struct query_item_sink *out)
{
	struct updating u = { .s = { .call = call, .driver = driver },
			      .env = driver_env_of(call, driver),
			      .in = in,
			      .syntax = syntax,
			      .sums = strbuf_new(cell_arena(call)) };
	struct query_item item;
	const bool has_patch = in->updated && patch_make(&u, &item);

	driver_close(&u.s);
	driver_view_unref(u.view);
	return has_patch ? query_item_send(out, &item) : BY_KEY_OTHER;
}
