#include "last.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The first line has the numbers and the digest. The rest of the file is the path. */
#define FILE_MAX_BYTES (PATH_MAX + 128)

int last_read(struct last_backup *ret, const char *folder, const char *name,
	      struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *path = cell_arena_printf(&arena, "%s/%s", folder, name) ?: "";
	struct last_backup last = { 0 };
	char *text, is_stored;
	int n_taken = 0;
	size_t len;
	int r = path_read(path, FILE_MAX_BYTES, &arena, &text, &len, err);

	if (r < 0)
		return r;
	if (sscanf(text, "%" SCNu64 " %" SCNu64 " %64[0-9a-f] %c%n", &last.made_s,
		   &last.bytes, last.digest, &is_stored, &n_taken) != 4 ||
	    text[n_taken] != '\n')
		return cell_fail(err, CELL_DATA_LOSS, "'%s' is damaged", path);
	last.is_stored = is_stored == '1';
	last.is_replaced = is_stored == '2';
	(void)snprintf(last.path, sizeof last.path, "%s", text + n_taken + 1);
	*ret = last;
	return 0;
}

const char *scheduled_read(struct last_backup *ret, const char *folder, uint64_t since_ms)
{
	char *file = ret->path;

	if (last_read(ret, folder, LAST_SCHEDULED, NULL) < 0 || ret->made_s < since_ms / 1000)
		return NULL;
	(void)strsep(&file, "\n");
	return file;
}

int last_write(const struct last_backup *last, const char *folder, const char *name)
{
	char path[PATH_MAX], text[FILE_MAX_BYTES];
	const int len = snprintf(text, sizeof text, "%" PRIu64 " %" PRIu64 " %s %d\n%s",
				 last->made_s, last->bytes, last->digest,
				 last->is_replaced ? 2 : last->is_stored, last->path);

	(void)snprintf(path, sizeof path, "%s/%s", folder, name);
	/* Root may back up a user's node, whose cell must read the file. */
	return path_put(path, text, (size_t)len, 0644,
			PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE);
}
