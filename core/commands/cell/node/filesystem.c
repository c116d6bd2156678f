#include "filesystem.h"

#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/* As proc(5) has them in mountinfo. Of "fuse.x" most are: sshfs, s3fs, glusterfs, rclone. */
static bool type_is_remote(const char *type)
{
	static const char *const types[] = { "nfs",   "nfs4",      "cifs",   "smb3",
					     "smbfs", "9p",        "ceph",   "afs",
					     "coda",  "glusterfs", "lustre", "beegfs" };
	static const char *const local[] = { "fuse.ntfs", "fuse.fuse-overlayfs",
					     "fuse.ext2" };

	if (strings_have(types, sizeof types / sizeof types[0], type))
		return true;
	if (strings_have(local, sizeof local / sizeof local[0], type))
		return false;
	return strncmp(type, "fuse.", 5) == 0;
}

/* The device of PATH, or of the folder that it will be made in. */
static bool device_of(const char *path, dev_t *ret)
{
	char folder[PATH_MAX];
	struct stat st;

	(void)snprintf(folder, sizeof folder, "%s", path);
	while (stat(folder, &st) < 0) {
		char *slash = strrchr(folder, '/');

		if (!slash || slash[1] == '\0')
			return false;
		slash[slash == folder] = '\0';
	}
	*ret = st.st_dev;
	return true;
}

bool filesystem_is_remote(const char *path, const char *mounts, char ret_type[static 64])
{
	FILE *file = fopen(mounts, "re");
	bool is_remote = false;
	size_t size = 0;
	char *line = NULL;
	dev_t device;

	/* 36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw */
	while (file && device_of(path, &device) && !is_remote &&
	       getline(&line, &size, file) > 0) {
		const char *type = strstr(line, " - ");
		unsigned major_number, minor_number;

		is_remote =
			type &&
			sscanf(line, "%*s %*s %u:%u", &major_number, &minor_number) == 2 &&
			makedev(major_number, minor_number) == device &&
			sscanf(type, " - %63s", ret_type) == 1 && type_is_remote(ret_type);
	}
	free(line);
	if (file)
		(void)fclose(file);
	return is_remote;
}
