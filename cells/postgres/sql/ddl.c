#include "ddl_part.h"

#include <cell/internal/fnv.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/former.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Longer identifiers PostgreSQL cuts off. */
#define IDENTIFIER_MAX 63

/* "account_owner_key", quoted; one that is too long ends in a number that is made of it all.
 */
const char *ddl_object_name(const char *table, const char *what, const char *suffix,
			    struct cell_arena *arena)
{
	const char *name =
		cell_arena_printf(arena, "%s_%s%s%s", table, what, *what ? "_" : "", suffix);

	if (name && strlen(name) > IDENTIFIER_MAX)
		name = cell_arena_printf(arena, "%.50s_%08x_%.3s", name, fnv32_text(name),
					 suffix);
	return name ? sql_name(name, arena) : NULL;
}

const char *ddl_check_name(const char *table, const char *text, struct cell_arena *arena)
{
	char hash[12];

	(void)snprintf(hash, sizeof hash, "%08x", fnv32_text(text));
	return ddl_object_name(table, hash, "check", arena);
}

const char *ddl_index_name(const struct schema *schema, const struct schema_key *key,
			   const char *table, struct cell_arena *arena)
{
	if (key == &schema->keys[0])
		return ddl_object_name(table, "", "pkey", arena);
	return ddl_object_name(table, key->name, key->is_unique ? "key" : "idx", arena);
}

const char *ddl_reference_name(const struct schema *schema, size_t i, const char *table,
			       struct cell_arena *arena)
{
	int column = schema_column_by_number(schema, schema->told->references[i].column);

	if (column < 0)
		return NULL;
	return ddl_object_name(table, schema->columns[column].told->name, "fkey", arena);
}

/* ---- columns ---- */

bool ddl_is_enum(const struct table_column *column)
{
	return migration_has_labels(column);
}

const char *ddl_enum_name(const struct table_column *column, struct cell_arena *arena)
{
	return cell_arena_strndup(arena, column->native, strcspn(column->native, "["));
}

const char *ddl_enum_add(const struct table_column *column, size_t i,
			 struct cell_arena *arena)
{
	const char *name = ddl_enum_name(column, arena);
	struct strbuf sql = strbuf_new(arena);

	sql.failed |= !name;
	strbuf_put(&sql, "ALTER TYPE %s ADD VALUE IF NOT EXISTS '%s'", name ? name : "",
		   column->values[i].name);
	if (i)
		strbuf_put(&sql, " AFTER '%s'", column->values[i - 1].name);
	return strbuf_text(&sql);
}

/* The type of an enum that is to be there, with its labels: CREATE TYPE, if it is not there.
 */
const char *ddl_enum_create(const struct table_column *column, struct cell_arena *arena)
{
	const char *name = ddl_enum_name(column, arena);
	struct strbuf sql = strbuf_new(arena);

	/* Inside a literal of a literal: names of C have no quotes. */
	sql.failed |= !name;
	strbuf_put(&sql, "DO $cell$ BEGIN CREATE TYPE %s AS ENUM (", name ? name : "");
	for (size_t i = 0; i < column->n_values; i++)
		strbuf_put(&sql, "%s'%s'", i ? ", " : "", column->values[i].name);
	strbuf_put(&sql, "); EXCEPTION WHEN duplicate_object THEN NULL; END $cell$");
	return strbuf_text(&sql);
}

static void put_bytes(struct strbuf *sql, const struct value *value)
{
	strbuf_put(sql, "'\\x");
	for (size_t i = 0; i < value->len; i++)
		strbuf_put(sql, "%02x", value->bytes[i]);
	strbuf_put(sql, "'");
}

static const char *label_of(const struct table_column *column, int64_t number)
{
	for (size_t i = 0; i < column->n_values; i++)
		if (column->values[i].number == number)
			return column->values[i].name;
	return "";
}

static void put_integer(struct strbuf *sql, const struct table_column *column, int64_t n)
{
	if (ddl_is_enum(column))
		strbuf_put(sql, "'%s'", label_of(column, n));
	else if (strcmp(column->native, "date") == 0)
		strbuf_put(sql, "(DATE '1970-01-01' + (%" PRId64 "))", n);
	else if (starts_with(column->native, "timestamptz"))
		strbuf_put(sql,
			   "(TIMESTAMPTZ '1970-01-01 00:00:00+00' + INTERVAL '%" PRId64
			   " microseconds')",
			   n);
	else if (starts_with(column->native, "timestamp"))
		strbuf_put(sql,
			   "(TIMESTAMP '1970-01-01 00:00:00' + INTERVAL '%" PRId64
			   " microseconds')",
			   n);
	else
		strbuf_put(sql, "'%" PRId64 "'", n);
}

static void put_value(struct strbuf *sql, const struct table_column *column,
		      const struct value *value)
{
	const char *text;

	switch (value->kind) {
	case VALUE_BOOL: strbuf_put(sql, value->boolean ? "true" : "false"); break;
	case VALUE_INT: put_integer(sql, column, value->integer); break;
	case VALUE_UINT: strbuf_put(sql, "'%" PRIu64 "'", value->natural); break;
	case VALUE_REAL: strbuf_put(sql, "'%.17g'", value->real); break;
	case VALUE_DECIMAL:
	case VALUE_TEXT:
		text = cell_arena_strndup(sql->arena, (const char *)value->bytes, value->len);
		text = text ? sql_literal(text, sql->arena) : NULL;
		sql->failed |= !text;
		strbuf_put(sql, "%s", text ? text : "");
		break;
	case VALUE_BYTES: put_bytes(sql, value); break;
	case VALUE_NULL:
	case VALUE_LIST: strbuf_put(sql, "NULL"); break;
	}
}

bool ddl_has_default(const struct schema_column *column)
{
	return column->fallback != SCHEMA_FALLBACK_NONE && !column->told->encrypted &&
	       !(column->fallback == SCHEMA_FALLBACK_VALUE &&
		 (column->value.kind == VALUE_LIST || column->value.kind == VALUE_NULL));
}

void ddl_put_default(struct strbuf *sql, const struct schema_column *column)
{
	const struct table_column *declared = column->told;

	if (column->fallback == SCHEMA_FALLBACK_VALUE)
		put_value(sql, declared, &column->value);
	else if (column->fallback == SCHEMA_FALLBACK_NOW)
		strbuf_put(
			sql,
			starts_with(declared->native, "timestamptz") ||
					(declared->type == TABLE_COLUMN_TYPE_TIME &&
					 !*declared->native)
				? "clock_timestamp()"
			: starts_with(declared->native, "timestamp")
				? "(clock_timestamp() AT TIME ZONE 'UTC')"
				: "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint");
	else
		strbuf_put(sql, strcmp(declared->native, "uuid") == 0
					? "gen_random_uuid()"
					: "uuid_send(gen_random_uuid())");
}

static bool is_textual(const struct table_column *column)
{
	return column->type == TABLE_COLUMN_TYPE_TEXT && !column->encrypted &&
	       (!*column->native || starts_with(column->native, "varchar(") ||
		starts_with(column->native, "char(") || strcmp(column->native, "text") == 0);
}

/* The type, and for text the order of its bytes. */
void ddl_put_type(struct strbuf *sql, const struct table_column *column)
{
	const char *type = type_declared(column, sql->arena);

	sql->failed |= !type;
	strbuf_put(sql, "%s%s", type ? type : "", is_textual(column) ? " COLLATE \"C\"" : "");
}

void ddl_put_name(struct strbuf *sql, const char *name)
{
	const char *quoted = sql_name(name, sql->arena);

	sql->failed |= !quoted;
	strbuf_put(sql, "%s", quoted ? quoted : "");
}

void ddl_put_column(struct strbuf *sql, const struct schema_column *column)
{
	const struct table_column *declared = column->told;
	const char *computed;

	ddl_put_name(sql, declared->name);
	strbuf_put(sql, " ");
	ddl_put_type(sql, declared);
	if (column->computed) {
		computed = expression_sql(column->computed, sql->arena);
		sql->failed |= !computed;
		strbuf_put(sql, " GENERATED ALWAYS AS (%s) STORED", computed ? computed : "");
	} else if (declared->serial && declared->type != TABLE_COLUMN_TYPE_UINT64) {
		strbuf_put(sql, " GENERATED BY DEFAULT AS IDENTITY");
	} else if (ddl_has_default(column)) {
		strbuf_put(sql, " DEFAULT ");
		ddl_put_default(sql, column);
	}
	if (!declared->nullable && !declared->repeated)
		strbuf_put(sql, " NOT NULL");
}

/* ---- keys, checks, references ---- */

static bool is_hashed(const struct schema_key *key, const struct table_column *column)
{
	return key->is_long &&
	       (is_textual(column) ||
		(column->type == TABLE_COLUMN_TYPE_BYTES && !*column->native));
}

/* An index may not use convert_to(), which is not immutable. */
static void put_hash(struct strbuf *sql, const struct table_column *column)
{
	strbuf_put(sql, is_textual(column) ? "sha256(decode(replace(" : "sha256(");
	ddl_put_name(sql, column->name);
	strbuf_put(sql,
		   is_textual(column) ? ", chr(92), repeat(chr(92), 2)), 'escape'))" : ")");
}

void ddl_put_key_columns(struct strbuf *sql, const struct schema *schema,
			 const struct schema_key *key, bool is_index)
{
	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *column = schema->columns[key->columns[i]].told;

		strbuf_put(sql, i ? ", " : "");
		if (is_index && is_hashed(key, column)) {
			put_hash(sql, column);
			continue;
		}
		ddl_put_name(sql, column->name);
		/* As scans read it: NULL is less than all values. */
		if (is_index && schema_key_descends(key, i))
			strbuf_put(sql, column->nullable ? " DESC NULLS LAST" : " DESC");
		else if (is_index && column->nullable)
			strbuf_put(sql, " NULLS FIRST");
	}
}

const char *ddl_relation(const struct ddl_place *place, struct cell_arena *arena)
{
	return sql_relation(place->schema, place->name, arena);
}

static const char *btree_create(const struct schema *schema, const struct schema_key *key,
				const struct ddl_place *place, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);
	const char *name = ddl_index_name(schema, key, place->name, arena);
	const char *on = ddl_relation(place, arena);
	int column;

	if (!name || !on)
		return NULL;
	strbuf_put(&sql, "CREATE %sINDEX %s ON %s (", key->is_unique ? "UNIQUE " : "", name,
		   on);
	ddl_put_key_columns(&sql, schema, key, true);
	/* Rows with equal values are then in order, and a page can begin among them. */
	for (size_t i = key->n;
	     !key->is_unique && (column = driver_order_column(schema, key, i)) >= 0; i++) {
		strbuf_put(&sql, ", ");
		ddl_put_name(&sql, schema->columns[column].told->name);
	}
	strbuf_put(&sql, ")");
	return strbuf_text(&sql);
}

/* A long index comes with a hash index, which finds rows by the value itself. */
const char *ddl_index_create(const struct schema *schema, const struct schema_key *key,
			     const struct ddl_place *place, struct cell_arena *arena)
{
	const char *btree = btree_create(schema, key, place, arena);
	const char *name = ddl_object_name(place->name, key->name, "hash", arena),
		   *on = ddl_relation(place, arena);

	if (!btree || !name || !on)
		return NULL;
	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *column = schema->columns[key->columns[i]].told;

		if (is_hashed(key, column))
			return cell_arena_printf(
				arena,
				"DO $cell$ BEGIN %s; CREATE INDEX IF NOT EXISTS %s ON %s USING hash (\"%s\"); END $cell$",
				btree, name, on, column->name);
	}
	return btree;
}

void ddl_put_check(struct strbuf *sql, const struct schema *schema, size_t i,
		   const char *table)
{
	const char *name = ddl_check_name(table, schema->told->checks[i].text, sql->arena);
	const char *text = expression_sql(schema->checks[i], sql->arena);

	sql->failed |= !name || !text;
	strbuf_put(sql, "CONSTRAINT %s CHECK (%s)", name ? name : "", text ? text : "");
}

void ddl_put_reference(struct strbuf *sql, const struct schema *schema, size_t i,
		       const struct ddl_place *place)
{
	static const char *const actions[] = {
		[TABLE_ON_DELETE_RESTRICT] = "RESTRICT",
		[TABLE_ON_DELETE_CASCADE] = "CASCADE",
		[TABLE_ON_DELETE_SET_NULL] = "SET NULL",
	};
	const struct table_reference *reference = &schema->told->references[i];
	int column = schema_column_by_number(schema, reference->column);
	const char *name, *to = sql_relation(place->schema, reference->table, sql->arena);

	if (column < 0) {
		sql->failed = true;
		return;
	}
	name = ddl_reference_name(schema, i, place->name, sql->arena);
	sql->failed |= !name || !to;
	strbuf_put(sql, "CONSTRAINT %s FOREIGN KEY (", name ? name : "");
	ddl_put_name(sql, schema->columns[column].told->name);
	strbuf_put(sql, ") REFERENCES %s", to ? to : "");
	if (*reference->ref_column) {
		strbuf_put(sql, " (");
		ddl_put_name(sql, reference->ref_column);
		strbuf_put(sql, ")");
	}
	strbuf_put(sql, " ON DELETE %s", actions[reference->on_delete]);
}

bool ddl_has_sequence(const struct table_column *column)
{
	return column->serial && column->type == TABLE_COLUMN_TYPE_UINT64;
}

/* A bigint's identity cannot be: a sequence of its own, which the column owns, is the same.
 */
const char *ddl_sequence_create(const struct table_column *column,
				const struct ddl_place *place, struct cell_arena *arena)
{
	const char *name = ddl_object_name(place->name, column->name, "seq", arena);
	const char *schema = sql_name(place->schema, arena), *on = ddl_relation(place, arena);
	const char *quoted = sql_name(column->name, arena);
	const char *sequence =
		name && schema ? cell_arena_printf(arena, "%s.%s", schema, name) : NULL;
	const char *literal = sequence ? sql_literal(sequence, arena) : NULL;

	if (!on || !quoted || !literal)
		return NULL;
	return cell_arena_printf(
		arena,
		"DO $cell$ BEGIN CREATE SEQUENCE %s OWNED BY %s.%s; "
		"ALTER TABLE %s ALTER COLUMN %s SET DEFAULT nextval(%s); END $cell$",
		sequence, on, quoted, on, quoted, literal);
}

size_t ddl_create_bound(const struct schema *schema)
{
	return 3 + 2 * schema->n_columns + schema->n_keys;
}

bool ddl_create(const struct schema *schema, const struct ddl_place *place,
		struct cell_arena *arena, const char **texts, size_t *ret_n)
{
	const struct schema_key *key = &schema->keys[0];
	struct strbuf sql = strbuf_new(arena);
	const char *quoted = sql_name(place->schema, arena), *on = ddl_relation(place, arena);
	const struct table_partitions partitions = table_partitions_of(schema->told);
	int split = schema_column_by_number(schema, partitions.month ?: partitions.hash);
	size_t n = 0;

	if (!quoted || !on)
		return false;
	if (strcmp(place->schema, SQL_SCHEMA_DEFAULT) != 0)
		texts[n++] =
			cell_arena_printf(arena, "CREATE SCHEMA IF NOT EXISTS %s", quoted);
	for (size_t i = 0; i < schema->n_columns; i++)
		if (ddl_is_enum(schema->columns[i].told))
			texts[n++] = ddl_enum_create(schema->columns[i].told, arena);
	strbuf_put(&sql, "CREATE TABLE %s (", on);
	for (size_t i = 0; i < schema->n_columns; i++) {
		strbuf_put(&sql, i ? ", " : "");
		ddl_put_column(&sql, &schema->columns[i]);
	}
	if (key->n) {
		strbuf_put(&sql, ", CONSTRAINT %s PRIMARY KEY (",
			   ddl_index_name(schema, key, place->name, arena));
		ddl_put_key_columns(&sql, schema, key, false);
		strbuf_put(&sql, ")");
	}
	for (size_t i = 0; i < schema->n_checks; i++) {
		strbuf_put(&sql, ", ");
		ddl_put_check(&sql, schema, i, place->name);
	}
	for (size_t i = 0; i < schema->told->n_references; i++) {
		strbuf_put(&sql, ", ");
		ddl_put_reference(&sql, schema, i, place);
	}
	strbuf_put(&sql, ")");
	if (split >= 0)
		strbuf_put(&sql, " PARTITION BY %s (\"%s\")",
			   partitions.month ? "RANGE" : "HASH",
			   schema->columns[split].told->name);
	texts[n++] = strbuf_text(&sql);
	/* The one row of a table without a key. */
	if (!key->n)
		texts[n++] =
			cell_arena_printf(arena, "CREATE UNIQUE INDEX %s ON %s ((true))",
					  ddl_index_name(schema, key, place->name, arena),
					  on);
	for (size_t i = 1; i < schema->n_keys; i++)
		texts[n++] = ddl_index_create(schema, &schema->keys[i], place, arena);
	for (size_t i = 0; i < schema->n_columns; i++)
		if (ddl_has_sequence(schema->columns[i].told))
			texts[n++] =
				ddl_sequence_create(schema->columns[i].told, place, arena);
	for (size_t i = 0; i < n; i++)
		if (!texts[i])
			return false;
	*ret_n = n;
	return true;
}
