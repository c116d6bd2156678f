/* The refusal of a state directory that belongs to another user. */
#pragma once

#include <cell/error.h>
#include <cell/internal/own_folder.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns -EPERM. */
static inline int state_owner_refuse(const char *path, uid_t owner, struct cell_error *err)
{
	return cell_fail(
		err, -EPERM,
		"'%s' belongs to another user; start the node as uid %u, or run as root: "
		"chown -R %u '%s'",
		path, owner, geteuid(), path);
}

/* A new node must write to PATH, or create it in the folder above. Returns 0 or -EPERM. */
static inline int state_owner_check_new(const char *path, struct cell_error *err)
{
	char above[PATH_MAX];
	const char *folder = path;
	struct stat status;

	(void)snprintf(above, sizeof above, "%s", path);
	if (stat(path, &status) < 0)
		folder = dirname(above);
	if (stat(folder, &status) < 0 || status.st_uid == geteuid())
		return 0;
	if (faccessat(AT_FDCWD, folder, W_OK, AT_EACCESS) == 0 || errno != EACCES)
		return 0;
	return cell_fail(err, -EPERM,
			 "uid %u may not write to '%s'; choose another state directory, or "
			 "run as root: install -d -m 700 -o %u '%s'",
			 geteuid(), folder, geteuid(), path);
}

/*
 * The directory PATH may be root's, as the top of a volume is. So the node's own folder in it
 * tells the user, unless we cannot look inside. Returns 0 or -EPERM.
 */
static inline int state_owner_check(const char *path, struct cell_error *err)
{
	char own[PATH_MAX + sizeof OWN_FOLDER];
	struct stat status;

	(void)snprintf(own, sizeof own, "%s/" OWN_FOLDER, path);
	if (stat(own, &status) < 0 && (errno != EACCES || stat(path, &status) < 0))
		return state_owner_check_new(path, err);
	if (status.st_uid == geteuid())
		return 0;
	return state_owner_refuse(path, status.st_uid, err);
}
