/* The macros place::. Each checks its handler and puts a mark: see place-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit place_kit;
