/* Files that a folder shows to the web. */
#pragma once

#include <sys/stat.h>

/*
 * Open the file or folder PATH below DIR, and return its descriptor. No path or link leads
 * out of DIR. Names that begin with a dot are hidden, except ".well-known". Fails with
 * -ENOENT for all that is not shown, or another -errno.
 */
int http_folder_open(const char *dir, const char *path, struct stat *ret_stat);
