/*
 * dehydrated runs in the order's folder, and all paths are relative to that: it does not
 * quote each of them. Its hook reaches us through its standard input, which is a socket.
 */
#include "acme.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define CLIENT   "dehydrated"
#define FILE_MAX (32 << 10)
/* Before version 0.7.1 it gives up when the CA refuses a nonce, as a CA may at any time. */
#define RUNS_MAX 8

static const char config[] =
	"ACCOUNTDIR=accounts\n"
	"WELLKNOWN=work\n"
	"HOOK=work/hook\n"
	"KEYSIZE=2048\n"
	"KEY_ALGO=prime256v1\n"
	"export TMPDIR=work\n"
	"CURL_OPTS='--show-error --connect-timeout 15 --globoff'\n"
	"[ ! -s work/root.pem ] || CURL_OPTS+=' --cacert work/root.pem'\n";

/* It must ignore the events that it does not know. */
static const char hook[] =
	"#!/bin/sh\n"
	"case $1 in\n"
	"deploy_challenge)\n"
	"	printf '%s\\n' \"$4\" >&0 && read -r _ ;;\n"
	"invalid_challenge)\n"
	"	printf '%s\\n' \"$3\" | sed -n 's/^\\[\"error\"\\]//p' >work/problem ;;\n"
	"request_failure)\n"
	"	printf '%s\\n' \"$3\" >work/problem\n"
	"	printf '%s\\n' \"$5\" >work/headers ;;\n"
	"esac\n";

static const char *path_of(struct cell_call *call, const struct acme_order *order,
			   const char *name)
{
	/* Without memory, each use of the path fails. */
	return cell_arena_printf(cell_arena(call), "%s/%s", order->folder, name) ?: "";
}

/* "" if it cannot be read. */
static const char *file_get(struct cell_call *call, const struct acme_order *order,
			    const char *name)
{
	char *text;
	size_t len;

	if (path_read(path_of(call, order, name), FILE_MAX, cell_arena(call), &text, &len,
		      NULL) < 0)
		return "";
	return text;
}

static int work_prepare(struct cell_call *call, const struct acme_order *order)
{
	const char *const files[][2] = { { "work/config", config },
					 { "work/hook", hook },
					 { "work/root.pem", order->spec->root } };
	const char *work = path_of(call, order, "work");
	struct cell_error *err = cell_error_slot(call);
	int r = path_remove(work, err) ?: folder_create(work, err);

	for (size_t i = 0; r == 0 && i < sizeof files / sizeof *files; i++) {
		const char *path = path_of(call, order, files[i][0]);

		r = path_put(path, files[i][1], strlen(files[i][1]), 0700, 0);
		if (r < 0)
			return path_fail(err, r, "write", path);
	}
	return r;
}

static int client_start(struct cell_call *call, const struct acme_order *order, int link,
			pid_t *ret_pid)
{
	const char *argv[] = {
		CLIENT,        "--cron",          "--accept-terms", "--config",
		"work/config", "--no-lock",       "--ca",           order->spec->directory,
		"--domain",    order->spec->host, "--alias",        "site",
		NULL
	};
	const char *path = path_of(call, order, "work/log");
	cell_cleanup(fd_close) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	cell_cleanup(fd_close) int log = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	struct subprocess client = SUBPROCESS(NULL, argv);
	sigset_t none;
	int r;

	if (log < 0)
		return path_fail(cell_error_slot(call), -errno, "write", path);
	(void)sigemptyset(&none);
	client.folder = order->folder;
	client.in = link;
	client.out = null;
	client.err = log;
	client.closes_others = true;
	client.leads_group = true;
	client.blocked = &none;
	r = subprocess_start(&client, ret_pid);
	if (r == -ENOENT)
		return cell_refuse(
			call, r, "the ACME client is missing; run: sudo apt install " CLIENT);
	return r < 0 ? cell_refuse(call, r, "cannot run " CLIENT ": %s", strerror(-r)) : 0;
}

/* Serve the hook until the client has ended. Each packet is one line. */
static int client_follow(struct cell_call *call, const struct acme_order *order, int link)
{
	for (;;) {
		char line[512];
		ssize_t n;
		int r = cell_wait_readable(call, link);

		if (r == CELL_DEADLINE_EXCEEDED)
			return cell_refuse(call, r,
					   "the CA has not finished the order in time");
		if (r < 0)
			return r;
		n = recv(link, line, sizeof line, MSG_DONTWAIT);
		if (n < 0 && errno == EAGAIN)
			continue;
		if (n <= 0)
			return 0;
		line[n - 1] = '\0';
		r = order->on_challenge(call, order->userdata, line);
		if (r < 0)
			return r;
		(void)send(link, "\n", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	}
}

/* We are process 1 of the sandbox, so its children become ours. */
static void client_end(pid_t pid)
{
	(void)kill(-pid, SIGKILL);
	while (waitpid(-pid, NULL, 0) > 0 || errno == EINTR)
		continue;
}

static int client_run(struct cell_call *call, const struct acme_order *order)
{
	int ends[2], r = work_prepare(call, order);
	pid_t pid = 0;

	if (r < 0)
		return r;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return cell_refuse(call, -errno, "socketpair: %s", strerror(errno));
	r = client_start(call, order, ends[1], &pid);
	(void)close(ends[1]);
	if (r == 0) {
		r = client_follow(call, order, ends[0]);
		client_end(pid);
	}
	(void)close(ends[0]);
	return r;
}

static bool run_once(struct cell_call *call, struct acme_order *order)
{
	const int r = client_run(call, order);

	if (r < 0) {
		order->problem = problem_read("", "", cell_error(call)->text, 0);
		return false;
	}
	order->pem.chain = file_get(call, order, "work/certs/site/fullchain.pem");
	order->pem.key = file_get(call, order, "work/certs/site/privkey.pem");
	if (*order->pem.chain && *order->pem.key)
		return true;
	order->problem =
		problem_read(file_get(call, order, "work/problem"),
			     file_get(call, order, "work/headers"),
			     file_get(call, order, "work/log"), clock_ms(CLOCK_REALTIME));
	return false;
}

bool acme_run(struct cell_call *call, struct acme_order *order)
{
	bool is_issued = false, has_new_account = false;

	for (unsigned i = 0; i < RUNS_MAX && !is_issued; i++) {
		is_issued = run_once(call, order);
		if (is_issued || order->problem.kind == PROBLEM_NONCE)
			continue;
		if (order->problem.kind != PROBLEM_ACCOUNT || has_new_account)
			break;
		(void)path_remove(path_of(call, order, "accounts"), NULL);
		has_new_account = true;
	}
	(void)path_remove(path_of(call, order, "work"), NULL);
	return is_issued;
}
