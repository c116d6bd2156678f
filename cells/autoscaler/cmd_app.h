/*
 * Applications: several deployments that change as one. See cell-app(5).
 *
 * An application has no key of its own in consensus. Each revision that one of its deploys
 * makes names it, with the number of that release and the bundles of all its cells. So all is
 * read from the deployments and their histories, and nothing can disagree with them.
 *
 * All results live in the command's call. Errors are as in cmd.h.
 */
#pragma once

#include "cmd.h"

#include <cell/internal/app_file.h>

extern const struct verb app_verb;

/* ---- cmd_app_state.c: what runs ---- */

struct app {
	const char *name;
	/* The status of each cell that belongs or belonged to it. Some may have ended. */
	struct autoscaler_status *cells;
	struct deploy_deployment *deployments; /* of those cells */
	size_t n_cells;
	const struct deploy_application *current; /* NULL: none of its cells is deployed */
	uint64_t last_release;                    /* it may have failed; 0: none */
};

/* Get all deployments of the mesh, also those that have ended. */
int deployments_get(struct command *command, struct deploy_copies *ret_copies);

/* The names of the applications that have deployed cells, sorted. */
int app_names(struct command *command, const char ***ret_names, size_t *ret_n);

/* Read the application NAME. An unknown name is no error: the result has no cells. */
int app_get(struct command *command, const char *name, struct app *ret_app);

/* Fail with CELL_NOT_FOUND for NAME, and suggest a similar name. */
int app_unknown(struct command *command, const char *name);

/* The deployment of CELL if it belongs or belonged to APP; else NULL. */
const struct deploy_deployment *app_deployment(const struct app *app, const char *cell);

/* Whether WANTED is deployed now, as a cell of APP. */
bool app_has(const struct app *app, const struct deploy_deployment *wanted);

/* Whether WANTED is a cell of APP, or was one when its deployment ended. */
bool app_had_last(const struct app *app, const struct deploy_deployment *wanted);

/* A revision of MEMBER's bundle that once passed all gates; NULL if the history has none. */
const struct deploy_revision *app_revision(const struct app *app,
					   const struct deploy_member *member);

/* The entry of WANTED's history that the release NUMBER made; or NULL. */
const struct deploy_past *app_first_past(const struct app *app,
					 const struct deploy_deployment *wanted,
					 uint64_t number);

/* Whether the release NUMBER was taken back in some cell, and no cell is left with it. */
bool app_was_rolled_back(const struct app *app, uint64_t number);

/* A cell that is not as the current release says; NULL if APP is whole. */
const char *app_stray_cell(const struct app *app);

/*
 * Find the release NUMBER; with 0, the last one before the current one. Only releases that
 * once ran on all their cells count. NULL if there is none.
 */
const struct deploy_application *app_earlier(const struct app *app, uint64_t number);

/* ---- cmd_app_lock.c ---- */

/* It begins as { .fd = -1 }. */
struct app_lock {
	int fd;
	struct cell_lock *mutex;
	struct cell_call *call;
};

/* Take it before reading what runs. CELL_ABORTED: another command changes NAME. */
int app_lock_take(struct command *command, const char *name, struct app_lock *lock);
void app_lock_release(struct app_lock *lock);

/* ---- cmd_app_change.c: changing what runs ---- */

/* What a change does to one cell. */
struct step {
	const char *cell;
	bool ends;              /* the cell is removed, and VERSION is not used */
	struct version version; /* its policy names the application */
	struct options o;
	/* change_prepare() sets these. */
	const struct deploy_deployment *before; /* NULL: the cell is not deployed */
	struct deploy_order order;
};

struct change {
	const char *name;   /* of the application */
	struct step *steps; /* in their order */
	size_t n_steps;
	const struct app_file *file; /* NULL unless it is a deploy of one */
	struct changes *changes;     /* change_prepare() sets it */
};

/* A change with room for N steps, and for those of change_add_ends(). */
struct change change_new(struct command *command, const struct app *app, size_t n);

/* Add a step that ends each cell of APP for which CHANGE has none. Callers end first. */
void change_add_ends(struct change *change, const struct app *app);

/* Check all steps, and prepare their orders. It changes nothing in the mesh. */
int change_prepare(struct command *command, struct change *change);

/* Take the steps. If one fails, or on Ctrl-C, take back those before it. */
int change_apply(struct command *command, const struct change *change);

/* ---- cmd_app_rename.c ---- */

/* Whether A and B are names of one cell, by the record of CHANGE. */
bool change_joins(const struct change *change, const char *a, const char *b);

/* If STEP starts a renamed cell, give its options the predecessor. */
int predecessor_find(struct command *command, const struct change *change, struct step *step);

/* Tie STEP to the node that has the local data of the items that move to its cell. */
int moves_tie(struct command *command, const struct change *change, struct step *step);

/* Refuse the prepared STEP, or warn, if something needs the name of its predecessor. */
int rename_check(struct command *command, const struct change *change,
		 const struct step *step);

/* Refuse the prepared STEP if a bucket that moves to it would lose its rows or its subjects.
 */
int moved_buckets_check(struct command *command, const struct change *change,
			const struct step *step);

/* Put a bucket's new cell before its old one, whose new version may still use the bucket. */
void moved_buckets_order(struct change *change);

/* Refuse STEP if it takes over work of another name, whose calls a receiver could do twice.
 */
int keys_check(struct command *command, const struct change *change, const struct step *step);

/* FORMER ends, and a new cell of CHANGE may take its place. Warn of what would begin anew. */
void replacement_warn(struct command *command, const struct change *change,
		      const struct deploy_deployment *former);

/* ---- cmd_app_drain.c ---- */

/* Wait until CELL, which CHANGE renames, may end. It fails if that takes long. */
int renamed_drain(struct command *command, const struct change *change, const char *cell);

/* ---- cmd_app_routes.c ---- */

/* Compare the routes A and B, and ignore the names of their path parameters. */
bool is_same_route(const char *a, const char *b);

/* Fail if two cells would have one route after some step of the prepared CHANGE. */
int change_check_routes(struct command *command, const struct change *change);

/* The same for the other cells at this node's door. In a rollout, the door itself refuses. */
int change_check_door(struct command *command, const struct change *change);

/* ---- cmd_app_pack.c ---- */

/* Pack the cells of FILE, and make the steps that run them as ENV and O say. */
int app_pack(struct command *command, const struct options *o, const struct app_file *file,
	     const struct app_env *env, const struct app *app, struct change *ret_change);

/* ---- cmd_app_declared.c ---- */

struct declared {
	const char *name;   /* "table item", "route GET /items" */
	const char *detail; /* for people; or "" */
	const char *method; /* the full name of the one that declares it; or NULL */
	uint64_t digest;    /* it changes with the declaration */
};

struct declared_list {
	struct declared *items; /* sorted by name */
	size_t n;
	bool is_known; /* false if the program registers itself */
	bool has_workflow;
};

/* List what BUNDLE declares, by its RELEASE. */
struct declared_list declared_list(struct command *command,
				   const struct deploy_release *release, const char *bundle);

/* The item NAME of LIST, or NULL. */
struct declared *declared_find(const struct declared_list *list, const char *name);

/* ---- cmd_app_erase.c ---- */

struct erasing {
	const char **nodes;
	size_t n_nodes;
	bool is_plain_member; /* the mesh has servers, and this node is none of them */
	struct ops_erasure erasure;
	json_t *deleted, *kept; /* objects by item; the second has the reasons */
};

/* Make sure that all members would delete the data of APP. ERASING starts zeroed. */
int erasing_begin(struct command *command, const struct app *app, struct erasing *erasing);

/* Delete the data. The cells must have ended. */
int erasing_run(struct command *command, const struct app *app, struct erasing *erasing);

void erasing_deinit(struct erasing *erasing);

/* ---- cmd_app_unused.c ---- */

/* Add a row to ROWS for each item that APP has left with data. */
int unused_list(struct command *command, const struct app *app, json_t *rows);

/* cell app delete. */
int unused_delete(struct command *command, const struct app *app, const char *kind,
		  const char *name);

/* ---- cmd_app_certificates.c ---- */

/* Delete the certificates that only the ended cells of ERASING have used. */
int certificates_erase(struct command *command, struct erasing *erasing);

/* ---- cmd_app_plan.c ---- */

/* Print what the prepared CHANGE would do. */
int plan_show(struct command *command, const struct change *change);

/* cell deploy --plan for a cell that is deployed alone. */
int plan_version(struct command *command, const struct options *o,
		 const struct version *version);

/* ---- cmd_app_ship.c ---- */

/*
 * Run this command on a server of its --env. With a FILE, send that and the files of its
 * cells along. It returns only after an error before the remote command began.
 */
int app_ship(struct command *command, const struct options *o, const struct app_file *file);

/* ---- cmd_app_deploy.c ---- */

/* Deploy the application at PATH, which is as for app_file_read(). */
int app_deploy(struct command *command, const struct options *o, const char *path);

/* Deploy the cells of an earlier release again, as a new release. */
int app_undo(struct command *command, const struct options *o, const char *name);

/* Refuse to deploy CELL alone if it belongs to an application, unless O forces it. */
int app_check_alone(struct command *command, const struct options *o, const char *cell);

/* ---- cmd_app_leave.c ---- */

/* Whether APP has no earlier release, and each of its cells was deployed alone before. */
bool app_was_single_cells(const struct app *app);

/* Take all cells of such an APP back to those versions. */
int app_leave(struct command *command, const struct options *o, const struct app *app);

/* ---- cmd_app.c ---- */

/* Print the cells, settings and declarations of APP. */
int app_show(struct command *command, const struct app *app);

/* List the releases that the histories of its cells still have. */
int app_history(struct command *command, const struct app *app);
