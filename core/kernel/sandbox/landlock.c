#include "landlock.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The kernel's interface, which is younger than the headers of most machines. */
#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset 444
#define SYS_landlock_add_rule       445
#define SYS_landlock_restrict_self  446
#endif

struct ruleset {
	uint64_t handled_access_fs;
	uint64_t handled_access_net;
	uint64_t scoped;
};

struct path_beneath {
	uint64_t allowed_access;
	int32_t parent_fd;
} __attribute__((packed));

#define CREATE_RULESET_VERSION 1
#define RULE_PATH_BENEATH      1

#define SCOPED_ABSTRACT_UNIX_SOCKET 1
#define SCOPED_SIGNAL               2

enum {
	FS_EXECUTE = 1 << 0,
	FS_WRITE_FILE = 1 << 1,
	FS_READ_FILE = 1 << 2,
	FS_READ_DIR = 1 << 3,
	/* The bits between remove and make each kind of file. */
	FS_REFER = 1 << 13,
	FS_TRUNCATE = 1 << 14,
	FS_IOCTL_DEV = 1 << 15,
	FS_RESOLVE_UNIX = 1 << 16,

	/* A read-only mount lets a cell connect to a socket, too. */
	FS_READ = FS_EXECUTE | FS_READ_FILE | FS_READ_DIR | FS_RESOLVE_UNIX,
	/* The kernel refuses all other rights in the rule of a file. */
	FS_OF_FILES = FS_EXECUTE | FS_WRITE_FILE | FS_READ_FILE | FS_TRUNCATE | FS_IOCTL_DEV |
		      FS_RESOLVE_UNIX,
};

int landlock_abi(struct cell_error *err)
{
	long abi = syscall(SYS_landlock_create_ruleset, NULL, 0UL, CREATE_RULESET_VERSION);

	if (abi < 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "Landlock does not work here (%s): use a kernel that has it "
				 "switched on, and a container that allows its system calls",
				 strerror(errno));
	/* The first version refuses each rename from one folder to another. */
	if (abi < LANDLOCK_ABI_RENAME)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"this kernel's Landlock is too old: use Linux 5.19 or later");
	return (int)abi;
}

static uint64_t rights_known(int abi)
{
	uint64_t rights = FS_REFER | (FS_REFER - 1);

	if (abi >= LANDLOCK_ABI_TRUNCATE)
		rights |= FS_TRUNCATE;
	if (abi >= LANDLOCK_ABI_IOCTL)
		rights |= FS_IOCTL_DEV;
	if (abi >= LANDLOCK_ABI_SOCKETS)
		rights |= FS_RESOLVE_UNIX;
	return rights;
}

static int ruleset_create(const struct ruleset *ruleset)
{
	long fd = syscall(SYS_landlock_create_ruleset, ruleset, sizeof *ruleset, 0);

	return fd < 0 ? -errno : (int)fd;
}

int landlock_open(struct landlock *ret, int abi, struct cell_error *err)
{
	struct ruleset ruleset = { .handled_access_fs = rights_known(abi) };
	int fd;

	if (abi >= LANDLOCK_ABI_SCOPES)
		ruleset.scoped = SCOPED_ABSTRACT_UNIX_SOCKET | SCOPED_SIGNAL;
	fd = ruleset_create(&ruleset);
	if (fd < 0)
		return cell_fail(err, fd, "making Landlock's rules: %s", strerror(-fd));
	*ret = (struct landlock){ .abi = abi, .fd = fd };
	return 0;
}

int landlock_allow(const struct landlock *rules, const char *path,
		   enum landlock_access access)
{
	cell_cleanup(fd_close) int fd = open(path, O_PATH | O_CLOEXEC);
	struct path_beneath rule = { .allowed_access = rights_known(rules->abi),
				     .parent_fd = fd };
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (access == LANDLOCK_LIST)
		rule.allowed_access &= FS_READ_DIR;
	if (access == LANDLOCK_READ)
		rule.allowed_access &= FS_READ;
	if (!S_ISDIR(st.st_mode))
		rule.allowed_access &= FS_OF_FILES;
	if (syscall(SYS_landlock_add_rule, rules->fd, RULE_PATH_BENEATH, &rule, 0) < 0)
		return -errno;
	return 0;
}

int landlock_enforce(struct landlock *rules)
{
	int r = 0;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    syscall(SYS_landlock_restrict_self, rules->fd, 0) < 0)
		r = -errno;
	fd_close(&rules->fd);
	return r;
}

int landlock_abstract_sockets(void)
{
	/* Nothing about files: bwrap could not mount any more. */
	const struct ruleset ruleset = { .scoped = SCOPED_ABSTRACT_UNIX_SOCKET };
	struct landlock rules = { .fd = ruleset_create(&ruleset) };

	return rules.fd < 0 ? rules.fd : landlock_enforce(&rules);
}
