/* The databases that there are, and what is done to each of them in turn. */
#include "upkeep.h"

#include "../gossip/gossip.h"
#include "../raft/replica.h"
#include "../rpc/tools.h"
#include "../shard/shards.h"
#include "judge.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

int sites_list(struct celldb *celldb, struct cell_call *call, const struct site **ret,
	       size_t *ret_n)
{
	int has_raft = modes_has(&celldb->modes, TABLE_RAFT, call);
	int r = has_raft < 0 ? has_raft : modes_has(&celldb->modes, TABLE_SHARDED, call);
	struct shard_map map = { 0 };
	struct site *sites;
	size_t n = 0;

	if (r > 0)
		r = shards_map(celldb->modes.shards, call, &map);
	if (r < 0)
		return r;
	sites = cell_arena_calloc(cell_arena(call), 3 + shard_map_size(&map), sizeof *sites);
	if (!sites)
		return no_memory(cell_error_slot(call), "the databases");
	if (has_raft)
		sites[n++] = (struct site){ REPLICA_RAFT, NULL, celldb->modes.raft };
	for (uint32_t i = 0; r == 0 && i < shard_map_size(&map); i++, n++)
		r = replicas_get(celldb->modes.replicas, call,
				 shard_name(&map, i, sites[n].name), &sites[n].replica);
	sites[n++] = (struct site){ "local", celldb->modes.local, NULL };
	if (gossip_database(celldb->modes.gossip))
		sites[n++] = (struct site){ "gossip", gossip_database(celldb->modes.gossip),
					    NULL };
	*ret = sites;
	*ret_n = n;
	return r;
}

int site_ask(const struct site *site, struct cell_call *call, enum op op, const void *in,
	     void *out)
{
	const struct request request = { .op = op,
					 .peer = REQUEST_OWNER,
					 .in = in,
					 .out = operations[op].is_stream ? NULL : out,
					 .sink = operations[op].is_stream ? out : NULL };

	return site->db ? database_serve(site->db, call, &request)
			: replica_serve(site->replica, call, &request);
}

int sites_rotate(struct celldb *celldb, struct cell_call *call, struct celldb_rotated *out)
{
	const struct site *sites;
	size_t n;
	int r = sites_list(celldb, call, &sites, &n);

	if (r == 0)
		r = celldb_rotate(celldb->modes.local, call, &out->rows);
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct celldb_rotated one = { 0 };

		if (sites[i].db == celldb->modes.local)
			continue;
		r = site_ask(&sites[i], call, OP_ROTATE, &(struct upkeep_done){ 0 }, &one);
		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "the key of '%s'",
					 sites[i].name);
		out->rows += one.rows;
		out->databases += one.databases;
	}
	return r;
}

/* ---- verifying ---- */

/* A copy that is wrong counts for more than one that cannot be checked. */
static void finding_keep(struct cell_error *worst, const struct cell_error *finding)
{
	if (!worst->code ||
	    (worst->code != CELL_DATA_LOSS && finding->code == CELL_DATA_LOSS))
		*worst = *finding;
}

static void copy_judge(const struct upkeep_audit *audit,
		       const struct upkeep_hash *const *hashes, size_t i,
		       struct cell_error *worst)
{
	enum judge_verdict verdict = judge_hash(hashes, audit->n_nodes, i);
	struct cell_error finding;

	if (verdict == JUDGE_AGREES)
		return;
	(void)cell_fail(&finding, CELL_DATA_LOSS, "the copy of '%s' on %s %s; %s%s%s",
			audit->database, audit->nodes[i],
			*hashes[i]->damage ? "is damaged" : "differs from the others",
			verdict == JUDGE_DIFFERS
				? "celldb replaces it now: verify again"
				: "no majority says what is right: see cell-replication(7)",
			*hashes[i]->damage ? ": " : "", hashes[i]->damage);
	finding_keep(worst, &finding);
}

static int copies_compare(struct replica *replica, struct cell_call *call,
			  const struct upkeep_audit *audit, struct celldb_verified *out,
			  struct cell_error *worst)
{
	size_t n = audit->n_nodes;
	const struct upkeep_hash **hashes =
		cell_arena_calloc(cell_arena(call), n, sizeof *hashes);
	struct upkeep_hash *replies = cell_arena_calloc(cell_arena(call), n, sizeof *replies);
	uint64_t entries = 0;

	if (!hashes || !replies)
		return no_memory(cell_error_slot(call), "hashes");
	for (size_t i = 0; i < n; i++) {
		if (replica_hash_of(replica, call, audit->nodes[i], audit, &replies[i]) ==
		    0) {
			hashes[i] = &replies[i];
			entries = replies[i].entries;
			out->copies++;
			continue;
		}
		(void)cell_wrap(
			cell_error_slot(call), CELL_UNAVAILABLE,
			"the copy of '%s' on %s was not checked (see: cell db replicas)",
			audit->database, audit->nodes[i]);
		finding_keep(worst, cell_error(call));
	}
	for (size_t i = 0; i < n; i++)
		if (hashes[i])
			copy_judge(audit, hashes, i, worst);
	out->entries += entries;
	return 0;
}

static int site_verify(const struct site *site, struct cell_call *call,
		       struct celldb_verified *out, struct cell_error *worst)
{
	struct upkeep_audit audit = { 0 };
	int r = site_ask(site, call, OP_AUDIT, &(struct upkeep_done){ 0 }, &audit);

	out->entries += audit.entries;
	if (r < 0 || !audit.n_nodes)
		return r;
	return copies_compare(site->replica, call, &audit, out, worst);
}

int sites_verify(struct celldb *celldb, struct cell_call *call, struct celldb_verified *out)
{
	struct cell_error worst = { 0 };
	const struct site *sites;
	size_t n;
	int r = sites_list(celldb, call, &sites, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = site_verify(&sites[i], call, out, &worst);
	if (worst.code && (r == 0 || worst.code == CELL_DATA_LOSS))
		return cell_refuse(call, worst.code, "%s", worst.text);
	return r;
}
