/*
 * How commands and shipped cells write to the audit trail. None of this needs a quorum.
 *
 *	struct trail_entry entry = { .action = "deploy", .subject = name };
 *
 *	trail_entry_end(&entry, err);
 *	err = trail_log_command(call, &entry);
 *
 * The functions add the id, the time, the node and the user. A member that is set wins.
 */
#pragma once

#include <cell/trail.h>
#include <trail.cell.h>

/* In the auditor's state folder: each such file is a Batch that waits for the chain. */
#define TRAIL_SPOOL_SUFFIX ".entries"

/* The option of proto/audit_marks.proto. */
enum { MARK_REFUSALS = 211090 };
#define TRAIL_ACTION_MAX 64 /* bytes */

/* Set the outcome and the status of ENTRY by ERR. */
void trail_entry_end(struct trail_entry *entry, int err);

/* ENTRY behind a new stamp, in CALL. */
int trail_entry_stamp(struct cell_call *call, const struct trail_entry *entry,
		      struct cell_bytes *ret_entry);

/* The facts of the shipped cell with the role `auditor`. */
const struct facts *trail_auditor(void);

/* For a cell: ENTRY is on this node's disk on return. Waits, and starts the auditor. */
int trail_log(struct cell_call *call, const struct trail_entry *entry);

/* The same for a read of an audited value of SUBJECT. */
int trail_log_read(struct cell_call *call, const char *subject);
/* CALL logs no more reads: it shows the values to nobody, or has one entry for all. */
int trail_omit_reads(struct cell_call *call);

/* ---- for the commands of the node's owner; these block, and need no cell ---- */

/* ENTRY is on the disk of CALL's node on return. A success leaves CALL's error as it was. */
int trail_log_command(struct cell_call *call, const struct trail_entry *entry);

/* The same for the node in STATEDIR, which need not run. Set the entry's `node`. */
int trail_log_offline(struct cell_call *call, const char *statedir,
		      const struct trail_entry *entry);
