/* The recordings of `cell test`: test-macros(7). The project is the current folder. */
#pragma once

#include "../../compiler/cellc/cmdline/project.h"

#include <cell/internal/command.h>

#define RECORDINGS "tests/recordings"

struct recordings {
	bool records, replays;
	const char *runs; /* each run of a test program leaves its new recording here */
	struct cell_arena *arena;
};

/* For a replay: take the recorded cells out of those that PROJECT starts. */
int recordings_spare(const struct recordings *it, struct project *project,
		     struct cell_error *err);

/* Tell the programs that we start from now on. NODE is the run directory. */
int recordings_begin(struct recordings *it, const char *node, struct cell_error *err);

/*
 * The tests have passed, so keep their recordings. Fail if none had one. If ARE_ALL the
 * tests, also remove the recordings that are out of date, or fail for one that nobody has
 * replayed.
 */
int recordings_end(const struct recordings *it, bool are_all, struct command *command);
