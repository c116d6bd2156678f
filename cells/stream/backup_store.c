/* A thread writes the copy into a pipe, and the handler reads it. */
#include "backup_store.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <fcntl.h>
#include <string.h>

#define CHUNK_BYTES (64 * 1024)

struct copying {
	pthread_t thread;
	struct cell_store *map;
	int fd; /* the thread closes it */
	int status;
	struct cell_error err;
};

static void *copy_run(void *userdata)
{
	struct copying *it = userdata;

	it->status = cell_store_backup(it->map, it->fd, &it->err);
	fd_close(&it->fd);
	return NULL;
}

static int copy_join(void *userdata)
{
	const struct copying *it = userdata;

	return -pthread_join(it->thread, NULL);
}

static int pipe_send(struct cell_call *call, int fd, struct topics_backup_bytes_sink *out)
{
	uint8_t *chunk = cell_arena_alloc(cell_arena(call), CHUNK_BYTES);
	struct topics_backup_bytes bytes = { .data = chunk };

	if (!chunk)
		return no_memory(cell_error_slot(call), "a backup");
	for (;;) {
		int r = cell_wait_readable(call, fd);
		ssize_t n;

		if (r < 0)
			return r;
		n = TEMP_FAILURE_RETRY(read(fd, chunk, CHUNK_BYTES));
		if (n < 0)
			return cell_refuse(call, -errno, "reading a copy: %s",
					   strerror(errno));
		if (n == 0)
			return 0;
		bytes.n_data = (size_t)n;
		r = topics_backup_bytes_send(out, &bytes);
		if (r < 0)
			return r;
	}
}

int backup_store_send(struct cell_store *map, struct cell_call *call,
		      struct topics_backup_bytes_sink *out)
{
	struct copying it = { .map = map };
	int ends[2], r;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return cell_refuse(call, -errno, "making a pipe: %s", strerror(errno));
	it.fd = ends[1];
	r = thread_start(&it.thread, copy_run, &it);
	if (r < 0) {
		fd_close(&ends[0]);
		fd_close(&ends[1]);
		return cell_refuse(call, r, "starting a thread: %s", strerror(-r));
	}
	r = pipe_send(call, ends[0], out);
	/* After a failure, this ends the thread's next write. */
	fd_close(&ends[0]);
	(void)thread_run(call, copy_join, &it);
	if (r == 0 && it.status < 0)
		return cell_refuse(call, it.status, "%s", it.err.text);
	return r;
}
