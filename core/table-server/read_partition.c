/* partitions = "by_month(created)" of a table. */
#include "read.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <string.h>

/* PostgreSQL checks each partition alone. */
static void check_key(struct read *read, const struct read_key *key, size_t column)
{
	const char *name = read->columns[column].column.name, *ns = read->provider->ns;

	for (size_t i = 0; i < key->n; i++)
		if (key->columns[i] == column)
			return;
	(void)READ_REFUSE(read, key->at, NULL,
			  "%s lacks '%s', so it would be unique only within a month",
			  key == read->keys ? "the key" : "this index", name);
	if (key == read->keys)
		cell_macro_note(read->work, "put [[%s::key]] on '%s', too", ns, name);
	else
		cell_macro_note(read->work, "add '%s' to it, or write %s::index", name, ns);
}

void read_partitions(struct read *read)
{
	const struct macro_value *value =
		cell_macro_argument(read->work, read->mine, "partitions");
	const char *name = value ? text_after(value->text, "by_month(") : NULL;
	int column;

	if (!value)
		return;
	if (!read->provider->has_partitions) {
		(void)READ_REFUSE(read, read->mine, value,
				  "only postgres::table has partitions");
		cell_macro_note(read->work,
				"leave it out; an index finds the rows of a month");
		return;
	}
	if (!name || strcmp(name + strcspn(name, ")"), ")") != 0) {
		(void)READ_REFUSE(read, read->mine, value, "write \"by_month(MEMBER)\"");
		return;
	}
	name = cell_macro_printf(read->work, "%.*s", (int)strlen(name) - 1, name) ?: "";
	column = read_column_by_name(read, name);
	if (column < 0) {
		(void)read_no_column(read, read->mine, value, name);
		return;
	}
	read->month = &read->columns[column].column;
	if (read->columns[column].member.kind != CELL_MEMBER_INT64)
		(void)READ_REFUSE(read, read->mine, value,
				  "'%s' is not a cell_time, or an int64_t of microseconds",
				  name);
	for (size_t i = 0; !read->is_wrong && i < read->n_keys; i++)
		if (read->keys[i].is_unique)
			check_key(read, &read->keys[i], (size_t)column);
}
