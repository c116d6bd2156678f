/* default(database()): the database of an external table gives the value. Pure. */
#pragma once

#include <cell/table.h>

/* As Column.fallback. */
#define FALLBACK_DATABASE "database()"

/* The flags of such a column. An older libcell asks for a serial number, and is refused. */
#define COLUMN_DATABASE_DEFAULT (CELL_COLUMN_SERIAL | CELL_COLUMN_UUID)

static inline bool column_has_database_default(const struct cell_column *column)
{
	return (column->flags & COLUMN_DATABASE_DEFAULT) == COLUMN_DATABASE_DEFAULT;
}
