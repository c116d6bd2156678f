/*
 * The plugin under protoc: what it refuses, that it says the same twice, and that every
 * header it makes stands alone in C and C++ without a warning.
 *
 * $CELL_TOP and $CELL_BUILD say where the tree and its build folder are.
 */
#include <stdio.h>

#include "scratch.h"
#include "shell.h"
#include "test.h"

/* Run a command line in the tree, keep what it prints. Returns its exit status. */
#define run(...) shell_run(env_or("CELL_TOP", "."), __VA_ARGS__)

static int protoc(const char *to, const char *include, const char *files)
{
	return run(
		"mkdir -p '%s/%s' && ASAN_OPTIONS=detect_leaks=0 "
		"protoc --plugin=protoc-gen-cell='%s/bin/protoc-gen-cell' --cell_out='%s/%s' "
		"-I proto -I tests/unit/proto %s %s",
		scratch, to, env_or("CELL_BUILD", "build"), scratch, to, include, files);
}

TEST_DEFAULTS(.before = scratch_setup, .after = scratch_teardown, .timeout_s = 100);

/*
 * What is made of .proto files stays the same to the byte, whatever else the generator learns
 * to make code from. Who means to change it puts the new sums here. (Without the schemas:
 * their bytes are protoc's.)
 */
TEST(text_is_the_same_to_the_byte)
{
	ck_assert_int_eq(protoc("same", "", "kinds_leaf.proto"), 0);
	ck_assert_int_eq(protoc("same", "", "kinds.proto"), 0);
	ck_assert_int_eq(protoc("same", "", "services.proto"), 0);
	ck_assert_int_eq(
		run("cd '%s/same' && cat kinds_leaf.cell.h kinds.cell.h services.cell.h "
		    "kinds_leaf.cell.c kinds.cell.c | "
		    "sed '/^static const uint8_t schema/,/descriptor_len/d' | cksum",
		    scratch),
		0);
	ck_assert_str_eq(output, "875596361 93700\n");
}

static const struct refusal {
	const char *file;
	const char *text;
} refusals[] = {
	{ "no_package", "no_package.proto:1:1: needs a package that names the cell" },
	{ "extension", "extension.proto:5:3: more: extensions are not supported; put the field "
		       "into message 'cell.refused.v1.Open'" },
	{ "group", "group.proto:4:3: inner: groups are not supported; use a message" },
	{ "two_packages", "message 'other.refused.v1.Item' would be called 'refused_item' in C, as "
			  "message 'cell.refused.v2.Item' is; rename one: "
			  "--cell_opt=prefix=other.refused.v1=NAME" },
	{ "member_clash", "member_clash.proto:5:3: field 'n_tags' would be called 'n_tags' in C, "
			  "as field 'tags' is; rename one" },
	{ "type_clash", "type_clash.proto:5:3: message 'cell.refused.v1.Outer.Inner' would be called "
			"'refused_outer_inner' in C, as message 'cell.refused.v1.OuterInner' is" },
	{ "method_clash", "the source of message 'cell.refused.v1.Entry' would be called "
			  "'refused_entry_recv' in C, as method" },
	{ "hash_clash", "hash_clash.proto:7:3: method 'cell.refused.v1.Refused/DropTakeStopSort' has "
			"the same hash as 'cell.refused.v1.Refused/AddLoadJoinLeave'" },
};

TEST(refuses_and_says_where, .times = sizeof refusals / sizeof refusals[0])
{
	const struct refusal *row = &refusals[_i];
	char file[128];

	(void)snprintf(file, sizeof file, "tests/unit/proto/refused/%s.proto", row->file);
	ck_assert_int_ne(protoc("refused", "-I tests/unit/proto/refused", file), 0);
	ck_assert_has(output, row->text);
	/* Nothing half done is left. */
	ck_assert_int_eq(run("ls '%s/refused'", scratch), 0);
	ck_assert_str_eq(output, "");
}

/* Names of one package change, and for all that is made with the same option. */
TEST(a_package_may_be_called_otherwise)
{
	static const char files[] = "-I tests/unit/proto/refused --cell_opt=prefix=other.refused.v1=other";

	ck_assert_msg(protoc("called", files, "two_packages.proto two_packages_b.proto") == 0, "%s",
		      output);
	ck_assert_int_eq(run("grep -h '^struct.*{' '%s'/called/*.h", scratch), 0);
	ck_assert_str_eq(output, "struct both_both {\nstruct other_item {\n");
	ck_assert_int_eq(protoc("called", "--cell_opt=prefix==lost",
				"tests/unit/proto/refused/no_package.proto -I tests/unit/proto/refused"), 0);
	ck_assert_int_eq(protoc("called", "-I proto --cell_opt=cell=my-store", "kv.proto"), 0);
	ck_assert_int_eq(run("grep 'CELL_REF(.my-store.)' '%s'/called/kv.cell.h", scratch),
			 0);
	ck_assert_int_ne(protoc("called", "--cell_opt=prefixes=x", "kinds.proto"), 0);
	ck_assert_has(output, "no such option: 'prefixes=x'; there are prefix=");
	ck_assert_int_ne(protoc("called", "--cell_opt=prefix=cell.kinds.v1=K", "kinds.proto"), 0);
	ck_assert_has(output, "write prefix=PACKAGE=NAME");
}

/* Two versions in one C file: who uses the other is named by its whole package. */
TEST(versions_of_a_package_keep_apart)
{
	ck_assert_msg(protoc("versions", "", "versions_one.proto versions_two.proto") == 0, "%s",
		      output);
	ck_assert_int_eq(run("grep -h '^struct.*item {' '%s'/versions/*.h", scratch), 0);
	ck_assert_str_eq(output, "struct versions_item {\nstruct cell_versions_v2_item {\n");
}

TEST(says_the_same_twice)
{
	static const char files[] = "tests/unit/proto/*.proto proto/*.proto";

	ck_assert_msg(protoc("one", "", files) == 0, "%s", output);
	ck_assert_msg(protoc("two", "", files) == 0, "%s", output);
	ck_assert_msg(run("diff -r '%s/one' '%s/two'", scratch, scratch) == 0, "%s", output);
}

TEST(one_file_alone_or_with_others_is_the_same)
{
	ck_assert_msg(protoc("all", "", "tests/unit/proto/*.proto") == 0, "%s", output);
	ck_assert_msg(protoc("alone", "", "tests/unit/proto/kinds.proto") == 0, "%s", output);
	ck_assert_msg(run("cmp '%s/all/kinds.cell.c' '%s/alone/kinds.cell.c' && "
			  "cmp '%s/all/kinds.cell.h' '%s/alone/kinds.cell.h'",
			  scratch, scratch, scratch, scratch) == 0,
		      "%s", output);
}

static const char *const compilers[] = {
	"gcc -std=c11 -x c",   "gcc -std=gnu2x -x c",     "clang -std=c11 -x c",
	"clang -std=gnu2x -x c", "g++ -std=c++11 -x c++", "g++ -std=c++20 -x c++",
	"clang++ -std=c++17 -x c++",
};
#define N_C_COMPILERS 4

/* Each source includes its header first, so the next test does this for C. */
TEST(headers_stand_alone_without_a_warning,
     .from = N_C_COMPILERS, .to = (int)(sizeof compilers / sizeof compilers[0]))
{
	const char *compiler = compilers[_i];
	char program[16];

	ck_assert_int_eq(sscanf(compiler, "%15s", program), 1);
	if (run("command -v %s", program))
		return;
	ck_assert_msg(protoc("headers", "", "tests/unit/proto/*.proto proto/common.proto") == 0, "%s",
		      output);
	ck_assert_msg(
		run("for h in '%s'/headers/*.h; do %s -Wall -Wextra -Wpedantic -Werror "
		    "-fsyntax-only -Icore/include -I'%s/headers' -include \"$h\" /dev/null || "
		    "exit 1; done",
		    scratch, compiler, scratch) == 0,
		"%s", output);
}

TEST(sources_compile_without_a_warning, .times = N_C_COMPILERS)
{
	const char *compiler = compilers[_i];
	char program[16];

	ck_assert_int_eq(sscanf(compiler, "%15s", program), 1);
	if (run("command -v %s", program))
		return;
	ck_assert_msg(protoc("sources", "", "tests/unit/proto/*.proto proto/common.proto") == 0, "%s",
		      output);
	ck_assert_msg(
		run("for c in '%s'/sources/*.c; do %s -Wall -Wextra -Wpedantic -Wsign-compare "
		    "-Wshadow -Wstrict-prototypes -Wmissing-prototypes -Werror -fsyntax-only "
		    "-Icore/include -I'%s/sources' \"$c\" || exit 1; done",
		    scratch, compiler, scratch) == 0,
		"%s", output);
}

TEST(bytes_that_are_no_request_are_refused)
{
	ck_assert_int_eq(run("printf '\\377\\377' | ASAN_OPTIONS=detect_leaks=0 '%s/bin/protoc-gen-cell'",
			     env_or("CELL_BUILD", "build")), 1);
	ck_assert_has(output, "standard input is not a CodeGeneratorRequest");
	ck_assert_int_eq(run("'%s/bin/protoc-gen-cell' file.proto </dev/null",
			     env_or("CELL_BUILD", "build")), 2);
}
