#include "prepared.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/memory.h>

#define PAUSE_MAX_MS 16

/* A commit is visible before it leaves this view. */
#define PREPARED                                                                             \
	"SELECT array_agg(gid)::text, "                                                      \
	"bool_or(abs(extract(epoch FROM clock_timestamp() - prepared)) < 1) "                \
	"FROM pg_prepared_xacts WHERE database = current_database() AND "

/* Mostly there is none. The function behind that view tells so without its joins. */
#define ANY_PREPARED "SELECT FROM pg_prepared_xact() WHERE gid LIKE 'cell\\_%'"

/* The relation of the lock `l`, and its name. */
#define JOIN_RELATION                                                                        \
	"JOIN pg_class c ON c.oid = l.relation JOIN pg_namespace n ON n.oid = c.relnamespace "
#define RELATION                                                                             \
	"format('\"%s\".\"%s\"', replace(nspname, '\"', '\"\"'), replace(relname, '\"', '\"\"'))"

enum { MUST_WAIT = 1 };

static int doubts_list(struct cell_call *call, struct pg_session *session, const char *names,
		       struct doubts *ret)
{
	const struct pg_value value = pg_text_value(names);
	struct cell_arena *arena = cell_arena(call);
	const struct pg_result *result;
	struct doubt *all;
	int r = pg_do(call, session,
		      "SELECT " RELATION ", split_part(gid, '_', 2) FROM pg_prepared_xacts p "
		      "JOIN pg_locks x ON x.transactionid = p.transaction AND x.granted "
		      "JOIN pg_locks l USING (virtualtransaction) " JOIN_RELATION
		      "WHERE l.mode = 'RowExclusiveLock' AND gid = ANY ($1::text[])",
		      &value, 1, &result);

	if (r)
		return r;
	all = cell_arena_calloc(arena, pg_rows(result) + 1, sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "transactions in doubt");
	for (size_t i = 0; i < pg_rows(result); i++) {
		all[i].relation = cell_arena_strdup(arena, pg_text(result, i, 0));
		all[i].txn = cell_arena_strdup(arena, pg_text(result, i, 1));
		if (!all[i].relation || !all[i].txn)
			return no_memory(cell_error_slot(call), "transactions in doubt");
	}
	*ret = (struct doubts){ .n = pg_rows(result), .all = all };
	return 0;
}

/* Narrow the array *NAMES ("": all) to those still prepared. May return MUST_WAIT. */
static int look(struct cell_call *call, struct pg_session *session, const char **names,
		struct doubts *ret)
{
	const struct pg_value value = pg_text_value(*names);
	const struct pg_result *result;
	int r = pg_do(call, session, ANY_PREPARED, NULL, 0, &result);

	if (r || !pg_rows(result))
		return r;
	if (**names)
		r = pg_do(call, session, PREPARED "gid = ANY ($1::text[])", &value, 1,
			  &result);
	else
		r = pg_do(call, session, PREPARED "gid LIKE 'cell\\_%'", NULL, 0, &result);
	if (r || !*pg_text(result, 0, 0))
		return r;
	*names = cell_arena_strdup(cell_arena(call), pg_text(result, 0, 0));
	if (!*names)
		return no_memory(cell_error_slot(call), "prepared transactions");
	return pg_integer(result, 0, 1) ? MUST_WAIT : doubts_list(call, session, *names, ret);
}

int prepared_await(struct cell_call *call, struct pg *pg, struct doubts *ret)
{
	const char *names = "";
	uint64_t pause_ms = 0;

	*ret = (struct doubts){ 0 };
	for (;;) {
		struct pg_session *session;
		int r = pg_take(call, pg, false, &session);

		if (r)
			return r;
		r = look(call, session, &names, ret);
		pg_give(session);
		if (r != MUST_WAIT)
			return r;
		pause_ms = backoff_next(pause_ms, 1, PAUSE_MAX_MS);
		r = cell_sleep_ms(call, pause_ms);
		if (r)
			return r;
	}
}

const struct doubt *doubts_find(const struct doubts *doubts, const char *relation)
{
	for (size_t i = 0; i < doubts->n; i++)
		if (strcmp(doubts->all[i].relation, relation) == 0)
			return &doubts->all[i];
	return NULL;
}

int doubts_check(struct cell_call *call, const struct doubts *doubts, const char *relation)
{
	const struct doubt *doubt = doubts_find(doubts, relation);

	if (!doubt)
		return 0;
	return cell_refuse(call, CELL_ABORTED,
			   "rows of %s are locked by transaction %s, which is not decided",
			   relation, doubt->txn);
}

int doubts_check_session(struct cell_call *call, const struct doubts *doubts,
			 struct pg_session *session)
{
	const struct pg_result *result;
	int r;

	if (!doubts->n)
		return 0;
	r = pg_do(call, session,
		  "SELECT " RELATION " FROM pg_locks l " JOIN_RELATION
		  "WHERE l.pid = pg_backend_pid() AND l.mode = 'AccessShareLock' "
		  "AND relkind NOT IN ('i', 'I')",
		  NULL, 0, &result);
	for (size_t i = 0; !r && i < pg_rows(result); i++)
		r = doubts_check(call, doubts, pg_text(result, i, 0));
	return r;
}
