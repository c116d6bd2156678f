/*
 * Files that are overwritten in place. btrfs copies on write, so on a full disk it cannot
 * even change bytes that a file has, and a store to a mapped page is SIGBUS. The attribute C
 * of chattr(1) turns that off, but only for a file that is empty.
 *
 * All is inline, because libcellstore uses no private function of libcell.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/vfs.h>

/* Copying a larger file would take longer than a start may. */
#define INPLACE_COPY_MAX ((off_t)1 << 30)

/* Have the folder's new files overwritten in place. True: its old ones may still be copied.
 */
static inline bool inplace_folder(int dir_fd)
{
	struct statfs disk;
	int flags = 0;

	if (fstatfs(dir_fd, &disk) < 0 || (uint32_t)disk.f_type != BTRFS_SUPER_MAGIC ||
	    ioctl(dir_fd, FS_IOC_GETFLAGS, &flags) < 0)
		return false;
	if (flags & FS_NOCOW_FL)
		return true;
	flags = (flags & ~(FS_COMPR_FL | FS_NOCOMP_FL)) | FS_NOCOW_FL;
	return ioctl(dir_fd, FS_IOC_SETFLAGS, &flags) == 0;
}

/* A descriptor for reading NAME if it is there and is copied on write; else -1. */
static inline int inplace_open_old(int dir_fd, const char *name)
{
	int flags = 0, fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0 && (ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0 || (flags & FS_NOCOW_FL)))
		fd_close(&fd);
	return fd;
}

/* Copy FROM into the new file NAME, durably, if that leaves room. 0 or -errno. */
static inline int inplace_copy(int from, int dir_fd, const char *name)
{
	cell_cleanup(fd_close) int to = -1;
	struct statfs disk;
	struct stat file;

	if (fstat(from, &file) < 0 || fstatfs(from, &disk) < 0)
		return -errno;
	if (file.st_size > INPLACE_COPY_MAX)
		return -EFBIG;
	if ((uint64_t)disk.f_bavail * (uint64_t)disk.f_bsize < 2 * (uint64_t)file.st_size)
		return -ENOSPC;
	to = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
		    file.st_mode & 0777);
	if (to < 0)
		return -errno;
	for (off_t at = 0; at < file.st_size;) {
		ssize_t n = sendfile(to, from, &at, (size_t)(file.st_size - at));

		if (n <= 0)
			return n < 0 ? -errno : -EIO;
	}
	return fsync(to) < 0 ? -errno : 0;
}

/*
 * After inplace_folder(): replace an old file NAME by a copy that is overwritten in place.
 * Nobody may have it open. Waits for the disk. Without a copy it logs why, and the old file
 * stays. Returns 0, or -errno if a power cut could bring the old file back: do not write
 * then.
 */
static inline int inplace_file(int dir_fd, const char *name)
{
	cell_cleanup(fd_close) int from = inplace_open_old(dir_fd, name);
	char copy[NAME_MAX + 1];
	int r;

	if (from < 0)
		return 0;
	(void)snprintf(copy, sizeof copy, "%s.copy", name);
	(void)unlinkat(dir_fd, copy, 0);
	r = inplace_copy(from, dir_fd, copy);
	if (r == 0 && renameat(dir_fd, copy, dir_fd, name) == 0)
		return fsync(dir_fd) < 0 ? -errno : 0;
	cell_log(
		CELL_LOG_WARN, "store", "copy_on_write",
		"file=%s reason=\"%s\" effect=\"deletes fail on a full disk; see cell_store(3)\"",
		name, strerror(r ? -r : errno));
	(void)unlinkat(dir_fd, copy, 0);
	return 0;
}
