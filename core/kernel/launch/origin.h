/* Whether a manifest is that of a shipped cell or of a user's, and what follows:
 * cell-facts(5). */
#pragma once

#include "launch.h"

/*
 * The origin of the cell NAME with the manifest at the real PATH. IS_IN_FOLDER: it was found
 * in a folder of node.conf's `cells`. Fails if facts that count are wrong; *RET is set then,
 * too. Reads files.
 */
int origin_read(const struct launch *launch, const char *name, const char *path,
		bool is_in_folder, struct kernel_origin *ret, struct cell_error *err);

/* Give CELL its ORIGIN. A user's cell gets STATEDIR/NAME for itself. Logs refused roles. */
void origin_set(struct launch *launch, struct kernel_cell *cell,
		const struct kernel_origin *origin);

/* Why CELL does not get the roles that it declares, in the arena of the turn; or NULL. */
const char *origin_refusal(struct launch *launch, const struct kernel_cell *cell);

/*
 * If CELL is a user's and has a shipped name, a text that says so, in the arena of the turn;
 * else NULL. *RET_IS_NEEDED: a program of this node needs the shipped cell. Reads files.
 */
const char *origin_displacement(struct launch *launch, const struct kernel_cell *cell,
				bool *ret_is_needed);
