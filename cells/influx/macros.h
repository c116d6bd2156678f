/* The attributes of influx-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit influx_kit;
