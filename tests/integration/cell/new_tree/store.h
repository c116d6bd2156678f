/* The state of the provider that new_tree.bats makes. */
#pragma once

struct cell_call;

/* Write the files `version` and `own.key`. Blocks. Returns 0 or -errno. */
int store_write(struct cell_call *call);
