#include "last.h"

#include "tar.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* The first line has the numbers and the hashes. The rest of the file is the path. */
#define FILE_MAX_BYTES (PATH_MAX + 256)
#define RECENT_MAX_S   (26 * 60 * 60)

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
	/* An earlier release wrote no seal, and the first %n stays. */
	if (sscanf(text, "%" SCNu64 " %" SCNu64 " %64[0-9a-f] %c%n%*1[ ]%64[0-9a-f]%n",
		   &last.made_s, &last.bytes, last.digest, &is_stored, &n_taken, last.seal,
		   &n_taken) < 4 ||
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

bool seal_read(int fd, uint64_t bytes, char out[static LAST_DIGEST_DIGITS + 1])
{
	return pread(fd, out, LAST_DIGEST_DIGITS, (off_t)bytes - TAR_SEAL_FROM_END) ==
	       LAST_DIGEST_DIGITS;
}

bool last_is_recent(const struct last_backup *last)
{
	return last->made_s + RECENT_MAX_S >= (uint64_t)time(NULL);
}

bool last_is_in_place(const struct last_backup *last)
{
	cell_cleanup(fd_close) int fd = open(last->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char seal[LAST_DIGEST_DIGITS + 1] = { 0 };
	struct stat file;

	if (stat(last->path, &file) < 0 || (uint64_t)file.st_size != last->bytes)
		return false;
	/* The backup that root has made of a user's node shows only its size. */
	return !*last->seal || !seal_read(fd, last->bytes, seal) ||
	       strcmp(seal, last->seal) == 0;
}

int last_write(const struct last_backup *last, const char *folder, const char *name)
{
	char path[PATH_MAX], text[FILE_MAX_BYTES];
	const int len = snprintf(text, sizeof text, "%" PRIu64 " %" PRIu64 " %s %d%s%s\n%s",
				 last->made_s, last->bytes, last->digest,
				 last->is_replaced ? 2 : last->is_stored,
				 *last->seal ? " " : "", last->seal, last->path);

	(void)snprintf(path, sizeof path, "%s/%s", folder, name);
	/* Root may back up a user's node, whose cell must read the file. */
	return path_put(path, text, (size_t)len, 0644,
			PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE);
}
