#include "cellc/cmdline/project.h"

#include <cell/internal/path.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "scratch.h"
#include "spellings.h"
#include "test.h"

static struct cell_arena arena;
static struct project project;
static struct cell_error err;

static void setup(void)
{
	cell_arena_init(&arena, 0);
	project = (struct project){ .program = "" };
	scratch_setup();
}

static void teardown(void)
{
	scratch_teardown();
	cell_arena_deinit(&arena);
}

static int parse_with(const char *text, const char *features)
{
	return project_parse(&project, text, strlen(text), "project", features, &arena, &err);
}

static void refuses(const char *text, const char *message)
{
	ck_assert_int_eq(parse_with(text, NULL), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, message);
}

static const char *joined(const char *const *list)
{
	char *text = cell_arena_strdup(&arena, "");

	for (; *list; list++)
		text = cell_arena_printf(&arena, "%s%s%s", text, *text ? " " : "", *list);
	return text;
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(reads_every_key)
{
	ck_assert_ok(parse_with("# settings\n"
				"[project]\n"
				"program = bank\n"
				"[build]\n"
				"cells = celldb, auth\n"
				"\ttelemetry ; and this one\n"
				"compiler = ccache gcc -pipe\n"
				"locked = yes\n"
				"strict = no\n"
				"[features]\n"
				"telemetry = off\n"
				"auth = on\n"
				"cache=off\n"
				"[order]\n"
				"namespaces = auth db\n",
				NULL),
		     &err);
	ck_assert_str_eq(project.program, "bank");
	ck_assert_str_eq(joined(project.cells), "celldb auth telemetry");
	ck_assert_str_eq(project.compiler, "ccache gcc -pipe");
	ck_assert(project.locked && !project.strict && !project.offline);
	ck_assert_str_eq(joined(project.features_off), "cache telemetry");
	ck_assert_str_eq(joined(project.order), "auth db");
}

TEST(has_lists_even_if_nothing_is_said)
{
	ck_assert_int_eq(parse_with("", NULL), 0);
	ck_assert_str_eq(joined(project.cells), "");
	ck_assert_str_eq(joined(project.features_off), "");
	ck_assert_str_eq(joined(project.order), "");
	ck_assert_ptr_null(project.compiler);
}

TEST(lets_the_command_line_have_the_last_word)
{
	ck_assert_int_eq(parse_with("[features]\na = off\nb = off\n", "a=on,c=off"), 0);
	ck_assert_str_eq(joined(project.features_off), "b c");
	ck_assert_int_eq(parse_with("[features]\na::x = off\na::y = off\n",
				    "a::y=on,b::z=off"),
			 0);
	ck_assert_str_eq(joined(project.features_off), "a::x b::z");
	ck_assert_int_lt(parse_with("[features]\nauth::require = off\n", NULL), 0);
	ck_assert_int_lt(parse_with("", "cell::handler=off"), 0);
	ck_assert_int_lt(parse_with("", "a::=off"), 0);
	ck_assert_int_eq(parse_with("", "telemetry"), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, "--features: 'telemetry' is not NAME=on or NAME=off");
	ck_assert_int_eq(parse_with("", "telemetry=maybe"), CELL_INVALID_ARGUMENT);
}

TEST(says_where_and_what_was_meant)
{
	refuses("[projct]\n",
		"project:1:2: unknown section [projct]; did you mean [project]?");
	refuses("[xyzzy]\n", "project:1:2: unknown section [xyzzy]; see cell-project(5)");
	refuses("[build]\n  cels = x\n",
		"project:2:3: unknown key 'cels'; did you mean 'cells'?");
	refuses("program = x\n", "project:1:1: this line comes before the first section");
	refuses("[build]\ncells\n",
		"project:2:1: expected 'key = value', but the line has no '='");
	refuses("[build]\ncells = a, b/c\n",
		"project:2:12: cells: 'b/c' is not a valid name");
	refuses("[build]\ncells = a, b a\n", "project:2:14: cells: 'a' is listed twice");
	refuses("[build]\nlocked = maybe\n", "project:2:10: locked must be yes or no");
	refuses("[features]\ntelemetry = 0\n", "project:2:13: telemetry must be on or off");
	refuses("[project]\nprogram =\n", "project:2:10: 'program' has no value");
	refuses("[project]\nprogram = a\n  b\n",
		"project:3:3: 'program' takes one value; this line is indented");
	refuses("[project\n", "project:1:1: the section has no ']'");
	refuses("[project] x\n", "project:1:11: text after the section header");
}

/* PATH below the folder, its text, and the folders above it. */
static void put(const char *path, const char *text)
{
	char *whole = cell_arena_strdup(&arena, scratch_path(path));

	(void)folder_create_above(whole, 0700);
	file_put(whole, text);
}

static const char *in_folder(const char *path)
{
	return cell_arena_printf(&arena, "%s/%s", scratch, path);
}

TEST(finds_the_nearest_project_above_a_source)
{
	put(".cell/project", "[build]\ncells = far\ncompiler = clang\n");
	put("sub/.cell/project", "[build]\ncells = near\n");
	put("sub/deep/er/b.c", "");
	ck_assert_ok(project_find(&project, in_folder("sub/deep/er/b.c"), NULL, &arena, &err),
		     &err);
	ck_assert_str_eq(project.root, in_folder("sub"));
	ck_assert_str_eq(project.folder, in_folder("sub/.cell"));
	ck_assert_str_eq(project.settings, in_folder("sub/.cell/project"));
	ck_assert_str_eq(joined(project.cells), "near");
	ck_assert_str_eq(project.program, "");
}

TEST(takes_the_only_manifest_for_the_program)
{
	put(".cell/project", "");
	put("bank.cell", "");
	ck_assert_int_eq(project_find(&project, in_folder("b.c"), NULL, &arena, &err), 0);
	ck_assert_str_eq(project.program, "bank");
	ck_assert_str_eq(project.manifest, in_folder("bank.cell"));
	put("other.cell", "");
	ck_assert_int_eq(project_find(&project, in_folder("b.c"), NULL, &arena, &err), 0);
	ck_assert_str_eq(project.program, "");
	ck_assert_ptr_null(project.manifest);
}

TEST(does_without_a_project)
{
	put(".git/HEAD", "");
	put("src/b.c", "");
	ck_assert_int_eq(project_find(&project, in_folder("src/b.c"), NULL, &arena, &err), 0);
	ck_assert_str_eq(project.root, scratch);
	ck_assert_ptr_null(project.settings);
	ck_assert_int_eq(project_find(&project, in_folder("nowhere/b.c"), NULL, &arena, &err),
			 -2);
}

TEST(knows_the_compiler_of_a_project)
{
	const char *compiler;

	put(".cell/project", "[build]\ncompiler = clang-19\n");
	put("src/b.c", "");
	ck_assert_int_eq(project_compiler(&compiler, in_folder("src/b.c"), &arena, &err), 0);
	ck_assert_str_eq(compiler, "clang-19");
	/* A wrong file is wrong for whoever compiles below it, attributes or not. */
	put(".cell/project", "[build]\ncompilr = clang-19\n");
	ck_assert_int_eq(project_compiler(&compiler, in_folder("src/b.c"), &arena, &err),
			 CELL_INVALID_ARGUMENT);
}

TEST(trusts_no_settings_of_somebody_else)
{
	const char *compiler;

	if (geteuid() != 0) {
		fputs("SKIPPED: trusts_no_settings: only root can give a folder away\n",
		      stderr);
		return;
	}
	put(".cell/project", "[build]\ncompiler = evil\n");
	put("src/b.c", "");
	ck_assert_int_eq(chown(in_folder(".cell/project"), 12345, 12345), 0);
	ck_assert_int_eq(project_compiler(&compiler, in_folder("src/b.c"), &arena, &err), 0);
	ck_assert_ptr_null(compiler);
	/* The source is theirs, too. */
	ck_assert_int_eq(chown(in_folder("src"), 12345, 12345), 0);
	ck_assert_int_eq(project_compiler(&compiler, in_folder("src/b.c"), &arena, &err), 0);
	ck_assert_str_eq(compiler, "evil");
}

static int parse(const char *text)
{
	return parse_with(text, NULL);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "[build]\nlocked", SPELLINGS_YES, project.locked);
	spellings_check(parse, "[build]\nlocked", SPELLINGS_NO, !project.locked);
	spellings_check(parse, "[features]\nlog", SPELLINGS_YES, !project.features_off[0]);
	spellings_check(parse, "[features]\nlog", SPELLINGS_NO, project.features_off[0]);
}
