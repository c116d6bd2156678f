#include "processes.h"

#include <cell/internal/clock.h>
#include <cell/internal/file.h>
#include <cell/internal/pidfd.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/kcmp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* What the kernel says of a process that has not ended. */
struct relation {
	pid_t parent;
	pid_t session;
};

/* Of PID; false if it has ended. */
static bool relation_read(pid_t pid, struct relation *ret)
{
	char path[64], line[512], *end;
	ssize_t n;

	(void)snprintf(path, sizeof path, "/proc/%ld/stat", (long)pid);
	n = file_read(path, line, sizeof line);
	/* The name, in parentheses, may hold anything; what follows the last one is fixed. */
	end = n > 0 ? strrchr(line, ')') : NULL;
	if (!end || strlen(end) < 5 || end[2] == 'Z' || end[2] == 'X')
		return false;
	ret->parent = (pid_t)strtol(end + 4, &end, 10);
	(void)strtol(end, &end, 10); /* the process group */
	ret->session = (pid_t)strtol(end, NULL, 10);
	return true;
}

static bool is_in(const struct processes *processes, pid_t pid)
{
	for (size_t i = 0; i < processes->n; i++)
		if (processes->list[i].pid == pid)
			return true;
	return false;
}

/* What is asked of a process before it is taken, and once more with its pidfd in hand. */
typedef bool wanted_fn(const struct processes *processes, pid_t pid, const void *userdata);

static bool add_if(struct processes *processes, pid_t pid, wanted_fn *is_wanted,
		   const void *userdata)
{
	void *list;
	int fd;

	if (pid <= 0 || pid == getpid() || is_in(processes, pid) ||
	    !is_wanted(processes, pid, userdata))
		return false;
	fd = pidfd_open(pid, 0);
	if (fd < 0)
		return false;
	list = realloc(processes->list, (processes->n + 1) * sizeof processes->list[0]);
	if (list)
		processes->list = list;
	if (!list || !is_wanted(processes, pid, userdata)) {
		(void)close(fd);
		return false;
	}
	processes->list[processes->n].pid = pid;
	processes->list[processes->n++].fd = fd;
	processes->n_seen++;
	return true;
}

/* Try every process there is. The pid of the last one taken, or 0. */
static pid_t add_each(struct processes *processes, wanted_fn *is_wanted, const void *userdata)
{
	DIR *dir = opendir("/proc");
	struct dirent *entry;
	pid_t last = 0;

	while (dir && (entry = readdir(dir))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (add_if(processes, pid, is_wanted, userdata))
			last = pid;
	}
	if (dir)
		(void)closedir(dir);
	return last;
}

static bool is_below(const struct processes *processes, pid_t pid, const void *userdata)
{
	const pid_t *top = userdata;
	struct relation relation;

	return pid != *top && relation_read(pid, &relation) && relation.parent > 0 &&
	       (relation.parent == *top || is_in(processes, relation.parent));
}

void processes_add_below(struct processes *processes, pid_t pid)
{
	/* A child may stand before its parent in /proc: look until nothing is new. */
	while (pid > 0 && add_each(processes, is_below, &pid))
		;
}

/* Append the children that PID's threads have to LIST; the new N. */
static size_t children_read(pid_t pid, struct process_usage *list, size_t n)
{
	char path[64], text[8 * PROCESSES_MEASURED_MAX];
	struct dirent *entry;
	DIR *dir;

	(void)snprintf(path, sizeof path, "/proc/%ld/task", (long)pid);
	dir = opendir(path);
	while (dir && (entry = readdir(dir))) {
		char *at = text, *end;
		pid_t child;

		(void)snprintf(path, sizeof path, "/proc/%ld/task/%.20s/children", (long)pid,
			       entry->d_name);
		if (file_read(path, text, sizeof text) <= 0)
			continue;
		for (;
		     n < PROCESSES_MEASURED_MAX && (child = (pid_t)strtol(at, &end, 10)) > 0;
		     at = end)
			list[n++].pid = child;
	}
	if (dir)
		(void)closedir(dir);
	return n;
}

/* The sum of two lines of /proc/PID/NAME that count KiB, in bytes. False without them. */
static bool sizes_read(pid_t pid, const char *name, const char *first, const char *second,
		       uint64_t *ret_bytes)
{
	char path[64], text[8192];
	const char *a, *b;

	(void)snprintf(path, sizeof path, "/proc/%ld/%s", (long)pid, name);
	if (file_read(path, text, sizeof text) <= 0)
		return false;
	a = strstr(text, first);
	b = strstr(text, second);
	if (!a || !b)
		return false;
	*ret_bytes = 1024 * (strtoull(a + strlen(first), NULL, 10) +
			     strtoull(b + strlen(second), NULL, 10));
	return true;
}

static uint64_t cpu_of(pid_t pid)
{
	struct timespec used;
	clockid_t clock;

	if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) < 0)
		return 0;
	return time_ns(used);
}

/* PARENT 0: none. Between vfork() and exec a child lives in its parent's memory. */
static void measure(struct process_usage *usage, pid_t parent)
{
	usage->cpu_ns = cpu_of(usage->pid);
	usage->memory_bytes = 0;
	if (!parent || syscall(SYS_kcmp, parent, usage->pid, KCMP_VM, 0L, 0L) != 0)
		(void)sizes_read(usage->pid, "status",
				 "\nRssAnon:", "\nVmSwap:", &usage->memory_bytes);
}

bool processes_can_measure(void)
{
	return access("/proc/thread-self/children", R_OK) == 0;
}

size_t processes_measure(pid_t pid, struct process_usage ret[static PROCESSES_MEASURED_MAX])
{
	size_t n = 1;

	ret[0].pid = pid;
	measure(&ret[0], 0);
	for (size_t i = 0; i < n; i++) {
		size_t child = n;

		for (n = children_read(ret[i].pid, ret, n); child < n; child++)
			measure(&ret[child], ret[i].pid);
	}
	return n;
}

void processes_usage(pid_t pid, uint64_t *ret_memory_bytes, uint64_t *ret_cpu_ns)
{
	struct process_usage list[PROCESSES_MEASURED_MAX];
	size_t n = processes_measure(pid, list);

	*ret_memory_bytes = *ret_cpu_ns = 0;
	for (size_t i = 0; i < n; i++) {
		*ret_memory_bytes += list[i].memory_bytes;
		*ret_cpu_ns += list[i].cpu_ns;
	}
}

uint64_t processes_memory_exact(const struct process_usage *list, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++) {
		pid_t pid = list[i].pid;
		uint64_t bytes = 0;

		/* One that has ended has left its share to the others: do not use its old
		 * size. */
		if (list[i].memory_bytes &&
		    !sizes_read(pid, "smaps_rollup", "\nPss_Anon:", "\nSwapPss:", &bytes))
			(void)sizes_read(pid, "status", "\nRssAnon:", "\nVmSwap:", &bytes);
		sum += bytes;
	}
	return sum;
}

static bool is_left(const struct processes *processes, pid_t pid, const void *userdata)
{
	const pid_t *session = userdata;
	struct relation relation;

	if (!relation_read(pid, &relation))
		return false;
	if (relation.parent != getpid())
		return is_in(processes, relation.parent);
	return *session ? relation.session == *session : relation.session != getsid(0);
}

static bool has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0 ||
	       errno != ECHILD;
}

void processes_add_left(struct processes *processes, pid_t session)
{
	if (!has_children())
		return;
	while (add_each(processes, is_left, &session))
		;
}

/*
 * Whether PID took an exclusive lock on its descriptor NAME. PROC is its folder of /proc. A
 * child that it has just forked has the same descriptor, but did not take it.
 */
static bool is_locked(int proc, const char *name, pid_t pid)
{
	char path[280], text[1024];
	const char *lock;
	char kind[16];
	long locker = 0;
	ssize_t n;
	int fd;

	(void)snprintf(path, sizeof path, "fdinfo/%s", name);
	fd = openat(proc, path, O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? 0 : read(fd, text, sizeof text - 1);
	if (fd >= 0)
		(void)close(fd);
	text[n > 0 ? n : 0] = '\0';
	/* "lock:	1: FLOCK  ADVISORY  WRITE 4711 fe:00:28 0 EOF" */
	lock = strstr(text, "FLOCK");
	return lock && sscanf(lock, "%*s %*s %15s %ld", kind, &locker) == 2 &&
	       strcmp(kind, "WRITE") == 0 && locker == pid;
}

static bool has_locked(const struct processes *, pid_t pid, const void *userdata)
{
	const struct stat *file = userdata;
	char path[64];
	struct dirent *entry;
	bool has = false;
	int proc, fds;
	DIR *dir;

	(void)snprintf(path, sizeof path, "/proc/%ld", (long)pid);
	proc = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (proc < 0)
		return false;
	fds = openat(proc, "fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	dir = fds < 0 ? NULL : fdopendir(fds);
	while (dir && !has && (entry = readdir(dir))) {
		struct stat st;

		has = fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 &&
		      st.st_ino == file->st_ino && st.st_dev == file->st_dev &&
		      is_locked(proc, entry->d_name, pid);
	}
	if (dir)
		(void)closedir(dir);
	(void)close(proc);
	return has;
}

pid_t processes_add_locker(struct processes *processes, const char *path)
{
	struct stat file;
	char text[32];

	if (stat(path, &file) < 0)
		return 0;
	/* The search looks at every descriptor of the machine, so try the file's pid first. */
	if (file_read(path, text, sizeof text) > 0) {
		pid_t pid = (pid_t)strtol(text, NULL, 10);

		if (add_if(processes, pid, has_locked, &file))
			return pid;
	}
	return add_each(processes, has_locked, &file);
}

static bool program_of(pid_t pid, char out[static PATH_MAX])
{
	char path[64];
	ssize_t n;

	(void)snprintf(path, sizeof path, "/proc/%ld/exe", (long)pid);
	n = readlink(path, out, PATH_MAX - 1);
	out[n > 0 ? n : 0] = '\0';
	return n > 0;
}

static bool is_watcher(const struct processes *, pid_t pid, const void *userdata)
{
	const pid_t *child = userdata;
	char ours[PATH_MAX], theirs[PATH_MAX];
	struct relation relation;

	return relation_read(*child, &relation) && relation.parent == pid &&
	       program_of(*child, ours) && program_of(pid, theirs) &&
	       strcmp(ours, theirs) == 0;
}

void processes_add_watcher(struct processes *processes, pid_t pid)
{
	struct relation relation;

	if (relation_read(pid, &relation))
		(void)add_if(processes, relation.parent, is_watcher, &pid);
}

/* Forget those whose descriptor says that they have ended. */
static void drop_ended(struct processes *processes, const struct pollfd *polled)
{
	size_t n = 0;

	for (size_t i = 0; i < processes->n; i++) {
		if (polled[i].revents)
			(void)close(processes->list[i].fd);
		else
			processes->list[n++] = processes->list[i];
	}
	processes->n = n;
}

size_t processes_wait(struct processes *processes, int ms)
{
	struct pollfd *polled = calloc(processes->n ? processes->n : 1, sizeof *polled);

	if (!polled)
		return processes->n;
	for (size_t i = 0; i < processes->n; i++)
		polled[i] = (struct pollfd){ .fd = processes->list[i].fd, .events = POLLIN };
	if (poll(polled, processes->n, ms) > 0)
		drop_ended(processes, polled);
	free(polled);
	return processes->n;
}

void processes_signal(const struct processes *processes, int number)
{
	for (size_t i = 0; i < processes->n; i++)
		(void)pidfd_send_signal(processes->list[i].fd, number, NULL, 0);
}

void processes_free(struct processes *processes)
{
	for (size_t i = 0; i < processes->n; i++)
		(void)close(processes->list[i].fd);
	free(processes->list);
	*processes = (struct processes){ 0 };
}

bool processes_is_traced(pid_t pid)
{
	static const char key[] = "\nTracerPid:";
	char path[64], text[1024];
	const char *at;

	(void)snprintf(path, sizeof path, "/proc/%ld/status", (long)pid);
	if (file_read(path, text, sizeof text) <= 0)
		return false;
	/* The name comes first, but the kernel escapes a newline in it. */
	at = strstr(text, key);
	return at && strtol(at + strlen(key), NULL, 10) > 0;
}
