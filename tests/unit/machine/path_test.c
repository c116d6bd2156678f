#include <cell/internal/path.h>

#include <cell/internal/strbuf.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct cell_arena arena;
static struct cell_error err;

static void enter(void)
{
	scratch_enter();
	umask(077);
}

static void leave(void)
{
	scratch_teardown();
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = enter, .after = leave);

static const char *text_of(const char *path)
{
	char *text;
	size_t len;

	return path_read_text(path, 8, &arena, &text, &len, &err) < 0 ? err.text : text;
}

static struct stat status_of(const char *path)
{
	struct stat status;

	ck_assert_int_eq(lstat(path, &status), 0);
	return status;
}

static int on_path(void *userdata, const char *path, const struct stat *status)
{
	strbuf_put(userdata, "%s%s ", path, status ? "" : "?");
	return 0;
}

static const char *tree_of(const char *path)
{
	struct strbuf all = strbuf_new(&arena);

	ck_assert_int_eq(path_walk(path, on_path, &all), 0);
	return all.text;
}

TEST(reads_only_regular_files_within_the_limit)
{
	ck_assert_int_eq(path_write("fits", "1234\r\n56", 8, NULL), 0);
	ck_assert_int_eq(path_write("large", "123456789", 9, NULL), 0);
	ck_assert_int_eq(mkfifo("fifo", 0600), 0);
	ck_assert_str_eq(text_of("fits"), "1234\n56");
	ck_assert_str_eq(text_of("large"), "'large' has more than 8 bytes");
	ck_assert_str_eq(text_of("fifo"), "'fifo' is not a regular file");
	ck_assert_str_eq(text_of("none"), "cannot read 'none': No such file or directory");
}

TEST(put_follows_its_flags_and_leaves_nothing)
{
	ck_assert_int_eq(path_put("a", "1", 1, 0644, PUT_NEW | PUT_SYNC | PUT_SYNC_NAME), 0);
	ck_assert_int_eq(path_put("a", "2", 1, 0644, PUT_NEW), -EEXIST);
	ck_assert_str_eq(text_of("a"), "1");
	ck_assert_uint_eq(status_of("a").st_mode & 0777, 0600);
	ck_assert_int_eq(utimensat(AT_FDCWD, "a", (struct timespec[2]){ { 5, 0 }, { 5, 0 } },
				   0),
			 0);
	ck_assert_int_eq(path_put("a", "3", 1, 0644, PUT_SAME_TIME | PUT_EXACT_MODE), 0);
	ck_assert_int_eq(status_of("a").st_mtime, 5);
	ck_assert_uint_eq(status_of("a").st_mode & 0777, 0644);
	/* What a crash left has a second name here, which must not get the secret. */
	ck_assert_int_eq(link("a", "b.new"), 0);
	ck_assert_int_eq(path_put("b", "4", 1, 0600, PUT_ONLY_WRITER | PUT_SECRET), 0);
	ck_assert_str_eq(text_of("a"), "3");
	ck_assert_int_eq(folder_create("c", NULL), 0);
	ck_assert_int_eq(path_put("c", "5", 1, 0600, 0), -EISDIR);
	ck_assert_str_eq(tree_of("."), ". ./a ./b ./c ");
}

TEST(write_keeps_mode_and_link)
{
	ck_assert_int_eq(path_write("x/y/a", "1", 1, NULL), 0);
	ck_assert_int_eq(chmod("x/y/a", 0751), 0);
	ck_assert_int_eq(path_link("link", "x/y/a", NULL), 0);
	ck_assert_int_eq(path_write("link", "2", 1, NULL), 0);
	ck_assert_str_eq(text_of("x/y/a"), "2");
	ck_assert_uint_eq(status_of("x/y/a").st_mode & 0777, 0751);
}

TEST(names_the_folder_that_cannot_be_made)
{
	char path[] = "file/a/b/c";

	ck_assert_int_eq(path_write("file", "", 0, NULL), 0);
	ck_assert_int_eq(folder_create_above(path, 0700), -ENOTDIR);
	ck_assert_str_eq(path, "file/a");
}

TEST(trees_are_sorted_and_links_are_not_followed)
{
	const char **names;
	size_t n;

	ck_assert_int_eq(path_write("kept/k", "1", 1, NULL), 0);
	ck_assert_int_eq(path_write("t/b/x.c", "12", 2, NULL), 0);
	ck_assert_int_eq(path_write("t/.c", "123", 3, NULL), 0);
	ck_assert_int_eq(path_link("t/Z.c", "../kept", NULL), 0);
	ck_assert_int_eq(path_copy("t", "u", NULL), 0);
	ck_assert_str_eq(tree_of("u"), "u u/.c u/Z.c u/b u/b/x.c ");
	ck_assert_uint_eq(folder_size("u"), 5);
	ck_assert_int_eq(folder_list("u", "*.c", &arena, &names, &n, NULL), 0);
	ck_assert_uint_eq(n, 2);
	ck_assert_str_eq(names[1], "Z.c");
	ck_assert_int_eq(chmod("u/b", 0500), 0);
	ck_assert_int_eq(path_remove("u", NULL), 0);
	ck_assert_str_eq(tree_of("u"), "u? ");
	ck_assert_int_eq(folder_list("u", "*", &arena, &names, &n, NULL), 0);
	ck_assert_uint_eq(n, 0);
	ck_assert(path_exists("kept/k"));
}
