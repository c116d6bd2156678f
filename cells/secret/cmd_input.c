/* Reading a value that must not be seen. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <ctype.h>
#include <sys/prctl.h>

/* As Windows PowerShell writes it: a byte-order mark, and then a character of ASCII. */
static bool is_utf16(const uint8_t *value, size_t len)
{
	return len >= 4 && ((value[0] == 0xff && value[1] == 0xfe && !value[3]) ||
			    (value[0] == 0xfe && value[1] == 0xff && !value[2]));
}

/* One line of ASCII with blanks or further line ends around it. */
static bool is_padded(const uint8_t *value, size_t len)
{
	size_t start = 0, end = len;

	while (start < end && isspace(value[start]))
		start++;
	while (start < end && isspace(value[end - 1]))
		end--;
	for (size_t i = start; i < end; i++)
		if (!isprint(value[i]))
			return false;
	return end - start < len;
}

int input_read(struct command *command, const char *what, bool is_raw,
	       struct cell_bytes *ret_value)
{
	/* Room for a byte-order mark, a line end, one byte too many, and the NUL. */
	const size_t room = VALUE_MAX_BYTES + 7;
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
	if (!is_raw && is_utf16(value, (size_t)len))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"%s: standard input is UTF-16; pipe it through `iconv -f UTF-16 -t UTF-8`",
			what);
	/* Trimming must not make input fit that we have not read to its end. */
	if (!is_raw && (size_t)len < room - 1) {
		struct cell_bytes text =
			value_trim((struct cell_bytes){ .at = value, .len = (size_t)len });

		memmove(value, text.at, text.len);
		len = (ssize_t)text.len;
	}
	if (len == 0 || len > VALUE_MAX_BYTES)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s: standard input is %s; it must have 1 byte to %d KiB",
				    what, len ? "too long" : "empty", VALUE_MAX_BYTES >> 10);
	if (!is_raw && is_padded(value, (size_t)len))
		command_note(command,
			     "%s: the value begins or ends with a blank or a line end", what);
	value[len] = '\0';
	*ret_value = (struct cell_bytes){ .at = value, .len = (size_t)len };
	return 0;
}
