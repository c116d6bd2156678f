/* The state of the cell. Functions that take a call may wait, and leave their error in it. */
#pragma once

#include "store.h"

#include <cell/internal/condition.h>
#include <cell/internal/membership.h>
#include <cell/internal/trail.h>
#include <ops_metrics.cell.h>
#include <ops_subject.cell.h>

struct auditor {
	struct cell_call *root;
	struct chain_signer signer;
	bool is_started;
	uint64_t n_taken;

	struct group *gathering; /* the entries for the next commit; or NULL */
	bool is_committing;

	struct task_lock spool_lock; /* for its writers */
	size_t n_spooled;            /* files */

	struct cell_event wake; /* of the upkeep */
	cell_time due;          /* of the next expiry */

	struct membership membership; /* the other servers */

	/* Each has the code 0 while all is well. */
	struct cell_error chain_trouble, upkeep_trouble, spool_trouble, copy_trouble, damage;
};

/* ---- writer.c ---- */

/* Check BYTES, which *ret_entry then points to. *ret_fields lives in CALL. Never waits. */
int entry_read(struct cell_call *call, struct cell_bytes bytes, struct entry *ret_entry,
	       struct trail_entry *ret_fields);
/* N ENTRIES are in the chain on return. After an error they may still get there. */
int writer_append(struct auditor *auditor, struct cell_call *call,
		  const struct entry *entries, size_t n);

/* ---- spool.c: entries that wait in the state folder ---- */

#define SPOOL_FILE_BYTES (1 << 20)

/* The names of the files, sorted, in CALL. */
int spool_list(struct cell_call *call, const char *const **ret_names, size_t *ret_n);
/* Store FILE, unless one has its name. */
int spool_keep(struct auditor *auditor, struct cell_call *call,
	       const struct audit_file *file);
int spool_put(struct auditor *auditor, struct cell_call *call, const struct entry *entries,
	      size_t n);
/* Move them into the chain. */
int spool_drain(struct auditor *auditor, struct cell_call *call);

/* ---- copies.c ---- */

extern const struct membership_rules copies_rules;

/* The error in CALL is why entries may wait on NODE. */
int delay_add(struct audit_synced *synced, struct cell_call *call, const char *node);
/* Call Sync of each other server, keep its keys, and add its delay or error to SYNCED. */
int servers_sync(struct auditor *auditor, struct cell_call *call,
		 struct audit_synced *synced);

/* ---- signers.c: keys in hex; these never wait ---- */

int signers_list(struct cell_call *call, const char *const **ret_keys, size_t *ret_n);
int signers_add(struct cell_call *call, const char *const *keys, size_t n);

/* ---- upkeep.c ---- */

/* The trail is in use from now on, also after a restart. */
int upkeep_start(struct auditor *auditor, struct cell_call *call);
/* Follow the servers, and start the trail if it was in use before. */
int upkeep_resume(struct auditor *auditor);
/* Keep ERR and the text in CALL as one of the troubles, and set the health. Returns ERR. */
int trouble_note(struct auditor *auditor, struct cell_call *call, struct cell_error *trouble,
		 int err);

extern const struct trail_handlers auditor_trail;
extern const struct audit_handlers auditor_admin;
extern const struct ops_holder_handlers auditor_holder;
extern const struct ops_metrics_handlers auditor_metrics;
