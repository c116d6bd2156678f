/* Times in CSV that name no zone. */
#include "import.h"

#include <cell/cell.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/zone.h>

#define DAY_S    (24 * 60 * 60)
#define US_PER_S INT64_C(1000000)

/* Whether TEXT and ENDING together are a time. */
static bool time_read(cell_time *ret, const char *text, const char *ending)
{
	char whole[TEXT_TIME_SIZE];

	return snprintf(whole, sizeof whole, "%s%s", text, ending) < (int)sizeof whole &&
	       time_parse(ret, whole);
}

/* How often the clocks of ZONE show LOCAL: never, once or twice. *RET is such a moment. */
static int moments_find(const char *zone, cell_time local, cell_time *ret)
{
	const int64_t local_s = local / US_PER_S - (local % US_PER_S < 0);
	const int32_t offsets[] = { zone_offset(zone, local_s - DAY_S),
				    zone_offset(zone, local_s + DAY_S) };
	const size_t n_offsets = offsets[0] == offsets[1] ? 1 : 2;
	int n = 0;

	for (size_t i = 0; i < n_offsets; i++) {
		if (zone_offset(zone, local_s - offsets[i]) != offsets[i])
			continue;
		*ret = local - offsets[i] * US_PER_S;
		n++;
	}
	return n;
}

int db_time_parse(const struct db_table *table, const struct table_column *column,
		  const char *text, const char *zone, struct value *ret)
{
	cell_time local;
	const bool is_date = time_read(&local, text, "T00:00Z");
	int n;

	if (!is_date && !time_read(&local, text, "Z"))
		return db_value_parse(table, column, text, ret);
	if (!is_date && !zone)
		return command_fail(
			table->command, CELL_INVALID_ARGUMENT,
			"column '%s': '%s' has no zone; name one, as in --zone UTC or --zone Europe/Rome",
			column->name, text);
	*ret = (struct value){ .kind = VALUE_INT, .integer = local };
	n = zone ? moments_find(zone, local, &ret->integer) : 1;
	if (n == 1)
		return 0;
	return command_fail(
		table->command, CELL_INVALID_ARGUMENT,
		"column '%s': the clocks of %s %s '%s'; write that time with its offset, such as +02:00",
		column->name, zone, n ? "repeat" : "skip", text);
}
