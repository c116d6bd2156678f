#include "cellc/cache/plain_cache.h"

#include "quick_check.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct cell_arena arena;
static struct command_line line;
static struct compiler compiler;
static struct plain_cache cache;
static const char *home;

static void run(const char *command)
{
	ck_assert_int_eq(system(command), 0);
}

/* A file's text, and times that are long past; or HOW long before now, in seconds. */
static void put_aged(const char *path, const char *text, time_t seconds)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_nsec = 1 } };

	file_put(path, text);
	(void)clock_gettime(CLOCK_REALTIME, &times[1]);
	times[1].tv_sec -= seconds;
	ck_assert_int_eq(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void put(const char *path, const char *text)
{
	put_aged(path, text, 100);
}

static void parse(const char *words)
{
	char *copy = cell_arena_strdup(&arena, words);
	static char name[] = "cellc";
	char *argv[32] = { name };
	struct cell_error err;
	int argc = 1;

	for (char *word; (word = strsep(&copy, " "));)
		argv[argc++] = word;
	ck_assert_int_eq(command_parse(&line, argc, argv, NULL, NULL, NULL, &arena, &err), 0);
}

/* Ctime is what nobody can set: so the clock of the test runs ahead instead. */
static void begin(void)
{
	plain_cache_init(&cache, home, &line, &compiler, &arena);
	cache.started_ns += 10000000000;
}

static void setup(void)
{
	static const char *const words[] = { "/usr/bin/gcc", NULL };

	cell_arena_init(&arena, 0);
	scratch_enter();
	ck_assert_int_eq(mkdir("inc", 0700), 0);
	ck_assert_int_eq(mkdir("first", 0700), 0);
	ck_assert_int_eq(mkdir("inc/sub", 0700), 0);
	put("b.c", "#include \"b.h\"\n");
	put("inc/b.h", "#include <sub/s.h>\n");
	put("inc/sub/s.h", "int s;\n");
	home = cell_arena_printf(&arena, "%s/cache", scratch);
	compiler = (struct compiler){
		.path = "/usr/bin/gcc", .inner = "/usr/bin/gcc", .words = words, .n_words = 1
	};
	parse("-Ifirst -Ilater -Iinc -c b.c -o out.o");
	begin();
}

static void teardown(void)
{
	scratch_teardown();
	cell_arena_deinit(&arena);
}

static void survey_and_store(void)
{
	const struct survey_path *paths;

	ck_assert(survey_is_plain(&line, &compiler, home, &arena, &paths));
	plain_cache_store(&cache, paths);
}

static void store(void)
{
	begin();
	survey_and_store();
}

static bool is_clean(void)
{
	begin();
	return plain_cache_lookup(&cache);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(knows_what_it_has_kept)
{
	ck_assert(!is_clean());
	store();
	ck_assert(is_clean());
	ck_assert(is_clean());
}

TEST(knows_only_the_same_command)
{
	store();
	parse("-Ifirst -Ilater -Iinc -DX -c b.c -o out.o");
	ck_assert(!is_clean());
	parse("-Ifirst -Ilater -Iinc -c b.c -o out.o");
	ck_assert(is_clean());
	compiler.mtime_ns++;
	ck_assert(!is_clean());
	compiler.mtime_ns--;
	setenv("CPATH", "inc", 1);
	ck_assert(!is_clean());
	unsetenv("CPATH");
	ck_assert_int_eq(chdir("inc"), 0);
	ck_assert(!is_clean());
}

TEST(forgets_when_a_header_changes)
{
	struct stat before;
	struct timespec times[2];

	store();
	put("inc/b.h", "int c;\n");
	ck_assert(!is_clean());
	put("inc/b.h", "int b;\n");
	store();
	/* The same size and mtime: ctime tells. */
	ck_assert_int_eq(stat("inc/b.h", &before), 0);
	put("inc/b.h", "int c;\n");
	times[0] = times[1] = before.st_mtim;
	ck_assert_int_eq(utimensat(AT_FDCWD, "inc/b.h", times, 0), 0);
	ck_assert(!is_clean());
}

TEST(forgets_when_a_header_goes)
{
	store();
	ck_assert_int_eq(unlink("inc/sub/s.h"), 0);
	ck_assert(!is_clean());
}

TEST(forgets_when_another_header_would_be_found_first)
{
	store();
	put("first/b.h", "int other;\n");
	ck_assert(!is_clean());
	ck_assert_int_eq(unlink("first/b.h"), 0);
	ck_assert(is_clean());
	/* Beside the source. */
	put("b.h", "int other;\n");
	ck_assert(!is_clean());
	ck_assert_int_eq(unlink("b.h"), 0);
	/* A folder of a name with parts. */
	ck_assert_int_eq(mkdir("first/sub", 0700), 0);
	put("first/sub/s.h", "int other;\n");
	ck_assert(!is_clean());
}

TEST(forgets_when_a_header_appears_in_a_folder_that_was_there)
{
	ck_assert_int_eq(mkdir("first/sub", 0700), 0);
	store();
	ck_assert(is_clean());
	put("first/sub/s.h", "int other;\n");
	ck_assert(!is_clean());
}

TEST(minds_no_objects_that_come_and_go)
{
	store();
	put("out.o", "");
	put("first/other.h", "");
	ck_assert(is_clean());
}

TEST(forgets_when_a_search_folder_appears)
{
	store();
	ck_assert_int_eq(mkdir("later", 0700), 0);
	ck_assert(!is_clean());
}

TEST(forgets_when_a_link_leads_elsewhere)
{
	run("mkdir far far/one far/two && ln -s ../far/now first/sub");
	store();
	ck_assert(is_clean());
	/* The folder of the first link does not change. */
	run("ln -s one far/now");
	ck_assert(!is_clean());
	store();
	ck_assert(is_clean());
	run("ln -sfn two far/now");
	ck_assert(!is_clean());
}

TEST(relies_on_nothing_that_has_just_changed)
{
	store();
	ck_assert(is_clean());
	put_aged("inc/b.h", "int d;\n", 0);
	plain_cache_init(&cache, home, &line, &compiler, &arena);
	survey_and_store();
	ck_assert(!is_clean());
}

TEST(does_without_a_cache)
{
	home = NULL;
	store();
	ck_assert(!is_clean());
	home = "/proc/nowhere";
	store();
	ck_assert(!is_clean());
}

TEST(takes_a_damaged_entry_for_none)
{
	const char *bytes;
	size_t len;

	store();
	bytes = file_get(cache.file.path, &len);
	ck_assert_uint_gt(len, 100);
	for (size_t n = 0; n < len; n++) {
		file_put_bytes(cache.file.path, bytes, n);
		ck_assert_msg(!is_clean(), "cut to %zu of %zu", n, len);
	}
	file_put_bytes(cache.file.path, bytes, len + 1);
	ck_assert(!is_clean());
}

TEST(bears_many_writers)
{
	for (int i = 0; i < 8; i++)
		if (fork() == 0) {
			for (int k = 0; k < 50; k++) {
				store();
				if (!is_clean())
					_exit(1);
			}
			_exit(0);
		}
	for (int i = 0, status; i < 8; i++) {
		ck_assert_int_gt(wait(&status), 0);
		ck_assert_int_eq(status, 0);
	}
}

TEST(lets_the_oldest_entry_go)
{
	const char *entries;
	size_t n = 0;
	DIR *dir;

	store();
	entries = cell_arena_strdup(&arena, cache.file.folder);
	for (int i = 0; i < PLAIN_CACHE_ENTRIES_MAX + 10; i++)
		put(cell_arena_printf(&arena, "%s/%d", entries, i), "old");
	store();
	dir = opendir(entries);
	ck_assert_ptr_nonnull(dir);
	for (struct dirent *entry; (entry = readdir(dir));)
		n += entry->d_name[0] != '.';
	(void)closedir(dir);
	ck_assert_uint_le(n, PLAIN_CACHE_ENTRIES_MAX);
	ck_assert(is_clean());
}
