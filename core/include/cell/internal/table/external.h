/*
 * An external table belongs to another application. A declaration only views it: see
 * cell-external(7). The engine's names for the table and its columns need not be names of C.
 * So the declaration has C's names, and entries of `dropped` have the engine's. Pure.
 */
#pragma once

#include <cell/internal/table/former.h>

/* "external NAME": the table's name in its engine. */
#define EXTERNAL_TABLE "external "
/* "column MEMBER NAME": the same for a member, if that differs. */
#define EXTERNAL_COLUMN "column "
/* Bytes of such a name. */
#define EXTERNAL_NAME_MAX 255

static inline bool table_is_external(const struct table_table *table)
{
	return table->n_dropped &&
	       strcmp(table->dropped[table->n_dropped - 1], FORMER_EXTERNAL) == 0;
}

/* The name that any TABLE has in its engine. */
static inline const char *external_table_name(const struct table_table *table)
{
	return table_is_external(table) ? former_entry(table, EXTERNAL_TABLE) : table->name;
}

/* The same for the column MEMBER of any TABLE. */
static inline const char *external_column_name(const struct table_table *table,
					       const char *member)
{
	for (size_t i = 0; table_is_external(table) && i < table->n_dropped; i++) {
		const char *entry = text_after(table->dropped[i], EXTERNAL_COLUMN);
		const char *rest = entry ? text_after(entry, member) : NULL;

		if (rest && *rest == ' ')
			return rest + 1;
	}
	return member;
}
