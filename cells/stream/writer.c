#include "writer.h"

#include <cell/cell.h>
#include <cell/internal/thread.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void *work(void *userdata)
{
	struct writer *writer = userdata;

	for (;;) {
		if (sem_wait(&writer->wake) < 0)
			continue;
		if (!writer->fn)
			return NULL;
		writer->result = writer->fn(writer->userdata);
		(void)eventfd_write(writer->done_fd, 1);
	}
}

static bool writer_start(struct writer *writer)
{
	writer->done_fd = eventfd(0, EFD_CLOEXEC);
	if (writer->done_fd < 0)
		return false;
	(void)sem_init(&writer->wake, 0, 0);
	writer->is_running = thread_start(&writer->thread, work, writer) == 0;
	if (!writer->is_running)
		(void)close(writer->done_fd);
	return writer->is_running;
}

int writer_run(struct writer *writer, struct cell_call *call, int (*fn)(void *),
	       void *userdata)
{
	eventfd_t count;

	/* Only positions and retention meet another commit, and they are rare. */
	if (writer->fn || !(writer->is_running || writer_start(writer)))
		return thread_run(call, fn, userdata);
	writer->fn = fn;
	writer->userdata = userdata;
	(void)sem_post(&writer->wake);
	(void)cell_wait_readable(call, writer->done_fd);
	while (eventfd_read(writer->done_fd, &count) < 0 && errno == EINTR)
		;
	writer->fn = NULL;
	return writer->result;
}

void writer_stop(struct writer *writer)
{
	if (!writer->is_running)
		return;
	cell_assert(!writer->fn);
	(void)sem_post(&writer->wake);
	(void)pthread_join(writer->thread, NULL);
	(void)sem_destroy(&writer->wake);
	(void)close(writer->done_fd);
	writer->is_running = false;
}
