#include "spool.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

/* A reset keeps a buffer up to this size. */
#define KEPT_BYTES ((size_t)256 << 10)

void spool_init(struct spool *spool, const char *dir)
{
	*spool = (struct spool){ .dir = dir, .fd = -1 };
}

void spool_reset(struct spool *spool)
{
	if (spool->map)
		(void)munmap(spool->map, spool->written);
	fd_close(&spool->fd);
	if (spool->room > KEPT_BYTES) {
		free(cell_steal(&spool->buffer));
		spool->room = 0;
	}
	spool->map = NULL;
	spool->used = spool->written = 0;
	spool->failed = 0;
}

void spool_deinit(struct spool *spool)
{
	spool_reset(spool);
	free(spool->buffer);
}

static int file_open(struct spool *spool)
{
	char path[PATH_MAX];

	/* Several threads may have a spool in one folder. */
	(void)snprintf(path, sizeof path, "%s/spool.XXXXXX", spool->dir);
	spool->fd = mkostemp(path, O_CLOEXEC);
	return spool->fd < 0 || unlink(path) < 0 ? -errno : 0;
}

static int flush(struct spool *spool)
{
	int r = 0;

	if (spool->fd < 0)
		r = file_open(spool);
	if (r == 0)
		r = fd_write_all(spool->fd, spool->buffer, spool->used);
	spool->written += spool->used;
	spool->used = 0;
	return r;
}

void spool_add(struct spool *spool, const void *bytes, size_t len)
{
	if (spool->failed || !len)
		return;
	if (spool->used + len > SPOOL_MEMORY_BYTES)
		spool->failed = flush(spool);
	if (!spool->failed && !array_reserve(spool->buffer, spool->room, spool->used + len))
		spool->failed = -ENOMEM;
	if (spool->failed)
		return;
	memcpy(spool->buffer + spool->used, bytes, len);
	spool->used += len;
}

static int file_map(struct spool *spool)
{
	int r = flush(spool);
	void *map =
		r ? NULL : mmap(NULL, spool->written, PROT_READ, MAP_SHARED, spool->fd, 0);

	if (map == MAP_FAILED)
		return -errno;
	spool->map = map;
	return r;
}

int spool_read(struct spool *spool, struct cell_bytes *ret, struct cell_error *err)
{
	int r = spool->failed;

	if (r == 0 && spool->fd >= 0)
		r = file_map(spool);
	if (r < 0)
		return cell_fail(err,
				 r == -ENOSPC || r == -EDQUOT || r == -EFBIG
					 ? CELL_RESOURCE_EXHAUSTED
					 : r,
				 "keeping a large transaction in '%s': %s", spool->dir,
				 strerror(-r));
	*ret = spool->map ? (struct cell_bytes){ .at = spool->map, .len = spool->written }
			  : (struct cell_bytes){ .at = spool->buffer, .len = spool->used };
	return 0;
}
