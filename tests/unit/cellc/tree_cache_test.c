/* Which edits need libclang again. unit_test.c checks that an entry keeps every detail. */
#include "cellc/cache/tree_cache.h"

#include <unistd.h>

#include "scratch.h"
#include "test.h"

static const char *const arguments[] = { "-x", "c", NULL };
static const struct clang_options options = { .arguments = arguments, .wants_skipped = true };
static struct cell_arena arena;
static struct tree_cache cache;

static void setup(void)
{
	cell_arena_init(&arena, 0);
	scratch_setup();
}

static void teardown(void)
{
	scratch_teardown();
	cell_arena_deinit(&arena);
}

static struct clang_tree parse(const char *text)
{
	struct clang_tree tree;

	ck_assert_int_eq(clang_parse(&tree, text, strlen(text), &options, &arena, NULL), 0);
	return tree;
}

static bool lookup(const char *text, const struct clang_options *how, struct clang_tree *ret)
{
	return tree_cache_lookup(&cache, ret, text, strlen(text), how, scratch, &arena);
}

static void store(const char *text)
{
	struct clang_tree tree;

	ck_assert(!lookup(text, &options, &tree));
	tree = parse(text);
	tree_cache_store(&cache, &tree);
}

struct edit {
	const char *before, *after;
};

static const struct edit harmless[] = {
	{ "int a; int b;", "int /* c */ a;\t \tint b;" },
	{ "#define A\nint a;\nint b;\n",
	  "#define A\n// c\nint a;\n\n# 40 \"x.h\" 1 3\n  int b; /* c */\n" },
	{ "int f(void) {} int b;", "int f(void) {\n# 9 \"x.c\"\n{ \"}\"; } } int b;" },
	{ "struct s *f(void) { 1; } int b;", "struct s *f(void) { 22; } int b;" },
	{ "struct s f(void) { 1; } int b;", "struct s f(void) { 22; } int b;" },
	{ "typedef struct __attribute__((packed)) { int x; } t; int f(void) {}",
	  "typedef struct __attribute__((packed)) { int x; } t; int f(void) { 1; }" },
	{ "#define HERE __LINE__\nint f(void) { HERE; }\n#undef HERE\nint b;",
	  "#define HERE __LINE__\nint f(void) {\nHERE;\n}\n#undef HERE\nint b;" },
	{ "#ifdef NO\nint f(void) {}\n#endif\nint b;",
	  "#ifdef NO\nint f(void) { 1; }\n#endif\nint b;" },
};

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 60);

TEST(moves_the_declarations_after_a_harmless_edit, .times = COUNT(harmless))
{
	struct clang_tree got, wanted = parse(harmless[_i].after);

	store(harmless[_i].before);
	ck_assert(lookup(harmless[_i].after, &options, &got));
	ck_assert_str_eq(got.library, wanted.library);
	ck_assert_uint_eq(got.n_declarations, wanted.n_declarations);
	for (size_t i = 0; i < got.n_declarations; i++) {
		ck_assert_str_eq(got.declarations[i].name, wanted.declarations[i].name);
		ck_assert_uint_eq(got.declarations[i].start, wanted.declarations[i].start);
		ck_assert_uint_eq(got.declarations[i].end, wanted.declarations[i].end);
		ck_assert_uint_eq(got.declarations[i].name_at,
				  wanted.declarations[i].name_at);
	}
	ck_assert_uint_eq(got.n_skipped, wanted.n_skipped);
	for (size_t i = 0; i < got.n_skipped; i++)
		ck_assert_mem_eq(&got.skipped[i], &wanted.skipped[i], sizeof *got.skipped);
}

static const struct edit harmful[] = {
	{ "struct s { int x; };", "struct s { long x; };" },
	{ "int f(int x) {}", "int f(long x) {}" },
	{ "#define N 1\nchar a[N];", "#define N 2\nchar a[N];" },
	{ "int *a = (int[]){ 1 }, b;", "int *a = (int[]){ 1, 2 }, b;" },
	{ "int f(void) {\n#define N 1\n}\nchar a[N];",
	  "int f(void) {\n#define N 2\n}\nchar a[N];" },
	/* Braces behind a macro that are no function's. */
	{ "#define S(n) struct n\nS(s) { int x; };",
	  "#define S(n) struct n\nS(s) { long x; };" },
	{ "#define S(n) struct n\nS(s) { int x; } v;",
	  "#define S(n) struct n\nS(s) { long x; } v;" },
	{ "#define S(n) struct n\nS(s) { int x; } *f(void);",
	  "#define S(n) struct n\nS(s) { long x; } *f(void);" },
	/* Values that depend on the place. */
	{ "\nenum { A = __LINE__ };", "\n\nenum { A = __LINE__ };" },
	{ "#define B A\n#define A __LINE__\nenum { X = B };",
	  "#define B A\n#define A __LINE__\n\nenum { X = B };" },
	{ "int f(void) {} enum { A = __COUNTER__ };",
	  "int f(void) { __COUNTER__; } enum { A = __COUNTER__ };" },
	{ "# 1 \"a.c\"\nchar a[sizeof __FILE__];", "# 1 \"ab.c\"\nchar a[sizeof __FILE__];" },
	{ "# 1 \"a.c\"\nchar a[sizeof __BASE_FILE__];",
	  "# 1 \"ab.c\"\nchar a[sizeof __BASE_FILE__];" },
};

TEST(misses_after_an_edit_that_changes_a_declaration, .times = COUNT(harmful))
{
	struct clang_tree tree;

	store(harmful[_i].before);
	ck_assert_msg(!lookup(harmful[_i].after, &options, &tree), "%s", harmful[_i].after);
}

TEST(misses_with_other_options_or_another_library)
{
	static const char *const others[] = { "-x", "c", "-fshort-enums", NULL };
	struct clang_options how = options;
	struct clang_tree tree = parse("int a;"), found;
	char *library = cell_arena_printf(&arena, "%s/libclang.so", scratch);

	ck_assert_int_eq(symlink(tree.library, library), 0);
	tree.library = library;
	ck_assert(!lookup("int a;", &how, &found));
	tree_cache_store(&cache, &tree);
	ck_assert(lookup("int a;", &how, &found));
	how.arguments = others;
	ck_assert(!lookup("int a;", &how, &found));
	ck_assert_int_eq(unlink(library), 0);
	ck_assert(!lookup("int a;", &options, &found));
}

/* Load libclang once here, or the process of each test does. */
TEST_PREPARE
{
	struct clang_tree tree;

	cell_arena_init(&arena, 0);
	(void)clang_parse(&tree, "", 0, &options, &arena, NULL);
	cell_arena_deinit(&arena);
}
