/* The cells that a package's cell calls, and that somebody must provide. Blocks. */
#pragma once

#include "../base/memory.h"

/* The names under [uses] in the manifest at PATH, if any, but for Cell's installed cells. */
struct strings uses_foreign(const char *path);
