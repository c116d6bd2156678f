#include "checks.h"

#include "celldb.h"
#include "gossip/gossip.h"
#include "raft/replica.h"
#include "shard/home_backups.h"
#include "split/plan.h"
#include "upkeep/upkeep.h"

#include <cell/internal/checks.h>
#include <cell/internal/facts.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <string.h>

#define MORE_COPIES                                                                          \
	"run celldb on more nodes, which list each other under `replicas` in "               \
	"node.conf; `cell db replicas` shows the copies"
#define MORE_PEERS "list two more nodes under `replicas` in node.conf, and this one in theirs"

static const char *remedy_of(struct checks *checks, const char *database)
{
	char home[HOME_NAME_MAX + 1];

	if (!home_of_name(database, home))
		return MORE_COPIES;
	return checks_text(
		checks,
		"run celldb on three nodes with region=%s, and `cell consensus add` for each",
		home);
}

/* consensus checks the majority of their logs. */
static int raft_check(struct checks *checks, struct celldb *db)
{
	struct upkeep_report own;
	int err = replicas_report(db->modes.replicas, checks->call, &own);

	if (err)
		return err;
	for (size_t i = 0; i < own.n_databases; i++) {
		const struct upkeep_known *known = &own.databases[i];
		const bool serves = known->state == CELLDB_COPY_STATE_LEADER ||
				    known->state == CELLDB_COPY_STATE_FOLLOWER ||
				    known->state == CELLDB_COPY_STATE_ALONE;

		/* consensus reports a region with one member, once for all its shards. */
		if (starts_with(known->database, HOME_PREFIX) && known->n_nodes == 1 &&
		    known->state != CELLDB_COPY_STATE_ALONE)
			continue;
		checks_add_resource(checks,
				    (struct ops_resource){
					    .check = "copies",
					    .name = checks_text(checks, "the database %s",
								known->database),
					    .is_here = serves && !*known->trouble,
					    .needed = 1,
					    .remedy = remedy_of(checks, known->database),
				    });
	}
	return 0;
}

static void gossip_table_check(struct checks *checks, const struct celldb_table_info *table)
{
	checks_add_resource(checks,
			    (struct ops_resource){
				    .check = "copies",
				    .name = checks_text(checks, "the gossip table %s/%s",
							table->store, table->name),
				    .is_here = true,
				    .needed = 1,
				    .remedy = MORE_PEERS,
			    });
}

static void isolated_table_check(struct checks *checks, const struct celldb_table_info *table)
{
	checks_fail(checks, "copies",
		    checks_text(checks, "no node shares the gossip table %s/%s", table->store,
				table->name),
		    MORE_PEERS);
}

/* A shipped cell keeps what is of this node alone, such as the runs of its schedules. */
static bool is_of_shipped_cell(struct cell_call *call, const struct celldb_table_info *table)
{
	const struct core_list_request request = { .cell = table->store };
	struct core_cell_page page;

	if (!starts_with(table->name, "cell_") || !facts_shipped(table->store))
		return false;
	return core_list_cells(call, &request, &page) == 0 && page.n_cells &&
	       !page.cells->of_user;
}

static void local_table_check(struct checks *checks, const struct celldb_table_info *table)
{
	const char *what = "tables with replicate";

	/* Fencing tokens only guard the other local tables. */
	if (!table->rows || strcmp(table->name, FENCE_TABLE) == 0)
		return;
	if (is_of_shipped_cell(checks->call, table))
		return;
	/* `cell deploy` finds the rows by this. */
	checks_add_resource(checks, (struct ops_resource){
					    .check = "copies",
					    .name = checks_text(checks, "%s/%s", table->store,
								table->name),
					    .is_here = true,
				    });
	if (strcmp(table->name, "cell_blobs") == 0)
		what = "buckets with database";
	checks_fail(
		checks, "copies",
		checks_text(checks, "the local table %s/%s has rows that no other node has",
			    table->store, table->name),
		checks_text(
			checks,
			"declare the program's %s = \"raft\", run `cell db replicate %s/%s --to raft`, then build and deploy it; the old build cannot use the moved table",
			what, table->store, table->name));
}

static int tables_check(struct checks *checks, struct database *database,
			void (*check)(struct checks *, const struct celldb_table_info *))
{
	struct celldb_table_list list = { 0 };
	int err = site_ask(&(struct site){ .db = database }, checks->call, OP_LIST,
			   &(struct celldb_tables_query){ .store = "" }, &list);

	if (err)
		return err;
	for (size_t i = 0; i < list.n_tables; i++)
		check(checks, &list.tables[i]);
	return 0;
}

/* `cell deploy` finds the rows by this. */
static void gossip_rows_note(struct checks *checks, const struct celldb_table_info *table)
{
	if (!table->rows)
		return;
	checks_add_resource(checks, (struct ops_resource){
		.check = "copies",
		.name = checks_text(checks, "gossip:%s/%s", table->store, table->name),
		.is_here = true,
	});
}

/* Tables of the same name are copies only if their nodes exchange rows. */
static int gossip_check(struct checks *checks, struct gossip *gossip)
{
	const struct gossip_lag *lags = NULL;
	size_t n = 0;
	int err = gossip_lags(gossip, checks->call, &lags, &n);

	if (!err)
		err = tables_check(checks, gossip_database(gossip), gossip_rows_note);
	if (err < 0)
		return err;
	for (size_t i = 0; i < n; i++)
		if (lags[i].n_tables && !*lags[i].trouble)
			return tables_check(checks, gossip_database(gossip),
					    gossip_table_check);
	return tables_check(checks, gossip_database(gossip), isolated_table_check);
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct celldb *db = self;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	err = raft_check(&checks, db);
	if (!err)
		err = tables_check(&checks, db->modes.local, local_table_check);
	if (!err && gossip_database(db->modes.gossip))
		err = gossip_check(&checks, db->modes.gossip);
	if (err)
		return err;
	home_backups_check(db->modes.shards, &checks);
	return checks.err;
}

int celldb_checks_serve(struct cell_call *call, struct celldb *db)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, db);
}
