/* What clients name: tables, in the version that they were built with. */
#include "catalog_inside.h"

#include "mark.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/moving.h>
#include <stdlib.h>
#include <string.h>

/* ---- versions that clients name
 * --------------------------------------------------------------- */

static uint16_t index_now(const struct catalog_table *table, const struct schema *then,
			  const struct schema_key *key)
{
	for (size_t i = 1; i < table->schema->n_keys; i++) {
		const struct schema_key *now = &table->schema->keys[i];
		size_t n = 0;

		while (now->n == key->n && n < key->n &&
		       catalog_key_column(table->schema, now, n) ==
			       catalog_key_column(then, key, n))
			n++;
		if (now->n == key->n && n == key->n && (now->is_unique || !key->is_unique))
			return (uint16_t)i;
	}
	return UINT16_MAX;
}

static int version_maps(struct catalog_version *version, const struct schema *then,
			struct cell_arena *arena, struct cell_error *err)
{
	const struct schema *now = version->table->schema;
	uint16_t *indexes = cell_arena_calloc(arena, then->n_keys, sizeof *indexes);
	bool *knows = cell_arena_calloc(arena, now->n_columns, sizeof *knows);
	bool knows_all = true;

	if (!indexes || !knows)
		return no_memory(err, "the catalog");
	for (size_t i = 1; i < then->n_keys; i++)
		indexes[i] = index_now(version->table, then, &then->keys[i]);
	for (size_t i = 0; i < now->n_columns; i++) {
		knows[i] = schema_column_by_number(then, now->columns[i].told->number) >= 0;
		knows_all = knows_all && knows[i];
	}
	version->indexes = indexes;
	version->n_indexes = then->n_keys;
	version->knows = knows_all ? NULL : knows;
	return 0;
}

/* Look at the declaration for the first time. */
static int version_read(struct catalog_version *version, struct cell_store_txn *txn,
			struct cell_error *err)
{
	struct schema *now = catalog_entry_of(version->table)->schema;
	cell_cleanup(schema_freep) struct schema *then = NULL;
	struct cell_error trouble = { .code = 0 };
	const char *member;
	int r;

	if (memcmp(now->digest, version->digest, LAYOUT_DIGEST) != 0) {
		r = catalog_declaration(&then, txn, version->table->id, version->digest, err);
		if (r < 0)
			return r;
		version->status = migration_coexists(then, now, &member, &trouble);
	}
	version->why = cell_arena_strdup(&now->arena, trouble.text);
	version->name = cell_arena_strdup(&now->arena, (then ? then : now)->told->name);
	if (!version->why || !version->name)
		return no_memory(err, "the catalog");
	r = version_maps(version, then ? then : now, &now->arena, err);
	version->is_known = r == 0;
	if (r == 0)
		version->former = cell_steal(&then);
	return r;
}

bool catalog_may_use(const struct catalog_peer *peer, const char *store, const char *name,
		     bool is_shared)
{
	if (is_shared || peer->is_owner)
		return true;
	if (strcmp(peer->cell, store) != 0)
		return false;
	/* A user's cell has the same store as the shipped cell of its name. */
	return !peer->has_no_grants || !facts_have(facts_shipped(store), "cell", "tables", name);
}

static enum grant grant_of_peer(const struct catalog_peer *peer,
				const struct catalog_table *table)
{
	if (table_is_moving_from(table->schema->told, peer->cell))
		return GRANT_WRITE;
	if (peer->has_no_grants)
		return GRANT_NONE;
	return grant_of_cell(table->schema->told, peer->cell);
}

bool catalog_may_read(const struct catalog_peer *peer, const struct catalog_table *table)
{
	return catalog_may_use(peer, table->store, table->name, table->is_shared) ||
	       grant_of_peer(peer, table) != GRANT_NONE;
}

int catalog_check_write(const struct catalog_peer *peer, const struct catalog_table *table,
			struct cell_error *err)
{
	if (catalog_may_use(peer, table->store, table->name, table->is_shared) ||
	    grant_of_peer(peer, table) == GRANT_WRITE)
		return 0;
	return cell_fail(err, CELL_PERMISSION_DENIED, GRANT_ONLY_READ_TEXT, peer->cell,
			 table->name, table->store);
}

static struct catalog_version *version_of(const struct hash_link *link)
{
	return link ? &cell_container_of(link, struct catalog_declared, by_version)->version
		    : NULL;
}

/*
 * Two tables have one version if the second took the first one's former name. NAME decides.
 */
static struct catalog_version *version_find(const struct catalog *catalog, uint64_t version,
					    const char *name)
{
	const struct hash_link *first = hash_first(&catalog->by_version, version);

	if (first && hash_next(first))
		for (const struct hash_link *link = first; link; link = hash_next(link))
			if (strcmp(version_of(link)->table->name, name) == 0)
				return version_of(link);
	return version_of(first);
}

/* For tools: the table as it is. */
static int now_find(struct catalog *catalog, const struct table_table_ref *ref,
		    const struct catalog_peer *peer, struct catalog_version **ret,
		    struct cell_error *err)
{
	struct catalog_table *table = catalog_by_name(catalog, false, ref->store, ref->name);

	if (!table || !catalog_may_read(peer, table)) {
		struct catalog_table *shared =
			catalog_by_name(catalog, true, ref->store, ref->name);

		if (shared)
			table = shared;
	}
	if (!table)
		return cell_fail(err, CELL_NOT_FOUND, "no table '%s' in store '%s'",
				 ref->name, ref->store);
	*ret = version_find(catalog, table->schema->version, table->name);
	if (!*ret)
		return cell_fail(err, CELL_DATA_LOSS, "table '%s' has lost its declaration",
				 table->name);
	return 0;
}

int catalog_find(struct catalog *catalog, struct cell_store_txn *txn,
		 const struct table_table_ref *ref, const struct catalog_peer *peer,
		 const struct catalog_version **ret, struct cell_error *err)
{
	struct catalog_version *version = version_find(catalog, ref->version, ref->name);
	int r = 0;

	if (ref->version == 0)
		r = now_find(catalog, ref, peer, &version, err);
	if (r == 0 && version && !version->is_known)
		r = version_read(version, txn, err);
	if (r < 0)
		return r;
	/* Keep the last three words: table.proto promises them. */
	if (!version || strcmp(version->name, ref->name) != 0 ||
	    (strcmp(version->table->store, ref->store) != 0 &&
	     !table_is_moving_from(version->table->schema->told, ref->store)))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "table '%s' of store '%s' differs from the program's "
				 "declaration: provision it again",
				 ref->name, ref->store);
	if (!catalog_may_read(peer, version->table))
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "table '%s' belongs to store '%s', and '%s' may not use it",
				 ref->name, ref->store, peer->cell);
	if (version->status)
		r = cell_fail(err, version->status, "table '%s': %s", version->table->name,
			      version->why);
	else if (version->table->mark)
		r = mark_check(version->table->mark, peer, err);
	if (r == 0)
		*ret = version;
	return r;
}

/* ---- looking up ---- */

struct catalog_table *catalog_by_id(const struct catalog *catalog, uint32_t id)
{
	struct hash_link *link = hash_first(&catalog->by_id, id);

	return link ? &cell_container_of(link, struct catalog_entry, by_id)->table : NULL;
}

const struct catalog_table *catalog_by_ref(const struct catalog *catalog,
					   const struct table_table_ref *ref)
{
	const struct catalog_version *version =
		version_find(catalog, ref->version, ref->name);

	if (ref->version)
		return version ? version->table : NULL;
	return catalog_by_name(catalog, false, ref->store, ref->name)
		       ?: catalog_by_name(catalog, true, ref->store, ref->name);
}

struct catalog_table *catalog_by_name(const struct catalog *catalog, bool is_shared,
				      const char *store, const char *name)
{
	struct hash_link *link =
		hash_first(&catalog->by_path, catalog_path_hash(store, name));

	for (; link; link = hash_next(link)) {
		struct catalog_table *table =
			&cell_container_of(link, struct catalog_entry, by_path)->table;

		if (table->is_shared == is_shared && strcmp(table->name, name) == 0 &&
		    strcmp(table->store, store) == 0)
			return table;
	}
	return NULL;
}

const struct catalog_table *catalog_renamed_from(const struct catalog *catalog,
						 bool is_shared, const char *store,
						 const char *name)
{
	struct hash_link *link =
		hash_first(&catalog->by_former, catalog_path_hash(store, name));

	for (; link; link = hash_next(link)) {
		const struct catalog_table *table =
			&cell_container_of(link, struct catalog_entry, by_former)->table;

		if (table->is_shared == is_shared && strcmp(table->store, store) == 0 &&
		    strcmp(former_name(table->schema->told), name) == 0)
			return table;
	}
	return NULL;
}

const struct catalog_table *catalog_next_from(const struct catalog *catalog, const char *path,
					      const struct catalog_table *after)
{
	struct hash_link *link =
		after ? hash_next(&catalog_entry_of(after)->by_former)
		      : hash_first(&catalog->by_former, catalog_path_hash("", path));

	return link ? &cell_container_of(link, struct catalog_entry, by_former)->table : NULL;
}

const struct catalog_table *catalog_by_former(const struct catalog *catalog,
					      const struct schema *schema)
{
	const struct table_table *declaration = schema->told;
	const struct catalog_version *version =
		version_find(catalog, schema->version, declaration->name);

	if (version && memcmp(version->digest, schema->digest, LAYOUT_DIGEST) == 0)
		return version->table;
	return catalog_renamed_from(catalog, declaration->shared, declaration->store,
				    declaration->name);
}

const struct catalog_table *catalog_next_named(const struct catalog *catalog,
					       const char *store, const char *name,
					       const struct catalog_table *after)
{
	struct hash_link *link;

	if (*store) {
		const struct catalog_table *own =
			after ? NULL : catalog_by_name(catalog, false, store, name);

		if (own || (after && after->is_shared))
			return own;
		return catalog_by_name(catalog, true, store, name);
	}
	link = after ? hash_next(&catalog_entry_of(after)->by_name)
		     : hash_first(&catalog->by_name, hash_text(0, name));
	for (; link; link = hash_next(link)) {
		const struct catalog_table *table =
			&cell_container_of(link, struct catalog_entry, by_name)->table;

		if (strcmp(table->name, name) == 0)
			return table;
	}
	return NULL;
}

const struct catalog_version *catalog_by_digest(const struct catalog *catalog, uint32_t table,
						const uint8_t digest[static LAYOUT_DIGEST])
{
	struct hash_link *link = hash_first(&catalog->by_version, cell_load_u64(digest));

	for (; link; link = hash_next(link))
		if (version_of(link)->table->id == table &&
		    memcmp(version_of(link)->digest, digest, LAYOUT_DIGEST) == 0)
			break;
	return version_of(link);
}

static int by_store_and_name(const void *a, const void *b)
{
	const struct catalog_table *const *left = a, *const *right = b;
	int order = strcmp((*left)->store, (*right)->store);

	if (order == 0)
		order = strcmp((*left)->name, (*right)->name);
	return order ? order : (*left)->is_shared - (*right)->is_shared;
}

const struct catalog_table *const *catalog_tables(struct catalog *catalog, size_t *ret_n)
{
	size_t n = 0;

	if (!catalog->is_sorted && catalog->by_id.n) {
		for (struct hash_link *at = NULL; (at = hash_each(&catalog->by_id, at));)
			catalog->sorted[n++] =
				&cell_container_of(at, struct catalog_entry, by_id)->table;
		qsort(catalog->sorted, n, sizeof(void *), by_store_and_name);
		catalog->is_sorted = true;
	}
	*ret_n = catalog->by_id.n;
	return (const struct catalog_table *const *)catalog->sorted;
}
