#include "bwrap.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define MAX_NAMESPACES "/proc/sys/user/max_user_namespaces"

/*
 * Which options this bwrap has. Asking it (--help) takes a millisecond for every instance
 * that starts; the names are plain text in the program, and reading it takes microseconds.
 */
static void options_find(struct bwrap *bwrap)
{
	int fd = open(bwrap->path, O_RDONLY | O_CLOEXEC);
	struct statvfs fs;
	struct stat st;
	void *text;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_size > 0) {
		bwrap->is_setuid = (st.st_mode & S_ISUID) && st.st_uid == 0;
		text = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
		if (text != MAP_FAILED) {
			bwrap->has_disable_userns =
				memmem(text, (size_t)st.st_size, "--disable-userns", 16);
			bwrap->has_size =
				memmem(text, (size_t)st.st_size, "--size BYTES", 12);
			(void)munmap(text, (size_t)st.st_size);
		}
	}
	(void)close(fd);
	/*
	 * The two exclude each other: a setuid bwrap makes no user namespace. And bwrap
	 * writes to /proc/sys for it, which containers have read-only; our filter of system
	 * calls refuses further namespaces as well.
	 */
	if (bwrap->is_setuid ||
	    (statvfs(MAX_NAMESPACES, &fs) == 0 && (fs.f_flag & ST_RDONLY)))
		bwrap->has_disable_userns = false;
}

int bwrap_find(struct bwrap *ret, struct cell_error *err)
{
	const char *path = getenv("PATH");

	if (!path || !*path)
		path = "/usr/local/bin:/usr/bin:/bin";
	while (*path) {
		size_t len = strcspn(path, ":");
		int n;

		*ret = (struct bwrap){ .is_setuid = false };
		n = snprintf(ret->path, sizeof ret->path, "%.*s/bwrap", (int)len, path);
		/* An empty word is the current folder; nothing is looked for there. */
		if (len && n > 0 && (size_t)n < sizeof ret->path &&
		    access(ret->path, X_OK) == 0) {
			options_find(ret);
			return 0;
		}
		path += len + (path[len] == ':');
	}
	return cell_fail(
		err, -ENOENT,
		"bwrap (bubblewrap) is not installed: install the package 'bubblewrap'");
}

/* Whether a file of /proc/sys starts with WORD. */
static bool setting_is(const char *path, const char *word)
{
	char text[32] = "";
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n;

	if (fd < 0)
		return false;
	n = read(fd, text, sizeof text - 1);
	(void)close(fd);
	text[n > 0 ? n : 0] = '\0';
	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, word) == 0;
}

/* Why this machine refuses ERROR. AppArmor does so late, and always with EACCES. */
static int probe_fail(int error, struct cell_error *err)
{
	static const struct {
		int error;
		const char *setting;
		const char *value;
		const char *command;
	} reasons[] = {
		{ EPERM, "/proc/sys/kernel/unprivileged_userns_clone", "0",
		  "sysctl kernel.unprivileged_userns_clone=1" },
		{ EACCES, "/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1",
		  "sysctl kernel.apparmor_restrict_unprivileged_userns=0" },
		{ ENOSPC, MAX_NAMESPACES, "0", "sysctl user.max_user_namespaces=10000" },
	};

	for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
		if (error == reasons[i].error &&
		    setting_is(reasons[i].setting, reasons[i].value))
			return cell_fail(
				err, CELL_PERMISSION_DENIED,
				"user namespaces are switched off, and bwrap needs them: run '%s'",
				reasons[i].command);
	if (error == ENOSPC)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"user.max_user_namespaces is reached, here or outside of this "
			"container, and bwrap needs one more: raise it");
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"user namespaces do not work here (%s): start the container with "
		"--security-opt for seccomp, apparmor and systempaths=unconfined",
		strerror(error));
}

static int proc_fail(int error, struct cell_error *err)
{
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"a sandbox needs a new /proc, which is refused where parts of /proc are hidden "
		"(%s): start the container with --security-opt systempaths=unconfined",
		strerror(error));
}

static int text_write(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	int r = fd < 0 || write(fd, text, strlen(text)) < 0 ? errno : 0;

	if (fd >= 0)
		(void)close(fd);
	return r;
}

/* What the child says: nothing, or a step of bwrap's that failed, and why. */
#define STEP_NAMESPACE 64
#define STEP_PROC      128

/*
 * In the new namespaces, what bwrap does first. AppArmor lets everybody make a user namespace
 * and then takes its rights away; a container may hide parts of /proc.
 */
static int probe_inside(uid_t uid, gid_t gid)
{
	char map[32];
	int r;

	/* Who has changed its user may not write to its own /proc/self. */
	(void)prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
	r = text_write("/proc/self/setgroups", "deny");
	(void)snprintf(map, sizeof map, "%u %u 1", (unsigned)uid, (unsigned)uid);
	r = r ? r : text_write("/proc/self/uid_map", map);
	(void)snprintf(map, sizeof map, "%u %u 1", (unsigned)gid, (unsigned)gid);
	r = r ? r : text_write("/proc/self/gid_map", map);
	if (!r && mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
		r = errno;
	if (r)
		return STEP_NAMESPACE | (r & 63);
	if (mount("proc", "/proc", "proc", MS_NOSUID | MS_NOEXEC | MS_NODEV, NULL) < 0)
		return STEP_PROC | (errno & 63);
	return 0;
}

static int probe_namespaces(struct cell_error *err)
{
	unsigned long flags = CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | SIGCHLD;
	uid_t uid = geteuid();
	gid_t gid = getegid();
	int status = 0;
	pid_t pid;

	/* As fork() does it: without a stack of its own the child has a copy of ours. */
	pid = (pid_t)syscall(SYS_clone, flags, NULL, NULL, NULL, 0UL);
	if (pid < 0)
		return probe_fail(errno, err);
	if (pid == 0)
		_exit(probe_inside(uid, gid));
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	status = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
	if (status & STEP_PROC)
		return proc_fail(status & 63, err);
	return status ? probe_fail(status & 63, err) : 0;
}

/* Run `true` in a sandbox. WHY is what bwrap says if it cannot. */
static int bwrap_run(const struct bwrap *bwrap, char *why, size_t size)
{
	int pipes[2], status = 0;
	ssize_t n;
	pid_t pid;

	if (pipe2(pipes, O_CLOEXEC) < 0)
		return -errno;
	pid = fork();
	if (pid == 0) {
		(void)dup2(pipes[1], STDERR_FILENO);
		(void)execl(bwrap->path, "bwrap", "--unshare-all", "--unshare-user",
			    "--cap-drop", "ALL", "--as-pid-1", "--ro-bind", "/", "/",
			    "--proc", "/proc", "--dev", "/dev",
			    bwrap->has_disable_userns ? "--disable-userns" : "--",
			    "/bin/true", (char *)NULL);
		_exit(127);
	}
	(void)close(pipes[1]);
	n = pid < 0 ? 0 : read(pipes[0], why, size - 1);
	why[n > 0 ? n : 0] = '\0';
	why[strcspn(why, "\n")] = '\0';
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	(void)close(pipes[0]);
	return pid > 0 && WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -EPERM;
}

int bwrap_probe(const struct bwrap *bwrap, struct cell_error *err)
{
	char why[128];
	int r = bwrap->is_setuid ? 0 : probe_namespaces(err);

	/* AppArmor may have a profile that allows bwrap what it forbids others. */
	return r < 0 && bwrap_run(bwrap, why, sizeof why) == 0 ? 0 : r;
}

int bwrap_try(const struct bwrap *bwrap, struct cell_error *err)
{
	char why[128];
	int r = bwrap_run(bwrap, why, sizeof why);

	if (r == 0 || (!bwrap->is_setuid && (r = probe_namespaces(err)) < 0))
		return r;
	return cell_fail(err, CELL_PERMISSION_DENIED, "%s: mend that",
			 why[0] ? why : "bwrap fails here");
}
