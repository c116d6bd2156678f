/* Any bytes as a cron line, and as the schema of a program with jobs. */
#include "jobs/declared.h"

#include <cell/cell.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int32_t utc(const char *, int64_t)
{
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ops_schema_report report = { size, data, .n_services = 1,
						  .services = (const char *[]){ "s.S" } };
	char *line = strndup(size ? (const char *)data : "", size);
	struct cell_arena arena = { 0 };
	struct declared declared;
	struct cell_error err;
	struct cron cron;
	size_t offset;

	cell_assert(line);
	if (cron_parse(&cron, line, &offset, &err) == 0)
		cell_assert(cron_next(&cron, 1800000000, utc, "") != CRON_NEVER);
	else
		cell_assert(offset <= strlen(line));
	if (declared_read(&declared, &report, &arena, &err) == 0)
		for (size_t i = 0; i < declared.n_jobs; i++)
			cell_assert(!policy_is_schedule(&declared.jobs[i].policy) ||
				    policy_next(&declared.jobs[i].policy, 1, utc) > 1);
	cell_arena_deinit(&arena);
	free(line);
	return 0;
}
