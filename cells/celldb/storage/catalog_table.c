/* One table of the catalog, read from the store. */
#include "catalog_inside.h"

#include "mark.h"
#include "record.h"
#include "entries.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/* ---- declarations ---- */

static int body_get(struct cell_store_bytes *ret, struct cell_store_txn *txn, uint32_t table,
		    const uint8_t digest[static LAYOUT_DIGEST], struct cell_error *err)
{
	struct layout_key key;
	int r;

	layout_version(&key, table, digest);
	r = cell_store_get(txn, layout_bytes(&key), ret, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "table %u has lost its declaration",
				 table);
	return r;
}

int catalog_declaration(struct schema **ret, struct cell_store_txn *txn, uint32_t table,
			const uint8_t digest[static LAYOUT_DIGEST], struct cell_error *err)
{
	struct cell_store_bytes body;
	int r = body_get(&body, txn, table, digest, err);

	if (r < 0)
		return r;
	r = schema_new(ret, body.at, body.len, err);
	if (r < 0)
		return cell_wrap(err, r, "declaration of table %u", table);
	return 0;
}

int catalog_lineage(const struct catalog_table *table, struct cell_store_txn *txn,
		    struct cell_arena *arena, struct lineage *ret, struct cell_error *err)
{
	struct table_table *all = cell_arena_calloc(arena, table->n_versions, sizeof *all);
	const struct catalog_declared *at = catalog_entry_of(table)->declared;
	int r = 0;

	if (!all)
		r = no_memory(err, "the declarations of '%s'", table->name);
	for (size_t n = 1; r == 0 && at; at = at->next) {
		bool is_now = memcmp(at->digest, table->schema->digest, LAYOUT_DIGEST) == 0;
		struct cell_store_bytes body;

		r = body_get(&body, txn, table->id, at->digest, err);
		if (r == 0)
			r = table_table_type.decode(&all[is_now ? 0 : n++], body.at, body.len,
						    0, arena, err);
	}
	if (r == 0)
		*ret = (struct lineage){ all, table->n_versions };
	return r;
}

int catalog_stored_schema(struct schema **ret, const struct schema *schema,
			  struct cell_error *err)
{
	struct table_table declaration = *schema->told;
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct table_column *columns;
	struct cell_bytes body;
	bool has_sealed = false;

	for (size_t i = 0; i < schema->n_columns; i++)
		has_sealed = has_sealed || declaration.columns[i].encrypted;
	*ret = NULL;
	if (!has_sealed)
		return 0;
	columns = cell_arena_calloc(&arena, declaration.n_columns, sizeof *columns);
	if (!columns)
		return no_memory(err, "the catalog");
	for (size_t i = 0; i < declaration.n_columns; i++) {
		columns[i] = declaration.columns[i];
		columns[i].computed = columns[i].fallback = "";
		if (columns[i].encrypted)
			columns[i] = (struct table_column){
				.number = columns[i].number,
				.name = columns[i].name,
				.type = TABLE_COLUMN_TYPE_BYTES,
				.nullable = columns[i].nullable,
				.fallback = "",
				.computed = "",
				.native = "",
				.renamed_from = "",
			};
	}
	declaration.columns = columns;
	declaration.n_checks = declaration.n_references = 0;
	body = message_encode(&arena, &table_table_type, &declaration);
	if (!body.at)
		return no_memory(err, "the catalog");
	return schema_new(ret, body.at, body.len, err);
}

/* ---- indexes ---- */

int catalog_wants(const struct schema *schema, struct cell_arena *arena,
		  struct catalog_index **ret, size_t *ret_n)
{
	size_t n = schema->n_keys;
	struct catalog_index *indexes =
		cell_arena_calloc(arena, n + schema->told->n_references, sizeof *indexes);

	if (!indexes)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		indexes[i].key = schema->keys[i];
	for (size_t i = 0; i < schema->told->n_references; i++) {
		int column =
			schema_column_by_number(schema, schema->told->references[i].column);
		uint16_t *columns;
		bool is_served = column < 0;

		for (size_t j = 0; j < n && !is_served; j++)
			is_served = indexes[j].key.n && indexes[j].key.columns[0] == column;
		if (is_served)
			continue;
		columns = cell_arena_alloc(arena, sizeof *columns);
		if (!columns)
			return -ENOMEM;
		columns[0] = (uint16_t)column;
		indexes[n++].key =
			(struct schema_key){ .name = "", .n = 1, .columns = columns };
	}
	*ret = indexes;
	*ret_n = n;
	return 0;
}

uint32_t catalog_key_column(const struct schema *schema, const struct schema_key *key,
			    size_t i)
{
	uint32_t number = schema->columns[key->columns[i]].told->number;

	return schema_key_descends(key, i) ? number | RECORD_DESCENDS : number;
}

static bool is_same_index(const struct schema *schema, const struct schema_key *key,
			  const struct record_index *record)
{
	if (key->n != record->n || key->is_unique != record->is_unique)
		return false;
	for (size_t i = 0; i < key->n; i++)
		if (catalog_key_column(schema, key, i) != record->columns[i])
			return false;
	return true;
}

static int table_indexes(struct catalog_table *table, const struct record_table *record,
			 struct cell_arena *arena, struct cell_error *err)
{
	struct catalog_index *indexes;
	size_t n;

	if (catalog_wants(table->schema, arena, &indexes, &n) < 0)
		return no_memory(err, "the catalog");
	for (size_t i = 1; i < n; i++) {
		for (size_t j = 0; j < record->n_indexes; j++)
			if (is_same_index(table->schema, &indexes[i].key,
					  &record->indexes[j]))
				indexes[i].id = record->indexes[j].id;
		if (!indexes[i].id)
			return cell_fail(err, CELL_DATA_LOSS,
					 "table %s has lost its index '%s'", table->name,
					 indexes[i].key.name);
	}
	table->indexes = indexes;
	table->n_indexes = n;
	return 0;
}

/* ---- the whole table ---- */

static int version_add(struct catalog_entry *entry, struct cell_store_bytes key,
		       struct cell_error *err)
{
	struct catalog_declared *declared =
		cell_arena_calloc(&entry->schema->arena, 1, sizeof *declared);
	const uint8_t *digest;
	uint32_t id;

	if (!layout_read_version(key, &id, &digest))
		return cell_fail(err, CELL_DATA_LOSS,
				 "the store has a declaration without a number");
	if (!declared)
		return no_memory(err, "the catalog");
	memcpy(declared->digest, digest, LAYOUT_DIGEST);
	declared->version = (struct catalog_version){ .version = cell_load_u64(digest),
						      .digest = declared->digest,
						      .table = &entry->table };
	declared->next = entry->declared;
	entry->declared = declared;
	entry->table.n_versions++;
	return 0;
}

static int versions_read(struct catalog_entry *entry, struct cell_store_txn *txn,
			 struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = txn, .begin = &begin };
	int r = 0;

	layout_versions_of(&begin, entry->table.id);
	while (entries_step(&all, &r, err))
		r = version_add(entry, all.key, err);
	return r;
}

static int entry_fill(struct catalog_entry *entry, struct cell_store_txn *txn,
		      const struct record_table *record, struct cell_error *err)
{
	struct catalog_table *table = &entry->table;
	int r = catalog_stored_schema(&entry->stored, entry->schema, err);

	if (r < 0)
		return r;
	table->schema = entry->schema;
	table->stored = entry->stored ? entry->stored : entry->schema;
	table->has_sealed = entry->stored != NULL;
	for (size_t i = 0; i < table->schema->n_columns; i++)
		if (table->schema->columns[i].fallback == SCHEMA_FALLBACK_UUID)
			table->has_uuid = true;
	table->is_shared = record->is_shared;
	table->log_from = record->log_from;
	table->next_index = record->next_index;
	table->store = table->schema->told->store;
	table->name = table->schema->told->name;
	table->references =
		cell_arena_calloc(&entry->schema->arena, table->schema->told->n_references,
				  sizeof *table->references);
	if (!table->references)
		return no_memory(err, "the catalog");
	r = table_indexes(table, record, &entry->schema->arena, err);
	if (r == 0)
		r = mark_get(txn, table->store, table->name, &entry->schema->arena,
			     &table->mark, err);
	if (r < 0)
		return r;
	return versions_read(entry, txn, err);
}

static int entry_new(struct catalog_entry **ret, struct cell_store_txn *txn, uint32_t id,
		     const struct record_table *record, struct cell_error *err)
{
	struct catalog_entry *entry;
	struct schema *schema = NULL;
	int r = catalog_declaration(&schema, txn, id, record->digest, err);

	if (r < 0)
		return r;
	entry = cell_arena_calloc(&schema->arena, 1, sizeof *entry);
	if (!entry) {
		schema_free(schema);
		return no_memory(err, "the catalog");
	}
	entry->schema = schema;
	entry->table.id = id;
	r = entry_fill(entry, txn, record, err);
	if (r < 0) {
		catalog_entry_free(entry);
		return r;
	}
	*ret = entry;
	return 0;
}

int catalog_entry_new(struct catalog_entry **ret, struct cell_store_txn *txn, uint32_t id,
		      struct cell_store_bytes bytes, struct cell_error *err)
{
	struct record_table record;
	struct cell_arena arena;
	int r;

	cell_arena_init(&arena, 0);
	r = record_table_decode(&record, bytes, &arena, err);
	if (r == 0)
		r = entry_new(ret, txn, id, &record, err);
	cell_arena_deinit(&arena);
	return r;
}

void catalog_entry_free(struct catalog_entry *entry)
{
	for (struct catalog_declared *at = entry->declared; at; at = at->next)
		schema_free(at->version.former);
	free(entry->table.referrers);
	schema_free(entry->stored);
	schema_free(entry->schema);
}

const struct catalog_state *catalog_state(const struct catalog_table *table,
					  struct cell_arena *scratch)
{
	struct catalog_entry *entry = catalog_entry_of(table);
	struct cell_arena_mark mark;
	struct catalog_state *state;
	const char *id;
	size_t size;

	if (entry->state)
		return entry->state;
	mark = cell_arena_mark(scratch);
	id = table_state_id(scratch, table->store, table->name);
	size = id ? sizeof *state + strlen(id) + 1 : 0;
	state = id ? cell_arena_alloc(&entry->schema->arena, size) : NULL;
	if (state && table_state_digest(scratch, table->schema->told, state->digest) == 0) {
		state->size_bytes = size;
		memcpy(state->id, id, size - sizeof *state);
		entry->state = state;
	}
	cell_arena_rewind(scratch, mark);
	return entry->state;
}
