/* Looks at the members of a checked backup. tar_read() would put them on a disk. */
#pragma once

#include "backup.h"

#include <archive.h>
#include <archive_entry.h>

/* It may read the data of the member NAME. Returns ARCHIVE_OK, or ARCHIVE_FATAL. */
typedef int member_fn(void *userdata, struct archive *archive, const char *name,
		      size_t size_bytes);

/* Call VISIT for each member of each node in the backup FD. Returns whether it could. */
bool members_visit(int fd, const json_t *contents, member_fn *visit, void *userdata);
