/* Build records, and the verdicts of verify --rebuild. */
#include "registry/build/record.h"

#include "registry/base/disk.h"
#include "registry/build/products.h"
#include "test.h"

#include <stdlib.h>

#define HEADER "cell-build 1\n"
#define SAMPLE "tests/fuzz/corpus/build_record_fuzz/version-1"

static struct cell_error err;

static struct comparison compare(const char *published, const char *local)
{
	struct record theirs, ours;

	ck_assert_int_eq(record_parse(published, &theirs, &err), 0);
	ck_assert_int_eq(record_parse(local, &ours, &err), 0);
	return record_compare(&theirs, &ours);
}

TEST(hashes_products_as_version_1_did)
{
	const char *sample = string_format("%s/" SAMPLE, getenv("CELL_TOP") ?: "."), *folder;
	struct record local = { 0 };
	char *text;
	size_t len;

	ck_assert_int_eq(path_read(sample, 4096, memory_arena(), &text, &len, &err), 0);
	ck_assert_int_eq(folder_create_temporary(getenv("TMPDIR") ?: "/tmp", &folder, &err),
			 0);
	ck_assert_int_eq(path_write(string_format("%s/include/a.h", folder), "x\n", 2, &err),
			 0);
	ck_assert_int_eq(products_record(&(struct package){ 0 }, folder, &local, &err), 0);
	path_removep(&folder);
	ck_assert_int_eq(compare(text, record_format(&local)).verdict, VERDICT_EQUAL);
}

TEST(another_compiler_is_not_comparable)
{
	struct comparison result =
		compare(HEADER "product lib: a\ntool cc: 12\ntool ld: 2\n",
			HEADER "product lib: b\ntool cc: 14\ntool ld: 2\n");

	ck_assert_int_eq(result.verdict, VERDICT_NOT_COMPARABLE);
	ck_assert_uint_eq(result.n_differences, 1);
	ck_assert_str_eq(result.differences[0].key, "tool cc");
	ck_assert_str_eq(result.differences[0].published, "12");
	ck_assert_str_eq(result.differences[0].local, "14");
}

TEST(a_missing_or_extra_product_differs)
{
	const char *one = HEADER "product a: x\n",
		   *two = HEADER "product a: x\nproduct b: x\n";

	ck_assert_int_eq(compare(one, two).verdict, VERDICT_DIFFERS);
	ck_assert_int_eq(compare(two, one).verdict, VERDICT_DIFFERS);
}

TEST(a_release_without_a_record_is_not_comparable)
{
	ck_assert_int_eq(compare("", HEADER "product a: x\n").verdict,
			 VERDICT_NOT_COMPARABLE);
}

TEST(refuses_bad_records)
{
	static const char *const bad[] = { "a: b\n", HEADER "a\n", HEADER "a: b\na: c\n",
					   HEADER "\033: b\n" };
	struct record record;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		ck_assert_int_eq(record_parse(bad[i], &record, &err), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(record_parse("cell-build 2\n", &record, &err),
			 CELL_FAILED_PRECONDITION);
}

TEST(refuses_bad_settings_of_a_build)
{
	static const char *const bad[] = {
		"[build]\ntools = a$b", "[build]\nlibraries = -m",
		"[build]\nmemory = 1T", "[build]\ntimeout = 10",
		"[build]\ncommand =",   "[provides]\nlibrary = json",
		"[build]\ninputs = ..", "[provides]\nlibrary = ../libjson.a",
	};
	struct package package;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		ck_assert_int_eq(package_parse(bad[i], strlen(bad[i]), "x", &package, &err),
				 CELL_INVALID_ARGUMENT);
}
