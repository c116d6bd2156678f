/* The order in which an application's cells are built, by what their attributes name. */
#pragma once

#include "app_build.h"

/*
 * Sort the cells of APP, so that each comes after those that it needs. In a circle, the
 * weakest need gives way. Otherwise the order stays.
 *
 * Returns a set for each cell, in APP's arena: bit K says that it needs the earlier cell K.
 */
const uint64_t *app_order(struct app *app);
