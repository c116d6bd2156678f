/*
 * The steps of `cell build` and `cell test`, each a child process. SIGINT and SIGTERM end
 * the current step; clean-up steps still run.
 */
#pragma once

#include "../../compiler/cellc/cmdline/project.h"

#include <cell/error.h>

/* Make FOLDER the current one. Returns 0 or -errno. */
int steps_enter(const char *folder, struct cell_error *err);

/* Whether the current folder is in a project. */
bool project_is_here(struct cell_arena *arena);

/*
 * The project that FOLDER is in, whose root becomes the current folder. Returns 0,
 * CELL_NOT_FOUND if there is no .cell/project or cell.package, or what
 * project_find() says.
 */
int project_open(struct project *ret, const char *folder, struct cell_arena *arena,
		 struct cell_error *err);

/*
 * Catch SIGINT, SIGTERM and SIGHUP from now on, and put the folder of this program before
 * $PATH, so that steps are of the same installation. Returns 0 or -errno.
 */
int steps_begin(struct cell_error *err);

/* The signal that asked us to end, or 0; and a descriptor that is readable when there is one. */
int steps_signal(void);
int steps_signal_fd(void);

/*
 * Run WORDS (NULL-terminated; found in $PATH) to its end, unless a signal came before; one
 * that comes meanwhile is passed on. *RET_STATUS is its exit status, or 128 + N. Returns 0,
 * CELL_CANCELLED, or -errno if it could not be started.
 */
int step_run(const char *const *words, int *ret_status, struct cell_error *err);

/* The same whatever signal came before: for what must be done in the end. */
int step_finally(const char *const *words, int *ret_status, struct cell_error *err);

/* Add FLAG to CELLC_FLAGS, because make decides the compiler's arguments. */
void steps_flag(const char *flag);

/* Start the node if it does not run. Returns as step_run(). */
int steps_node(int *ret_status, struct cell_error *err);

/* Whether the node knows CELL as a user's, and so can start it. */
bool steps_is_loaded(const char *cell);

/*
 * Start the node if it does not run, the macro cell, every cell that PROJECT declares, and
 * the providers of its locks. *RET_STATUS is that of the first which failed, having said why;
 * else 0.
 */
int steps_cells(const struct project *project, int *ret_status, struct cell_error *err);

/* Whether PROJECT's locks have an expansion of the namespace NS. */
bool steps_uses(const struct project *project, const char *ns);

/* Fetch and build the project's packages, if it has a cell.package. Returns as step_run(). */
int steps_packages(bool is_locked, bool is_offline, int *ret_status, struct cell_error *err);

/* Whether the N arguments for make name a target. */
bool steps_has_target(char *const *words, size_t n);

/*
 * Run `make CC=cellc TARGET ARGS`, with the project's packages in the environment. TARGET may
 * be NULL. Returns as step_run().
 */
int step_make(const struct project *project, const char *target, char *const *args,
	      size_t n_args, int *ret_status, struct cell_error *err);

/* The cell whose manifest is the only one in FOLDER, in ARENA; else "". */
const char *steps_program(const char *folder, struct cell_arena *arena);
