/* Which node has made a backup, and what that lacks. The file's name tells neither. */
#pragma once

#include "remote.h"

/* In the state directory: a random word. Backups have it, also those without keys. */
#define MAKER_FILE "backup" SHIPPED_STATE_SUFFIX "/maker"

/* Copies of two small files, in the command's memory. A missing one is empty. */
struct maker {
	struct cell_bytes word; /* MAKER_FILE */
	struct cell_bytes key;  /* the node's */
};

/* A folder of backups. */
struct place {
	struct command *command;
	const char *folder;     /* unless it is on S3 */
	const struct s3 *s3;    /* or NULL */
	struct cell_call *call; /* for S3 */
};

/* Give TARGET's node that file, unless it has one. Call it before the node is saved. */
void maker_prepare(const struct target *target);

struct maker maker_of_node(const struct target *target);

/* NAME is one that --keep gives. A file that cannot be read has an empty maker. */
struct maker maker_of_backup(const struct place *place, const char *name);

/* The list of contents of the backup NAME, which the caller owns; or NULL. It is not checked.
 */
json_t *maker_read_contents(const struct place *place, const char *name);

/* Whether both have the same word, or the same key. */
bool maker_is_same(const struct maker *a, const struct maker *b);
