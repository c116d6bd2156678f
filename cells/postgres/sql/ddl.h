/*
 * The text of statements that make and change tables, and that count what stands in their way.
 * Pure; all in ARENA, NULL without memory.
 */
#pragma once

#include "sql.h"

#include <cell/internal/table/migrate.h>

/* Where a table is, or will be. */
struct ddl_place {
	const char *schema, *name; /* in PostgreSQL */
	bool is_adopted;
};

/* The comment on each index and foreign key that Cell adds to an adopted table. */
#define DDL_MARK "'made by Cell'"

static inline struct ddl_place ddl_place_of(const struct table_table *declared)
{
	return (struct ddl_place){ .schema = sql_schema_of(declared),
				   .name = declared->name };
}

/* Statements, in order; more than one is nothing unusual. */
#define DDL_MAX 256
struct ddl {
	size_t n;
	const char *texts[DDL_MAX];
};

/* CREATE TABLE with keys, indexes, checks and references: as many statements as there are. */
size_t ddl_create_bound(const struct schema *schema);
bool ddl_create(const struct schema *schema, const struct ddl_place *place, struct cell_arena *arena,
		const char **texts, size_t *ret_n);

/* The statement that gives the table SCHEMA, and all that is named after it, the name in
 * PLACE. */
const char *ddl_rename(const struct schema *schema, const struct ddl_place *place,
		       struct cell_arena *arena);

/* One step of a migration. False without memory; *RET has no statement if there is nothing to do. */
bool ddl_step(const struct migration *migration, const struct migration_step *step,
	      const struct ddl_place *place, struct cell_arena *arena, struct ddl *ret);

/*
 * SELECT that gives step->count of STEP, on the table as it is before the migration. REF_KEY:
 * the key's column of the table that a reference leads to.
 */
const char *ddl_count(const struct migration *migration, const struct migration_step *step,
		      const struct ddl_place *place, const char *ref_key, struct cell_arena *arena);

/* ALTER TYPE that adds the label of value I, if it is not there, behind that of the one
 * before. */
const char *ddl_enum_add(const struct table_column *column, size_t i,
			 struct cell_arena *arena);
/* The type's name, also of a list of its values. */
const char *ddl_enum_name(const struct table_column *column, struct cell_arena *arena);
/* Whether COLUMN's type is one that CREATE TYPE … AS ENUM makes. */
bool ddl_is_enum(const struct table_column *column);
