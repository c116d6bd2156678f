/* The deploy:: attributes: see deploy-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit deploy_kit;
