/* The restore of one node, and what its files share. All functions block. */
#pragma once

#include "backup.h"

#include <cell/internal/command_setup.h>

struct restoring {
	struct command *command;
	const struct backup_options *options;
	const char *path, *db_keys;
	struct setup setup;
	struct bar bar;
	json_t *contents;
	struct key_file keys;
	int fd;
	bool is_part; /* of the restore of a mesh */
};

/* ---- restore_file.c ---- */

/* Open or download `path`, and check every byte. It sets `fd` and `contents`. */
int restoring_open(struct restoring *restoring);
void restoring_deinit(struct restoring *restoring);
/* Read the file, and unpack the members that WANTS takes. VERB is for the progress bar. */
int restoring_read(struct restoring *restoring, const char *verb, tar_wants_fn *wants);
bool contents_are_of_mesh(const json_t *contents);

/* ---- restore_statedir.c ---- */

/* Returns the state directory, open and locked. A running cellcore has that lock. */
int statedir_take(struct restoring *restoring);
/* Move the cells' folders from the stage into it. */
int statedir_fill(struct restoring *restoring, int statedir);

/* ---- restore_stage.c ---- */

/* Build the node's state in the current folder, and put its settings in place. */
int stage_fill(struct restoring *restoring);
/* The TREAT_ flags of MEMBER in the backup with these CONTENTS. */
unsigned member_flags(const json_t *contents, const char *member);

/* ---- restore_report.c ---- */

/* Print the list of contents, the gaps, and the next steps. */
int restore_report(struct restoring *restoring);
/* Say what the node lacks, while the owner can still mend it before the first start. */
void restore_warn_gaps(struct restoring *restoring);
void restore_warn_servers(struct command *command, const json_t *contents, const json_t *own);
void restore_note_keys(struct command *command, const json_t *contents);
