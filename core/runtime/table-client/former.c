#include <cell/internal/table/former.h>

struct table_partitions table_partitions_of(const struct table_table *table)
{
	const char *last = table->n_dropped ? table->dropped[table->n_dropped - 1] : "";
	const char *numbers = text_after(last, FORMER_MONTH) ?: text_after(last, FORMER_HASH);
	struct table_partitions partitions = { 0 };
	char *rest;

	if (numbers) {
		partitions.month = (uint32_t)strtoul(numbers, &rest, 10);
		partitions.hash = (uint32_t)strtoul(rest, &rest, 10);
		partitions.n_shards = (uint32_t)strtoul(rest, NULL, 10);
	}
	return partitions;
}

size_t former_n_unguarded(const struct table_table *table)
{
	size_t n = table->n_dropped;

	return n - (n && (strcmp(table->dropped[n - 1], FORMER_GUARD) == 0 ||
			  strcmp(table->dropped[n - 1], FORMER_EXTERNAL) == 0 ||
			  table_month_column(table) || table_partitions_of(table).hash));
}

const char *former_text(const struct table_table *table)
{
	size_t n = former_n_unguarded(table);
	const char *last = n ? table->dropped[n - 1] : "";

	return strncmp(last, FORMER_PREFIX, strlen(FORMER_PREFIX)) == 0
		       ? last + strlen(FORMER_PREFIX)
		       : "";
}
