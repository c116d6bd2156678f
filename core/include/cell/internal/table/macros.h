/*
 * What db:: and postgres:: have in common at compile time: structs with attributes become
 * tables, the text of their functions, and the declaration that is provisioned.
 *
 * A database's cell joins its own macros to these, and has a struct table_provider as the
 * first member of what it hands to cell_provide_macros() as SELF.
 */
#pragma once

#include <cell/internal/table/mode.h>
#include <cell/internal/table/rename.h>
#include <cell/internal/table/schema.h>
#include <cell/macro.h>

struct query_describe_request;
struct query_description;

struct table_provider {
	const char *ns;   /* "db" */
	const char *cell; /* "celldb" */
	/* NULL if tables may be replicated. Else what to do instead, as a note. */
	const char *no_modes;
	bool has_partitions;
	bool has_replicas;
	bool has_external;
	/*
	 * The table as it is now: *ret lives in CALL; NULL if there is none. For column
	 * numbers. Returns 0 or why it cannot be said.
	 */
	int (*live)(struct cell_call *call, void *self, const char *store, const char *name,
		    const struct table_table **ret);
	/*
	 * May be NULL. The lineage of the table NAME, or else of the one that says it is
	 * renamed from NAME; empty if there is neither. It lives in CALL. Returns as `live`.
	 */
	int (*past)(struct cell_call *call, void *self, const char *store, const char *name,
		    struct lineage *ret);
	/* May be NULL. As `past`, among the tables of MODE; the two above look at local ones.
	 */
	int (*replicated)(struct cell_call *call, void *self, enum table_mode mode,
			  const char *store, const char *name, struct lineage *ret);
	/*
	 * May be NULL. Make COLUMN what this database's own attributes at MEMBER say
	 * (varchar, uuid): `native` and what follows from it. 0, or negative after a refusal.
	 */
	int (*native)(struct cell_macro_work *work, const struct macro_member *member,
		      struct table_column *column);
	/*
	 * May be NULL. A table that the program declares was expanded; it may never be
	 * provisioned. BODY is an encoded table.v1.Table, good until this returns.
	 */
	void (*declared)(struct cell_macro_work *work, const char *store, const char *name,
			 const uint8_t *body, size_t len);
	/* For TABLE_QUERY_MACRO: Queries.Describe of query.proto. */
	int (*describe)(struct cell_call *call, void *self,
			const struct query_describe_request *in,
			struct query_description *out);
	/* May be NULL. CELL_FAILED_PRECONDITION if the external TABLE has another order. */
	int (*check_order)(struct cell_call *call, void *self,
			   const struct table_table *table);
};

/*
 * table, key, primary_key (the same), unique, index, check, default, computed, ref,
 * foreign_key (the same), serial, crud, persist, atomic, encrypted, renamed, movable,
 * dropped, merge. For cell_macro_provider.macros: these and OWN (a table, or NULL), allocated
 * once. One of OWN that has the name of one of these gives it its arguments and its text:
 * `table` with `schema`. A `query` among OWN also serves as `exec`.
 * Any other one without `places` is a second name for `table`.
 */
const struct cell_macro *table_macros(const struct cell_macro *own);

/* The arguments of `table`, for a database that puts its own between them. */
#define TABLE_NAME_ARGUMENT                                                                  \
	{ .name = "name",                                                                    \
	  .kind = MACRO_VALUE_KIND_STRING,                                                   \
	  .is_positional = true,                                                             \
	  .doc = "The table's name. Default: the struct's tag." }
#define TABLE_SHARED_ARGUMENT                                                                             \
	{                                                                                                 \
		.name = "shared",                                                                         \
		.kind = MACRO_VALUE_KIND_STRING,                                                          \
		.doc = "A store for all programs, such as \"global.config\". Default: the program's own." \
	}
#define TABLE_PREFIX_ARGUMENT                                                                \
	{ .name = "prefix",                                                                  \
	  .kind = MACRO_VALUE_KIND_STRING,                                                   \
	  .doc = "The prefix of generated names. Default: the struct's tag." }
#define TABLE_EXTERNAL_ARGUMENT                                                              \
	{ .name = "external",                                                                \
	  .kind = MACRO_VALUE_KIND_BOOL,                                                     \
	  .doc = "Another application owns the table. Cell checks it, and never alters it." }
#define TABLE_REPLICATE_ARGUMENT                                                                             \
	{                                                                                                    \
		.name = "replicate",                                                                         \
		.kind = MACRO_VALUE_KIND_ANY,                                                                \
		.choices = (const char *const[]){ "raft", "gossip", "sharded", "custom",                     \
						  "local", NULL },                                           \
		.doc = "db:: only. How all nodes get the same rows; true is \"gossip\". Default: \"local\"." \
	}
#define TABLE_KEY_ARGUMENT                                                                   \
	{ .name = "key",                                                                     \
	  .kind = MACRO_VALUE_KIND_ANY,                                                      \
	  .doc = "db:: only. The member of the primary key that picks a row's shard." }
#define TABLE_REGIONS_ARGUMENT                                                               \
	{ .name = "regions",                                                                 \
	  .kind = MACRO_VALUE_KIND_LIST,                                                     \
	  .of = MACRO_VALUE_KIND_STRING,                                                     \
	  .doc = "db:: only. Each shard has one copy in each of these regions." }
#define TABLE_HOME_ARGUMENT                                                                  \
	{ .name = "home",                                                                    \
	  .kind = MACRO_VALUE_KIND_ANY,                                                      \
	  .doc = "db:: only. The member of the primary key that names a row's region." }
#define TABLE_MERGE_ARGUMENT                                                                 \
	{ .name = "merge",                                                                   \
	  .kind = MACRO_VALUE_KIND_ANY,                                                      \
	  .doc = "db:: only. The function that merges two versions of a custom table's row." }
#define TABLE_PARTITIONS_ARGUMENT                                                            \
	{ .name = "partitions",                                                              \
	  .kind = MACRO_VALUE_KIND_STRING,                                                   \
	  .doc = "postgres:: only. \"by_month(created)\": a partition for each month." }
#define TABLE_SHARD_BY_ARGUMENT                                                              \
	{ .name = "shard_by",                                                                \
	  .kind = MACRO_VALUE_KIND_STRING,                                                   \
	  .doc = "postgres:: only. The hash of this member picks a row's partition." }
#define TABLE_SHARDS_ARGUMENT                                                                \
	{ .name = "shards",                                                                  \
	  .kind = MACRO_VALUE_KIND_INTEGER,                                                  \
	  .doc = "postgres:: only. The number of partitions of shard_by. Default: 8." }
#define TABLE_REPLICA_ARGUMENT                                                               \
	{ .name = "replica",                                                                 \
	  .kind = MACRO_VALUE_KIND_STRING,                                                   \
	  .doc = "postgres:: only. \"read_only(NAME)\": this standby serves stale reads." }
#define TABLE_SERVER_ARGUMENTS                                                               \
	TABLE_PARTITIONS_ARGUMENT, TABLE_SHARD_BY_ARGUMENT, TABLE_SHARDS_ARGUMENT,           \
		TABLE_REPLICA_ARGUMENT
#define TABLE_MODE_ARGUMENTS                                                                 \
	TABLE_REPLICATE_ARGUMENT, TABLE_KEY_ARGUMENT, TABLE_REGIONS_ARGUMENT,                \
		TABLE_HOME_ARGUMENT, TABLE_MERGE_ARGUMENT

/* For cell_macro_provider.comes_before: a table comes before those that refer to it. */
bool table_comes_before(struct cell_macro_work *work, const struct macro_declared *first,
			const struct macro_declared *second);

/* For cell_macro_provider.query: "table PROGRAM/NAME" gives a reader.Facts. */
int table_answer(struct cell_call *call, void *self, const struct macro_query *query,
		 struct macro_query_result *ret_result);

/* State ids and digests of what the provider has: "table STORE/NAME". For its `states`. */
#define TABLE_DIGEST_SIZE 32
const char *table_state_id(struct cell_arena *arena, const char *store, const char *name);
/* TABLE NULL: there is none. Uses ARENA for a moment. Returns 0 or -ENOMEM. */
int table_state_digest(struct cell_arena *arena, const struct table_table *table,
		       uint8_t digest[static TABLE_DIGEST_SIZE]);

/*
 * The struct TYPE that a macro of the provider's own stands on or names, read as columns, as
 * table does it: for rows of queries. Numbers count from 1. In the work's memory. Returns 0,
 * or negative after refusals at its members.
 */
int table_columns_of(struct cell_macro_work *work, const struct macro_type *type,
		     const struct table_column **ret_columns, size_t *ret_n);

/* The text of a `static const struct cell_column NAME[]` for columns of TYPE as read above.
 */
void table_put_columns(struct cell_macro_work *work, struct cell_piece *piece,
		       const char *name, const struct macro_type *type,
		       const struct table_column *columns, size_t n);
