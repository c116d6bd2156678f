#include "output.h"

#include "../../runtime/libcell/base/logpipe.h"
#include "watcher.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

/* Enough to empty the largest pipe. An orphan that keeps writing is not waited for. */
#define LAST_READS_MAX 128

/* Only whole lines are copied, so that the host's own lines never split one. As read(). */
static ssize_t copy(struct output *output)
{
	char *text = output->text;
	ssize_t n =
		read(output->io.fd, text + output->len, sizeof output->text - output->len);
	const char *newline;
	size_t whole;

	if (n <= 0)
		return n;
	output->len += (size_t)n;
	newline = memrchr(text, '\n', output->len);
	if (!newline && output->len < sizeof output->text)
		return n;
	whole = newline ? (size_t)(newline - text) + 1 : output->len;
	logpipe_write(text, whole);
	output->len -= whole;
	memmove(text, text + whole, output->len);
	return n;
}

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct output *output = list_entry(io, struct output, io);

	if (copy(output) == 0)
		output_close(output);
}

int output_open(struct output *output, struct runtime *rt, int *ret_fd,
		struct cell_error *err)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return cell_fail(err, -errno, "creating a pipe: %s", strerror(errno));
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
	output->rt = rt;
	ev_io_init(&output->io, on_readable, ends[0], EV_READ);
	runtime_io_start(rt, &output->io);
	*ret_fd = ends[1];
	return 0;
}

void output_close(struct output *output)
{
	if (!ev_is_active(&output->io))
		return;
	for (int i = 0; i < LAST_READS_MAX && copy(output) > 0; i++)
		continue;
	if (output->len > 0) {
		output->text[output->len] = '\n';
		logpipe_write(output->text, output->len + 1);
	}
	watcher_close(output->rt, &output->io);
}
