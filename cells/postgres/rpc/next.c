/* Numbers for serial columns. */
#include "../postgres.h"

#include <cell/cell.h>
#include <postgres.cell.h>
#include <string.h>

#define NEXT_MAX 10000
/* Others who take numbers in between make a gap; so often it is tried again. */
#define NEXT_RUNS 10

/* Find the serial COLUMN. VALUES get what pg_get_serial_sequence() takes. */
static int sequence_name(struct cell_call *call, const struct view *view, uint32_t column,
			 struct pg_value values[static 2], const char **ret_quoted)
{
	int i = schema_column_by_number(view->schema, column);

	if (i < 0 || !view->columns[i].told->serial)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s: column %u is not serial",
				   view->schema->told->name, column);
	*ret_quoted = view->columns[i].quoted;
	values[0] = pg_text_value(view->relation);
	/* The name as it is, without the quotes of an identifier. */
	values[1] = pg_text_value(*ret_quoted + 1);
	values[1].len--;
	return 0;
}

static int next_from(struct cell_call *call, struct pg_session *session,
		     const struct view *view, const struct table_next_request *in,
		     struct table_next_reply *out)
{
	const uint32_t big = __builtin_bswap32(in->n);
	struct pg_value values[3] = { [2] = { .bytes = &big, .len = 4, .oid = INT4_OID } };
	const struct pg_result *result;
	const char *quoted;
	int r = sequence_name(call, view, in->column, values, &quoted);

	if (r)
		return r;
	if (!in->n || in->n > NEXT_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%u numbers, not 1 to %d",
				   in->n, NEXT_MAX);
	for (unsigned runs = 0; !r && runs < NEXT_RUNS; runs++) {
		r = pg_do(
			call, session,
			"SELECT min(n), max(n) FROM (SELECT "
			"nextval(pg_get_serial_sequence($1, $2)) AS n FROM generate_series(1, $3)) AS taken",
			values, 3, &result);
		if (r)
			break;
		out->first = pg_integer(result, 0, 0);
		if (pg_integer(result, 0, 1) - out->first == (int64_t)in->n - 1)
			return 0;
	}
	return r ? r
		 : cell_refuse(call, CELL_ABORTED,
			       "cannot get %u consecutive numbers: other clients took some "
			       "in between",
			       in->n);
}

int tables_next(struct cell_call *call, void *self, const struct table_next_request *in,
		struct table_next_reply *out)
{
	struct postgres *postgres = self;
	struct catalog_table table;
	struct pg_session *session;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	r = catalog_enter(call, postgres, session, in->table, &table);
	if (!r) {
		r = catalog_check_write(call, &table)
			    ?: next_from(call, session, table.view, in, out);
		catalog_leave(&table);
	}
	pg_give(session);
	return r;
}

/* Rows may have numbers that no sequence can reach: those do not count. */
static int raise_in(struct cell_call *call, struct pg_session *session,
		    const struct view *view, const struct postgres_serial_floor *in)
{
	const uint64_t big = __builtin_bswap64((uint64_t)in->first);
	struct pg_value values[3] = { [2] = { .bytes = &big, .len = 8, .oid = INT8_OID } };
	const char *quoted = NULL, *text;
	int r = sequence_name(call, view, in->column, values, &quoted);

	if (r)
		return r;
	text = cell_arena_printf(
		cell_arena(call),
		"SELECT setval(seqrelid, least(seqmax, greatest(nextval(seqrelid), $3 - 1, "
		"(SELECT max(t.%s) FROM %s t WHERE t.%s < seqmax)))::bigint) "
		"FROM pg_sequence WHERE seqrelid = pg_get_serial_sequence($1, $2)::regclass",
		quoted, view->relation, quoted);
	return text ? pg_do(call, session, text, values, 3, NULL)
		    : cell_refuse(call, -ENOMEM, "a statement");
}

int serial_raise(struct cell_call *call, void *self, const struct postgres_serial_floor *in,
		 struct postgres_serial_raised *)
{
	struct postgres *postgres = self;
	struct catalog_table table;
	struct pg_session *session;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	r = catalog_enter(call, postgres, session, in->table, &table);
	if (!r) {
		r = catalog_check_write(call, &table)
			    ?: raise_in(call, session, table.view, in);
		catalog_leave(&table);
	}
	pg_give(session);
	return r;
}
