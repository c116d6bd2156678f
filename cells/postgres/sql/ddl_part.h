/* What the texts that make tables, change them and count rows are made of. Pure. */
#pragma once

#include "ddl.h"

bool ddl_has_default(const struct schema_column *column);
/* What rows get that lack it, as an expression of SQL. */
void ddl_put_default(struct strbuf *sql, const struct schema_column *column);
/* Whether a new type replaces the column's default with that of AFTER. */
bool ddl_retype_resets_default(const struct schema_column *before,
			       const struct schema_column *after, bool is_adopted);
/* NAME in quotes. */
void ddl_put_name(struct strbuf *sql, const char *name);
/* The columns of KEY, with commas. */
void ddl_put_key_columns(struct strbuf *sql, const struct schema *schema,
			 const struct schema_key *key, bool is_index);
/* "schema"."table"; NULL without memory. */
const char *ddl_relation(const struct ddl_place *place, struct cell_arena *arena);

/* The parts of CREATE TABLE that a migration uses too. */
const char *ddl_object_name(const char *table, const char *what, const char *suffix,
			    struct cell_arena *arena);
const char *ddl_check_name(const char *table, const char *text, struct cell_arena *arena);
const char *ddl_index_name(const struct schema *schema, const struct schema_key *key,
			   const char *table, struct cell_arena *arena);
const char *ddl_reference_name(const struct schema *schema, size_t i, const char *table,
			       struct cell_arena *arena);
const char *ddl_enum_create(const struct table_column *column, struct cell_arena *arena);
void ddl_put_type(struct strbuf *sql, const struct table_column *column);
void ddl_put_column(struct strbuf *sql, const struct schema_column *column);
const char *ddl_index_create(const struct schema *schema, const struct schema_key *key,
			     const struct ddl_place *place, struct cell_arena *arena);
void ddl_put_check(struct strbuf *sql, const struct schema *schema, size_t i,
		   const char *table);
void ddl_put_reference(struct strbuf *sql, const struct schema *schema, size_t i,
		       const struct ddl_place *place);
bool ddl_has_sequence(const struct table_column *column);
const char *ddl_sequence_create(const struct table_column *column,
				const struct ddl_place *place, struct cell_arena *arena);

/* The column that STEP changes, before and after it; NULL = there is none. */
static inline const struct schema_column *ddl_before(const struct migration *m,
						     const struct migration_step *step)
{
	return step->before >= 0 ? &m->before->columns[step->before] : NULL;
}

static inline const struct schema_column *ddl_after(const struct migration *m,
						    const struct migration_step *step)
{
	return step->after >= 0 ? &m->after->columns[step->after] : NULL;
}
