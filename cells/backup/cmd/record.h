/* Keeps the record of ../last.h, and compares the output of --read-back with it. */
#pragma once

#include "backup.h"

/* The path of the folder of the cell backup. */
const char *record_folder(struct command *command, const char *statedir);

/* Open the folder of the cell backup, and make it if it is missing. Returns it, or an error.
 */
int record_folder_open(struct command *command, const char *statedir);

/*
 * TARGET has its backup. Read that back if the options say how; a difference is an error.
 * Record it, unless CONTENTS have a gap.
 */
int record_make(const struct target *target, const json_t *contents);

/* Whether TARGET, or an earlier backup, has overwritten the last one with the keys. */
bool record_loses_keys(const struct target *target);

/*
 * Note an upload to PLACE, and forget the old ones. KIND is LAST_OF_NODE or LAST_OF_MESH.
 * The PLACE "" says that the node has lost its earlier notes.
 */
void record_sent(struct command *command, const char *statedir, const char *kind,
		 const char *place);

/* TARGET may have overwritten a recorded backup. The record SPARED is its own, or "". */
void record_replace(const struct target *target, const char *spared);

/* The same for a backup that another node has sent to PLACE, which may be "". */
void record_replace_at(struct command *command, const char *statedir, const char *place,
		       const char *spared);

/*
 * A new object with what the other servers record of the mesh's backup in TARGET. With its
 * "place", they know when they overwrite that backup.
 */
json_t *record_tell(const struct target *target, const json_t *contents);

/* TARGET is stored. Note it if it is the schedule's, or stands in for that one's lost file.
 */
void record_schedule(const struct target *target, const json_t *contents);

/*
 * A backup of the mesh has replaced this node's last one, but not for the servers in WITHOUT.
 * TOLD has the members of record_tell(); it is NULL if this node stores the backup.
 */
void record_drop(struct command *command, const char *statedir,
		 const struct opts_list *without, const json_t *told);

/* cell backup --read-back LINE, without --pipe: confirm a copy of the last backup. */
int record_confirm(struct command *command, const char *line);
