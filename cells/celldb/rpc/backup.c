/* A copy of a store as a stream: the database writes into a pipe, and the handler reads it.
 */
#include "tools.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Bytes of a backup in one item; and what its pipe holds, so that writer and reader overlap.
 */
#define CHUNK_BYTES (256 * 1024)
#define PIPE_BYTES  (1024 * 1024)

/* What both have; who is done last frees it. */
struct backup {
	struct database *db;
	int fd; /* that is written to */
	struct cell_error
		error; /* once it is closed: why the copy is not whole; code 0: it is */
	unsigned users;
};

static void backup_unref(struct backup *backup)
{
	if (--backup->users)
		return;
	database_unref(backup->db);
	free(backup);
}

static void backup_write(struct cell_call *call, void *userdata)
{
	struct backup *backup = userdata;
	int r = cell_call_is_cancelled(call) ? CELL_CANCELLED
					     : celldb_backup(backup->db, call, backup->fd);

	if (r < 0) {
		backup->error = *cell_error(call);
		if (backup->error.code != r)
			(void)cell_fail(&backup->error, r, "copying the store failed");
	}
	(void)close(backup->fd);
	backup_unref(backup);
}

/* Both ends to RET, which are the caller's. */
static int backup_pipe(struct cell_call *call, int ret[2])
{
	if (pipe2(ret, O_CLOEXEC) < 0)
		return cell_refuse(call, -errno, "making a pipe: %s", strerror(errno));
	/* A smaller one only takes more turns. */
	(void)fcntl(ret[0], F_SETPIPE_SZ, PIPE_BYTES);
	(void)fcntl(ret[0], F_SETFL, O_NONBLOCK);
	return 0;
}

static int backup_send(struct cell_call *call, int fd, struct sink *out)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), CHUNK_BYTES);
	ssize_t n;
	int r = 0;

	if (!bytes)
		return no_memory(cell_error_slot(call), "a backup");
	while (r == 0 && (n = read(fd, bytes, CHUNK_BYTES)) != 0) {
		if (n > 0)
			r = out->send(out,
				      &(struct cell_bytes){ .len = (size_t)n, .at = bytes });
		else if (errno == EAGAIN)
			r = cell_wait_readable(call, fd);
		else if (errno != EINTR)
			r = cell_refuse(call, -errno, "reading a backup: %s",
					strerror(errno));
	}
	return r;
}

static int backup_start(struct database *db, struct cell_call *call, int fd,
			struct backup **ret)
{
	struct backup *backup = calloc(1, sizeof *backup);
	int r;

	if (!backup) {
		(void)close(fd);
		return no_memory(cell_error_slot(call), "a backup");
	}
	*backup = (struct backup){ .db = db, .fd = fd, .users = 2 };
	r = cell_spawn_task(call, backup_write, backup);
	if (r < 0) {
		(void)close(fd);
		free(backup);
		return r;
	}
	(void)database_ref(db);
	*ret = backup;
	return 0;
}

int backup_stream(struct database *db, struct cell_call *call, struct sink *out)
{
	struct backup *copy = NULL;
	int ends[2], r = backup_pipe(call, ends);

	if (r < 0)
		return r;
	r = backup_start(db, call, ends[1], &copy);
	if (r == 0) {
		r = backup_send(call, ends[0], out);
		/* The pipe's end was the task's last act but one. */
		if (r == 0 && copy->error.code < 0)
			r = cell_refuse(call, copy->error.code, "%s", copy->error.text);
		backup_unref(copy);
	}
	(void)close(ends[0]);
	return r;
}
