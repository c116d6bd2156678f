#include "scratch.h"

#include <cell/internal/path.h>
#include <check.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

char scratch[32];
static bool is_entered;

void scratch_setup(void)
{
	(void)snprintf(scratch, sizeof scratch, "/tmp/cell-test.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(scratch));
}

void scratch_enter(void)
{
	scratch_setup();
	ck_assert_int_eq(chdir(scratch), 0);
	is_entered = true;
}

void scratch_teardown(void)
{
	if (is_entered)
		ck_assert_int_eq(chdir("/"), 0);
	is_entered = false;
	scratch_remove(scratch);
}

void scratch_remove(const char *folder)
{
	struct cell_error err = { 0 };

	ck_assert_msg(path_remove(folder, &err) == 0, "%s", err.text);
}

const char *path_in(const char *folder, const char *name)
{
	static char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", folder, name);
	return path;
}

const char *scratch_path(const char *name)
{
	return path_in(scratch, name);
}

void file_put(const char *path, const char *text)
{
	file_put_bytes(path, text, strlen(text));
}

void file_put_bytes(const char *path, const void *bytes, size_t len)
{
	FILE *file = fopen(path, "we");

	ck_assert_msg(file != NULL, "%s: %s", path, strerror(errno));
	ck_assert_uint_eq(fwrite(bytes, 1, len, file), len);
	ck_assert_int_eq(fclose(file), 0);
}

char *file_get(const char *path, size_t *ret_len)
{
	static _Alignas(16) char bytes[1 << 24];
	FILE *file = fopen(path, "re");
	size_t len;

	ck_assert_msg(file != NULL, "%s: %s", path, strerror(errno));
	len = fread(bytes, 1, sizeof bytes - 1, file);
	ck_assert_msg(feof(file), "%s cannot be read to its end", path);
	ck_assert_int_eq(fclose(file), 0);
	bytes[len] = '\0';
	if (ret_len)
		*ret_len = len;
	return bytes;
}
