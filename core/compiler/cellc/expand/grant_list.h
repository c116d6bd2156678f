/*
 * .cell/state/grants lists what a manifest allows. Objects depend on it, and not on the
 * manifest. Its time changes only when a grant goes, so other edits compile nothing.
 */
#pragma once

#include "../cmdline/project.h"

/*
 * Bring the list up to date. Whoever runs make does that first; `cell build` and `cell test`
 * MAY_CREATE it.
 * Returns its path, in ARENA; or NULL if objects must depend on the manifest itself.
 */
const char *grant_list_update(const struct project *project, bool may_create,
			      struct cell_arena *arena);
