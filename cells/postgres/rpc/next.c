/* Numbers for serial columns. */
#include "../external.h"
#include "../postgres.h"

#include <cell/cell.h>

/* Others who take numbers in between make a gap; so often it is tried again. */
#define NEXT_RUNS 10
/* Numbers that rows have are skipped in steps that grow to this size. */
#define SKIP_MAX 4096

/* The sequence of the column $2 of the table $1. That of an adopted table may not be its own.
 */
#define SEQUENCE_SQL                                                                         \
	"(SELECT coalesce(" DEFAULT_SEQUENCE_SQL ", " OWNED_SEQUENCE_SQL                     \
	") FROM pg_attribute a "                                                             \
	"WHERE a.attrelid = $1::regclass AND a.attname = $2)"

/*
 * A program may have written numbers from before a restore. So the third result says whether
 * a row has one of the new numbers. Only a key is quick to search.
 */
static const char *next_text(struct cell_arena *arena, const struct driver_view *view,
			     size_t column)
{
	const struct schema_key *key = view->schema->keys;
	const char *is_used = "false";

	if (!view->is_adopted && key->n == 1 && key->columns[0] == column)
		is_used = cell_arena_printf(
			arena,
			"EXISTS (SELECT FROM %s t WHERE t.%s BETWEEN taken.low AND taken.high)",
			view->relation, view->columns[column].quoted);
	if (!is_used)
		return NULL;
	return cell_arena_printf(
		arena,
		"SELECT low, high, %s FROM (SELECT min(n) AS low, max(n) AS high "
		"FROM (SELECT nextval(%s) AS n FROM generate_series(1, $3)) AS numbers) AS taken",
		is_used, SEQUENCE_SQL);
}

int postgres_next(struct driver_session *s, const struct driver_view *view, size_t column,
		  uint32_t n, int64_t *ret_first)
{
	uint32_t big;
	const struct pg_value values[] = { pg_text_value(view->relation),
					   pg_text_value(view->columns[column].name),
					   { .bytes = &big, .len = 4, .oid = INT4_OID } };
	const char *text = next_text(cell_arena(s->call), view, column);
	uint32_t n_asked = n;

	if (!text)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	for (unsigned runs = 0; runs < NEXT_RUNS;) {
		const struct pg_result *result;
		int r;

		big = __builtin_bswap32(n_asked);
		r = pg_do(s->call, s->connection, text, values, 3, &result);
		if (r)
			return r;
		if (!pg_cell(result, 0, 0, &(size_t){ 0 }))
			return cell_refuse(
				s->call, CELL_FAILED_PRECONDITION,
				"column %s of %s has no sequence; remove postgres::serial",
				view->columns[column].quoted, view->relation);
		if (pg_integer(result, 0, 2)) {
			if (n_asked < SKIP_MAX)
				n_asked *= 2;
			continue;
		}
		*ret_first = pg_integer(result, 0, 0);
		if (pg_integer(result, 0, 1) - *ret_first == (int64_t)n_asked - 1)
			return 0;
		n_asked = n;
		runs++;
	}
	return cell_refuse(s->call, CELL_ABORTED,
			   "cannot get %u consecutive numbers: other clients took some "
			   "in between",
			   n);
}

/* A restore gives the table a new file, or starts the server anew. */
int postgres_generation(struct driver_session *s, const struct driver_view *view,
			uint64_t *ret)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const int r =
		pg_do(s->call, s->connection,
		      "SELECT coalesce(pg_relation_filenode(id), id::oid)::bigint + "
		      "(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint "
		      "FROM to_regclass($1) AS id",
		      &relation, 1, &result);

	if (!r)
		*ret = (uint64_t)pg_integer(result, 0, 0);
	return r;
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
