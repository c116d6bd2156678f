/*
 * The record of where the last backup went. The command writes it into the folder of the cell
 * backup, which reports on it. The nucleus knows only when that backup was made.
 */
#pragma once

#include <cell/error.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

/* A node's backup does not replace one of the mesh, so each has its own file. */
#define LAST_OF_NODE "last"
#define LAST_OF_MESH "last-mesh"
/* Of the last one of the mesh that has a server: this, "@" and its name. */
#define LAST_OF_SERVERS LAST_OF_MESH "@*"
/* Of the last backup that does not count, since options have left something out. */
#define LAST_PARTIAL "last-partial"
/* Of the last backup that counts and has the keys. */
#define LAST_WITH_KEYS "last-with-keys"
/* Of the schedule's last backup. Its path has a line with what it lacks, and then its file.
 */
#define LAST_SCHEDULED "last-scheduled"
/* Of the last upload to a command or URL: one of the first two, this, and that place's hash.
 */
#define LAST_SENT     "-sent@"
#define LAST_SENT_ALL "*" LAST_SENT "*"
/* The one without a place has the time of the last restore. */
#define LAST_RESTORE LAST_OF_NODE LAST_SENT
/* The cell sets this variable, so that the command writes that record. */
#define SCHEDULED_VARIABLE "CELL_BACKUP_SCHEDULED"

#define LAST_DIGEST_DIGITS 64

struct last_backup {
	uint64_t made_s; /* since 1970 */
	uint64_t bytes;
	char digest[LAST_DIGEST_DIGITS + 1]; /* as of `b2sum -l 256` */
	char seal[LAST_DIGEST_DIGITS + 1];   /* as in the file; "" if it is not recorded */
	bool is_stored;                      /* it was read back, or S3 has taken it */
	bool is_replaced;                    /* a later backup went to its place */
	/* Whole; or a hash of its URL or command; or "". Of LAST_PARTIAL, what it lacks. */
	char path[PATH_MAX];
};

/* Read the record NAME in FOLDER. Returns 0, -ENOENT, CELL_DATA_LOSS or -errno. Blocks. */
int last_read(struct last_backup *ret, const char *folder, const char *name,
	      struct cell_error *err);

/*
 * Read LAST_SCHEDULED, and leave in its path only what it lacks. Returns its file, which lies
 * in *RET and may be ""; or NULL if there is no record from SINCE_MS on. Blocks.
 */
const char *scheduled_read(struct last_backup *ret, const char *folder, uint64_t since_ms);

/* Read the seal of the backup FD, which has BYTES. Returns whether it could. Blocks. */
bool seal_read(int fd, uint64_t bytes, char out[static LAST_DIGEST_DIGITS + 1]);

/* Whether the nucleus still counts a backup of that age. */
bool last_is_recent(const struct last_backup *last);

/* Whether the backup is still at its path. Blocks. */
bool last_is_in_place(const struct last_backup *last);

/* Replace it. Returns 0 or -errno. Blocks. */
int last_write(const struct last_backup *last, const char *folder, const char *name);
