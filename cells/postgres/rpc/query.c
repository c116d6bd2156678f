/*
 * Statements in PostgreSQL's own SQL. The first column of the request's row is $1; the
 * columns of the rows that come back are numbered from 1.
 */
#include "query.h"
#include "adopted.h"
#include "assumed.h"
#include "excluded.h"
#include "hold.h"
#include "query_declared.h"
#include "violation.h"
#include "zone.h"

#include "../partition.h"
#include "../postgres.h"
#include "../sql/statement.h"

#include <cell/origin.h>
#include <cell/internal/driver/by_key.h>
#include <cell/internal/error_mark.h>
#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/specialize.h>
#include <cell/internal/table/write_flags.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>

#define COLUMNS_MAX 512
#define ITEM_ROWS   256
#define ITEM_BYTES  65536
/* Of a query that joins: its rows wait here, so that no lock waits for the client. */
#define HELD_BYTES_MAX (32u << 20)

/* ---- rows of no table
 * ------------------------------------------------------------------------- */

/* A schema for COLUMNS: what row_encode() and row_decode() need of one. NULL for none of
 * them. */
static int schema_of(struct cell_call *call, const struct table_column *columns,
		     const size_t *places, size_t n, struct schema **ret)
{
	struct cell_arena *arena = cell_arena(call);
	struct table_column *loose = cell_arena_calloc(arena, n + 1, sizeof *loose);
	const struct table_index key = { .name = "" };
	const struct table_table table = { .store = "query",
					   .name = "query",
					   .columns = loose,
					   .n_columns = n,
					   .key = &key,
					   .doc = "",
					   .schema = "" };
	struct cell_bytes body;

	*ret = NULL;
	if (!n)
		return 0;
	if (!loose || n > COLUMNS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu columns, at most %d", n,
				   COLUMNS_MAX);
	/* It has the order of the statement, wherever the struct has each column. */
	for (size_t at = 0; at < n; at++) {
		size_t i = places[at];

		if (i >= n || loose[i].number)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "column number %u of %zu", columns[at].number, n);
		loose[i] = columns[at];
		loose[i].fallback = loose[i].computed = loose[i].renamed_from = "";
		loose[i].serial = loose[i].encrypted = false;
		/* Programs do not tell their enumerators: see enums_complete(). */
		if (loose[i].type == TABLE_COLUMN_TYPE_ENUM && !loose[i].n_values)
			loose[i].type = TABLE_COLUMN_TYPE_INT32;
		/* A list without has_x reads NULL as empty. */
		loose[i].nullable = !columns[at].repeated;
		if (!*columns[at].name)
			loose[i].name = cell_arena_printf(arena, "column_%zu", i + 1);
		if (!loose[i].name)
			return cell_refuse(call, -ENOMEM, "a query");
	}
	body = message_encode(arena, &table_table_type, &table);
	if (!body.at)
		return cell_refuse(call, -ENOMEM, "a query");
	return schema_new(ret, body.at, body.len, cell_error_slot(call));
}

static size_t count(const struct schema *schema)
{
	return schema ? schema->n_columns : 0;
}

/* ---- types that only the server knows
 * ------------------------------------------------------------ */

/*
 * Enums: what PostgreSQL calls the type OID, whether it is an enum or an array of one. *RET's
 * codec is TYPE_UNKNOWN for all else.
 */
int query_type(struct cell_call *call, struct pg_session *session, uint32_t oid,
	       struct type *ret)
{
	const uint32_t big = __builtin_bswap32(oid);
	const struct pg_value value = { .bytes = &big, .len = 4, .oid = 26 };
	const struct pg_result *result;
	int r;

	if (type_by_oid(oid, ret))
		return 0;
	r = pg_do(
		call, session,
		"SELECT format_type(t.oid, NULL), t.typtype = 'e', coalesce(e.oid, 0), t.typarray, "
		"CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE 0 END, "
		"t.typname = 'citext' "
		"FROM pg_type t LEFT JOIN pg_type e ON e.typarray = t.oid AND e.typtype = 'e' "
		"WHERE t.oid = $1",
		&value, 1, &result);
	if (r)
		return r;
	*ret = (struct type){ .oid = oid, .name = "unknown" };
	if (!pg_rows(result))
		return 0;
	ret->name = cell_arena_strdup(cell_arena(call), pg_text(result, 0, 0));
	if (pg_integer(result, 0, 1)) {
		ret->codec = TYPE_LABEL;
		ret->array = (uint32_t)pg_integer(result, 0, 3);
	} else if (pg_integer(result, 0, 2)) {
		*ret = (struct type){ .oid = (uint32_t)pg_integer(result, 0, 2),
				      .array = oid,
				      .is_array = true,
				      .codec = TYPE_LABEL,
				      .name = ret->name };
	} else if (pg_integer(result, 0, 5)) {
		ret->codec = TYPE_TEXT;
	} else if (pg_integer(result, 0, 4)) {
		(void)type_by_oid((uint32_t)pg_integer(result, 0, 4), ret);
	}
	return ret->name ? 0 : cell_refuse(call, -ENOMEM, "a type");
}

int query_types(struct cell_call *call, struct pg_session *session,
		const struct pg_described *described, struct query_types *ret)
{
	struct cell_arena *arena = cell_arena(call);
	int r = 0;

	ret->parameters = cell_arena_calloc(arena, described->n_parameters + 1,
					    sizeof *ret->parameters);
	ret->columns =
		cell_arena_calloc(arena, described->n_columns + 1, sizeof *ret->columns);
	if (!ret->parameters || !ret->columns)
		return cell_refuse(call, -ENOMEM, "a query");
	for (size_t i = 0; !r && i < described->n_parameters; i++)
		r = query_type(call, session, described->parameters[i], &ret->parameters[i]);
	for (size_t i = 0; !r && i < described->n_columns; i++)
		r = query_type(call, session, described->columns[i].oid, &ret->columns[i]);
	return r;
}

/* ---- running
 * --------------------------------------------------------------------------------------- */

struct querying {
	struct cell_call *call;
	struct postgres *postgres;
	struct pg_session *session;
	const struct table_query_request *in;
	const char *text; /* of IN, specialized for its parameters */
	struct table_query_rows_sink *out;
	struct query_held *held;           /* in place of OUT */
	const struct driver_commit *trial; /* with HELD */
	struct assumed assumed;            /* the same */
	struct zoned zoned;
	struct schema *parameters, *columns;
	struct query_types types;
	struct pg_value *values;
	size_t *places;              /* in the statement, of each of the request's columns */
	bool *takes_null;            /* of each column */
	struct query_sealed *sealed; /* the same */
	uint64_t sent;
};

/*
 * The schema of the N COLUMNS. An enum is a plain number, unless TYPES (N_TYPES) say that it
 * has labels. Then it gets the enumerators of a table that declares the type.
 */
static int enums_complete(struct querying *q, const struct table_column *columns,
			  const size_t *places, size_t n, const struct type *types,
			  size_t n_types, struct schema **ret)
{
	struct table_column *copy =
		cell_arena_calloc(cell_arena(q->call), n + 1, sizeof *copy);

	if (!copy)
		return cell_refuse(q->call, -ENOMEM, "a query");
	for (size_t i = 0; i < n; i++) {
		size_t at = places[i];
		const struct table_column *declared;
		int r;

		copy[i] = columns[i];
		if (copy[i].type != TABLE_COLUMN_TYPE_ENUM || copy[i].n_values ||
		    at >= n_types || types[at].codec != TYPE_LABEL)
			continue;
		r = query_enum(q->call, q->session, &types[at], &declared);
		if (r)
			return r;
		if (!declared)
			return cell_refuse(q->call, CELL_FAILED_PRECONDITION,
					   "'%s' is of type %s, which no table declares with "
					   "postgres::enum: declare one, or use text",
					   copy[i].name, types[at].name);
		copy[i].values = declared->values;
		copy[i].n_values = declared->n_values;
	}
	return schema_of(q->call, copy, places, n, ret);
}

/*
 * Other languages have no build that matches their parameters, and send each integer with 64
 * bits. type_encode() refuses one that is too large.
 */
static bool value_fits(const struct value *value, const struct table_column *declared,
		       const struct type *type)
{
	if (value->kind == VALUE_NULL)
		return true;
	if (type->is_array || declared->repeated)
		return false;
	if (declared->type == TABLE_COLUMN_TYPE_INT64 && type->codec == TYPE_FLOAT8)
		return value->integer >= -(INT64_C(1) << 53) &&
		       value->integer <= INT64_C(1) << 53;
	return (declared->type == TABLE_COLUMN_TYPE_INT64 ||
		declared->type == TABLE_COLUMN_TYPE_UINT64) &&
	       (type->codec == TYPE_INT2 || type->codec == TYPE_INT4);
}

static int parameters_read(struct querying *q, const struct pg_described *described)
{
	const struct schema *schema = q->parameters;
	size_t n = count(schema);
	struct value *values = cell_arena_calloc(cell_arena(q->call), n + 1, sizeof *values);
	int r;

	if (described->n_parameters != n + q->zoned.n_added)
		return cell_refuse(q->call, CELL_INVALID_ARGUMENT,
				   "the statement has %zu parameters, not %zu",
				   described->n_parameters, n);
	q->values = cell_arena_calloc(cell_arena(q->call), described->n_parameters + 1,
				      sizeof *q->values);
	if (!values || !q->values)
		return cell_refuse(q->call, -ENOMEM, "a query");
	r = n ? row_decode(schema, q->in->parameters, q->in->n_parameters, values,
			   cell_arena(q->call), cell_error_slot(q->call))
	      : 0;
	for (size_t i = 0; !r && i < described->n_parameters; i++) {
		const size_t given = i < n ? i : q->zoned.origins[i - n];
		const struct table_column *declared = schema->columns[given].told;

		if (!type_can_write(declared, &q->types.parameters[i]) &&
		    !value_fits(&values[given], declared, &q->types.parameters[i]))
			return cell_refuse(q->call, CELL_INVALID_ARGUMENT,
					   "$%zu is %s in PostgreSQL, not %s", i + 1,
					   q->types.parameters[i].name,
					   type_member(declared, cell_arena(q->call)));
		r = type_encode(&q->values[i], &q->types.parameters[i], declared,
				&values[given], cell_arena(q->call),
				cell_error_slot(q->call));
	}
	return r;
}

/* Whether values of the encrypted column IS may be sent as those of DECLARED. */
static bool is_same_type(const struct table_column *declared, const struct table_column *is)
{
	return declared->repeated == is->repeated &&
	       (declared->type == is->type || (declared->type == TABLE_COLUMN_TYPE_INT32 &&
					       is->type == TABLE_COLUMN_TYPE_ENUM));
}

static int column_check(struct querying *q, const struct pg_described *described, size_t i)
{
	const struct table_column *declared = q->columns->columns[i].told;
	const struct type *type = &q->types.columns[i];
	struct query_sealed *sealed = &q->sealed[i];
	int r = 0;

	if (type->codec == TYPE_BYTEA && !type->is_array && described->columns[i].table)
		r = query_sealed_find(q->call, q->postgres, q->session, described, i, sealed);
	if (sealed->view &&
	    !is_same_type(declared, sealed->view->columns[sealed->column].told))
		driver_view_unref(cell_steal(&sealed->view));
	if (r || sealed->view || type_can_read(declared, type) ||
	    type_is_wider(declared, type))
		return r;
	return cell_refuse(q->call, CELL_FAILED_PRECONDITION,
			   "column '%s' is %s in PostgreSQL, not %s: build it again",
			   described->columns[i].name, type->name,
			   type_member(declared, cell_arena(q->call)));
}

static int columns_check(struct querying *q, const struct pg_described *described)
{
	const struct schema *schema = q->columns;
	int r = 0;

	q->takes_null =
		cell_arena_calloc(cell_arena(q->call), count(schema) + 1, sizeof(bool));
	q->sealed =
		cell_arena_calloc(cell_arena(q->call), count(schema) + 1, sizeof *q->sealed);
	if (!q->takes_null || !q->sealed)
		return cell_refuse(q->call, -ENOMEM, "a query");
	for (size_t i = 0; i < count(schema); i++)
		q->takes_null[q->places[i]] =
			q->in->column_types[i].nullable || q->in->column_types[i].repeated;
	/* Who wants no columns gets none of those that there are. */
	if (!schema)
		return 0;
	if (described->n_columns != schema->n_columns)
		return cell_refuse(q->call, CELL_FAILED_PRECONDITION,
				   "the statement gives %zu columns, not %zu: build it again",
				   described->n_columns, schema->n_columns);
	for (size_t i = 0; !r && i < schema->n_columns; i++)
		r = column_check(q, described, i);
	return r;
}

/* Tell each NULL list from an empty one. Returns the new END of the row. */
static uint8_t *null_lists_put(const struct querying *q, const struct pg_result *result,
			       size_t row, uint8_t *end)
{
	for (size_t i = 0; i < q->columns->n_columns; i++) {
		const struct table_column *column = q->columns->columns[i].told;

		if (column_is_optional_list(column))
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, 0);
		else if (column->repeated && !pg_cell(result, row, i, &(size_t){ 0 }))
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, column->number);
	}
	return end;
}

/* An exec names a result "TABLE.COLUMN", and writes it as a list, which begins at 1. */
static int bounds_check(struct querying *q, size_t i, const uint8_t *cell, size_t len)
{
	const char *name = q->zoned.described.columns[i].name;

	if (!q->held || !q->types.columns[i].is_array || !strchr(name, '.') ||
	    !type_has_bounds(cell, len))
		return 0;
	return cell_refuse(q->call, CELL_OUT_OF_RANGE,
			   "%s: an exec cannot write an array whose first index is not 1; "
			   "write (value)[:] to renumber it, or use postgres::query",
			   name);
}

static int row_take(struct querying *q, const struct pg_result *result, size_t row,
		    struct cell_bytes *ret)
{
	const struct schema *schema = q->columns;
	struct value *values =
		cell_arena_calloc(cell_arena(q->call), schema->n_columns + 1, sizeof *values);
	uint8_t *bytes, *end;
	int r = values ? 0 : cell_refuse(q->call, -ENOMEM, "a row");

	for (size_t i = 0; !r && i < schema->n_columns; i++) {
		size_t len = 0;
		const uint8_t *cell = pg_cell(result, row, i, &len);

		if (q->sealed[i].view)
			r = query_sealed_open(q->call, q->postgres, &q->sealed[i], result,
					      row, i, &values[i]);
		else
			r = type_decode(&values[i], &q->types.columns[i],
					schema->columns[i].told, cell, len,
					cell_arena(q->call), cell_error_slot(q->call));
		if (!r && cell)
			r = bounds_check(q, i, cell, len);
		if (!r && !cell && !q->takes_null[i])
			r = cell_refuse(q->call, CELL_FAILED_PRECONDITION,
					"column '%s' is NULL", schema->columns[i].told->name);
	}
	if (r)
		return r;
	bytes = cell_arena_alloc(cell_arena(q->call),
				 row_bound(schema, values) +
					 schema->n_columns * WRITE_FLAG_BYTES_MAX);
	if (!bytes)
		return cell_refuse(q->call, -ENOMEM, "a row");
	end = null_lists_put(q, result, row, row_encode(schema, values, bytes));
	*ret = (struct cell_bytes){ .at = bytes, .len = (size_t)(end - bytes) };
	return 0;
}

static int rows_send(struct querying *q, const struct pg_result *result)
{
	struct cell_arena_mark mark = cell_mark(q->call);
	size_t at = 0;
	int r = 0;

	while (!r && at < pg_rows(result)) {
		struct cell_bytes *rows =
			cell_arena_calloc(cell_arena(q->call), ITEM_ROWS, sizeof *rows);
		size_t n = 0, bytes = 0;

		if (!rows)
			return cell_refuse(q->call, -ENOMEM, "rows");
		for (; !r && at < pg_rows(result) && n < ITEM_ROWS && bytes < ITEM_BYTES;
		     at++) {
			if (q->in->limit && q->sent == q->in->limit)
				return cell_refuse_as(
					q->call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
					"the statement gives more than %llu row%s",
					(unsigned long long)q->in->limit,
					q->in->limit == 1 ? "" : "s");
			r = error_blame_server(q->call, row_take(q, result, at, &rows[n]));
			bytes += r ? 0 : rows[n++].len;
			q->sent++;
		}
		if (!r)
			r = table_query_rows_send(q->out,
						  &(struct table_query_rows){ .n_rows = n,
									      .rows = rows });
		if (!r)
			cell_rewind(q->call, mark);
	}
	return r;
}

/* Too many rows are no error here: the client tells of them, and the commit checks them. */
static int rows_hold(struct querying *q, const struct pg_result *result)
{
	struct cell_arena_mark mark = cell_mark(q->call);
	struct query_held *held = q->held;

	for (size_t at = 0; at < pg_rows(result); at++, q->sent++) {
		struct cell_bytes row = { 0 }, *kept;
		int r = row_take(q, result, at, &row);

		if (r)
			return r;
		(void)crypto_generichash(held->mark, DRIVER_MARK_SIZE, row.at, row.len,
					 held->mark, DRIVER_MARK_SIZE);
		if (!held->keeps_rows) {
			cell_rewind(q->call, mark);
			continue;
		}
		held->size_bytes +=
			2 * row.len + (count(q->columns) + 2) * sizeof(struct value);
		kept = held->size_bytes > HELD_BYTES_MAX
			       ? NULL
			       : array_push(cell_arena(q->call), held->rows, held->n_rows);
		if (!kept)
			return cell_refuse(
				q->call, CELL_RESOURCE_EXHAUSTED,
				"the rows of an atomic query need more than %u MiB: add a LIMIT",
				HELD_BYTES_MAX >> 20);
		*kept = row;
	}
	return 0;
}

/* A statement that only reads may be a cursor, and so of any size. */
static bool is_select(const char *text)
{
	text += strspn(text, " \t\n(");
	return strncasecmp(text, "select", 6) == 0 || strncasecmp(text, "values", 6) == 0;
}

/*
 * SELECT may yet write, through a function or FOR UPDATE, so its transaction is committed; a
 * statement that changes rows cannot be a cursor and gives all at once.
 */
static int run_cursor(struct querying *q)
{
	const char *text =
		cell_arena_printf(cell_arena(q->call),
				  "DECLARE cell_query NO SCROLL CURSOR FOR %s", q->text);
	const struct pg_result *const *results, *result;
	size_t at = 2;
	int r;

	if (!text)
		return cell_refuse(q->call, -ENOMEM, "a query");
	if (q->held)
		pg_add(q->session, "SET TRANSACTION READ ONLY", NULL, 0);
	else
		pg_begin_slow(q->session, "BEGIN");
	/* A cursor is planned for a tenth of its rows. With a LIMIT, all of them are read. */
	if (strcasestr(q->text, "limit")) {
		pg_add(q->session, "SET LOCAL cursor_tuple_fraction = 1", NULL, 0);
		at++;
	}
	pg_add(q->session, text, q->values, q->zoned.described.n_parameters);
	/* The cursor has locked its tables, so their columns stay as they are. */
	if (q->assumed.view) {
		r = assumed_add(q->call, q->session, q->assumed.kind,
				q->assumed.view->now->relation, q->in->text);
		if (r)
			return r;
		at++;
	}
	do {
		pg_add(q->session, "FETCH 256 FROM cell_query", NULL, 0);
		r = pg_run(q->call, q->session, &results);
		if (!r && at && q->assumed.view)
			r = assumed_check(q->call, q->assumed, results[at - 1]);
		if (r)
			return r;
		result = results[at];
		at = 0;
		r = q->held ? rows_hold(q, result) : rows_send(q, result);
	} while (!r && pg_rows(result) == 256 && (!q->in->limit || q->sent <= q->in->limit));
	return r || q->held ? r : pg_do(q->call, q->session, "COMMIT", NULL, 0, NULL);
}

static int run_whole(struct querying *q, uint64_t *ret_changed)
{
	const struct pg_result *result;
	int r = partitions_do(q->call, q->session, q->text, q->values,
			      q->zoned.described.n_parameters, &result);

	if (r)
		return r;
	*ret_changed = pg_changed(result);
	return q->columns ? rows_send(q, result) : 0;
}

static int text_specialize(struct querying *q)
{
	struct sql_bound bound = {
		.text = q->in->text,
		.types = q->in->parameter_types,
		.n_types = q->in->n_parameter_types,
		.parameters = { .at = q->in->parameters, .len = q->in->n_parameters },
	};
	int r = sql_specialize(&bound, SQL_SYNTAX_POSTGRES, cell_arena(q->call),
			       cell_error_slot(q->call));

	q->text = bound.text;
	return r;
}

/* Only a held query is in a transaction, which an error would end. */
static int savepoint_do(struct querying *q, const char *statement)
{
	if (!q->held)
		return 0;
	return pg_do(q->call, q->session, statement, NULL, 0, NULL);
}

/* "x IN ($1)" compares whole arrays if x is one. "= ANY" then finds no type for $1. */
static int text_describe(struct querying *q, struct pg_described *ret)
{
	bool has_list = false;
	int r;

	for (size_t i = 0; i < q->in->n_parameter_types; i++)
		has_list |= q->in->parameter_types[i].repeated;
	if (!has_list || strcmp(q->text, q->in->text) == 0)
		return pg_describe(q->call, q->session, q->text, ret);
	r = savepoint_do(q, "SAVEPOINT cell_list");
	r = r ?: pg_describe(q->call, q->session, q->text, ret);
	if (r && pg_fault_is(q->session, "42704")) {
		q->text = q->in->text;
		r = savepoint_do(q, "ROLLBACK TO cell_list");
		r = r ?: pg_describe(q->call, q->session, q->text, ret);
	}
	return r ?: savepoint_do(q, "RELEASE cell_list");
}

/* The column with number N is the Nth of the statement. NULL without memory. */
static size_t *places_new(struct querying *q, const struct table_column *columns, size_t n)
{
	size_t *places = cell_arena_calloc(cell_arena(q->call), n + 1, sizeof *places);

	for (size_t i = 0; places && i < n; i++)
		places[i] = columns[i].number - 1u;
	return places;
}

/*
 * A star gives the columns in the table's order, and the database of the build may have had
 * another one. So a member trades places with the one that has the column of its name.
 */
static void places_follow_names(struct querying *q, const struct pg_described *described)
{
	const struct table_column *members = q->in->column_types;
	const size_t n = q->in->n_column_types;
	size_t *places = q->places;

	if (n != described->n_columns || !strchr(q->text, '*'))
		return;
	for (size_t i = 0; i < n; i++)
		if (places[i] >= n)
			return;
	for (size_t i = 0; i < n; i++) {
		const size_t own = places[i];

		if (strcmp(described->columns[own].name, members[i].name) == 0)
			continue;
		for (size_t k = 0; k < n; k++) {
			if (strcmp(described->columns[places[k]].name, members[i].name) != 0)
				continue;
			places[i] = places[k];
			places[k] = own;
			break;
		}
	}
}

static int schemas_make(struct querying *q, const struct pg_described *described)
{
	const struct table_query_request *in = q->in;
	const size_t *of_parameters =
		places_new(q, in->parameter_types, in->n_parameter_types);
	int r;

	q->places = places_new(q, in->column_types, in->n_column_types);
	if (!of_parameters || !q->places)
		return cell_refuse(q->call, -ENOMEM, "a query");
	places_follow_names(q, described);
	r = enums_complete(q, in->parameter_types, of_parameters, in->n_parameter_types,
			   q->types.parameters, described->n_parameters, &q->parameters);
	if (r)
		return r;
	return enums_complete(q, in->column_types, q->places, in->n_column_types,
			      q->types.columns, described->n_columns, &q->columns);
}

static int text_zone(struct querying *q, struct pg_described *described)
{
	int r;

	q->zoned = (struct zoned){ .text = q->text, .described = *described };
	r = zone_split_parameters(q->call, q->session, q->held, &q->zoned);
	if (!r && q->trial)
		r = zone_cast_results(q->call, q->session, q->trial, &q->zoned);
	q->text = q->zoned.text;
	*described = q->zoned.described;
	return r;
}

static int query_in(struct querying *q)
{
	struct pg_described described;
	uint64_t changed = 0;
	int r = text_specialize(q);

	if (r)
		return r;
	r = text_describe(q, &described);
	if (r)
		broken_note(&q->postgres->broken, q->call, q->session, q->text);
	r = r ? r : text_zone(q, &described);
	r = r ? r : query_types(q->call, q->session, &described, &q->types);
	r = r ? r : schemas_make(q, &described);
	r = r ? r : parameters_read(q, &described);
	r = r ? r : columns_check(q, &described);
	if (r)
		return r;
	if (q->held)
		return run_cursor(q);
	if (q->columns && is_select(q->text))
		r = run_cursor(q);
	else
		r = run_whole(q, &changed);
	return r ? r
		 : table_query_rows_send(q->out, &(struct table_query_rows){
							 .done = true, .changed = changed });
}

static void querying_deinit(struct querying *q)
{
	for (size_t i = 0; q->sealed && i < count(q->columns); i++)
		driver_view_unref(q->sealed[i].view);
	schema_free(q->parameters);
	schema_free(q->columns);
}

int query_hold(struct cell_call *call, struct postgres *postgres, struct pg_session *session,
	       const struct driver_commit *trial, const struct query_request *in,
	       struct query_held *held)
{
	const char *typed = zone_cast_rows(in->text, trial, cell_arena(call));
	const struct table_query_request plain = {
		.text = typed ? excluded_cast(typed, trial, cell_arena(call)) : NULL,
		.n_parameters = in->n_parameters,
		.parameters = in->parameters,
		.n_parameter_types = in->n_parameter_types,
		.parameter_types = in->parameter_types,
		.n_column_types = in->n_column_types,
		.column_types = in->column_types,
		.limit = in->limit,
	};
	struct querying q = { .call = call,
			      .postgres = postgres,
			      .session = session,
			      .in = &plain,
			      .held = held,
			      .trial = trial };
	int r;

	if (!plain.text)
		return cell_refuse(call, -ENOMEM, "a query");
	if (!in->n_column_types)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a query without columns");
	*held = (struct query_held){ .keeps_rows = held->keeps_rows };
	r = assumed_find(call, in->text, trial, &q.assumed) ?: query_in(&q);
	querying_deinit(&q);
	return r;
}

int tables_query(struct cell_call *call, void *self, const struct table_query_request *in,
		 struct table_query_rows_sink *out)
{
	struct postgres *postgres = self;
	struct querying q = { .call = call, .postgres = postgres, .in = in, .out = out };
	const char *fault = statement_fault(in->text);
	struct pg_fault refusal = { 0 };
	int r = fault ? cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", fault) : 0;

	driver_expire(call, &postgres->driver, in->text);
	if (!r)
		r = postgres_refresh_if_late(call, postgres)
			    ?: pg_take(call, postgres->pg, true, &q.session);
	if (!r)
		r = query_in(&q);
	if (r && q.session)
		refusal = *pg_fault(q.session);
	pg_give(q.session);
	violation_add(call, postgres, &refusal);
	querying_deinit(&q);
	return r;
}

static int held_run(struct cell_call *call, struct postgres *postgres,
		    const struct query_request *in, struct query_held *held)
{
	if (query_is_held(in))
		return hold_request(call, postgres, in, held);
	return commit_try(call, postgres, in, held);
}

static int read_run(struct cell_call *call, void *postgres, const struct query_request *in,
		    struct driver_found *found)
{
	return held_run(call, postgres, in, &(struct query_held){ .found = found });
}

static int queries_run(struct cell_call *call, void *self, const struct query_request *in,
		       struct query_item_sink *out)
{
	struct query_held held = { .keeps_rows = true };
	int r;

	if (in->asks_traits)
		return driver_traits_send(call, self, in->asks_traits, adopted_traits, out);
	if (driver_trial_is_read(in))
		return driver_trial_answer(call, self, in, read_run, out);
	if (query_is_held(in) && !in->joined)
		return hold_keep(call, self, in->origin, out);
	if (query_is_held(in) && !*in->text)
		return hold_request(call, self, in, NULL);
	r = by_key_run(call, self, SQL_SYNTAX_POSTGRES, in, out);
	if (r != BY_KEY_OTHER)
		return r;
	return held_run(call, self, in, &held)
		       ?: driver_query_send(out, held.mark, held.rows, held.n_rows);
}

const struct query_queries_handlers postgres_queries = { .run = queries_run };
