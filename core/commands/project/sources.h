/*
 * Finds a project's sources with their compiler options, and runs cellc on them. Used by
 * `cell check`, `expand`, `fetch` and `ide`.
 */
#pragma once

#include "../../compiler/cellc/cmdline/project.h"

#include <cell/internal/command.h>

struct source_file {
	const char *path;   /* from FOLDER */
	const char *folder; /* where the compiler is run; absolute */
	const char *compiler; /* NULL = not known */
	const char *const *words; /* for it, without outputs; NULL-terminated */
};

struct sources {
	struct source_file *list;
	size_t n;
};

/*
 * FILES (N, from the current folder), else what compile_commands.json in the project's root
 * lists, else what cellc has recorded in .cell/state/commands, else what the makefile would
 * compile, else the files that the locks name. The words are those that stand there.
 * Returns 0, CELL_NOT_FOUND if there is nothing to look at, or another status, with the text
 * in COMMAND.
 */
int sources_find(struct sources *ret, struct command *command, const struct project *project,
		 char *const *files, size_t n, struct cell_arena *arena);

/*
 * Add to ALL the C sources that a command compiles in FOLDER: N words, from the compiler on,
 * which live as long as ARENA.
 */
void sources_take(struct sources *all, const char *folder, char **words, size_t n,
		  struct cell_arena *arena);

/*
 * Run cellc for SOURCE with the words before and behind its own (NULL-terminated; BEHIND may
 * be NULL); IS_QUIET: whatever it says is lost. *RET_STATUS is its exit status. Returns 0 or
 * negative with the text in COMMAND.
 */
int sources_run(struct command *command, const struct source_file *source,
		const char *const *before, const char *const *behind, bool is_quiet,
		struct cell_arena *arena, int *ret_status);

/* The project of the current folder; 0, or negative with the text in COMMAND. */
int sources_project(struct project *ret, struct command *command, struct cell_arena *arena);
