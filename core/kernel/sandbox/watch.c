#include "watch.h"

#include <arpa/inet.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <ctype.h>
#include <fcntl.h>
#include <seccomp.h>
#include <stdio.h>

#include "argv.h"

/* Of a path, so that the message fits. */
#define PATH_SHOWN_MAX 100
#define DNS_PORT       53

enum kind {
	OPENS, /* the flags follow the path */
	CREATES,
	CHANGES,
	CONNECTS,
	SENDS /* the argument is a struct msghdr */
};

static const struct rule {
	const char *name;
	enum kind kind;
	unsigned arg; /* the path or the address */
} rules[] = {
	{ "open", OPENS, 0 },        { "openat", OPENS, 1 },      { "creat", CREATES, 0 },
	{ "mkdir", CREATES, 0 },     { "mkdirat", CREATES, 1 },   { "mknodat", CREATES, 1 },
	{ "link", CREATES, 1 },      { "linkat", CREATES, 3 },    { "symlink", CREATES, 1 },
	{ "symlinkat", CREATES, 2 }, { "rename", CREATES, 1 },    { "renameat", CREATES, 3 },
	{ "renameat2", CREATES, 3 }, { "unlink", CHANGES, 0 },    { "unlinkat", CHANGES, 1 },
	{ "rmdir", CHANGES, 0 },     { "truncate", CHANGES, 0 },  { "chmod", CHANGES, 0 },
	{ "fchmodat", CHANGES, 1 },  { "utimensat", CHANGES, 1 }, { "connect", CONNECTS, 1 },
	{ "sendto", CONNECTS, 4 },   { "sendmsg", SENDS, 1 },     { "sendmmsg", SENDS, 1 },
};
#define N_RULES (sizeof rules / sizeof rules[0])

static int rule_add(scmp_filter_ctx ctx, size_t index)
{
	static const uint64_t flags[] = { O_WRONLY, O_RDWR, O_CREAT };
	const struct rule *rule = &rules[index];
	int number = seccomp_syscall_resolve_name(rule->name), r = 0;

	if (number < 0)
		return 0; /* this processor lacks the call */
	if (rule->kind != OPENS)
		return seccomp_rule_add(ctx, SCMP_ACT_TRACE(index), number, 0);
	/* Compilers read many files; that costs them nothing. */
	for (size_t i = 0; r == 0 && i < sizeof flags / sizeof flags[0]; i++)
		r = seccomp_rule_add(ctx, SCMP_ACT_TRACE(index), number, 1,
				     SCMP_CMP64(rule->arg + 1, SCMP_CMP_MASKED_EQ, flags[i],
						flags[i]));
	return r;
}

int watch_install(void)
{
	scmp_filter_ctx ctx = seccomp_init(SCMP_ACT_ALLOW);
	int r = ctx ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < N_RULES; i++)
		r = rule_add(ctx, i);
	if (r == 0)
		r = seccomp_load(ctx);
	seccomp_release(ctx);
	return r;
}

/* Read from /proc/PID/NAME at OFFSET. The bytes that cannot be read are zero. */
static void proc_read(pid_t pid, const char *name, uint64_t offset, void *out, size_t size)
{
	char path[48];
	int fd;

	memset(out, 0, size);
	(void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	(void)!pread(fd, out, size, (off_t)offset);
	fd_close(&fd);
}

static const char *make_printable(char *text)
{
	for (char *at = text; *at; at++)
		if (!isprint((unsigned char)*at))
			*at = '?';
	return text;
}

struct process_name {
	char text[17];
};

static struct process_name process_name(pid_t pid)
{
	struct process_name name = { "" };

	proc_read(pid, "comm", 0, name.text, sizeof name.text - 1);
	name.text[strcspn(name.text, "\n")] = '\0';
	(void)make_printable(name.text);
	return name;
}

static int check_address(pid_t pid, uint64_t pointer, struct cell_error *err)
{
	struct sockaddr_in address; /* IPv6 has its port at the same place */
	unsigned port;

	proc_read(pid, "mem", pointer, &address, sizeof address);
	if (address.sin_family != AF_INET && address.sin_family != AF_INET6)
		return 0;
	port = ntohs(address.sin_port);
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "the build wants the network: %s tried to reach port %u%s",
			 process_name(pid).text, port, port == DNS_PORT ? " (DNS)" : "");
}

static int check_message(pid_t pid, uint64_t pointer, struct cell_error *err)
{
	struct msghdr message;

	proc_read(pid, "mem", pointer, &message, sizeof message);
	return check_address(pid, (uintptr_t)message.msg_name, err);
}

static bool path_is_outside(const char *path)
{
	static const char *const own[] = { SANDBOX_BUILD, "/tmp", "/dev", "/proc" };

	for (size_t i = 0; i < sizeof own / sizeof own[0]; i++)
		if (cell_path_is_below(path, own[i]))
			return false;
	return *path == '/';
}

static int check_path(const struct watched_call *call, const struct rule *rule,
		      int64_t result, struct cell_error *err)
{
	bool creates = rule->kind == CREATES ||
		       (rule->kind == OPENS && (call->args[rule->arg + 1] & O_CREAT));
	char path[PATH_SHOWN_MAX + 1] = "";

	/* Most of the machine's folders are missing here, so ENOENT counts, too. */
	if (result != -EROFS && result != -EACCES && !(result == -ENOENT && creates))
		return 0;
	proc_read(call->pid, "mem", call->args[rule->arg], path, PATH_SHOWN_MAX);
	if (result != -EROFS && !path_is_outside(path))
		return 0;
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "the build writes outside its folder: %s tried to change '%s'",
			 process_name(call->pid).text, make_printable(path));
}

int watch_check(const struct watched_call *call, int64_t result, struct cell_error *err)
{
	const struct rule *rule;

	/* The build may add filters of its own. */
	if (call->rule >= N_RULES)
		return 0;
	rule = &rules[call->rule];
	switch (rule->kind) {
	case CONNECTS: return check_address(call->pid, call->args[rule->arg], err);
	case SENDS: return check_message(call->pid, call->args[rule->arg], err);
	default: return check_path(call, rule, result, err);
	}
}
