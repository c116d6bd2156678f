/*
 * Volumes with Kubernetes' fsGroup. At each mount, the kubelet gives every file to that
 * group, adds the mode 0660, and adds 02110 to folders. Cells would then refuse their own
 * keys.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <sys/stat.h>

/*
 * Whether the folder PATH with STATUS looks like that, and the group is one of ours. If the
 * group has only its owner, the node's own folder in PATH must look like that too.
 */
bool volume_has_fs_group(const char *path, const struct stat *status);

/*
 * Take those rights back from all our files in the folder PATH: the group keeps what other
 * users have. No cell may run meanwhile. Returns 0 or -errno.
 */
int volume_make_private(const char *path, struct cell_error *err);
