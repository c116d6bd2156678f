/*
 * The cells that this node knows. A manifest is read once, and again when it or an override
 * changes.
 *
 * NAME is looked for as DIR/NAME.cell and DIR/NAME/NAME.cell in each folder of node.conf's
 * `cells`, then as RUNDIR/manifests/NAME.cell. Load makes that link, so a loaded cell is
 * still known after a restart. The cells of installed packages come next, and last the
 * shipped cells that give way: origin.h.
 * A deployed name is not looked for: revisions.h.
 */
#pragma once

#include "launch.h"

/* The kernel's lookup; USERDATA is the daemon. Reads no file if nothing has changed. */
void catalog_lookup(void *userdata, const char *name);

/* Scan all folders for new cells, and check the known ones again. */
void catalog_scan(struct launch *launch);
/* The same, unless the last time was just now. */
void catalog_scan_again(struct launch *launch);
/* Scan, and let a manifest in an earlier folder replace the one that is known. */
void catalog_reload(struct launch *launch);

/*
 * Load the manifest at the absolute PATH. CELL_ALREADY_EXISTS if another file has that name;
 * CELL_INVALID_ARGUMENT or the like if it is wrong.
 */
int catalog_load(struct launch *launch, const char *path, struct kernel_cell **ret_cell,
		 struct cell_error *err);

/*
 * Undo a load; the caller ends CELL's instances. *RET_PATH is the manifest's path, in the
 * arena of the turn. CELL_FAILED_PRECONDITION if it is in one of the node's folders.
 */
int catalog_unload(struct launch *launch, struct kernel_cell *cell, const char **ret_path,
		   struct cell_error *err);

/*
 * Give CELL's name to a deployment. CELL_ALREADY_EXISTS if a manifest has it, unless that was
 * loaded from REPLACES. The caller frees *RET_MANIFEST, which running instances need, or
 * NULL.
 */
int catalog_give_up(struct launch *launch, struct kernel_cell *cell, const char *replaces,
		    struct cell_manifest **ret_manifest, struct cell_error *err);
/* CELL's deployment has begun, changed or ended. */
void catalog_deployed(struct launch *launch, struct kernel_cell *cell);

/* After an upgrade: LISTENER becomes CELL's socket, or is closed if CELL is not known. */
void catalog_adopt_listener(struct launch *launch, struct kernel_cell *cell, int listener);

/* Free all manifests. */
void catalog_close(struct launch *launch);
