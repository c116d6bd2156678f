/*
 * What the files of the catalog share.
 */
#pragma once

#include "catalog.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>

/* A declaration that a table has, or had once. */
struct catalog_declared {
	struct hash_link by_version;
	struct catalog_version version;
	struct catalog_declared *next; /* of the same table */
	uint8_t digest[LAYOUT_DIGEST];
};

/* A table with all that it owns. It lives in the arena of its schema. */
struct catalog_entry {
	struct catalog_table table;
	struct schema *schema;
	struct schema *stored; /* NULL: the same */
	struct catalog_declared *declared;
	struct catalog_state *state; /* NULL until it is asked for */
	size_t referrers_max;
	struct hash_link by_id, by_path, by_name;
	struct hash_link by_former; /* only if it is renamed */
	struct list in_retired;
};

struct catalog {
	uint64_t generation; /* 0 = not loaded */
	struct hash by_id;
	struct hash by_path; /* store and name */
	struct hash by_name;
	struct hash by_former; /* store and former name */
	struct hash by_version;
	struct catalog_table **sorted; /* has room for all tables */
	size_t sorted_max;
	bool is_sorted;
	bool has_unresolved; /* a reference has no parent */
	struct list pins;    /* the oldest first */
	struct list retired; /* entries that were replaced or dropped, the oldest first */
	uint64_t n_retired, n_freed; /* of those, since the start */
};

static inline struct catalog_entry *catalog_entry_of(const struct catalog_table *table)
{
	return cell_container_of(table, struct catalog_entry, table);
}

static inline uint64_t catalog_path_hash(const char *store, const char *name)
{
	return hash_text(hash_text(0, store), name);
}

/* ---- catalog_table.c ---- */

/* Table ID, whose struct record_table is BYTES. *ret is for catalog_entry_free(). */
int catalog_entry_new(struct catalog_entry **ret, struct cell_store_txn *txn, uint32_t id,
		      struct cell_store_bytes bytes, struct cell_error *err);
void catalog_entry_free(struct catalog_entry *entry);

/* The declaration of TABLE with this digest, parsed, for schema_free(). */
int catalog_declaration(struct schema **ret, struct cell_store_txn *txn, uint32_t table,
			const uint8_t digest[static LAYOUT_DIGEST], struct cell_error *err);

/* ---- catalog_reference.c: each returns 0 or -ENOMEM, and may set has_unresolved ---- */

/* Find the parents of TABLE, and add its references to their referrers. */
int catalog_references_link(struct catalog *catalog, struct catalog_table *table);
void catalog_references_unlink(struct catalog_table *table);
/* Point the referrers of OLD, which has left the catalog, to the table that replaces it. */
int catalog_referrers_move(struct catalog *catalog, const struct catalog_table *old);
