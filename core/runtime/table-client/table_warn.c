#include "table_warn.h"

#include <cell/internal/fnv.h>
#include <cell/internal/table/nested_json.h>
#include <cell/log.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>

/* A program logs at most so many. */
#define WARNINGS_MAX 256

struct excerpt {
	char text[81];
};

/* Whether the process has not yet warned of TEXT and DETAIL. */
static bool is_new(const char *text, uint32_t detail)
{
	static _Atomic uint32_t warned[WARNINGS_MAX];
	const uint32_t hash = fnv32(fnv32_text(text), &detail, sizeof detail) ?: 1;

	for (size_t i = 0; i < WARNINGS_MAX; i++) {
		uint32_t found = 0;

		if (atomic_compare_exchange_strong(&warned[i], &found, hash))
			return true;
		if (found == hash)
			return false;
	}
	return false;
}

static struct excerpt excerpt_of(const char *text)
{
	struct excerpt excerpt = { 0 };

	for (size_t i = 0; text[i] && i < sizeof excerpt.text - 1; i++)
		excerpt.text[i] = strchr("\"\\\t\r\n", text[i]) ? ' ' : text[i];
	return excerpt;
}

void table_warn_outside(const char *text)
{
	if (is_new(text, 0))
		cell_log(CELL_LOG_WARN, "query", "outside_transaction",
			 "statement=\"%s\" advice=\"add atomic = true, or write with exec\"",
			 excerpt_of(text).text);
}

void table_warn_null_list(const char *text, uint32_t number)
{
	if (is_new(text, number))
		cell_log(CELL_LOG_WARN, "query", "null_as_empty",
			 "statement=\"%s\" column=%" PRIu32
			 " advice=\"put has_x before the list, or select coalesce()\"",
			 excerpt_of(text).text, number);
}

void table_warn_null_member(const struct cell_nested *shape, const struct cell_nested *member)
{
	if (is_new(shape->name, fnv32_text(member->name) + (uint32_t)(member - shape)))
		cell_log(CELL_LOG_WARN, "table", "null_as_zero",
			 "member=%s advice=\"see cell-external(7)\"",
			 nested_path_of(shape, member).text);
}

void table_warn_null_default(const char *table, const char *column)
{
	if (is_new(table, fnv32_text(column)))
		cell_log(
			CELL_LOG_WARN, "exec", "null_as_default",
			"table=%s column=%s advice=\"leave the column out, or give a value\"",
			table, column);
}
