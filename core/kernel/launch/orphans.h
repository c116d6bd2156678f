/*
 * Orphans: processes that a cell left behind. They become children of cellcore. As the first
 * process of a container, cellcore gets all other orphans there, too.
 */
#pragma once

#include "launch.h"

/* From now on, adopt orphans and reap them when they end. */
void orphans_adopt(struct launch *launch);

/* Kill all orphans, and wait for them. For the end of cellcore. */
void orphans_end_all(void);
