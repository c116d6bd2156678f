#include "test.h"

#include "jobs/client/stored_error.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>

TEST(a_stored_origin_holds_only_for_its_text)
{
	const int code = CELL_FAILED_PRECONDITION;
	const uint32_t status = cell_status_to_wire(code);
	struct cell_call *call = cell_open("test");
	FILE *file =
		fopen(cell_arena_printf(cell_arena(call), "%s/tests/formats/jobs-origin-1",
					getenv("CELL_TOP")),
		      "re");
	uint8_t output[64];
	size_t len;

	ck_assert_ptr_nonnull(file);
	len = fread(output, 1, sizeof output, file);
	(void)fclose(file);
	ck_assert_int_eq(cell_jobs_error_repeat(call, status, "the table has moved", output,
						len),
			 code);
	ck_assert_int_eq(cell_error_origin(call, code), CELL_ORIGIN_SERVER);
	(void)cell_jobs_error_repeat(call, status, "the order has moved", output, len);
	ck_assert_int_eq(cell_error_origin(call, code), CELL_ORIGIN_OTHER);
	(void)cell_jobs_error_repeat(call, status, "the table has moved", NULL, 0);
	ck_assert_int_eq(cell_error_origin(call, code), CELL_ORIGIN_OTHER);
	cell_close(call);
}
