/*
 * What a descriptor that blocks is closed, read and written by.
 */
#pragma once

#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

/* Close *FD if it is open; -1 from then on. cell_cleanup(fd_close) is the usual way. */
static inline void fd_close(int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
	*fd = -1;
}

/* Read until BYTES has SIZE bytes or the input ends. Returns how many, or -errno. */
static inline ssize_t fd_read_all(int fd, void *bytes, size_t size)
{
	size_t len = 0;

	while (len < size) {
		ssize_t n = read(fd, (uint8_t *)bytes + len, size - len);

		if (n < 0 && errno != EINTR)
			return -errno;
		if (n == 0)
			break;
		len += n > 0 ? (size_t)n : 0;
	}
	return (ssize_t)len;
}

/* All LEN of BYTES, in as many turns as it takes. Returns 0 or -errno: then a part may be in.
 */
static inline int fd_write_all(int fd, const void *bytes, size_t len)
{
	const uint8_t *from = bytes;

	while (len > 0) {
		ssize_t n = write(fd, from, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? -errno : -ENOSPC;
		from += n;
		len -= (size_t)n;
	}
	return 0;
}

/* The same from byte AT of the file; where others write is left alone. */
static inline int fd_write_all_at(int fd, const void *bytes, size_t len, uint64_t at)
{
	const uint8_t *from = bytes;

	while (len > 0) {
		ssize_t n = pwrite(fd, from, len, (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? -errno : -ENOSPC;
		from += n;
		len -= (size_t)n;
		at += (uint64_t)n;
	}
	return 0;
}
