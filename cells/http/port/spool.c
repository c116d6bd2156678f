#include "spool.h"

#include <cell/internal/fd.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/param.h>
#include <sys/vfs.h>

#define BODY_MAX_BYTES (UINT64_C(4) << 30)
#define PIECE_BYTES    (64u << 10)

/* Of all open spools. */
static uint64_t spools_bytes;

static int spool_fail(struct cell_error *err, int r)
{
	return cell_fail(err, r, "storing a body in the state folder: %s", strerror(-r));
}

/* Clients must not fill the disk, so bodies take no more than they leave free. */
static bool has_room(const struct statfs *disk, uint64_t more)
{
	if (disk->f_type == TMPFS_MAGIC && spools_bytes + more > BUFFERS_MAX)
		return false;
	return spools_bytes + 2 * more <= (uint64_t)disk->f_bavail * (uint64_t)disk->f_bsize;
}

int spool_add(struct spool *spool, const char *folder, struct buffer *bytes,
	      struct cell_error *err)
{
	const size_t len = buffer_len(bytes);
	struct statfs disk;
	int r;

	if (!spool->is_open)
		spool->fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	spool->is_open = spool->fd >= 0;
	if (!spool->is_open || fstatfs(spool->fd, &disk) < 0)
		return spool_fail(err, -errno);
	if (spool->len + len > BODY_MAX_BYTES || !has_room(&disk, len))
		return SPOOL_FULL;
	r = fd_write_all_at(spool->fd, buffer_front(bytes), len, spool->len);
	if (r < 0)
		return spool_fail(err, r);
	spool->len += len;
	spools_bytes += len;
	buffer_clear(bytes);
	return 0;
}

int spool_read(struct spool *spool, struct buffer *bytes, struct cell_error *err)
{
	const size_t len = (size_t)MIN(spool->len - spool->read_len, PIECE_BYTES);
	uint8_t *room;
	ssize_t n;

	buffer_clear(bytes);
	if (!len)
		return 0;
	room = buffer_room(bytes, len);
	if (!room)
		return spool_fail(err, -ENOMEM);
	n = pread(spool->fd, room, len, (off_t)spool->read_len);
	if (n <= 0)
		return spool_fail(err, n < 0 ? -errno : -EIO);
	bytes->end += (size_t)n;
	spool->read_len += (uint64_t)n;
	return 0;
}

void spool_close(struct spool *spool)
{
	if (spool->is_open)
		(void)close(spool->fd);
	spools_bytes -= spool->len;
	*spool = (struct spool){ 0 };
}
