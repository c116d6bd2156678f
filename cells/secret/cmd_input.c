/* Reading a value that must not be seen. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <sys/prctl.h>

int input_read(struct command *command, const char *what, bool is_raw,
	       struct cell_bytes *ret_value)
{
	/* Room for a line end, one byte too many, and the NUL. */
	const size_t room = VALUE_MAX_BYTES + 4;
	struct cell_arena *arena = cell_arena(command_call(command));
	uint8_t *value = cell_arena_calloc(arena, room, 1);
	ssize_t len;

	if (!value)
		return command_fail(command, -ENOMEM, "no memory for the value");
	(void)prctl(PR_SET_DUMPABLE, 0);
	if (isatty(STDIN_FILENO)) {
		const char *line = getpass(cell_arena_printf(arena, "%s: ", what) ?: "");

		len = line ? (ssize_t)strnlen(line, room - 1) : -errno;
		if (len > 0)
			memcpy(value, line, (size_t)len);
	} else {
		len = fd_read_all(STDIN_FILENO, value, room - 1);
	}
	if (len < 0)
		return command_fail(command, (int)len, "cannot read standard input: %s",
				    strerror((int)-len));
	if (!is_raw)
		len = (ssize_t)value_trimmed_len(value, (size_t)len);
	if (len == 0 || len > VALUE_MAX_BYTES)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s: standard input must have 1 byte to %d KiB", what,
				    VALUE_MAX_BYTES >> 10);
	value[len] = '\0';
	*ret_value = (struct cell_bytes){ .at = value, .len = (size_t)len };
	return 0;
}
