/* The names that --keep gives to backups, and what follows from them. Pure. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* It ends the stem of a mesh's backup. */
#define MESH_MARK ".mesh"

/* In the name of a backup with a gap, in place of ".tar". */
#define INCOMPLETE_END ".incomplete.tar"

/*
 * The options leave something out of a partial backup. Its kind is a hash of what they leave
 * out, and 0 for a whole one. With --keep, its name has this mark and the kind after the
 * time.
 */
#define PARTIAL_MARK ".partial-"
#define KIND_DIGITS  8
#define KIND_KEYS    "--no-keys"
/* KIND with one more thing left out: a value of --without, or KIND_KEYS. In any order. */
uint32_t name_kind_add(uint32_t kind, const char *left_out);
/* Such a thing, if this WORD of a schedule leaves one out; or NULL. */
const char *name_left_out_by(const char *word);

/* Of the word in the names of a restored copy's backups. */
#define COPY_DIGITS 8
/* The file with that word, in the folder of the cell backup. */
#define COPY_NAME "copy"

/* The length of STEM if NAME is STEM-TIME.tar, with or without those marks; or else 0. */
size_t name_stem_len(const char *name);
bool name_is_backup_of(const char *name, const char *stem);
/* Whether NODE, or a copy of it, gives NAME to a backup of itself, or of its mesh. */
bool name_is_by(const char *name, const char *node, bool is_mesh);
bool name_is_of_mesh(const char *name);

/*
 * Of the N sorted NAMES of a folder, find the backups that are named STEM-TIME.tar and are
 * not among the last KEEP. They move to the front; returns their number. NEWEST always stays.
 * Only a whole backup counts against all others. A marked one counts against those with its
 * marks.
 */
size_t names_expired(const char **names, size_t n, const char *stem, const char *newest,
		     uint64_t keep);

/*
 * The newest backup among the N sorted NAMES of a folder, which have one maker. It fails if
 * that is incomplete, or if an older one may have what it lacks.
 */
int names_newest(const char *const *names, size_t n, const char **ret_name,
		 struct cell_error *err);
