/* The names that --keep gives to backups, and what follows from them. Pure. */
#pragma once

#include <cell/error.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* It ends the stem of a mesh's backup. */
#define MESH_MARK ".mesh"

/* In the name of a backup with a gap, in place of ".tar". */
#define INCOMPLETE_END ".incomplete.tar"

/* Of the word in the names of a restored copy's backups. */
#define COPY_DIGITS 8
/* The file with that word, in the folder of the cell backup. */
#define COPY_NAME "copy"

/* The length of STEM if NAME is STEM-TIME.tar, with or without that mark; or else 0. */
size_t name_stem_len(const char *name);
bool name_is_backup_of(const char *name, const char *stem);
/* Whether NODE, or a copy of it, gives NAME to a backup of itself, or of its mesh. */
bool name_is_by(const char *name, const char *node, bool is_mesh);
bool name_is_of_mesh(const char *name);

/*
 * Of the N sorted NAMES of a folder, find the backups that are named STEM-TIME.tar and are
 * not among the last KEEP. They move to the front; returns their number. NEWEST always stays.
 * LACKS has a text for the name of each partial backup. Such a one counts only against those
 * with the same text, and an incomplete one only against incomplete ones.
 */
size_t names_expired(const char **names, size_t n, const char *stem, const char *newest,
		     uint64_t keep, const json_t *lacks);

/*
 * The newest backup among the N sorted NAMES of a folder, which have one maker. It fails if
 * that is incomplete, or if an older one may have what it lacks. LACKS is as above.
 */
int names_newest(const char *const *names, size_t n, const json_t *lacks,
		 const char **ret_name, struct cell_error *err);
