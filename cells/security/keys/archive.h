/*
 * A backup of the keys: a first line, records, and a RECORD_FRAME whose id counts them. Pure.
 *
 * The line ends with the time of the oldest key. It keeps the names of unrelated backups
 * apart. Tombstones come before keys.
 */
#pragma once

#include "record.h"

#include <inttypes.h>

#define ARCHIVE_MAGIC      "cell-keys 1 "
#define ARCHIVE_LINE       ARCHIVE_MAGIC "%012" PRIx64 "\n"
#define ARCHIVE_LINE_BYTES (sizeof ARCHIVE_MAGIC + 12)

struct archive {
	struct cell_bytes records; /* those that are left */
	uint64_t time_ms;
	uint32_t n_keys, n_tombstones;
};

/* Check all of FILE. Returns 0, CELL_INVALID_ARGUMENT for another file, or CELL_DATA_LOSS. */
int archive_parse(struct cell_bytes file, struct archive *ret, struct cell_error *err);

/* Take up to N records. */
struct cell_bytes archive_take(struct archive *archive, size_t n);
