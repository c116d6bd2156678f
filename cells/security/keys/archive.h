/*
 * A backup of the keys: a first line, records, and a RECORD_FRAME whose id counts them. Pure.
 *
 * The line is "cell-keys 1 ORIGIN" for the first lineage, and "cell-keys 2 ORIGIN-ID" for a
 * later one. Each number has 12 hexadecimal digits. Tombstones come before keys.
 */
#pragma once

#include "lineage.h"

#include <inttypes.h>

#define ARCHIVE_LINE_SIZE 64

struct archive {
	struct cell_bytes records; /* those that are left */
	struct lineage lineage;
	uint64_t time_ms;
	uint32_t n_keys, n_tombstones;
};

/* Returns the length. */
size_t archive_line_write(char out[static ARCHIVE_LINE_SIZE], struct lineage lineage);

/* Check all of FILE. Returns 0, CELL_INVALID_ARGUMENT for another file, or CELL_DATA_LOSS. */
int archive_parse(struct cell_bytes file, struct archive *ret, struct cell_error *err);

/* Take up to N records. */
struct cell_bytes archive_take(struct archive *archive, size_t n);
