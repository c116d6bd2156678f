/* Where a copy may put its backups. */
#pragma once

#include "shelf.h"

/*
 * On a copy, refuse SHELF if an original keeps its backups there. Else, with WILL_KEEP, mark
 * it as a copy's. It blocks.
 */
int copy_shelf_claim(const struct shelf *shelf, bool will_keep);
