/* A program that listens on a port answers what no typed route does. Pure. */
#pragma once

#include "host.h"

/*
 * RESULT and MATCH are those of the typed routes and files for PATH. Replace them if a port
 * that REACH has comes first. If PATH has a guard there, the route is that guard's.
 */
int fallback_match(const struct reach *reach, const char *path, int result,
		   struct match *match);
