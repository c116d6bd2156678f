/* table(external = true) and column("…"): the engine's names, and what cannot be viewed. */
#include "read.h"

#include <cell/cell.h>
#include <cell/internal/table/external.h>

/* Attributes that would have to change the table, and what to do instead. */
static const struct refusal {
	const char *macro, *note;
} refusals[] = {
	{ "check", "its owner can add a CHECK constraint" },
	{ "computed", "a plain member reads a column that the database generates" },
	{ "encrypted", "its owner could not read the values" },
	{ "expires", "only its owner decides when rows go" },
	{ "renamed", "name = \"…\" and column(\"…\") say what the owner calls it now" },
	{ "dropped", "just leave the member out" },
	{ "movable", "each program may declare it" },
	{ "outside_writes", "that needs triggers, so nothing can watch the table" },
};

static const char *const refused_arguments[] = { "partitions", "shard_by", "replica" };

static bool name_check(struct read *read, const struct macro_attribute *at,
		       const char *argument, const char *name)
{
	if (*name && strlen(name) <= EXTERNAL_NAME_MAX)
		return true;
	(void)READ_REFUSE(read, at, cell_macro_argument(read->work, at, argument),
			  "a name has 1 to %d bytes", EXTERNAL_NAME_MAX);
	return false;
}

int read_external_head(struct read *read)
{
	const struct macro_value *value =
		cell_macro_argument(read->work, read->mine, "external");

	if (!value || !value->integer)
		return 0;
	if (!read->provider->has_external) {
		(void)READ_REFUSE(read, read->mine, value, "%s has no external tables",
				  read->provider->cell);
		cell_macro_note(read->work, "leave it out; see cell-external(7)");
		return CELL_INVALID_ARGUMENT;
	}
	if (!name_check(read, read->mine, "name", read->name))
		return CELL_INVALID_ARGUMENT;
	read->external = read->name;
	/* Two schemas may have a table of one name. */
	if (!schema_name_is_valid(read->name) || *read->schema)
		read->name = read->tag;
	return 0;
}

static void attributes_check(struct read *read, const struct macro_attribute *attributes,
			     size_t n)
{
	for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++) {
		const struct macro_attribute *at =
			read_find(read, attributes, n, refusals[i].macro);

		if (!at)
			continue;
		(void)READ_REFUSE(read, at, NULL, "Cell only views the external table '%s'",
				  read->external);
		cell_macro_note(read->work, "%s", refusals[i].note);
	}
}

static void table_check(struct read *read)
{
	attributes_check(read, read->type->attributes, read->type->n_attributes);
	for (size_t i = 0; i < sizeof refused_arguments / sizeof *refused_arguments; i++) {
		const struct macro_value *value =
			cell_macro_argument(read->work, read->mine, refused_arguments[i]);

		if (value)
			(void)READ_REFUSE(read, read->mine, value,
					  "the owner of an external table decides where its "
					  "rows are; leave it out");
	}
	if (read->n_personal || read->subject)
		(void)READ_REFUSE(
			read, read->mine, NULL,
			"an external table cannot hold personal members or subjects: "
			"they need columns of Cell's own");
}

static const struct macro_attribute *column_attribute(const struct read *read, size_t i)
{
	const struct macro_member *member = read->columns[i].member.at;

	return read_find(read, member->attributes, member->n_attributes, "column");
}

static const char *column_name(const struct read *read, size_t i)
{
	const struct macro_attribute *at = column_attribute(read, i);

	return at ? cell_macro_text(read->work, at, "name", "")
		  : read->columns[i].column.name;
}

static void column_read(struct read *read, size_t i)
{
	const struct macro_member *member = read->columns[i].member.at;
	const struct macro_attribute *at = column_attribute(read, i);
	const char *name = column_name(read, i);

	attributes_check(read, member->attributes, member->n_attributes);
	for (size_t k = 0; k < i; k++)
		if (strcmp(column_name(read, k), name) == 0)
			(void)READ_REFUSE_MEMBER(read, member->name,
						 "'%s' has the column '%s' already",
						 read->columns[k].column.name, name);
	if (at && name_check(read, at, "name", name))
		read->dropped[read->n_dropped++] =
			cell_macro_printf(read->work, EXTERNAL_COLUMN "%s %s", member->name,
					  name);
}

static void columns_refuse(struct read *read)
{
	for (size_t i = 0; i < read->n_columns; i++) {
		const struct macro_attribute *at;

		if (read->columns[i].role > READ_CLEAR)
			continue;
		at = column_attribute(read, i);
		if (!at)
			continue;
		(void)READ_REFUSE(read, at, NULL,
				  "only the column of an external table has another name");
		cell_macro_note(read->work,
				"write %s::table(external = true), or leave it out",
				read->provider->ns);
	}
}

void read_external(struct read *read)
{
	const char **entries;

	if (!read->external) {
		columns_refuse(read);
		return;
	}
	table_check(read);
	entries = read_take(read, read->n_dropped + read->n_columns + 2, sizeof *entries);
	if (!entries || !read->dropped || read->n_personal)
		return;
	read->dropped = memcpy(entries, read->dropped, read->n_dropped * sizeof *entries);
	for (size_t i = 0; i < read->n_columns; i++)
		column_read(read, i);
	entries[read->n_dropped++] =
		cell_macro_printf(read->work, EXTERNAL_TABLE "%s", read->external);
	entries[read->n_dropped++] = FORMER_EXTERNAL;
}
