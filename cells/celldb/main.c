/*
 * celldb: typed tables on one LMDB store, in the state directory.
 *
 * CELL_CELLDB_MAX says how large the store may become, CELL_CELLDB_LOG how many changes are
 * kept for watches and for transactions that read ranges.
 */
#include "celldb.cell.h"
#include "celldb.h"
#include "rpc/erase.h"
#include "checks.h"
#include "directory.h"
#include "gossip/gossip.h"
#include "macros.h"
#include "metrics.h"
#include "move.cell.h"
#include "move/mover.h"
#include "query/query.h"
#include "raft/replica.h"
#include "reader.cell.h"
#include "replica.cell.h"
#include "split.cell.h"
#include "split/split.h"
#include "spread.cell.h"
#include "upkeep/upkeep.h"

#include <cell/cell.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <locator.cell.h>
#include <malloc.h>
#include <pthread.h>

#define STACK_BYTES (2 << 20)

/*
 * The memory limit counts each stack in full, and each database has two threads. A move of
 * sharded tables into a cluster has all shards open twice.
 */
static void stacks_limit(void)
{
	pthread_attr_t attr;

	if (pthread_attr_init(&attr) != 0)
		return;
	if (pthread_attr_setstacksize(&attr, STACK_BYTES) == 0)
		(void)pthread_setattr_default_np(&attr);
	(void)pthread_attr_destroy(&attr);
}

/*
 * Once a store has closed, malloc would take the next store's large tables from its threads'
 * heaps. Those never shrink for the memory limit, and calloc() touches all their pages.
 */
static void heaps_limit(void)
{
	(void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
	(void)mallopt(M_TRIM_THRESHOLD, 4 << 20);
}

int main(void)
{
	struct cell_call *call = cell_open("celldb");
	const char *dir = cell_state_folder();
	struct celldb *db = NULL;
	int err;

	stacks_limit();
	heaps_limit();
	if (dir)
		err = celldb_open(&db, call, dir);
	else
		err = cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"no state directory: celldb is started by cellcore (cell run celldb)");
	cell_limit_large(call, CELLDB_LARGE_BYTES);
	cell_confine_fellows(call);
	cell_guard_taps(call, directory_guard_tap, db);
	if (!err)
		err = cell_serve(call, &table_tables_service, &celldb_tables_handlers, db);
	if (!err)
		err = cell_serve(call, &table_replicated_service, &celldb_replicated_handlers,
				 db);
	if (!err)
		err = cell_serve(call, &reader_readers_service, &celldb_readers_handlers, db);
	if (!err)
		err = cell_serve(call, &locator_service, &celldb_locator_handlers, db);
	if (!err)
		err = cell_serve(call, &query_queries_service, &query_handlers, db);
	if (!err)
		err = cell_serve(call, &celldb_admin_service, &celldb_admin_handlers, db);
	if (!err)
		err = cell_serve(call, &replica_service, &replicas_handlers,
				 db->modes.replicas);
	if (!err)
		err = cell_serve(call, &split_databases_service, &split_handlers, db);
	if (!err)
		err = cell_serve(call, &spread_service, &gossip_handlers, db);
	if (!err)
		err = cell_serve(call, &upkeep_service, &celldb_upkeep_handlers, db);
	if (!err)
		err = cell_serve(call, &move_mover_service, &mover_handlers, db->mover);
	if (!err)
		err = celldb_erase_serve(call, db);
	if (!err)
		err = export_serve(db, call);
	if (!err)
		err = celldb_metrics_serve(call, db);
	if (!err)
		err = celldb_checks_serve(call, db);
	if (!err)
		err = macros_provide(db, call);
	if (!err) {
		celldb_start(db);
		err = cell_loop_run(call);
	}
	celldb_stop(db);
	/* Handlers and tasks end here, and let go of the databases. */
	err = cell_exit(call, err);
	celldb_close(db);
	return err;
}
