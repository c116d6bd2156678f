#include "catalog.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

static int version_add(struct cell_arena *arena, struct catalog_table *table,
		       const bson_t *doc, const bson_t *entry)
{
	struct driver_record *record = array_push(arena, table->records, table->n_records);
	uint64_t version = (uint64_t)doc_integer(doc, "version");
	struct cell_bytes body = doc_bytes(doc, "body");

	body.at = arena_copy(arena, body.at, body.len);
	if (!record || !body.at)
		return -ENOMEM;
	*record =
		(struct driver_record){ .version = version,
					.body = body,
					.is_current = version == table->version,
					.is_adopted = doc_integer(entry, "adopted"),
					.expiry_waits = doc_integer(entry, "expiry_waits") };
	if (record->is_current)
		table->body = body;
	return 0;
}

int catalog_add(struct catalog *catalog, const bson_t *doc)
{
	struct cell_arena *arena = &catalog->arena;
	struct catalog_table *table = array_push(arena, catalog->tables, catalog->n_tables);
	bson_iter_t at, item;
	bson_t version;
	int r = 0;

	if (!table)
		return -ENOMEM;
	*table = (struct catalog_table){
		.id = doc_integer(doc, "_id"),
		.store = cell_arena_strdup(arena, doc_text(doc, "store")),
		.name = cell_arena_strdup(arena, doc_text(doc, "name")),
		.collection = cell_arena_strdup(arena, doc_text(doc, "collection")),
		.version = (uint64_t)doc_integer(doc, "current"),
		.migrating_ms = (uint64_t)doc_integer(doc, "migrating"),
	};
	if (!table->store || !table->name || !table->collection)
		return -ENOMEM;
	if (!doc_find(doc, "versions", &at) || !bson_iter_recurse(&at, &item))
		return 0;
	while (!r && bson_iter_next(&item) && doc_open(&item, &version))
		r = version_add(arena, table, &version, doc);
	return r;
}

void catalog_deinit(struct catalog *catalog)
{
	cell_arena_deinit(&catalog->arena);
	*catalog = (struct catalog){ 0 };
}

const struct catalog_table *catalog_find(const struct catalog *catalog, const char *store,
					 const char *name)
{
	for (size_t i = 0; i < catalog->n_tables; i++) {
		const struct catalog_table *table = &catalog->tables[i];

		if (strcmp(table->name, name) == 0 && strcmp(table->store, store) == 0)
			return table;
	}
	return NULL;
}

const struct catalog_table *catalog_owner(const struct catalog *catalog,
					  const char *collection)
{
	for (size_t i = 0; i < catalog->n_tables; i++)
		if (strcmp(catalog->tables[i].collection, collection) == 0)
			return &catalog->tables[i];
	return NULL;
}

bool catalog_is_migrating(const struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->n_tables; i++)
		if (catalog->tables[i].migrating_ms)
			return true;
	return false;
}

bool catalog_is_overdue(const struct catalog_table *table, uint64_t now_ms)
{
	return table->migrating_ms && now_ms > table->migrating_ms + MIGRATION_MS;
}

const char *catalog_collection(const struct catalog *catalog, const char *store,
			       const char *name, struct cell_arena *arena)
{
	const struct catalog_table *table = catalog_find(catalog, store, name);
	const char *collection;

	if (table)
		return cell_arena_strdup(arena, table->collection);
	/* Many programs have Cell's own tables, such as cell_outbox. */
	if (!starts_with(name, "cell_") && !catalog_owner(catalog, name))
		return cell_arena_strdup(arena, name);
	collection = cell_arena_printf(arena, "%s.%s", store, name);
	for (unsigned n = 2; collection && catalog_owner(catalog, collection); n++)
		collection = cell_arena_printf(arena, "%s.%s.%u", store, name, n);
	return collection;
}

static bool may_match(const struct driver_filter *filter, const struct catalog_table *table,
		      const struct driver_record *record)
{
	if (filter->store && strcmp(filter->store, table->store) != 0)
		return false;
	return record->is_current || !filter->only_current;
}

int catalog_list(const struct catalog *catalog, const struct driver_filter *filter,
		 struct cell_arena *arena, struct driver_record **ret, size_t *ret_n)
{
	struct driver_record *all = NULL, *copy;
	size_t n = 0;

	for (size_t t = 0; t < catalog->n_tables; t++) {
		const struct catalog_table *table = &catalog->tables[t];

		for (size_t i = 0; i < table->n_records; i++) {
			if (!may_match(filter, table, &table->records[i]))
				continue;
			copy = array_push(arena, all, n);
			if (!copy)
				return -ENOMEM;
			*copy = table->records[i];
			copy->store = cell_arena_strdup(arena, table->store);
			copy->name = cell_arena_strdup(arena, table->name);
			copy->body.at = arena_copy(arena, copy->body.at, copy->body.len);
			if (!copy->store || !copy->name || !copy->body.at)
				return -ENOMEM;
		}
	}
	*ret = all;
	*ret_n = n;
	return 0;
}
