#include "registry/git/process.h"

#include "registry/base/disk.h"
#include "test.h"

#include <errno.h>
#include <stdlib.h>

static bool has_five_bytes(const void *folder)
{
	return folder_size(folder) >= 5;
}

TEST(ends_a_program_whose_files_are_too_large_together)
{
	char folder[] = "/tmp/process_test.XXXXXX";
	const char *script = "cd $0; mkdir a; echo 12 >a/b; echo 34 >c; exec sleep 1000";
	const char *argv[] = { "sh", "-c", script, mkdtemp(folder), NULL };
	struct process process = { .argv = argv,
				   .file_max_bytes = 5,
				   .has_written_too_much = has_five_bytes,
				   .userdata = folder };

	ck_assert_int_eq(process_call(&process, NULL), -EFBIG);
	ck_assert_int_eq(path_remove(folder, NULL), 0);
}
