#include "restored.h"

#include <cell/cell.h>
#include <cell/internal/driver/driver.h>
#include <inttypes.h>

/* The newest number that is kept, and the one that the server gives next. */
#define NEWEST                                                                               \
	"greatest((SELECT max(at) FROM cell.changes), (SELECT max(last) FROM cell.pruned), 0)"
#define NEXT "pg_snapshot_xmax(pg_current_snapshot())::text::bigint"
#define DATABASE "(SELECT oid::bigint FROM pg_database WHERE datname = current_database())"

/*
 * What the last row says of where it is: its base, and whether it was copied there. A copy is
 * written by another transaction than the row says, or is in another database.
 */
#define LAST_ROW                                                                             \
	"SELECT base, xmin::text::bigint <> written & 4294967295 OR database <> " DATABASE   \
	" AS is_copy FROM cell.restores ORDER BY base DESC LIMIT 1"

/*
 * All that is kept is older than what comes: a restored database gets a base, the gap below
 * which is for points that the old one gave after the dump. A new one gets 0.
 */
static const char *const noting[] = {
	"BEGIN",
	"SELECT pg_advisory_xact_lock(1667591276)",
	"CREATE TABLE IF NOT EXISTS cell.restores (base bigint PRIMARY KEY, last bigint NOT NULL, "
	"written bigint NOT NULL, database bigint NOT NULL, "
	"made timestamptz NOT NULL DEFAULT now())",
	"INSERT INTO cell.restores (base, last, written, database) "
	"SELECT CASE WHEN base IS NULL AND newest < next THEN 0 "
	"ELSE ((greatest(newest, base) >> 32) + 2) << 32 END, "
	"newest, pg_current_xact_id()::text::bigint, " DATABASE " FROM (SELECT " NEWEST
	" AS newest, " NEXT " AS next) AS kept "
	"LEFT JOIN (" LAST_ROW ") AS last_row ON true "
	"WHERE base IS NULL OR is_copy OR newest >= base + next",
	"COMMIT",
};

struct found {
	uint64_t base;
	bool is_noted;  /* there is a row for where we are */
	bool is_behind; /* numbers would be given twice */
	bool only_reads;
};

static int look(struct cell_call *call, struct pg_session *session, struct found *ret)
{
	const struct pg_result *result;
	int r = pg_do(call, session, "SELECT to_regclass('cell.restores') IS NOT NULL", NULL,
		      0, &result);

	*ret = (struct found){ .base = 0 };
	if (!r && pg_integer(result, 0, 0)) {
		r = pg_do(call, session, LAST_ROW, NULL, 0, &result);
		if (!r && pg_rows(result)) {
			ret->base = (uint64_t)pg_integer(result, 0, 0);
			ret->is_noted = !pg_integer(result, 0, 1);
		}
	}
	r = r ? r
	      : pg_do(call, session,
		      "SELECT " NEWEST ", " NEXT
		      ", current_setting('transaction_read_only')::boolean",
		      NULL, 0, &result);
	if (r)
		return r;
	ret->is_behind =
		pg_integer(result, 0, 0) >= (int64_t)ret->base + pg_integer(result, 0, 1);
	ret->only_reads = pg_integer(result, 0, 2);
	return 0;
}

int restored_find(struct cell_call *call, struct pg_session *session, struct restored *ret)
{
	struct found found;
	uint64_t before;
	int r = look(call, session, &found);

	ret->base = before = found.base;
	ret->is_known = !r && found.is_noted && !found.is_behind;
	if (r || ret->is_known || found.only_reads)
		return r;
	for (size_t i = 0; i < sizeof noting / sizeof *noting; i++)
		pg_add(session, noting[i], NULL, 0);
	r = pg_run(call, session, NULL);
	if (r == CELL_PERMISSION_DENIED && !found.is_behind) {
		/* It goes on as well as it can: lost points are not noticed. */
		ret->is_known = true;
		return 0;
	}
	if (r)
		return cell_wrap(cell_error_slot(call), r,
				 "recording this database in cell.restores");
	r = look(call, session, &found);
	ret->base = found.base;
	ret->is_known = !r;
	if (!r && found.base != before)
		cell_log(CELL_LOG_INFO, "catalog", "restored", "base=%" PRIu64, found.base);
	return r;
}

int restored_check(struct cell_call *call, struct pg_session *session,
		   const struct restored *restored, uint64_t after)
{
	const uint64_t big = __builtin_bswap64(after),
		       base = __builtin_bswap64(restored->base);
	const struct pg_value values[] = { { .bytes = &big, .len = 8, .oid = INT8_OID },
					   { .bytes = &base, .len = 8, .oid = INT8_OID } };
	const struct pg_result *result;
	/* A standby may be behind the point that its primary gave. */
	int r = pg_do(call, session, "SELECT NOT pg_is_in_recovery() AND $1 >= $2 + " NEXT,
		      values, 2, &result);
	bool is_lost = !r && pg_integer(result, 0, 0);

	if (!r && !is_lost && restored->base) {
		r = pg_do(
			call, session,
			"SELECT EXISTS (SELECT 1 FROM cell.restores WHERE last < $1 AND base > $1)",
			values, 1, &result);
		is_lost = !r && pg_integer(result, 0, 0);
	}
	return is_lost ? driver_refuse_point(call, after) : r;
}
