#include "store.h"

#include "parcel.h"

#include <cell/internal/fd.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int store_load(const char *path, struct coordinate *ret, struct cell_error *err)
{
	uint8_t bytes[PARCEL_COORD_SIZE + 1];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct coordinate coord;
	ssize_t n;

	if (fd < 0)
		return cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	n = read(fd, bytes, sizeof bytes);
	(void)close(fd);
	if (n != PARCEL_COORD_SIZE)
		return cell_fail(err, CELL_DATA_LOSS, "%s: %zd bytes; a coordinate has %d",
				 path, n, PARCEL_COORD_SIZE);
	coord = parcel_read_coord(bytes);
	if (!coordinate_is_valid(&coord))
		return cell_fail(err, CELL_DATA_LOSS, "%s: no coordinate", path);
	*ret = coord;
	return 0;
}

int store_save(const char *path, const struct coordinate *coord, struct cell_error *err)
{
	uint8_t bytes[PARCEL_COORD_SIZE];
	char new_path[4096 + 8];
	int fd, r;

	(void)snprintf(new_path, sizeof new_path, "%s.new", path);
	parcel_write_coord(coord, bytes);
	fd = open(new_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return cell_fail(err, -errno, "%s: %s", new_path, strerror(errno));
	r = fd_write_all(fd, bytes, sizeof bytes);
	if (close(fd) < 0 && r == 0)
		r = -errno;
	if (r < 0)
		return cell_fail(err, r, "%s: %s", new_path, strerror(-r));
	return rename(new_path, path) < 0
		       ? cell_fail(err, -errno, "%s: %s", path, strerror(errno))
		       : 0;
}
