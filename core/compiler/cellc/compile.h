/*
 * Compiles sources that have cell attributes: parse, expand, splice, compile, provision.
 * The output file is replaced only after all of these succeed.
 */
#pragma once

#include "expand/expand.h"
#include "source/preprocess.h"
#include "cache/unit_cache.h"
#include "source/scan.h"

/* One source of the command line, preprocessed. */
struct compile_source {
	const struct command_input *input;
	int stdin_fd; /* a copy of standard input, if a source is read from it; else -1 */
	struct preprocessed text;
	struct scan scan;
	bool has_attributes;
	struct unit_cache *cache; /* on a hit, SCAN is empty */
};

/*
 * Run the command LINE on its N sources. A source without attributes is compiled with the
 * user's own arguments. Errors go to DIAG or stderr.
 *
 * Returns the exit status for process_end(): the compiler's, or 1.
 */
int compile_run(const struct command_line *line, const struct compiler *compiler,
		const struct compile_source *sources, size_t n, struct cell_arena *arena,
		struct diag *diag);

/*
 * Parse SOURCE and expand its attributes from .cell alone: asks no cell and writes nothing.
 * Results live in ARENA. Returns 0, or negative after reporting errors.
 */
int compile_look(const struct command_line *line, const struct compiler *compiler,
		 const struct compile_source *source, struct project *ret_project,
		 struct unit *ret_unit, struct expansion *ret, struct cell_arena *arena,
		 struct diag *diag);

/* LINE has linked a program. If that is deployed, say how to roll it out. */
void compile_advise(const struct command_line *line, struct cell_arena *arena);
