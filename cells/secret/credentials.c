/* systemd's credentials. cell-sandbox reads them for us: see core/kernel/sandbox/secrets.h. */
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <sys/stat.h>

int credentials_open(struct cell_call *call, const char **ret_text)
{
	const char *number = getenv("CELL_CREDENTIALS_FD");
	cell_cleanup(fd_close) int fd = number ? (int)strtol(number, NULL, 10) : -1;
	struct stat st;
	char *text;

	*ret_text = "";
	if (!number)
		return 0;
	if (fstat(fd, &st) < 0 ||
	    !(text = cell_arena_calloc(cell_arena(call), (size_t)st.st_size + 1, 1)) ||
	    fd_read_all(fd, text, (size_t)st.st_size) != st.st_size)
		return cell_refuse(call, CELL_INTERNAL, "cannot read systemd's credentials");
	*ret_text = text;
	return 0;
}

struct cell_bytes credentials_find(const char *text, const char *name,
				   struct cell_arena *arena)
{
	for (const char *end; (end = strchr(text, '\n')); text = end + 1) {
		const char *hex = text_after(text, name);
		uint8_t *bytes;
		size_t len;

		if (!hex || *hex++ != ' ')
			continue;
		len = (size_t)(end - hex) / 2;
		bytes = cell_arena_alloc(arena, len + 1);
		if (bytes && sodium_hex2bin(bytes, len, hex, 2 * len, NULL, NULL, NULL) == 0)
			return (struct cell_bytes){ .at = bytes, .len = len };
	}
	return (struct cell_bytes){ 0 };
}
