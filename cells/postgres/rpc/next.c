/* Numbers for serial columns. */
#include "../external.h"
#include "../postgres.h"

#include <cell/cell.h>

/* Others who take numbers in between make a gap; so often it is tried again. */
#define NEXT_RUNS 10

/* The sequence of the column $2 of the table $1. That of an adopted table may not be its own. */
#define SEQUENCE_SQL                                                                         \
	"(SELECT coalesce(" DEFAULT_SEQUENCE_SQL ", " OWNED_SEQUENCE_SQL ") FROM pg_attribute a " \
	"WHERE a.attrelid = $1::regclass AND a.attname = $2)"

int postgres_next(struct driver_session *s, const struct driver_view *view, size_t column,
		  uint32_t n, int64_t *ret_first)
{
	const uint32_t big = __builtin_bswap32(n);
	const struct pg_value values[] = { pg_text_value(view->relation),
					   pg_text_value(view->columns[column].name),
					   { .bytes = &big, .len = 4, .oid = INT4_OID } };
	const struct pg_result *result;
	int r = 0;

	for (unsigned runs = 0; !r && runs < NEXT_RUNS; runs++) {
		r = pg_do(
			s->call, s->connection,
			"SELECT min(n), max(n) FROM (SELECT "
			"nextval(" SEQUENCE_SQL ") AS n FROM generate_series(1, $3)) AS taken",
			values, 3, &result);
		if (r)
			break;
		if (!pg_cell(result, 0, 0, &(size_t){ 0 }))
			return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
					   "column %s of %s has no sequence; remove postgres::serial",
					   view->columns[column].quoted, view->relation);
		*ret_first = pg_integer(result, 0, 0);
		if (pg_integer(result, 0, 1) - *ret_first == (int64_t)n - 1)
			return 0;
	}
	return r ? r
		 : cell_refuse(s->call, CELL_ABORTED,
			       "cannot get %u consecutive numbers: other clients took some "
			       "in between",
			       n);
}

/* Rows may have numbers that no sequence can reach: those do not count. */
int postgres_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		   int64_t first)
{
	const uint64_t big = __builtin_bswap64((uint64_t)first);
	const struct pg_value values[] = { pg_text_value(view->relation),
					   pg_text_value(view->columns[column].name),
					   { .bytes = &big, .len = 8, .oid = INT8_OID } };
	const char *quoted = view->columns[column].quoted, *text;

	text = cell_arena_printf(
		cell_arena(s->call),
		"SELECT setval(seqrelid, least(seqmax, greatest(nextval(seqrelid), $3 - 1, "
		"(SELECT max(t.%s) FROM %s t WHERE t.%s < seqmax)))::bigint) "
		"FROM pg_sequence WHERE seqrelid = %s",
		quoted, view->relation, quoted, SEQUENCE_SQL);
	return text ? pg_do(s->call, s->connection, text, values, 3, NULL)
		    : cell_refuse(s->call, -ENOMEM, "a statement");
}
