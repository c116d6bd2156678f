/* Commands that run in a cell's sandbox: `cell exec`, and `[deploy] before`. */
#pragma once

#include "cmd.h"

extern const struct verb exec_verb;

/* ---- cmd_exec.c ---- */

/*
 * Run WORDS in the sandbox of the manifest at PATH. With IS_ATTACHED, they get our stdin and
 * stdout; else they read nothing, and write to stderr. *RET_CODE is as in a shell. Without
 * IS_ATTACHED, a signal to us also gives CELL_CANCELLED.
 */
int sandbox_command_run(struct command *command, const char *path, const char *const *words,
			bool is_attached, int *ret_code);

/* Warn if a command on NODE would not see the files that VERSION's cell has on another. */
void state_place_warn(struct command *command, const struct version *version,
		      const char *node);

/* ---- cmd_before.c ---- */

/* A prepared release of one cell. */
struct before {
	const struct options *o;
	const struct version *version;
	const struct deploy_order *order;
};

/* *RET_WORDS is the command that the release would run, with a NULL behind it; or NULL. */
int before_find(struct command *command, const struct before *before,
		const char *const **ret_words);

/* WORDS as a line for a shell. */
const char *before_text(struct command *command, const char *const *words);

/* Run that command, if there is one. Its failure is an error. */
int before_run(struct command *command, const struct before *before);
