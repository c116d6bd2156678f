/* The request is a file in the worker's folder. The answer comes through its standard output.
 */
#include "worker.h"

#include "disk.h"
#include "generate.h"
#include "protoc.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#define REQUEST "request"

/* LEN bytes of an encoded Output follow it. */
struct answer {
	struct cell_error error;
	size_t len;
};

static int encode(const struct cell_message_type *type, const void *message,
		  struct cell_arena *arena, struct blob *ret_blob, struct cell_error *err)
{
	struct cell_bytes bytes = message_encode(arena, type, message);

	*ret_blob = (struct blob){ bytes.at, bytes.len };
	return bytes.at ? 0 : no_memory(err, "a %s", type->name);
}

/* ---- in the worker ---- */

struct work {
	const char *folder;
	struct cell_arena arena;
	struct answer answer;
	struct blob output; /* in the arena */
};

static int on_run(void *userdata)
{
	struct work *work = userdata;
	struct cell_error *err = &work->answer.error;
	struct codegen_request request;
	struct codegen_output output;
	struct blob in;
	int r = disk_read(gen_printf("%s/" REQUEST, work->folder), &in, err);

	if (r == 0)
		r = codegen_request_type.decode(&request, in.bytes, in.len,
						CELL_DECODE_BYTES_STAY, &work->arena, err);
	if (r == 0)
		r = generate(&request, protoc_stock, &output, err);
	if (r == 0)
		r = encode(&codegen_output_type, &output, &work->arena, &work->output, err);
	if (r == 0 && work->output.len > CELL_MESSAGE_MAX_BYTES)
		r = cell_fail(err, CELL_RESOURCE_EXHAUSTED,
			      "the output has %zu bytes, limit %u; use cell generate",
			      work->output.len, CELL_MESSAGE_MAX_BYTES);
	return r;
}

static void *on_thread(void *folder)
{
	struct work work = { .folder = folder };
	int r;

	if (setenv("TMPDIR", folder, 1) < 0)
		_exit(1);
	if (generate_run(on_run, &work, &work.answer.error) == 0)
		work.answer.len = work.output.len;
	r = fd_write_all(STDOUT_FILENO, &work.answer, sizeof work.answer);
	if (r == 0)
		r = fd_write_all(STDOUT_FILENO, work.output.bytes, work.answer.len);
	_exit(r < 0);
}

/* After fork(). It executes no program, because an upgrade may have replaced libcell.so.0. */
static _Noreturn void worker_main(char *folder, int out_fd)
{
	pthread_t thread;

	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
	if (setpgid(0, 0) < 0 || dup2(out_fd, STDOUT_FILENO) < 0)
		_exit(1);
	closefrom(STDERR_FILENO + 1);
	/* A handler has a small stack. A thread gets a full one. */
	if (pthread_create(&thread, NULL, on_thread, folder) == 0)
		(void)pthread_join(thread, NULL);
	_exit(1);
}

/* ---- in the cell ---- */

struct worker {
	char *folder; /* NULL: not made yet */
	pid_t pid;    /* also of its process group; 0: not started yet */
	int fd;       /* its standard output */
};

static int request_write(struct cell_call *call, struct worker *worker,
			 const struct codegen_request *request)
{
	struct cell_error *err = cell_error_slot(call);
	char *folder = cell_arena_printf(cell_arena(call), "%s/cell-codegen.XXXXXX",
					 disk_temporary());
	cell_cleanup(fd_close) int fd = -1;
	struct blob blob = { 0 };
	const char *path;
	int r = encode(&codegen_request_type, request, cell_arena(call), &blob, err);

	if (r < 0)
		return r;
	worker->folder = folder ? mkdtemp(folder) : NULL;
	path = worker->folder ? cell_arena_printf(cell_arena(call), "%s/" REQUEST, folder)
			      : NULL;
	if (path)
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fd_write_all(fd, blob.bytes, blob.len);
	return r < 0 ? cell_fail(err, r, "writing to %s: %s", disk_temporary(), strerror(-r))
		     : 0;
}

static int worker_start(struct worker *worker, struct cell_error *err)
{
	int ends[2], r;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return disk_fail("making a pipe", err);
	worker->fd = ends[0];
	worker->pid = fork();
	if (worker->pid == 0)
		worker_main(worker->folder, ends[1]);
	r = worker->pid < 0 ? -errno : 0;
	/* Both sides do this, so that the group exists before either goes on. */
	if (r == 0)
		(void)setpgid(worker->pid, worker->pid);
	fd_close(&ends[1]);
	return r ? cell_fail(err, r, "starting a worker: %s", strerror(-r)) : 0;
}

/* A killed process ends at once, so the wait is short. */
static void worker_stop(struct worker *worker)
{
	if (worker->pid > 0) {
		(void)kill(-worker->pid, SIGKILL);
		(void)TEMP_FAILURE_RETRY(waitpid(worker->pid, NULL, 0));
	}
	fd_close(&worker->fd);
	if (worker->folder)
		(void)path_remove(worker->folder, NULL);
}

static int receive(struct cell_call *call, int fd, void *bytes, size_t len)
{
	for (size_t done = 0; done < len;) {
		int r = cell_wait_readable(call, fd);
		ssize_t n;

		if (r < 0)
			return r;
		n = read(fd, (uint8_t *)bytes + done, len - done);
		if (n <= 0)
			return cell_refuse(call, CELL_INTERNAL,
					   "the worker ended without an answer");
		done += (size_t)n;
	}
	return 0;
}

static int answer_read(struct cell_call *call, int fd, struct codegen_output *ret_output)
{
	struct answer answer = { 0 };
	uint8_t *bytes;
	int r = receive(call, fd, &answer, sizeof answer);

	if (r < 0)
		return r;
	if (answer.error.code < 0)
		return cell_refuse(call, answer.error.code, "%s", answer.error.text);
	bytes = cell_arena_alloc(cell_arena(call), answer.len + 1);
	if (!bytes)
		return no_memory(cell_error_slot(call), "%zu bytes of output", answer.len);
	r = receive(call, fd, bytes, answer.len);
	if (r < 0)
		return r;
	return codegen_output_type.decode(ret_output, bytes, answer.len, CELL_DECODE_IN_PLACE,
					  cell_arena(call), cell_error_slot(call));
}

int worker_ask(struct cell_call *call, const struct codegen_request *request,
	       struct codegen_output *ret_output)
{
	cell_cleanup(worker_stop) struct worker worker = { .fd = -1 };
	int r = request_write(call, &worker, request);

	if (r == 0)
		r = worker_start(&worker, cell_error_slot(call));
	return r < 0 ? r : answer_read(call, worker.fd, ret_output);
}
