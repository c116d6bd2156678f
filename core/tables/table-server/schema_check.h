/*
 * What may be declared: the rules of a table that need no expression parsed.
 */
#pragma once

#include <cell/internal/table/schema.h>

/* Field numbers of protocol buffers. */
#define COLUMN_NUMBER_MAX 536870911u

/*
 * Check names, numbers, types and their attributes, keys, references and what is given up of
 * TABLE. 0, or CELL_INVALID_ARGUMENT that names the column or rule.
 */
int schema_check(const struct table_table *table, struct cell_error *err);

/* The column with NUMBER, or NULL. */
const struct table_column *schema_check_find(const struct table_table *table, uint32_t number);

/* As schema_new(), but without the rules of the table's mode: mode_check() has those. */
int schema_read(struct schema **ret_schema, const uint8_t *bytes, size_t len,
		struct cell_error *err);

/* Whether the table NAME of STORE may be renamed from FROM: a name, or STORE/NAME. */
bool schema_check_former(const char *store, const char *name, const char *from);

/* Split the declared name of INDEX into NAME and the options of KEY. False if it is not
 * valid. */
bool schema_index_split(const struct table_index *index,
			char name[static SCHEMA_NAME_MAX + 1], struct schema_key *key);
