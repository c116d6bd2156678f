#include "until.h"

#include "client/name.h"

#include "reader.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/external.h>
#include <ctype.h>

/* A table's name brings a second one: see memo_watch(). Half are left for inherited ones. */
#define NAMES_MAX (MEMO_NAMES_MAX / 4)

#define refuse(...)                                                                          \
	cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "until"), __VA_ARGS__)

int until_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		struct cell_pattern *until)
{
	const char *at = until->format, *format = "";

	for (unsigned n = 1; at && format; n++) {
		size_t len;

		at += strspn(at, " ");
		len = strcspn(at, ",");
		while (len && at[len - 1] == ' ')
			len--;
		if (!len)
			return refuse("until has an empty name");
		if (n > NAMES_MAX)
			return refuse("until has more than %d names", NAMES_MAX);
		format = cell_macro_printf(work, "%s%s%.*s", format, n > 1 ? "," : "",
					   (int)len, at);
		at = strchr(at, ',');
		if (at)
			at++;
	}
	if (until->format)
		until->format = format;
	return format ? 0 : -ENOMEM;
}

int until_check_tag(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct cell_pattern *tag)
{
	if (!strchr(tag->format, ',') && *tag->format != ' ' &&
	    tag->format[strlen(tag->format) - 1] != ' ')
		return 0;
	(void)cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "tag"),
				"a tag has no comma, and no space at its ends");
	cell_macro_note(work, "for several tags, repeat the attribute");
	return CELL_INVALID_ARGUMENT;
}

static bool is_whole_table(const char *name, size_t len)
{
	size_t n = 0;

	while (isalnum((unsigned char)name[n]) || name[n] == '_')
		n++;
	return n && n + 2 == len && strncmp(name + n, ":*", 2) == 0;
}

/* The next row in *AT, as "TABLE:KEY"; NULL at the end. */
static const char *row_next(struct cell_macro_work *work, const char **at)
{
	while (*at && **at) {
		const char *name = *at;
		const size_t len = strcspn(name, ",");

		*at += len + (name[len] != '\0');
		if (memchr(name, ':', len) && !is_whole_table(name, len))
			return cell_macro_printf(work, "%.*s", (int)len, name);
	}
	return NULL;
}

static const char *question_of(struct cell_macro_work *work, const char *row)
{
	return cell_macro_printf(work, "table %s/%.*s", cell_macro_request(work)->program,
				 (int)strcspn(row, ":"), row)
		       ?: "";
}

int until_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const struct cell_pattern *until)
{
	const char *at = until->format;
	int r = 0;

	for (const char *row; r == 0 && (row = row_next(work, &at));) {
		if (*row == ':' || strcspn(row, "%") < strcspn(row, ":"))
			return refuse("a table's name must stand before the colon");
		table_engine_each(engine)
			if (r == 0)
				r = cell_plan_wants(work, mine,
						    table_engine_namespace(engine),
						    question_of(work, row), true);
	}
	return r;
}

/* Whether the LEN bytes of a format print a value of COLUMN as its row's name has it. */
static bool part_fits(const char *part, size_t len, const struct table_column *column)
{
	const char *second = len ? memchr(part + 1, '%', len - 1) : NULL;
	const bool is_one = len && *part == '%' && !second;
	const size_t sign = len > 1 && *part == '-';

	switch (column->type) {
	case TABLE_COLUMN_TYPE_TEXT: return true;
	case TABLE_COLUMN_TYPE_BYTES: return len && *part == '%' && part[len - 1] == 'x';
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE:
	case TABLE_COLUMN_TYPE_DECIMAL:
	case TABLE_COLUMN_TYPE_MESSAGE: return false;
	default: break;
	}
	if (is_one)
		return len > 3 && strncmp(part + len - 3, "ll", 2) == 0;
	return len && strspn(part + sign, "0123456789") == len - sign &&
	       (len == 1 || part[sign] != '0');
}

static int key_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const struct table_table *table, const char *row)
{
	const char *part = strchr(row, ':');

	if (table_is_external(table))
		return refuse(EXTERNAL_UNWATCHED_TEXT, table->name);
	for (size_t i = 0; part; i++, part = strchr(part, ':')) {
		const struct table_column *column = memo_key_column(table, i);

		part++;
		if (!column)
			return refuse("the key of table '%s' has %zu column%s", table->name,
				      i, i == 1 ? "" : "s");
		if (!part_fits(part, strcspn(part, ":"), column)) {
			(void)refuse("this does not fit the type of '%s.%s'", table->name,
				     column->name);
			cell_macro_note(work,
					"use a placeholder of that type, or the whole "
					"table: until = \"%s:*\"",
					table->name);
			return CELL_INVALID_ARGUMENT;
		}
	}
	return 0;
}

static int row_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const char *row)
{
	struct cell_call *call = cell_macro_call(work);
	const int len = (int)strcspn(row, ":");

	table_engine_each(engine) {
		struct reader_facts facts;
		const uint8_t *bytes;
		size_t n;

		if (cell_macro_query(work, table_engine_namespace(engine),
				     question_of(work, row), &bytes, &n, NULL) == 0 &&
		    reader_facts_type.decode(&facts, bytes, n, 0, cell_arena(call), NULL) ==
			    0 &&
		    facts.table)
			return key_check(work, mine, facts.table, row);
	}
	(void)refuse("this program has no table '%.*s'", len, row);
	cell_macro_note(work, "declare the table before this function");
	cell_macro_note(work, "a tag has no colon: write \"%.*s/{…}\"", len, row);
	return CELL_INVALID_ARGUMENT;
}

int until_resolve(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const struct cell_pattern *until)
{
	const char *at = until->format;
	int r = 0;

	for (const char *row; r == 0 && (row = row_next(work, &at));)
		r = row_check(work, mine, row);
	return r;
}
