/* The coordinate on disk, so that a node that starts again is where it was. */
#pragma once

#include "coordinate.h"

#include <cell/error.h>

/* 0 and *ret, or: -ENOENT, there is none yet; another -errno; CELL_DATA_LOSS, it is none. */
int store_load(const char *path, struct coordinate *ret, struct cell_error *err);

/* Whoever looks finds the old one or the new one. It is a hint, and not synced. */
int store_save(const char *path, const struct coordinate *coord, struct cell_error *err);
