/* Backups on S3. All functions block. */
#pragma once

#include "backup.h"

#include <cell/internal/s3.h>

/* ---- remote.c ---- */

struct remote {
	struct s3 s3;     /* its path is the folder */
	const char *name; /* of the backup in that folder */
};

/* Whether PATH is meant as a URL. */
bool remote_is_url(const char *path);

/* Read the URL of a folder, and get the key: from SECRET, or with NULL from variables. */
int remote_init(struct remote *ret, struct command *command, const char *secret,
		const char *url);

/* Check that a backup can go to URL. With --keep that is a folder; the caller sets the name.
 */
int remote_open(struct remote *ret, struct command *command,
		const struct backup_options *options, const char *url);

/* Upload TARGET's file, and remove the backups that have expired. */
int remote_finish(const struct target *target);

/* Returns a file without a name that has the backup at URL, or the newest in that folder. */
int remote_download(struct command *command, const struct backup_options *options,
		    const char *url, struct bar *bar);

struct beside {
	const char *name;   /* of the file to fetch; NULL counts as a missing one */
	const char *prefix; /* of the files to list */
	json_t *listed;     /* an array, which gets their names */
};

/* The same for a file beside that backup. CELL_NOT_FOUND: there is none. */
int remote_download_beside(struct command *command, const struct backup_options *options,
			   const char *url, const struct beside *beside, struct bar *bar);

/* The same for the file NAME in TARGET's folder. */
int remote_download_sibling(const struct target *target, const char *name);

/* ---- scratch_node.c ---- */

/* Start cellcore in the run directory FOLDER. As fork(2). It ends with this process. */
pid_t scratch_node_start(const char *folder, const char *state);

/* Run FN with a call to a new, empty node, which has the cell egress. Then remove the node.
 */
int scratch_node_run(struct command *command, int (*fn)(struct cell_call *, void *),
		     void *userdata);
