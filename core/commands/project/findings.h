/* Crashes and sanitizers' reports on a test's node. They would vanish with that node. */
#pragma once

#include <cell/internal/command.h>

/*
 * For --sanitize: as sanitize_begin(), and the test's own programs write their reports to the
 * node's RUNDIR. So a script cannot hide one.
 */
int findings_begin(struct command *command, const char *rundir);

/*
 * After the tests, which have ended with *STATUS: print what was found. With IS_SANITIZED it
 * first ends the user's cells, and a finding makes *STATUS a failure. Returns 0, or why it
 * could not look.
 */
int findings_end(struct command *command, const char *rundir, bool is_sanitized, int *status);
