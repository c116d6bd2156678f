/* Builds the cells of an application, NAME.app, for `cell build` and `cell test`. */
#pragma once

#include <cell/internal/command.h>

struct app_cell {
	const char *name;
	const char *manifest; /* absolute, as are the folders */
	const char *home;     /* the manifest's folder */
	const char *project;  /* where its Makefile is; NULL if it has none */
};

struct app {
	const char *name, *folder;
	struct app_cell *cells;
	size_t n_cells;
	struct cell_arena *arena;
};

/* What each cell's own `cell build` is given. */
struct app_build {
	bool fix, locked, offline;
	char *const *args; /* for make */
	size_t n_args;
};

/*
 * Find out whether COMMAND means a whole application. It does if its first argument is
 * NAME.app, which is then removed; or if the current folder is in an application, but in no
 * project. Then *RET has the cells, in ARENA; else it has none. Returns 0 or negative.
 */
int app_find_whole(struct app *ret, struct command *command, struct cell_arena *arena);

/*
 * Build all cells, each after those that it needs. Start each, unless HOW is offline or names
 * a target. APP is left in that order. Returns as step_run().
 */
int app_build(struct app *app, const struct app_build *how, struct command *command,
	      int *ret_status);

/*
 * If the project ROOT has a cell of an application, build and start the cells that it needs,
 * unless the node knows them. Of HOW's arguments they get only -s. Returns as step_run().
 */
int app_build_needed(const char *root, const struct app_build *how, struct command *command,
		     int *ret_status);

/* Say WHAT went wrong with CELL, and where its files are. -q does not hide that. */
void app_cell_blame(const struct app_cell *cell, struct command *command, const char *what);

/* Whether the I-th cell is the first one of its project, and has one. */
bool app_opens_project(const struct app *app, size_t i);
