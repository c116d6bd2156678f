/* The cell's side of a worker. */
#include "process.h"

#include "packet.h"

#include <cell/internal/fd.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/thread.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

/* A worker limits its own CPU time. This is for one that does not run. */
#define PATIENCE_MS 120000

/* On a thread: it waits until the new process has run, which takes long on a busy machine. */
static int start(void *userdata)
{
	int *ret_fd = userdata;
	const char *const argv[] = { "collab", WORKER_OPTION, NULL };
	struct subprocess program = SUBPROCESS("/proc/self/exe", argv);
	int r, ends[2];
	sigset_t none;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
	(void)signal(SIGCHLD, SIG_IGN); /* nobody waits for it */
	(void)sigemptyset(&none);
	program.blocked = &none;
	program.in = ends[1];
	program.closes_others = true;
	r = subprocess_start(&program, &pid);
	fd_close(&ends[1]);
	if (r < 0)
		fd_close(&ends[0]);
	else
		*ret_fd = ends[0];
	return r;
}

int process_start(struct cell_call *call, int *ret_fd)
{
	const int r = thread_run(call, start, ret_fd);

	if (r < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "cannot start a worker: %s",
				   strerror(-r));
	return 0;
}

int process_ask(struct cell_call *call, int fd, const struct collab_work *work,
		struct collab_result *ret_result)
{
	struct cell_call *patient = cell_within_ms(call, PATIENCE_MS);
	const int r = packet_send(patient, fd, cell_arena(call), &collab_work_type, work)
			      ?: packet_receive(patient, fd, cell_arena(call),
						&collab_result_type, ret_result);

	if (r == CELL_ABORTED)
		return cell_refuse(call, r,
				   "yrs has crashed, or needed too much time or memory");
	if (r < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "the worker does not answer: %s",
				   cell_status_name(r));
	return 0;
}
