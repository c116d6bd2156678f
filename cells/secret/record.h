/* What a secret's record may hold, and how the owner's edits change it. Pure. */
#pragma once

#include "secret.cell.h"

#include <cell/internal/manifest.h>

#define VALUE_MAX_BYTES (64 << 10)
/* Cells or nodes of one secret. */
#define GRANTS_MAX 256
#define PLACE_MAX  200

/* 0, or CELL_INVALID_ARGUMENT. The text does not show NAME, which may be a misplaced value.
 */
int record_check_name(const char *name, struct cell_error *err);

bool record_is_node(const char *name);

/* 0 if RECORD is within all limits; else CELL_INVALID_ARGUMENT. */
int record_check(const struct secret_record *record, struct cell_error *err);

/*
 * Apply EDIT to RECORD, which has only a name if the secret is new. New lists are in ARENA.
 * Returns 0, CELL_INVALID_ARGUMENT, CELL_NOT_FOUND for a grant that does not exist,
 * CELL_FAILED_PRECONDITION for another node's secret, or -ENOMEM.
 */
int record_edit(struct secret_record *record, const struct secret_edit *edit,
		struct cell_arena *arena, struct cell_error *err);

/*
 * RECORD is a shared one, and EDIT has made it of BEFORE. Give it times that are later than
 * BEFORE's, also if the clock is behind. Returns as grants_note().
 */
int record_stamp(struct secret_record *record, const struct secret_record *before,
		  const struct secret_edit *edit, uint64_t now_ms, struct cell_arena *arena, struct cell_error *err);

/*
 * Take into the shared RECORD what is newer in THEIRS: the value or the removal, and each
 * grant. These count apart, so a grant on a server that is behind brings back no old value.
 * The order of merges does not matter. Returns 1 if RECORD has changed, 0, or -ENOMEM.
 */
int record_merge(struct secret_record *record, const struct secret_record *theirs,
		 struct cell_arena *arena, struct cell_error *err);

/* Add NAME to a list of N, or take it out. The result is in ARENA. False without memory. */
bool names_change(const char *const **list, size_t *n, const char *name, bool adds,
		  struct cell_arena *arena);

/* VALUE without the line end that echo or an editor adds. Only one line of text loses it. */
size_t value_trimmed_len(const uint8_t *value, size_t len);
/* The same, and text also loses its byte-order mark. The result is a part of VALUE. */
struct cell_bytes value_trim(struct cell_bytes value);
