/*
 * The files of /etc that change while cells run. Their writers replace them by rename, and a
 * mount of a file would keep the old one. So cellcore keeps copies in a folder, and
 * cell-sandbox mounts that folder.
 */
#pragma once

#include <stddef.h>

/* For cell-sandbox: that folder. Unset or "" if there are no current copies. */
#define ETC_COPIES_VARIABLE "CELL_ETC_COPIES"
/* Where a cell sees that folder. */
#define ETC_COPIES_MOUNT "/cell/.etc"

static const char *const etc_files[] = { "/etc/resolv.conf", "/etc/hosts" };

#define ETC_FILES (sizeof etc_files / sizeof *etc_files)

/*
 * The mode landlock mounts nothing, and its rule for a file ends when that is replaced. So it
 * allows these whole folders, in which resolvers keep their resolv.conf.
 */
static const char *const etc_folders[] = { "/run/systemd/resolve", "/run/resolvconf", NULL };

/* The name of the copy of etc_files[I]. */
static inline const char *etc_file_name(unsigned i)
{
	return etc_files[i] + sizeof "/etc";
}
