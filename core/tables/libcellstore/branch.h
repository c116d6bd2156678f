/* Branches: cell_store_branch() and cell_store_merge(). */
#pragma once

#include "inside.h"

/* Free all that BRANCH has. */
void branch_end(struct cell_store_txn *branch);
