/*
 * postgres: typed tables on a PostgreSQL server, and the macros that make them. See
 * cell-postgres(8). The state folder has only the settings and the keys of encrypted columns.
 */
#include "postgres.h"

#include "macros.h"
#include "upkeep.h"

#include "postgres.cell.h"
#include "reader.cell.h"

#include <cell/cell.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <sodium.h>
#include <stdio.h>

static int open_files(struct postgres *postgres)
{
	const char *folder = cell_state_folder();
	struct cell_error *err = cell_error_slot(postgres->call);
	char path[256];
	int r;

	if (!folder)
		return cell_refuse(postgres->call, CELL_FAILED_PRECONDITION,
				   "no state folder: CELL_STATEDIR is not set");
	(void)snprintf(path, sizeof path, "%s/postgres.conf", folder);
	r = pg_open(&postgres->pg, path, err);
	if (r)
		return r;
	(void)snprintf(path, sizeof path, "%s/keys", folder);
	return seal_open(&postgres->seal, path, err);
}

static int serve(struct postgres *postgres, struct upkeep *upkeep)
{
	int r = cell_serve(postgres->call, &table_tables_service, &postgres_tables, postgres);

	cell_guard_taps(postgres->call, catalog_guard_tap, &postgres->catalog);
	r = r ? r : cell_serve(postgres->call, &postgres_service, &postgres_handlers, postgres);
	r = r ? r
	      : cell_serve(postgres->call, &query_queries_service, &postgres_queries,
			   postgres);
	r = r ? r
	      : cell_serve(postgres->call, &reader_readers_service, &postgres_readers,
			   postgres);
	r = r ? r : macros_provide(postgres->call, postgres);
	r = r ? r : upkeep_start(upkeep, postgres);
	if (r)
		return r;
	r = cell_loop_run(postgres->call);
	upkeep_stop(upkeep, postgres);
	return r;
}

int main(void)
{
	struct postgres postgres = { .call = cell_open("postgres"),
				     .planned = planned_new() };
	struct upkeep upkeep;
	int r = 0;

	if (!postgres.planned || sodium_init() < 0)
		r = cell_refuse(postgres.call, -ENOMEM, "no memory");
	r = r ? r : open_files(&postgres);
	r = r ? r : serve(&postgres, &upkeep);
	r = cell_exit(postgres.call, r);
	catalog_deinit(&postgres.catalog);
	pg_close(postgres.pg);
	seal_close(postgres.seal);
	planned_free(postgres.planned);
	return r;
}
