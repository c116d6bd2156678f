/* The file `member` of consensus. What is read from it can be saved and read again. */
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include <cell/cell.h>

#include "consensus/member/found_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char path[64], dir[] = "/dev/shm/member_fuzz.XXXXXX";
	cell_cleanup(fd_close) int fd = -1;
	struct found_record record, again;

	cell_assert(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/member", dir);
	fd = creat(path, 0600);
	cell_assert(fd_write_all(fd, data, size) == 0);
	if (found_load(&record, dir, NULL) == 0) {
		cell_assert(found_save(&record, dir, NULL) == 0 &&
			    found_load(&again, dir, NULL) == 0);
		cell_assert(again.member == record.member && again.state == record.state);
	}
	cell_assert(unlink(path) == 0 && rmdir(dir) == 0);
	return 0;
}
