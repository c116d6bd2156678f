#include "violation.h"

#include <cell/internal/table/personal.h>

void violation_note(struct draft *draft, enum table_violation_kind kind,
		    const struct catalog_table *table, const uint16_t *columns, size_t n)
{
	const char **names = cell_arena_calloc(draft->arena, n, sizeof *names);

	if (!draft->violation || !names)
		return;
	for (size_t i = 0; i < n; i++)
		names[i] = personal_name_of(table->schema->told, columns[i]);
	*draft->violation = (struct table_violation){
		.kind = kind, .table = table->name, .n_columns = n, .columns = names
	};
}

void violation_note_index(struct draft *draft, const struct catalog_table *table,
			  size_t index)
{
	const struct schema_key *key = &table->indexes[index].key;

	violation_note(draft, TABLE_VIOLATION_KIND_UNIQUE, table, key->columns, key->n);
}
