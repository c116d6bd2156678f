#include <cell/internal/program.h>

#include <stdlib.h>
#include <string.h>

#include "test.h"

/* Of a test program, which `make` puts into a folder called internal. */
TEST(finds_what_is_beside_it)
{
	char *self = program_beside("program_test"),
	     *again = program_beside("../internal/program_test");

	ck_assert_ptr_nonnull(self);
	ck_assert_ptr_nonnull(again);
	ck_assert_str_eq(again, self);
	ck_assert_int_eq(strncmp(self, program_folder(), strlen(program_folder())), 0);
	free(self);
	free(again);
}

TEST(finds_nothing_where_there_is_nothing)
{
	ck_assert_ptr_null(program_beside("program_test_of_nobody"));
}
