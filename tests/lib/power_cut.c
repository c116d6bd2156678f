/* power_cut FOLDER: stop the ext4 on a loop device that is mounted there, with no flush. */
#include <err.h>
#include <fcntl.h>
#include <linux/major.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/* Only the headers of newer kernels have them. */
#define EXT4_IOC_SHUTDOWN           _IOR('X', 125, uint32_t)
#define EXT4_GOING_FLAGS_NOLOGFLUSH 2

int main(int argc, char **argv)
{
	uint32_t flags = EXT4_GOING_FLAGS_NOLOGFLUSH;
	struct stat status, parent;
	int fd;

	if (argc != 2)
		errx(2, "usage: power_cut FOLDER");
	fd = open(argv[1], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &status) < 0 || fstatat(fd, "..", &parent, 0) < 0)
		err(1, "%s", argv[1]);
	/* A wrong path must not stop a disk of the machine. */
	if (major(status.st_dev) != LOOP_MAJOR || status.st_dev == parent.st_dev)
		errx(1, "no loop device is mounted at %s", argv[1]);
	if (ioctl(fd, EXT4_IOC_SHUTDOWN, &flags) < 0)
		err(1, "%s", argv[1]);
	return 0;
}
