#include "inherited.h"

#include "callstate.h"
#include "../base/asan.h"
#include "../transport/sock.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#define VARIABLE "CELL_CONTROL_FD"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_found;   /* the variable was read, and is gone */
static bool is_taken;   /* by a runtime */
static int shared = -1; /* threads attach through it; -1: it is closed */

bool inherited_exists(void)
{
	bool exists;

	(void)pthread_mutex_lock(&lock);
	exists = is_found || getenv(VARIABLE);
	(void)pthread_mutex_unlock(&lock);
	return exists;
}

static int find_locked(struct cell_error *err)
{
	const char *text = is_found ? NULL : getenv(VARIABLE);
	int fd;

	if (!text)
		return 0;
	fd = atoi(text);
	/* Ours alone: children of this process must not find it. */
	if (fcntl(fd, F_SETFD, FD_CLOEXEC) < 0 || fcntl(fd, F_SETFL, O_NONBLOCK) < 0)
		return cell_fail(err, -errno, VARIABLE "=%s is not a descriptor", text);
	(void)unsetenv(VARIABLE);
	is_found = true;
	shared = fd;
	return 0;
}

/* A packet is sent whole, so it cannot mix with those of the socket's own runtime. */
int inherited_hand_over(int through, int far_end, struct cell_error *err)
{
	const struct frame frame = { .kind = FRAME_ONE_WAY,
				     .call_id = 1,
				     .code = core_method("Attach")->hash };
	struct pollfd room = { .fd = through, .events = POLLOUT };
	uint8_t header[FRAME_HEADER_SIZE];
	const struct iovec part = { header, sizeof header };
	int r;

	frame_encode(&frame, header);
	do
		r = sock_send(through, &part, 1, &far_end, 1, err);
	while (r == SOCK_WAIT && poll(&room, 1, CELL_CONNECT_TIMEOUT_MS) != 0);
	if (r != 0)
		return cell_fail(err, CELL_UNAVAILABLE,
				 "cellcore does not read from this cell");
	return 0;
}

int inherited_attach(int through, int *ret_fd, struct cell_error *err)
{
	int ends[2], r = sock_pair(ends, SOCK_SEQPACKET, err);

	if (r < 0)
		return r;
	r = inherited_hand_over(through, ends[1], err);
	fd_close(&ends[1]);
	if (r < 0) {
		fd_close(&ends[0]);
		return r;
	}
	*ret_fd = ends[0];
	return 0;
}

/* *RET_FD is the socket itself, or with *RET_IS_COPY a copy to attach through. */
static int take_locked(int *ret_fd, bool *ret_is_copy, struct cell_error *err)
{
	int r = find_locked(err);

	if (r < 0)
		return r;
	if (shared < 0)
		return cell_fail(err, CELL_UNAVAILABLE,
				 "the connection to cellcore is closed");
	*ret_is_copy = is_taken || gettid() != getpid();
	*ret_fd = *ret_is_copy ? fcntl(shared, F_DUPFD_CLOEXEC, 0) : shared;
	if (*ret_fd < 0)
		return cell_fail(err, -errno, "a socket for this thread: %s",
				 strerror(errno));
	is_taken |= !*ret_is_copy;
	return 0;
}

int inherited_open(int *ret_fd, struct cell_error *err)
{
	bool is_copy = false;
	int fd = -1, r;

	(void)pthread_mutex_lock(&lock);
	r = take_locked(&fd, &is_copy, err);
	(void)pthread_mutex_unlock(&lock);
	if (r < 0)
		return r;
	if (!is_copy) {
		*ret_fd = fd;
		return 0;
	}
	r = inherited_attach(fd, ret_fd, err);
	fd_close(&fd);
	return r;
}

/* Before the socket is closed, and its number can be another's. */
static void on_broken(void *userdata, const char *text)
{
	const struct connection *control = userdata;

	(void)text;
	(void)pthread_mutex_lock(&lock);
	if (shared == control->carrier.fd)
		shared = -1;
	(void)pthread_mutex_unlock(&lock);
	/*
	 * cellcore kills a process a second after this socket closes, and the search for leaks
	 * at the exit may take longer. So a copy stays open.
	 */
	if (asan_is_users() && control->rt->must_stop && control->rt->is_closing)
		(void)fcntl(control->carrier.fd, F_DUPFD_CLOEXEC, 0);
}

void inherited_watch(struct connection *control)
{
	control->on_broken = on_broken;
	control->userdata = control;
}

void inherited_move(struct connection *control)
{
	(void)pthread_mutex_lock(&lock);
	shared = control->carrier.fd;
	is_taken = true;
	(void)pthread_mutex_unlock(&lock);
}
