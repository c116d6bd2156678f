#include "known.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define HEADING "# The key of a node in the mesh of this environment. See cell-app(5).\n"

bool known_key_take(const char *text, char out[IDENTITY_TEXT_SIZE])
{
	const size_t len = strcspn(text, "\" \n");

	if (len != IDENTITY_TEXT_SIZE - 1)
		return false;
	memcpy(out, text, len);
	out[len] = '\0';
	return true;
}

int known_read(const char *path, char out[IDENTITY_TEXT_SIZE], struct cell_error *err)
{
	char text[1024], *rest = text;
	const ssize_t len = file_read_text(path, text, sizeof text);
	const char *line;

	out[0] = '\0';
	if (len == -ENOENT)
		return 0;
	if (len < 0)
		return path_fail(err, (int)len, "read", path);
	while ((line = strsep(&rest, "\n")))
		if (known_key_take(line, out))
			return 0;
	return cell_fail(err, CELL_DATA_LOSS, "'%s' has no key; bring it back, or remove it",
			 path);
}

int known_write(const char *path, const char *key)
{
	char text[sizeof HEADING + IDENTITY_TEXT_SIZE];
	const int len = snprintf(text, sizeof text, HEADING "%s\n", key);

	return path_put(path, text, (size_t)len, 0666, PUT_SYNC);
}
