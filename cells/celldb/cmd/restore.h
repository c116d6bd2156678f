/* cell db restore: what restore.c and unpack.c share. */
#pragma once

#include "cmd.h"
#include "../upkeep/archive.h"

#include <limits.h>

#define DATA "data.mdb"

struct restoring {
	struct command *command;
	const struct options *options;
	const char *from;     /* the file that is being read, for messages */
	const char *statedir; /* of the node; NULL if it is not known */
	char folder[PATH_MAX];
	char temporary[PATH_MAX + 16]; /* within it, and laid out like it */
	unsigned modes,
		has; /* a bit for each enum table_mode: those to restore, those found */
	uint64_t entries;
};

/* FOLDER/NAME. Aborts when there is no memory. */
const char *restore_path(const struct restoring *r, const char *folder, const char *name);

/*
 * Build what the archive at FD has, behind its magic, in the temporary folder. The file of
 * keys comes first.
 */
int restore_unpack(struct restoring *r, int fd, bool is_keys);

/* Whether the file at PATH has the changes of a continuous backup. */
bool restore_is_of_changes(const char *path);
/* Carry them out on the replicated databases that an earlier restore has put into the folder.
 */
int restore_changes(struct restoring *r, const char *path);
/* db_restore() without its output. */
int restore_quietly(struct command *command, const struct options *options);
/* db_restore() with --region. */
int restore_region(struct command *command, const struct options *options);
