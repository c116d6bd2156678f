/* What the cell and the command agree on for `--continuous`. */
#pragma once

/* The word of a schedule, and the one that makes the command ship a round of changes. */
#define CONTINUOUS_WORD "--continuous"
#define CHANGES_WORD    "--changes"

/* A restore loses no more, unless health has failed. */
#define CONTINUOUS_LOSS_MS 60000

/* Exit codes of such a round. */
enum {
	CHANGES_EXIT_NO_BASE = 20, /* they need a new full backup */
	CHANGES_EXIT_GAP = 21,     /* what was shipped is no longer whole */
};
