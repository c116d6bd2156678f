/*
 * A copy of the settings that lie outside the state directory, such as those in /etc/cell.
 * cellcore keeps it current. `cell init` and `cell up` restore it on a new machine.
 */
#pragma once

#include <cell/internal/own_folder.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#define CONF_COPY_FOLDER OWN_FOLDER "/settings"
/* This file in it identifies the folder that the others were copied from. */
#define CONF_COPY_ORIGIN      "origin"
#define CONF_COPY_ORIGIN_SIZE 64
/* No file of settings is larger. */
#define CONF_COPY_FILE_MAX (1024 * 1024)

/* The inode and birth time of FOLDER. They last over a reboot, and differ on a new machine.
 */
static inline void conf_copy_origin(const char *folder, char out[CONF_COPY_ORIGIN_SIZE])
{
	struct statx status = { 0 };

	(void)statx(AT_FDCWD, folder, 0, STATX_INO | STATX_BTIME, &status);
	if (!(status.stx_mask & STATX_BTIME))
		status.stx_btime = (struct statx_timestamp){ 0 };
	(void)snprintf(out, CONF_COPY_ORIGIN_SIZE, "%llu %lld.%09u\n",
		       (unsigned long long)status.stx_ino, (long long)status.stx_btime.tv_sec,
		       status.stx_btime.tv_nsec);
}
