#include "telemetry/families.h"

#include "ops_metrics.cell.h"

#include "test.h"

TEST(a_metric_belongs_to_one_cell)
{
	static struct families families;
	const struct ops_sample sample = { .name = "cell_files", .help = "", .value = 1 };
	struct sheet sheet = { .max = 2 };

	families_init(&families);
	ck_assert_ptr_null(families_take(&families, "zip", &sample, &sheet));
	sheet_clear(&sheet);
	ck_assert_pstr_eq(families_take(&families, "tar", &sample, &sheet), "zip");
	ck_assert_ptr_null(families_take(&families, "tar", &sample, &sheet));
	ck_assert_uint_eq(sheet.n, 0);
	ck_assert_ptr_null(families_take(&families, "zip", &sample, &sheet));
	ck_assert_uint_eq(sheet.n, 1);
	ck_assert_uint_eq(families.refused, 2);
	sheet_clear(&sheet);
	families_deinit(&families);
}
