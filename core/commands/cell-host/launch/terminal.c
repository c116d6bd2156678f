#include "terminal.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#define PIECE_BYTES 4096
/* More than a terminal holds. A process that keeps writing is not waited for. */
#define LAST_READS_MAX 64

/* As read(). */
static ssize_t output_copy(const struct terminal *terminal)
{
	char bytes[PIECE_BYTES];
	const ssize_t n = read(terminal->master, bytes, sizeof bytes);

	if (n > 0)
		(void)fd_write_all(STDOUT_FILENO, bytes, (size_t)n);
	return n;
}

static void output_relay(struct cell_call *call, void *userdata)
{
	const struct terminal *terminal = userdata;

	while (cell_wait_readable(call, terminal->master) == 0)
		if (output_copy(terminal) < 0 && errno != EAGAIN)
			return;
}

static void input_relay(struct cell_call *call, void *userdata)
{
	const struct terminal *terminal = userdata;
	char bytes[PIECE_BYTES];
	ssize_t len;

	while (cell_wait_readable(call, STDIN_FILENO) == 0 &&
	       (len = read(STDIN_FILENO, bytes, sizeof bytes)) > 0) {
		for (ssize_t at = 0; at < len;) {
			const ssize_t n =
				write(terminal->master, bytes + at, (size_t)(len - at));

			if (n > 0)
				at += n;
			else if (errno != EAGAIN ||
				 cell_wait_writable(call, terminal->master) < 0)
				return;
		}
	}
}

int terminal_open(struct terminal *terminal, struct cell_call *call)
{
	const int flags = O_RDWR | O_NOCTTY | O_CLOEXEC;
	struct termios raw;

	if (!isatty(STDOUT_FILENO) || tcgetattr(STDIN_FILENO, &terminal->before) < 0)
		return 0;
	terminal->master = posix_openpt(flags | O_NONBLOCK);
	if (terminal->master >= 0 && unlockpt(terminal->master) == 0)
		terminal->slave = ioctl(terminal->master, TIOCGPTPEER, flags);
	if (terminal->slave < 0)
		return cell_refuse(call, -errno, "making a terminal: %s", strerror(errno));
	(void)tcsetattr(terminal->slave, TCSANOW, &terminal->before);
	terminal_resize(terminal);
	raw = terminal->before;
	cfmakeraw(&raw);
	(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
	return cell_spawn_task(call, output_relay, terminal)
		       ?: cell_spawn_task(call, input_relay, terminal);
}

void terminal_resize(const struct terminal *terminal)
{
	struct winsize size;

	if (terminal->master >= 0 && ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		(void)ioctl(terminal->master, TIOCSWINSZ, &size);
}

void terminal_finish(struct terminal *terminal)
{
	if (terminal->slave < 0)
		return;
	fd_close(&terminal->slave);
	for (int i = 0; i < LAST_READS_MAX && output_copy(terminal) > 0; i++)
		continue;
	(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &terminal->before);
}
