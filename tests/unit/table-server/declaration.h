/* Tables as tests write them down. */
#pragma once

#include "table_help.h"

/* What is NULL or 0 is not there. */
struct declaration {
	const char *store, *name; /* NULL = "bank", "account" */
	struct table_column columns[6];
	const uint32_t *key;
	size_t n_key;
	bool has_no_key;
	struct table_index indexes[2];
	struct table_check checks[2];
	struct table_reference references[2];
	const char *dropped[2];
};

/* Its schema, or NULL and why in test_err. */
static inline struct schema *try(struct declaration *d)
{
	static const uint32_t first[] = { 1 };
	struct table_index key = { .name = "",
				   .n_columns = d->key ? d->n_key : 1,
				   .columns = d->key ? d->key : first };
	struct table_table table = { .store = d->store ? d->store : "bank",
				     .name = d->name ? d->name : "account",
				     .columns = d->columns,
				     .key = d->has_no_key ? NULL : &key,
				     .indexes = d->indexes,
				     .checks = d->checks,
				     .references = d->references,
				     .dropped = d->dropped,
				     .doc = "" };

	while (table.n_columns < COUNT(d->columns) && d->columns[table.n_columns].name)
		table.n_columns++;
	while (table.n_indexes < COUNT(d->indexes) && d->indexes[table.n_indexes].name)
		table.n_indexes++;
	while (table.n_checks < COUNT(d->checks) && d->checks[table.n_checks].text) {
		if (!d->checks[table.n_checks].column)
			d->checks[table.n_checks].column = "";
		table.n_checks++;
	}
	while (table.n_references < COUNT(d->references) &&
	       d->references[table.n_references].table) {
		if (!d->references[table.n_references].ref_column)
			d->references[table.n_references].ref_column = "";
		table.n_references++;
	}
	while (table.n_dropped < COUNT(d->dropped) && d->dropped[table.n_dropped])
		table.n_dropped++;
	(void)columns_told(d->columns, table.n_columns);
	return schema_try(&table);
}
