/* Puts the parts of a member together, and takes them apart. */
#include "consensus.h"

#include "member/found_file.h"
#include "place/mover.h"
#include "repair/order.h"
#include "rpc/rpc.h"
#include "staffing.h"
#include "wal/wal.h"

#include <cell/internal/node.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *path_of(const struct consensus *consensus, const char *name,
			   char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/%s", consensus->conf.dir, name);
	return out;
}

/* A member that has forgotten its log or its id could vote twice, or lose commits. */
static int refuse_missing(const struct consensus *consensus, const char *name,
			  struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS,
			 "'%s' is missing from the state folder %s: put it back", name,
			 consensus->conf.dir);
}

/* An old copy of the folder is no cure: it lacks votes and entries that others rely on. */
static int advise(struct cell_call *call, int err)
{
	if (err != CELL_DATA_LOSS)
		return err;
	return cell_refuse(
		call, err,
		"%.180s; if other members have the keys, run: cell consensus reset",
		cell_error(call)->text);
}

static int open_groups(struct consensus *consensus, struct cell_error *err)
{
	struct groups_config config = { .call = consensus->call,
					.trouble = &consensus->trouble,
					.member = consensus->record->member,
					.heartbeat_ms = consensus->conf.heartbeat_ms,
					.election_ms = consensus->conf.election_ms,
					.news = &consensus->news };
	char path[PATH_MAX];
	int r = wal_open(&consensus->wal, path_of(consensus, "log", path), NULL, err);

	if (r < 0)
		return r;
	if (consensus->record->has_voted && wal_next_group(consensus->wal, 0) != GROUP_STORE)
		return refuse_missing(consensus, "log", err);
	config.wal = consensus->wal;
	memcpy(config.cluster, consensus->record->cluster, sizeof config.cluster);
	return groups_new(&consensus->groups, &config, err);
}

/* A member begins alone: the founder with a vote, all others as learners. */
static int on_member(void *userdata, const struct found_record *record,
		     struct groups **ret_groups, struct cell_error *err)
{
	struct consensus *consensus = userdata;
	const struct consensus_member self = { .id = record->member,
					       .node = consensus->node,
					       .votes = record->has_founded };
	const struct consensus_members alone = { .n_members = 1, .members = &self };
	char path[PATH_MAX];
	int r;

	consensus->record = record;
	r = open_groups(consensus, err);
	if (r == 0)
		r = store_open(&consensus->store,
			       &(struct store_config){
				       .call = consensus->call,
				       .trouble = &consensus->trouble,
				       .dir = path_of(consensus, "store", path),
				       .max_bytes = consensus->conf.max_bytes,
				       .wal = consensus->wal,
				       .groups = consensus->groups,
				       .members = &alone },
			       err);
	if (r == 0)
		r = catalog_open(&consensus->catalog, consensus->groups, &consensus->trouble,
				 &alone, err);
	if (r == 0)
		r = mover_start(consensus);
	if (r == 0)
		r = audit_start(consensus);
	if (r == 0)
		r = staffing_start(consensus);
	if (r == 0)
		*ret_groups = consensus->groups;
	return r;
}

static bool end_turn(void *userdata)
{
	struct consensus *consensus = userdata;

	return consensus->groups && groups_end_turn(consensus->groups);
}

static void resign(struct cell_call *call, void *userdata)
{
	struct consensus *consensus = userdata;

	if (consensus->groups)
		groups_resign(consensus->groups, call);
}

static int start(struct consensus *consensus, struct cell_error *err)
{
	const struct members_config config = { .call = consensus->call,
					       .trouble = &consensus->trouble,
					       .dir = consensus->conf.dir,
					       .node = consensus->node,
					       .news = &consensus->news,
					       .userdata = consensus,
					       .on_member = on_member };
	struct found_record record;
	char path[PATH_MAX];
	int r = found_load(&record, config.dir, err);

	if (r < 0)
		return r;
	if (record.state != FOUND_MEMBER &&
	    (access(path_of(consensus, "log", path), F_OK) == 0 ||
	     access(path_of(consensus, "store", path), F_OK) == 0))
		return refuse_missing(consensus, "member", err);
	if (record.has_voted && access(path_of(consensus, "log", path), F_OK) < 0)
		return refuse_missing(consensus, "log", err);
	return members_start(&consensus->members, &config, &record, err);
}

int consensus_run(struct consensus *consensus)
{
	struct cell_call *call = consensus->call;
	const struct cell_error *fatal = &consensus->trouble.fatal;
	int err;

	consensus->trouble.call = call;
	order_obey(call, consensus->conf.dir, consensus->node);
	err = rpc_serve(consensus);
	if (!err)
		err = start(consensus, cell_error_slot(call));
	if (err)
		return advise(call, err);
	cell_on_batch(call, end_turn, consensus);
	cell_drain_without_grace(call);
	cell_before_drain(call, resign, consensus);
	err = cell_loop_run(call);
	return fatal->code ? advise(call, cell_refuse(call, fatal->code, "%s", fatal->text))
			   : err;
}

void consensus_deinit(struct consensus *consensus)
{
	groups_free(consensus->groups);
	wal_close(consensus->wal);
	store_close(&consensus->store);
	catalog_close(&consensus->catalog);
	members_free(consensus->members);
}
