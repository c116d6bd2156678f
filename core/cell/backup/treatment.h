/* How a backup treats each cell, and each file of a state folder. Pure. */
#pragma once

enum treatment_cell {
	TREAT_DRAINED, /* it does not run while its folder is copied */
	TREAT_RUNNING, /* it replaces its files atomically, so it need not stop */
	TREAT_ONLINE   /* it gives a backup of its own; only its settings are copied */
};

enum treatment_cell treatment_of_cell(const char *cell);

/* Without any of these, a file is saved and restored. */
enum treatment_flags {
	TREAT_KEY = 1 << 0,       /* --no-keys leaves it out */
	TREAT_SAME_NODE = 1 << 1, /* only --same-node restores it */
	TREAT_NEVER = 1 << 2      /* neither saved nor restored */
};

struct treatment {
	const char *pattern;
	unsigned flags;
	const char *what; /* for the list of what is left out; NULL: nobody misses it */
};

/* PATH is below the state directory, as in "gateway/key". A folder's content is as it is. */
const struct treatment *treatment_of_file(const char *path);
