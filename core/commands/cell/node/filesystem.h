/*
 * What a folder's file system is to a store.
 */
#pragma once

#include <stdbool.h>

/*
 * Whether PATH, or the folder above that exists, is on another machine; *RET_TYPE is what the
 * kernel calls that kind ("nfs4"). MOUNTS is /proc/self/mountinfo.
 */
bool filesystem_is_remote(const char *path, const char *mounts, char ret_type[static 64]);
