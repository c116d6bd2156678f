/* Chooses the way of a commit. */
#include "reorder.h"

#include "../upgrade.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>

#define UPGRADE_REST_MS 60000

static bool deletes_ours(const struct driver_write *write)
{
	return driver_write_deletes(write) && !write->view->now->is_adopted;
}

static bool has_deletion(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_writes; i++)
		if (deletes_ours(&commit->writes[i]))
			return true;
	return false;
}

static bool loses_rows(const struct driver_commit *commit, const struct driver_view *view)
{
	for (size_t i = 0; i < commit->in->n_writes; i++)
		if (commit->writes[i].view->now == view && deletes_ours(&commit->writes[i]))
			return true;
	return false;
}

static bool gets_rows(const struct driver_commit *commit, const struct driver_view *view)
{
	for (size_t i = 0; i < commit->in->n_writes; i++)
		if (commit->writes[i].view->now == view &&
		    !driver_write_deletes(&commit->writes[i]))
			return true;
	return false;
}

/* Another node may have added a table of children. So it counts on none that it knows. */
static bool cascade_may_meet_write(const struct driver_commit *commit)
{
	if (commit->in->n_writes < 2 || !has_deletion(commit))
		return false;
	for (size_t i = 0; i < commit->in->n_tables; i++) {
		const struct driver_view *view = commit->views[i]->now;

		if (!view->is_adopted && gets_rows(commit, view) &&
		    (view->schema->told->n_references || loses_rows(commit, view)))
			return true;
	}
	return false;
}

bool reorder_is_strict(const struct committing *c)
{
	const struct driver_commit *commit = c->commit;

	if (c->is_strict)
		return true;
	for (size_t i = 0; commit->is_trial && i < commit->in->n_tables; i++) {
		const struct driver_view *view = commit->views[i]->now;

		if (net_is_referred(commit, view) && loses_rows(commit, view))
			return true;
	}
	return false;
}

bool reorder_is_needed(const struct committing *c)
{
	return c->in->n_writes && (reorder_is_strict(c) || cascade_may_meet_write(c->commit));
}

static bool writes_ours(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_writes; i++)
		if (!commit->writes[i].view->now->is_adopted)
			return true;
	return false;
}

bool reorder_may_help(const struct committing *c, int r)
{
	const bool is_ours = !*pg_fault(c->session)->sqlstate;
	const bool is_bad_row =
		is_ours && (r == CELL_FAILED_PRECONDITION || r == CELL_INVALID_ARGUMENT ||
			    r == CELL_OUT_OF_RANGE);
	const bool is_reference =
		pg_fault_is(c->session, "23503") || pg_fault_is(c->session, "23001");

	if (reorder_is_strict(c) || !writes_ours(c->commit))
		return false;
	/* A key that is missing or taken counts before a bad value. */
	if (is_bad_row)
		return true;
	/* The parent may still come, or another cascade take away the child that restricts.
	 */
	if (c->in->n_writes == 1)
		return is_reference && (c->commit->is_trial || has_deletion(c->commit));
	return is_reference || r == CELL_ALREADY_EXISTS || (is_ours && r == CELL_NOT_FOUND);
}

/* ---- before the transaction ---- */

/* By their names: SET CONSTRAINTS ALL would reach the rules of adopted tables. */
static const char references_sql[] =
	"SELECT coalesce('SET CONSTRAINTS ' || string_agg(format('%I.%I', n.nspname, k.conname), "
	"', ' ORDER BY k.oid) FILTER (WHERE k.condeferrable) || ' DEFERRED', ''), "
	"bool_or(NOT k.condeferrable) FROM " UPGRADE_OUR_TABLES
	"JOIN pg_constraint k ON k.conrelid = c.oid WHERE " UPGRADE_OUR_REFERENCE
	" AND t.store || '/' || t.name = ANY (string_to_array($1, ' '))";

static int references_ask(struct committing *c, const char *tables, bool *ret_has_old)
{
	const struct pg_value value = pg_text_value(tables);
	const struct pg_result *result;
	int r = pg_do(c->call, c->session, references_sql, &value, 1, &result);

	if (r)
		return r;
	*ret_has_old = pg_integer(result, 0, 1);
	c->deferral = cell_arena_strdup(cell_arena(c->call), pg_text(result, 0, 0));
	return c->deferral ? 0 : cell_refuse(c->call, -ENOMEM, "a statement");
}

static int deferral_find(struct committing *c)
{
	struct postgres *postgres = postgres_of(c->s);
	struct strbuf tables = strbuf_new(cell_arena(c->call));
	bool has_old = false;
	int r;

	for (size_t i = 0; i < c->commit->n_views; i++) {
		const struct driver_view *view = c->commit->views[i]->now;

		if (view->schema->told->n_references)
			strbuf_put(&tables, "%s/%s ", view->store, view->name);
	}
	if (tables.failed)
		return cell_refuse(c->call, -ENOMEM, "a statement");
	r = tables.len ? references_ask(c, tables.text, &has_old) : 0;
	if (r || !has_old || clock_ms(CLOCK_MONOTONIC) < postgres->upgrade_at_ms)
		return r;
	/* An older node has made it, or the table was locked when we started. */
	postgres->upgrade_at_ms = clock_ms(CLOCK_MONOTONIC) + UPGRADE_REST_MS;
	upgrade_tables(c->call, c->session);
	return references_ask(c, tables.text, &has_old);
}

static bool has_query(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_ranges; i++)
		if (commit->ranges[i].query)
			return true;
	return commit->is_trial;
}

int reorder_prepare(struct committing *c)
{
	const bool may_be_strict =
		c->is_strict || (has_query(c->commit) && has_deletion(c->commit));
	int r = 0;

	if (may_be_strict || cascade_may_meet_write(c->commit))
		r = driver_links_add(c->s, c->commit);
	return r || !may_be_strict ? r : deferral_find(c);
}
