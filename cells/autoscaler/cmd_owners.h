/*
 * The owners of topics, roles, secrets and shared tables. changes/owners.h has the rules.
 * All results live in the command's call. Errors are as in cmd.h.
 */
#pragma once

#include "changes/owners.h"
#include "cmd_changes.h"

/* ---- cmd_owners_names.c: what one version uses ---- */

/* Read it from VERSION. PLANNER knows the former names of its topics. */
int usage_of_version(struct command *command, const struct planner *planner,
		     const struct version *version, struct record_usage *ret_usage);

/* Read it from a release that has not recorded it. */
int usage_of_allowed(struct command *command, const char *cell,
		     const struct deploy_allowed *allowed, struct record_usage *ret_usage);

/* Add `private` and `shares` to that, if a node that answers has the bundle. Blocks. */
int usage_read_sharing(struct command *command, struct record_usage *usage,
		       bool *ret_is_known);

/* ---- cmd_owners.c: what the mesh has ---- */

/* A deployment, which may have ended. */
struct claimant {
	const struct deploy_deployment *deployment;
	struct party *party;
	struct deploy_grant grant;
	struct record_record record;
	struct record_usage usage; /* of the version that it is to run, or ran last */
	bool may_be_private;       /* neither its release nor a bundle tells */
};

struct owners {
	struct command *command;
	struct inventory inventory;
	struct claimant *claimants;
	size_t n_claimants;
	struct claims claims;
};

/* Read the DEPLOYMENTS. */
int owners_read(struct command *command, const struct deploy_copies *deployments,
		struct owners **ret_owners);

/* The deployment of CELL, or NULL. */
struct claimant *claimant_find(const struct owners *owners, const char *cell);

/* What the version BUNDLE uses. It is empty if the release of CLAIMANT lacks the bundle. */
int claimant_usage(struct command *command, const struct claimant *claimant,
		   const char *bundle, struct record_usage *ret_usage);

/* Whether CLAIMANT, which has ended, has left tables, buckets or runs with data. Blocks. */
bool claimant_has_data(struct owners *owners, const struct claimant *claimant);

/* ---- cmd_owners_list.c ---- */

/* cell app owners. It starts no autoscaler. */
int owners_list(struct command *command);

/* ---- cmd_owners_local.c ---- */

/* cell app check. It starts no autoscaler. */
int owners_check_local(struct command *command);

/* ---- cmd_owners_check.c: a deploy ---- */

struct ownership;

/* Refuse the N CELLS, or warn, if they share a name unagreed. It sets CHANGES' ownership. */
int ownership_check(struct changes *changes, const struct options *o,
		    const struct changed_cell *cells, size_t n);

/* The same for CELL, which is not deployed. FILE has no name if it is of no application. */
int ownership_check_local(struct owners *owners, const struct app_file *file,
			  const char *cell, const struct record_usage *usage);

/* Give RECORD the usages and the claims of the cell of GRANT. */
int ownership_record(const struct ownership *ownership, const struct deploy_grant *grant,
		     struct record_record *record);

/* Whether a command of an earlier release has dropped `private` or `shares` from CELL. */
bool ownership_lacks_record(const struct ownership *ownership, const char *cell);

/* What CELL uses now, and after the change. It is empty if the cell does not run then. */
const struct record_usage *ownership_usage_now(const struct ownership *ownership,
					       const char *cell);
const struct record_usage *ownership_usage_next(const struct ownership *ownership,
						const char *cell);

/* After the rollout: warn of a name that another deploy has taken at the same time. */
void ownership_recheck(const struct ownership *ownership);

/* Refuse to delete ITEM for the application of CHANGES if another one owns it. */
int ownership_check_delete(struct changes *changes, const char *item);
