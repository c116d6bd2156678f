/*
 * The record that the line `server = ADDRESS` has done its work. It lies beside node.conf,
 * so it outlasts a lost state directory. See cell-servers(7).
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#define FOUNDED_TEXT                                                                         \
	"This node has been a server, so `server =` founds no new mesh. See cell-servers(7).\n"

/* Find its path from CONF, which may be a link to node.conf. False if that is missing. */
static inline bool founded_path(const char *conf, char out[PATH_MAX])
{
	char real[PATH_MAX];

	return realpath(conf, real) && snprintf(out, PATH_MAX, "%s.founded", real) < PATH_MAX;
}
