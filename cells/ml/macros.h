/* The attributes of the namespace ml. See ml-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit ml_kit;
