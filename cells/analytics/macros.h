/* The attribute analytics::track. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit analytics_kit;
