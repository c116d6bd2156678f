#include "backup/tar.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct tar_writer tar;
static struct cell_arena arena;
static struct cell_error err;
static int fd;

static int on_bytes(struct tar_watcher *, size_t, struct cell_error *)
{
	return 0;
}

static void setup(void)
{
	static struct tar_watcher watcher = { on_bytes };

	scratch_enter();
	fd = memfd_create("backup", MFD_CLOEXEC);
	ck_assert_int_eq(tar_writer_init(&tar, TAR_FORMAT, fd, &watcher, &arena, &err), 0);
}

static void teardown(void)
{
	tar_writer_deinit(&tar);
	cell_arena_deinit(&arena);
	(void)close(fd);
	scratch_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static void add(const char *name, const char *text)
{
	ck_assert_int_eq(tar_add_bytes(&tar, name, text, strlen(text), &err), 0);
}

static void add_link(const char *name, const char *target)
{
	ck_assert_int_eq(tar_add(&tar, name, &(struct stat){ .st_mode = S_IFLNK | 0777 }, -1,
				 target, &err),
			 0);
}

static void finish(void)
{
	json_t *contents = json_object();

	ck_assert_int_eq(tar_finish(&tar, contents, &err), 0);
	json_decref(contents);
}

static bool wants_all(void *, const char *)
{
	return true;
}

static int reread(tar_wants_fn *wants)
{
	json_t *contents = NULL;
	int r = tar_read(fd, wants, NULL, NULL, &contents, &err);

	json_decref(contents);
	return r;
}

TEST(refuses_a_change_of_any_byte)
{
	add("state/shop/count", "7");
	finish();
	for (off_t at = 0; at < (off_t)tar.bytes; at++) {
		uint8_t byte, changed;

		ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
		changed = byte ^ (uint8_t)(1 << at % 8);
		ck_assert_int_eq(pwrite(fd, &changed, 1, at), 1);
		ck_assert_msg(reread(NULL) < 0, "byte %ld", (long)at);
		ck_assert_int_eq(pwrite(fd, &byte, 1, at), 1);
	}
	ck_assert_int_eq(reread(NULL), 0);
}

TEST(refuses_any_other_length)
{
	finish();
	for (off_t len = (off_t)tar.bytes + 512; len >= 0; len--) {
		ck_assert_int_eq(ftruncate(fd, len), 0);
		ck_assert_int_eq(reread(NULL) == 0, len == (off_t)tar.bytes);
	}
}

TEST(forgets_what_was_rewound)
{
	const struct tar_writer mark = tar;
	int shrunk = memfd_create("shrunk", MFD_CLOEXEC);

	add("state/shop/old", "old");
	ck_assert_int_eq(tar_add(&tar, "state/shop/shrunk",
				 &(struct stat){ .st_mode = S_IFREG, .st_size = 9000 },
				 shrunk, NULL, &err),
			 -EAGAIN);
	(void)close(shrunk);
	ck_assert_int_eq(tar_rewind(&tar, &mark, &err), 0);
	add("state/shop/new", "new");
	finish();
	ck_assert_int_eq(reread(wants_all), 0);
	ck_assert(!path_exists("state/shop/old"));
	ck_assert_str_eq(file_get("state/shop/new", NULL), "new");
}

TEST(refuses_names_outside_its_folders)
{
	static const char *const names[] = { "/tmp/x",
					     "../x",
					     "x",
					     "state/../x",
					     "state/shop/..",
					     "state/./gateway/key",
					     "state/gateway//key",
					     "state/.restored/x",
					     "conf/../../x" };
	const struct tar_writer mark = tar;

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		ck_assert_int_eq(tar_rewind(&tar, &mark, &err), 0);
		add(names[i], "");
		add("state/shop/more", cell_arena_printf(&arena, "%2000s", ""));
		ck_assert_int_eq(reread(NULL), CELL_DATA_LOSS);
		ck_assert_msg(strstr(err.text, "does not belong"), "%s: %s", names[i],
			      err.text);
	}
}

TEST(refuses_a_link_in_place_of_a_state_folder)
{
	add_link("state/shop", "..");
	finish();
	ck_assert_int_eq(reread(NULL), CELL_DATA_LOSS);
}

TEST(writes_nothing_through_a_link)
{
	add_link("state/shop/link", scratch);
	add("state/shop/link/outside", "");
	finish();
	ck_assert_int_lt(reread(wants_all), 0);
	ck_assert(!path_exists("outside"));
}
