/*
 * postgres: typed tables on a PostgreSQL server, and the macros that make them. See
 * cell-postgres(8). The state folder has only the settings and the keys of encrypted columns.
 */
#include "postgres.h"

#include "external.h"
#include "macros.h"
#include "replica.h"
#include "rpc/hold.h"
#include "rpc/twophase.h"
#include "rpc/watch.h"
#include "sql/sql.h"

#include "postgres.cell.h"

#include <cell/cell.h>
#include <cell/internal/state.h>
#include <stdio.h>

static int doubts_await(struct driver_session *s)
{
	struct atomic_session *atomic =
		cell_arena_calloc(cell_arena(s->call), 1, sizeof *atomic);
	int r;

	if (!atomic)
		return cell_refuse(s->call, -ENOMEM, "a session");
	s->own = atomic;
	r = s->is_commit ? 0 : skews_await(&postgres_of(s)->skews, s->call);
	return r ?: prepared_await(s->call, postgres_of(s)->pg, &atomic->doubts);
}

static int postgres_open(struct driver_session *s)
{
	struct postgres *postgres = postgres_of(s);
	struct pg_session *session = NULL;
	int r = s->is_passive || s->replica ? 0 : postgres_refresh_if_late(s->call, postgres);

	if (!r && s->is_atomic && !s->own)
		r = doubts_await(s);
	if (r)
		return r;
	if (s->replica)
		r = replica_take(s->call, postgres->replicas, s->replica, s->since_us,
				 s->is_long, &session);
	else
		r = pg_take(s->call, postgres->pg, s->is_long, &session);
	if (!r && !s->is_passive && !s->replica)
		r = catalog_make(s->call, postgres, session);
	if (r)
		pg_give(session);
	else
		s->connection = session;
	return r;
}

static void postgres_close(struct driver_session *s)
{
	pg_give(s->connection);
}

static const char *postgres_place(const struct driver *, const struct table_table *table,
				  struct cell_arena *arena)
{
	return cell_arena_printf(arena, "%s.%s", sql_schema_of(table),
				 external_table_name(table));
}

static bool postgres_has_server(const struct driver *driver)
{
	return pg_has_server(((const struct postgres *)driver)->pg);
}

static const char *postgres_trouble(struct cell_call *call, struct driver *driver)
{
	struct postgres *postgres = cell_container_of(driver, struct postgres, driver);
	const char *trouble = NULL;

	/* The cell may also run on a node that does not use PostgreSQL. */
	if (!pg_has_server(postgres->pg))
		return "";
	if (replicas_look(call, driver, &trouble) == 0)
		return trouble ?: holds_trouble(call, postgres) ?: broken_trouble(&postgres->broken, call, postgres->pg);
	if (cell_call_is_cancelled(call))
		return "PostgreSQL does not answer";
	return cell_error(call)->text;
}

static const struct driver_job jobs[] = {
	/* The last instance may have left prepared transactions, so begin at once. */
	{ .run = twophase_recover, .first_ms = 50, .every_ms = 1000, .timeout_ms = 10000 },
	{ .run = postgres_connections_refresh,
	  .first_ms = 50,
	  .every_ms = 1000,
	  .timeout_ms = 10000 },
	{ 0 },
};

static const struct driver_ops ops = {
	.has_filters = true,
	.has_references = true,
	.open = postgres_open,
	.close = postgres_close,
	.list = postgres_list,
	.bind = postgres_bind,
	.get = postgres_get,
	.scan = postgres_scan,
	.count = postgres_count,
	.commit = postgres_commit,
	.replied = postgres_replied,
	.failed = postgres_failed,
	.next = postgres_next,
	.raise = postgres_raise,
	.log_bounds = postgres_log_bounds,
	.log_read = postgres_log_read,
	.log_decode = postgres_log_decode,
	.log_look = postgres_log_look,
	.log_check = postgres_log_check,
	.prune = postgres_prune,
	.expiry_start = postgres_expiry_start,
	.check_visible = postgres_check_visible,
	.reseal = postgres_reseal,
	.trouble = postgres_trouble,
	.has_server = postgres_has_server,
	.place = postgres_place,
	.schema_digest = postgres_schema_digest,
	.macros = postgres_macros,
	.provision = &postgres_provision,
	.external = &postgres_external,
	.marks = &postgres_marks,
	.jobs = jobs,
	.tables = { .prepare = tables_prepare,
		    .decide = tables_decide,
		    .query = tables_query },
};

static int start(struct cell_call *call, struct postgres *postgres)
{
	const char *folder = cell_state_folder();
	char path[256];
	int r;

	if (!folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no state folder: CELL_STATEDIR is not set");
	(void)snprintf(path, sizeof path, "%s/postgres.conf", folder);
	r = pg_open(&postgres->pg, path, cell_error_slot(call))
		    ?: pg_open(&postgres->second, path, cell_error_slot(call));
	if (!r)
		r = pg_open(&postgres->held, path, cell_error_slot(call));
	if (r)
		return r;
	pg_use_for_holds(postgres->held);
	list_init(&postgres->holds);
	return cell_serve(call, &postgres_service, &postgres_handlers, postgres) ?: cell_serve(call, &query_queries_service, &postgres_queries, postgres) ?: cell_spawn_task(call, watch_listen, postgres);
}

int main(void)
{
	struct cell_call *call = cell_open("postgres");
	struct postgres postgres = {
		.driver = { .provider = postgres_provider, .ops = &ops, .call = call }
	};
	int r = cell_exit(call, start(call, &postgres) ?: driver_run(&postgres.driver));

	driver_deinit(&postgres.driver);
	broken_deinit(&postgres.broken);
	replicas_free(postgres.replicas);
	pg_close(postgres.held);
	pg_close(postgres.second);
	pg_close(postgres.pg);
	return r;
}
