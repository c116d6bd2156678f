/*
 * Applications: several deployments that change as one. See cell-app(5).
 *
 * An application has no record of its own. Each revision that one of its deploys makes names
 * it, with the number of that release and the bundles of all its cells. So the deployments
 * and their histories tell all, and there is nothing that could disagree with them.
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
	/* Of each cell that belongs or belonged to it. Its deployment may have ended. */
	struct autoscaler_status *cells;
	struct deploy_deployment *deployments; /* the same, without their states */
	size_t n_cells;
	const struct deploy_application *current; /* NULL: none of its cells is deployed */
	uint64_t last_release;                    /* also if it failed; 0: none */
};

/* The names of the applications that have deployed cells, sorted. */
int app_names(struct command *command, const char ***ret_names, size_t *ret_n);

/* It is no error if the mesh has never heard of NAME. */
int app_get(struct command *command, const char *name, struct app *ret_app);

/* CELL_NOT_FOUND, with a text that says what else is there. */
int app_unknown(struct command *command, const char *name);

/* Whether WANTED is deployed now, as a cell of APP. */
bool app_has(const struct app *app, const struct deploy_deployment *wanted);

/* The same, or its deployment has ended, and was a part of APP until then. */
bool app_had_last(const struct app *app, const struct deploy_deployment *wanted);

/* A revision of MEMBER's bundle that once passed all gates; NULL if the history has none. */
const struct deploy_revision *app_revision(const struct app *app,
					   const struct deploy_member *member);

/* The entry of WANTED's history that the release NUMBER made; or NULL. */
const struct deploy_past *app_first_past(const struct app *app,
					 const struct deploy_deployment *wanted,
					 uint64_t number);

/* A cell that is not as the current release says; NULL if APP is whole. */
const char *app_stray_cell(const struct app *app);

/* The release NUMBER, or (0) the last one before the current; NULL unless it once ran whole.
 */
const struct deploy_application *app_earlier(const struct app *app, uint64_t number);

/* ---- cmd_app_change.c: from what runs to something else ---- */

/* One cell's part. */
struct step {
	const char *cell;
	bool ends;              /* else VERSION comes */
	struct version version; /* its policy names the application */
	struct options o;
	const struct deploy_deployment
		*before;           /* set by change_prepare(); NULL: not deployed */
	struct deploy_order order; /* the same */
};

struct change {
	const char *name;   /* of the application */
	struct step *steps; /* in their order */
	size_t n_steps;
};

/* A change with room for N steps, and for those of change_add_ends(). */
struct change change_new(struct command *command, const struct app *app, size_t n);

/* Add a step that ends each cell of APP for which CHANGE has none. Callers end first. */
void change_add_ends(struct change *change, const struct app *app);

/* All checks of all steps. Changes nothing. */
int change_prepare(struct command *command, struct change *change);

/* Take the steps. If one fails, or on Ctrl-C, take back those before it. */
int change_apply(struct command *command, const struct change *change);

/* End the deployment of CELL, and wait for its instances to end. */
int cell_end(struct command *command, const char *cell);

/* ---- cmd_app_pack.c ---- */

/* The steps that make the cells of FILE run as ENV says, with the options O. */
int app_pack(struct command *command, const struct options *o, const struct app_file *file,
	     const struct app_env *env, const struct app *app, struct change *ret_change);

/* ---- cmd_app_declared.c ---- */

struct declared {
	const char *name;   /* "table item", "route GET /items" */
	const char *detail; /* for people; or "" */
	uint64_t digest;    /* it changes with the declaration */
};

struct declared_list {
	struct declared *items; /* sorted by name */
	size_t n;
	bool is_known; /* not if the program registers itself */
};

/* What RELEASE holds for BUNDLE. */
struct declared_list declared_list(struct command *command,
				   const struct deploy_release *release, const char *bundle);

/* NULL if LIST has none of that NAME. */
struct declared *declared_find(const struct declared_list *list, const char *name);

/* ---- cmd_app_erase.c ---- */

struct erasing {
	const char **nodes;
	size_t n_nodes;
	struct ops_erasure erasure;
	json_t *deleted, *kept; /* objects by item; the second has the reasons */
};

/* Make sure that all members would delete the data of APP. ERASING starts zeroed. */
int erasing_begin(struct command *command, const struct app *app, struct erasing *erasing);

/* Delete it, once the cells have ended. */
int erasing_run(struct command *command, const struct app *app, struct erasing *erasing);

void erasing_deinit(struct erasing *erasing);

/* ---- cmd_app_plan.c ---- */

/* Print what the prepared CHANGE would do. */
int plan_show(struct command *command, const struct change *change);

/* cell deploy --plan for a cell that is deployed alone. */
int plan_version(struct command *command, const struct options *o,
		 const struct version *version);

/* ---- cmd_app_ship.c ---- */

/*
 * Run this command on a server of its --env. With a FILE, send that and the files of its
 * cells along. Returns only if that has not begun.
 */
int app_ship(struct command *command, const struct options *o, const struct app_file *file);

/* ---- cmd_app_deploy.c ---- */

/* PATH is as for app_file_read(). */
int app_deploy(struct command *command, const struct options *o, const char *path);

int app_undo(struct command *command, const struct options *o, const struct app *app);

/* Refuse to deploy CELL alone if it belongs to an application, unless O forces it. */
int app_check_alone(struct command *command, const struct options *o, const char *cell);

/* ---- cmd_app.c ---- */

int app_show(struct command *command, const struct app *app);

/* List the releases that the histories of its cells still have. */
int app_history(struct command *command, const struct app *app);
