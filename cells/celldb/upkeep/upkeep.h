/* What concerns all databases of the mesh at once: their state, backups, checks and keys. */
#pragma once

#include "../celldb.h"
#include "../shard/place.h"

#include <upkeep.cell.h>

/* One database, wherever its copies are. */
struct site {
	char name[SHARD_NAME_SIZE];
	struct database *db;     /* of "local" and "gossip" */
	struct replica *replica; /* of the others */
};

/* ---- sites.c ---- */

/* All that exist, in the order of split/plan.h. They live in CALL. */
int sites_list(struct celldb *celldb, struct cell_call *call, const struct site **ret,
	       size_t *ret_n);
/* Carry out an operation of celldb's own there. OUT is a reply, or a struct sink. */
int site_ask(const struct site *site, struct cell_call *call, enum op op, const void *in,
	     void *out);

/* Admin.Verify and Admin.RotateKey. */
int sites_verify(struct celldb *celldb, struct cell_call *call, struct celldb_verified *out);
int sites_rotate(struct celldb *celldb, struct cell_call *call, struct celldb_rotated *out);

/* compact.c: Admin.Compact. */
int compact_all(struct celldb *celldb, struct cell_call *call, struct celldb_compacted *out);

/* ---- export.c ---- */

/* Admin.Backup, BackupWithKeys and BackupOwn. */
enum export_kind { EXPORT_TABLES, EXPORT_WITH_KEYS, EXPORT_OWN };

int export_all(struct celldb *celldb, struct cell_call *call, enum export_kind kind,
	       struct celldb_chunk_sink *out);

/* Serve TablesBackup. */
int export_serve(struct celldb *celldb, struct cell_call *call);

/* ---- survey.c ---- */

/* Admin.Replicas. */
int survey_all(struct celldb *celldb, struct cell_call *call, struct celldb_copy_list *out);
/* Each second: while this node knows a log, the cell's health shows how its copies are. */
void survey_look(struct celldb *celldb);

/* cell.replica.upkeep.v1.Upkeep; SELF is a struct celldb. */
extern const struct upkeep_handlers celldb_upkeep_handlers;

/* outboxes.c: start the programs whose entries wait; to be called from the loop each second.
 * False if only a commit can give it work.
 */
bool outboxes_look(struct celldb *celldb);
/* CELL_FAILED_PRECONDITION if IN holds an outbox, and another node would ignore that. Waits.
 */
int outboxes_check_hold(struct celldb *celldb, struct cell_call *call,
			const struct table_commit_request *in);
