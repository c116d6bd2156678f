#include "store.h"

#include "parcel.h"

#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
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
	int r;

	parcel_write_coord(coord, bytes);
	r = path_put(path, bytes, sizeof bytes, 0600, PUT_ONLY_WRITER);
	return r < 0 ? cell_fail(err, r, "%s: %s", path, strerror(-r)) : 0;
}
