#include "blind.h"

#include "adopted.h"

#include <cell/cell.h>
#include <cell/internal/driver/trial.h>
#include <query.cell.h>
#include <string.h>

#define REFUSAL "another writer may have locked a row that this transaction needs; "

/* The columns of this are a snapshot, the user, and whether a policy has hidden a row. */
static const char own_sql[] =
	"SELECT pg_current_snapshot()::text, quote_ident(current_user), "
	"current_setting('" BLIND_SETTING "', true) IS NOT DISTINCT FROM 'yes'";

static const char later_sql[] =
	"SELECT FROM (SELECT pg_snapshot_xip($1::pg_snapshot) UNION ALL SELECT "
	"generate_series(pg_snapshot_xmax($1::pg_snapshot)::text::bigint, "
	"pg_snapshot_xmax(pg_current_snapshot())::text::bigint - 1)::text::xid8) "
	"AS later (id) WHERE pg_xact_status(id) = 'committed' LIMIT 1";

/*
 * Whether the query $1 may combine rows: by a subquery, a view, a join, a limit or a
 * function. If it does not, its run without the writes shows each change of the owner.
 */
static const char combines_sql[] =
	"SELECT regexp_replace($1, '\\(SELECT [^()]* AS cell__table\\)', 'it', 'g') ~* "
	"'\\m(select|table)\\M.*\\m(select|table)\\M|\\m(join|group|limit|offset|fetch|distinct)\\M"
	"|\\mfrom\\M((?!\\m(where|order)\\M).)*,"
	"|\\m(?!(select|where|and|or|not|in|any|when|then|else|unnest)\\M)\\w+\"?\\s*\\(' "
	"OR EXISTS (SELECT FROM pg_class WHERE relkind = 'v' AND oid >= 16384 "
	"AND strpos(lower($1), lower(relname)) > 0)";

/* A query within a hold follows writes too, but does not list them. */
static bool follows_writes(const struct query_request *query)
{
	return query && *query->text &&
	       (query_is_held(query) || driver_query_writes(query).n_writes);
}

/* Whether WRITE may change a row whose last locker is unknown. Only a hold has triggers. */
static bool may_be_blind(const struct committing *c, const struct driver_write *write)
{
	const struct driver_view *view = write->view;

	if (!view->is_external)
		return false;
	if (!view->shows_lockers && write->told->kind != TABLE_WRITE_KIND_INSERT)
		return true;
	return driver_write_deletes(write) || driver_origin_find(c->commit);
}

static bool is_needed(const struct committing *c)
{
	bool asks = false;

	for (size_t i = 0; i < c->in->n_ranges; i++)
		asks |= follows_writes(c->commit->ranges[i].query);
	for (size_t i = 0; asks && i < c->in->n_writes; i++)
		if (may_be_blind(c, &c->commit->writes[i]))
			return true;
	return false;
}

/* Refuse C if one of its queries behind writes combines rows. */
static int queries_check(struct committing *c, const struct driver_view *view)
{
	const char *last = "";

	for (size_t i = 0; i < c->in->n_ranges; i++) {
		const struct query_request *query = c->commit->ranges[i].query;
		const struct pg_result *result;
		struct pg_value text;
		int r;

		if (!follows_writes(query) || strcmp(query->text, last) == 0)
			continue;
		last = query->text;
		text = pg_text_value(last);
		r = pg_do(c->call, c->session, combines_sql, &text, 1, &result);
		if (r)
			return r;
		if (pg_integer(result, 0, 0))
			return cell_refuse(c->call, CELL_ABORTED,
					   REFUSAL
					   "a trigger or a cascade of %s changes other rows, "
					   "so run this before the writes: %s",
					   view->name, last);
	}
	return 0;
}

static int refuse_grant(struct committing *c, const struct driver_view *view,
			const char *right, const char *user)
{
	const struct pg_value values[] = { pg_text_value(view->relation),
					   pg_text_value(right) };
	const struct pg_result *result;
	const int r = pg_do(
		c->call, c->session,
		"SELECT CASE $2 WHEN 'UPDATE' THEN has_any_column_privilege($1, 'UPDATE') "
		"ELSE has_column_privilege($1, 'xmax', 'SELECT') END",
		values, 2, &result);

	if (r)
		return r;
	/* The owner has followed the advice. */
	c->commit->is_stale |= pg_integer(result, 0, 0) != 0;
	return cell_refuse(c->call, CELL_ABORTED,
			   REFUSAL "to tell, Cell needs GRANT %s ON %s TO %s", right,
			   view->relation, user);
}

/* Another transaction has committed. Refuse C if that may have held a row of WRITE. */
static int write_check(struct committing *c, const struct driver_write *write,
		       const char *user, bool has_hidden)
{
	const struct driver_view *view = write->view;
	const bool deletes = driver_write_deletes(write);
	bool changes_others;
	int r;

	if (!view->shows_lockers && write->told->kind != TABLE_WRITE_KIND_INSERT)
		return refuse_grant(c, view, "SELECT (xmax)", user);
	if (deletes && !view->locks_writes)
		return refuse_grant(c, view, "UPDATE", user);
	if (deletes && !view->locks_reads && has_hidden)
		return cell_refuse(c->call, CELL_ABORTED,
				   REFUSAL
				   "to tell, Cell needs a policy FOR UPDATE on %s for each "
				   "row that %s deletes",
				   view->relation, user);
	r = adopted_reaches(c->s, view, deletes ? REACH_CHANGES "|cascade" : REACH_CHANGES,
			    &changes_others);
	return r || !changes_others ? r : queries_check(c, view);
}

static bool is_like_earlier(const struct driver_write *writes, size_t index)
{
	for (size_t i = index; i-- > 0;)
		if (writes[i].view == writes[index].view &&
		    writes[i].told->kind == writes[index].told->kind)
			return true;
	return false;
}

int blind_check(struct committing *c, struct committing *second)
{
	const struct driver_write *writes = c->commit->writes;
	const struct pg_result *own, *later;
	struct pg_value snapshot;
	int r;

	if (!is_needed(c))
		return 0;
	r = pg_do(c->call, c->session, own_sql, NULL, 0, &own);
	if (r)
		return r;
	snapshot = pg_text_value(pg_text(own, 0, 0));
	r = pg_do(c->call, second->session, later_sql, &snapshot, 1, &later);
	if (r || !pg_rows(later))
		return r;
	for (size_t i = 0; !r && i < c->in->n_writes; i++)
		if (may_be_blind(c, &writes[i]) && !is_like_earlier(writes, i))
			r = write_check(second, &writes[i], pg_text(own, 0, 1),
					pg_integer(own, 0, 2));
	return r;
}
