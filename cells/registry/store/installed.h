/*
 * What the user has installed, in $XDG_DATA_HOME/cell/installed:
 *
 *	store/NAME@VERSION-HASH/CELL/   the built cells of a package; never changed
 *	generations/N/                  one complete set; never changed
 *		cell.package, cell.lock
 *		packages/NAME@VERSION   a link into the store
 *		cells/CELL              a link into packages/
 *	current                         a link to the generation that nodes use
 *	running                         a link to the one whose instances were last started
 *
 * So one rename changes the whole set. The two links differ only during a change, or after
 *one was interrupted. A generation is named by its path in this folder, or by one of the
 *links. These functions block, need the workspace's lock, and return 0 or -errno.
 */
#pragma once

#include "../resolve/lock.h"

#define INSTALLED_CURRENT "current"
#define INSTALLED_RUNNING "running"

const char *installed_path(const char *name);

/* The generation that LINK names, or NULL. */
const char *installed_generation(const char *link);

/* Point LINK to GENERATION; NULL removes it. */
int installed_switch(const char *link, const char *generation, struct cell_error *err);

/* Remove all that neither link nor the generation KEPT, which may be NULL, refers to. */
int installed_collect(const char *kept, struct cell_error *err);

/* Begin a generation without packages. */
int generation_create(const struct package *package, const struct lock *lock,
		      const char **ret_generation, struct cell_error *err);

/* Add PIN with a copy of CELLS, the folder of its built cells. */
int generation_add(const char *generation, const struct pin *pin, const char *cells,
		   struct cell_error *err);

/* Add PIN as the current generation has it. */
int generation_keep(const char *generation, const struct pin *pin, struct cell_error *err);

/* The names of PIN's cells, or with NULL of all. */
int generation_cells(const char *generation, const struct pin *pin, struct strings *ret_cells,
		     struct cell_error *err);

/* The real path of CELL's manifest, or NULL. It changes whenever the cell's files do. */
const char *generation_manifest(const char *generation, const char *cell);

/* Whether CELL differs between two generations, or one of them lacks it. */
bool generation_changes(const char *from, const char *to, const char *cell);

/* CELL_DATA_LOSS if the built cells of PIN were changed. */
int generation_verify(const char *generation, const struct pin *pin, struct cell_error *err);
