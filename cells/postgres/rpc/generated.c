#include "generated.h"

#include <cell/cell.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>

static int column_refuse(struct committing *c, const struct driver_write *write, size_t i)
{
	return cell_refuse(c->call, CELL_INVALID_ARGUMENT,
			   "%s with %s: PostgreSQL generates '%s', so no write can change it",
			   write->view->name, driver_write_print(c->commit, write),
			   write->view->columns[i].name);
}

/* If the server generates another key, a put has reached another row, and an update has moved
 * one. */
static int key_check(struct committing *c, const struct driver_write *write,
		     const struct value *after)
{
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];

	for (size_t i = 0; i < key->n; i++) {
		const struct driver_column *column = &view->columns[key->columns[i]];
		int at;

		if (!column->is_generated && !column->is_identity)
			continue;
		at = schema_column_by_number(view->now->schema, column->told->number);
		if (at >= 0 &&
		    value_compare(&write->values[key->columns[i]], &after[at]) != 0)
			return cell_refuse(
				c->call, CELL_INVALID_ARGUMENT,
				"%s with %s: PostgreSQL generates another '%s' for this row; "
				"only an insert may leave its key to the server",
				view->name, driver_write_print(c->commit, write),
				column->name);
	}
	return 0;
}

/*
 * Zero stands for a number that the program does not know. A computed column is not compared:
 * a struct holds its earlier value after each write that changes what it is made of.
 */
static int identities_check(struct committing *c, const struct driver_write *write,
			    const struct value *before, const struct value *after)
{
	const struct driver_view *view = write->view;

	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct value *wanted = &write->values[i];
		int at;

		if (!view->columns[i].is_identity || wanted->kind == VALUE_NULL ||
		    !wanted->integer)
			continue;
		at = schema_column_by_number(view->now->schema,
					     view->columns[i].told->number);
		if (at >= 0 && value_compare(wanted, &before[at]) != 0 &&
		    value_compare(wanted, &after[at]) != 0)
			return column_refuse(c, write, i);
	}
	return 0;
}

int generated_check_row(struct committing *c, const struct driver_write *write,
			const struct value *before, const struct value *after)
{
	const int r = key_check(c, write, after);

	if (r || !before || write->told->kind == TABLE_WRITE_KIND_INCREMENT)
		return r;
	return identities_check(c, write, before, after);
}

/* An INSERT must name each required member, so such a value only holds the place. */
static bool is_placeholder(const struct value *value)
{
	switch (value->kind) {
	case VALUE_NULL: return true;
	case VALUE_BOOL: return !value->boolean;
	case VALUE_INT:
	case VALUE_UINT: return !value->integer;
	case VALUE_REAL: return value->real == 0;
	case VALUE_DECIMAL:
		for (size_t i = 0; i < value->len; i++)
			if (value->bytes[i] != '0' && value->bytes[i] != '.')
				return false;
		return true;
	default: return !value->len;
	}
}

static bool is_typed_zero(const struct driver_write *write, size_t i)
{
	const struct driver_column *column = &write->view->columns[i];

	return column->is_identity &&
	       write_has_flag(write->told, WRITE_FLAG_ZERO, column->told->number);
}

static int zero_refuse(struct committing *c, const struct driver_write *write, size_t i)
{
	const struct schema_column *column = &write->view->schema->columns[i];
	const bool is_required =
		!column->told->serial && !*column->told->fallback && column->is_key;

	return cell_refuse(
		c->call, CELL_INVALID_ARGUMENT,
		"%s with %s: PostgreSQL would store another number in '%s'; %sleave it out",
		write->view->name, driver_write_print(c->commit, write), column->told->name,
		is_required ? "declare it postgres::serial, and " : "");
}

static bool is_named(const struct driver_write *write, size_t i)
{
	const struct driver_view *view = write->view;

	return view->columns[i].is_generated && !view->schema->columns[i].computed &&
	       !is_placeholder(&write->values[i]) &&
	       write_has_flag(write->told, WRITE_FLAG_NAMED, 0) &&
	       !write_has_flag(write->told, WRITE_FLAG_DEFAULT,
			       view->columns[i].told->number);
}

bool generated_is_named(const struct driver_write *write)
{
	for (size_t i = 0; i < write->view->schema->n_columns; i++)
		if (is_named(write, i))
			return true;
	return false;
}

int generated_check_insert(struct committing *c, const struct driver_write *write,
			   const struct value *after)
{
	const struct driver_view *view = write->view;

	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const bool is_zero = is_typed_zero(write, i);
		int at;

		if (!is_zero && !is_named(write, i))
			continue;
		at = schema_column_by_number(view->now->schema,
					     view->columns[i].told->number);
		if (at >= 0 && !value_equal(&write->values[i], &after[at]))
			return is_zero ? zero_refuse(c, write, i)
				       : column_refuse(c, write, i);
	}
	return 0;
}

int generated_check_patch(struct committing *c, const struct driver_write *write,
			  const struct value *stored, const struct value *values)
{
	const struct driver_view *view = write->view;

	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct driver_column *column = &view->columns[i];

		if (view->schema->columns[i].is_key || view->schema->columns[i].computed)
			continue;
		if ((column->is_generated || column->is_identity) &&
		    !value_is_same(&stored[i], &values[i]))
			return column_refuse(c, write, i);
	}
	return 0;
}
