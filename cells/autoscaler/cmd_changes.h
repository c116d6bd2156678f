/* A deploy compares its release with the application's record. See cell-changes(7). */
#pragma once

#include "cmd_inventory.h"

/* It lives in the command's call. */
struct changes {
	struct command *command;
	struct planner planner;
	struct inventory inventory;
	struct record_record record; /* that the next release carries */
	const char *const *members; /* the application's cells in the mesh, also ended ones */
	size_t n_members;
	struct items unrecorded; /* that changes_read() has learnt only from their keepers */
	struct deploy_copies deployments; /* of the whole mesh */
	struct ownership *ownership;      /* changes_prepare() sets it */
	bool is_judged;                   /* false for a restart, or a new count */
};

/* A cell that the command changes. */
struct changed_cell {
	const char *name;
	const struct version *version; /* NULL: it ends */
};

/*
 * Plan the change of the N CELLS, which are of one application, or of none. Its other cells
 * stay as they are. FILE may be NULL. Prints the findings, and fails if one is a refusal.
 */
int changes_prepare(struct command *command, const struct options *o,
		    const struct changed_cell *cells, size_t n, const struct app_file *file,
		    struct changes **ret_changes);

/* Only read the record of the APPLICATION, as it runs. */
int changes_read(struct command *command, const char *application,
		 struct changes **ret_changes);

/* Give GRANT the record. Give its N_BUNDLES versions, at BUNDLES, their former names. */
int changes_add(struct changes *changes, struct deploy_grant *grant,
		struct deploy_allowed *bundles);

/* Whether CELL needs a new release even if its bundle stays, since a line has changed. */
bool changes_concern(const struct changes *changes, const char *cell);

/* Whether the N RIGHTS have RIGHT, perhaps under another name of the cell that it is about.
 */
bool changes_had_right(struct changes *changes, const char *const *rights, size_t n,
		       const char *right);

/* Before the rollout: say which items get the data of other names. */
void changes_announce(struct changes *changes);

/* After the rollout: warn of data that the old versions have left meanwhile. */
void changes_recheck(struct changes *changes);
