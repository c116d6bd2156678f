/*
 * Which tables there are, in which versions: as the store says, parsed.
 *
 * The reader and the engine each have a catalog. It follows the store in place, and reads
 * only the tables that changed. So look a table up before the handler waits. The table stays
 * valid over a wait if the handler has pinned the catalog, but its references and referrers
 * do not.
 */
#pragma once

#include "layout.h"
#include "pulse.h"

#include <cell/internal/list.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/schema.h>
#include <cell/store.h>
#include <table.cell.h>

struct catalog;
struct catalog_table;
struct move_mark;

/* Something rows can be found by. */
struct catalog_index {
	uint16_t id;           /* in the store; 0 = the rows themselves */
	struct schema_key key; /* columns of the live schema */
};

/* That values of a column are those of a row elsewhere. */
struct catalog_reference {
	const struct table_reference *declaration;
	struct catalog_table *child, *parent;
	uint16_t column; /* of the child */
	uint16_t parent_column;
	uint16_t child_index;  /* of child->indexes: begins with `column` */
	uint16_t parent_index; /* is unique, and of `parent_column` alone; 0 = its key */
	enum table_on_delete on_delete;
};

struct catalog_table {
	uint32_t id;
	bool is_shared;
	bool has_sealed; /* columns are encrypted */
	bool has_uuid;   /* columns have random defaults */
	uint64_t log_from;
	const char *store, *name;
	const struct move_mark *mark; /* it is moving; or NULL */
	const struct schema *schema;  /* as it is now */
	const struct schema
		*stored;  /* as rows are stored: the same, but encrypted columns are bytes */
	size_t n_indexes; /* [0] the key, then those of the schema, then those of references
			   */
	const struct catalog_index *indexes;
	uint16_t next_index;
	uint32_t n_versions;
	size_t n_references, n_referrers;
	struct catalog_reference *references;
	struct catalog_reference **referrers;
};

/* A declaration that somebody was built with. */
struct catalog_version {
	uint64_t version;
	const uint8_t *digest;
	struct catalog_table *table;
	bool is_known; /* the rest has been looked at */
	int status;    /* why it may not be used any more; 0 = it may */
	const char *why;
	const char *name;      /* that it gives the table */
	struct schema *former; /* the declaration; NULL if it is the table's own */
	const uint16_t
		*indexes; /* its index N is the table's; UINT16_MAX = there is none now */
	size_t n_indexes;
	const bool *knows; /* for each column of the table; NULL = all */
};

/* A table's macro.v1.State. */
struct catalog_state {
	size_t size_bytes; /* with the id */
	uint8_t digest[TABLE_DIGEST_SIZE];
	char id[];
};

/* Who asks. */
struct catalog_peer {
	const char *cell;   /* "" for a program that is none */
	bool is_owner;      /* a program of the node's user: it may do anything */
	bool has_no_grants; /* see grants_exclude_caller() */
};

/* A pin keeps the tables that the catalog has now or gets later. It must not move. */
struct catalog_pin {
	struct list link;
	uint64_t n_retired; /* tables that had left the catalog before */
};

/* An empty one, for catalog_free(); NULL without memory. */
struct catalog *catalog_new(void);
/* CATALOG may be NULL. It must have no pins. */
void catalog_free(struct catalog *catalog);
/*
 * Make CATALOG the one that TXN sees, whose generation is GENERATION. PULSE names the tables
 * that changed; if it no longer knows them, all are read. Returns 0, -ENOMEM or
 * CELL_DATA_LOSS. After an error the catalog is empty, and may follow again.
 */
int catalog_follow(struct catalog *catalog, struct cell_store_txn *txn, uint64_t generation,
		   const struct pulse *pulse, struct cell_error *err);
void catalog_pin(struct catalog *catalog, struct catalog_pin *pin);
void catalog_unpin(struct catalog *catalog, struct catalog_pin *pin);
uint64_t catalog_generation(const struct catalog *catalog);

/*
 * What REF means for PEER. TXN is for versions that are looked at for the first time.
 *
 * CELL_FAILED_PRECONDITION: a version that is not known ("… provision it again") or can no
 * longer be used; CELL_NOT_FOUND: version 0 of no table; CELL_PERMISSION_DENIED.
 */
int catalog_find(struct catalog *catalog, struct cell_store_txn *txn,
		 const struct table_table_ref *ref, const struct catalog_peer *peer,
		 const struct catalog_version **ret, struct cell_error *err);

/* Whether PEER may use the table NAME of STORE. */
bool catalog_may_use(const struct catalog_peer *peer, const char *store, const char *name,
		     bool is_shared);
/* The same, or TABLE has a grant for it. catalog_find() asks no more than this. */
bool catalog_may_read(const struct catalog_peer *peer, const struct catalog_table *table);
/* 0 if PEER, which may read TABLE, may write it too. Else CELL_PERMISSION_DENIED. */
int catalog_check_write(const struct catalog_peer *peer, const struct catalog_table *table,
			struct cell_error *err);

struct catalog_table *catalog_by_id(const struct catalog *catalog, uint32_t id);
/* The table that has had REF's version; for version 0, the one of its name. NULL = none. */
const struct catalog_table *catalog_by_ref(const struct catalog *catalog,
					   const struct table_table_ref *ref);
/* NULL if there is none. */
struct catalog_table *catalog_by_name(const struct catalog *catalog, bool is_shared,
				      const char *store, const char *name);
/* The table whose declaration says that it is renamed from NAME, or NULL. */
const struct catalog_table *catalog_renamed_from(const struct catalog *catalog,
						 bool is_shared, const char *store,
						 const char *name);
/*
 * The table that has had the declaration SCHEMA, or else is renamed from its name; or NULL.
 */
const struct catalog_table *catalog_by_former(const struct catalog *catalog,
					      const struct schema *schema);
/* The tables that say they come from PATH, "STORE/NAME": as catalog_next_named(). */
const struct catalog_table *catalog_next_from(const struct catalog *catalog, const char *path,
					      const struct catalog_table *after);
/* The declarations of TABLE, in ARENA. Returns 0, -ENOMEM or CELL_DATA_LOSS. */
int catalog_lineage(const struct catalog_table *table, struct cell_store_txn *txn,
		    struct cell_arena *arena, struct lineage *ret, struct cell_error *err);
/*
 * The tables called NAME in STORE ("" = in any), in no order: the one that follows AFTER, or
 * the first if AFTER is NULL. NULL at the end.
 */
const struct catalog_table *catalog_next_named(const struct catalog *catalog,
					       const char *store, const char *name,
					       const struct catalog_table *after);
/* The version with this digest, or NULL. */
const struct catalog_version *catalog_by_digest(const struct catalog *catalog, uint32_t table,
						const uint8_t digest[static LAYOUT_DIGEST]);
/* All tables, by store and name. The array is valid until the handler waits. */
const struct catalog_table *const *catalog_tables(struct catalog *catalog, size_t *ret_n);

/* Whether any table has an encrypted column. */
static inline bool catalog_has_sealed(struct catalog *catalog)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(catalog, &n);

	while (n && !tables[n - 1]->has_sealed)
		n--;
	return n > 0;
}

/* The state of TABLE, which keeps it. SCRATCH is left as it was. NULL without memory. */
const struct catalog_state *catalog_state(const struct catalog_table *table,
					  struct cell_arena *scratch);

/*
 * The indexes that SCHEMA wants: those it declares, and one for each reference that none of
 * those serves. *ret is in ARENA; ids are 0. Returns 0 or -ENOMEM.
 */
int catalog_wants(const struct schema *schema, struct cell_arena *arena,
		  struct catalog_index **ret, size_t *ret_n);

/* Column I of KEY, as a struct record_index has it. */
uint32_t catalog_key_column(const struct schema *schema, const struct schema_key *key,
			    size_t i);

/*
 * The schema that rows of SCHEMA are stored by: *ret is NULL if it is SCHEMA itself, else for
 * schema_free(). Returns 0 or -ENOMEM.
 */
int catalog_stored_schema(struct schema **ret, const struct schema *schema,
			  struct cell_error *err);
