/*
 * A program's answer to Ops/Schema. It is refused with a reason, or gives services whose own
 * schema describes them again.
 */
#include "cell-host/services.h"

#include <cell/cell.h>

#include <ops.cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(struct ops_schema_report *report, struct cell_arena *arena)
{
	struct services first, again;
	struct cell_error err = { 0 };

	if (services_build(&first, report, NULL, arena, &err) < 0) {
		cell_assert(*err.text);
		return;
	}
	if (first.n == 0)
		return;
	report->file_descriptor_set = first.all[0].schema;
	report->n_file_descriptor_set = first.all[0].schema_len;
	cell_assert(services_build(&again, report, NULL, arena, &err) == 0);
	cell_assert(again.n == first.n && again.all[0].schema_len == first.all[0].schema_len);
	for (size_t i = 0; i < first.n; i++)
		cell_assert(again.all[i].n_methods == first.all[i].n_methods);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ops_schema_report report;
	struct cell_arena arena;
	struct cell_error err;

	cell_arena_init(&arena, 0);
	if (ops_schema_report_type.decode(&report, data, size, 0, &arena, &err) == 0)
		check(&report, &arena);
	cell_arena_deinit(&arena);
	return 0;
}
