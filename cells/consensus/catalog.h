/*
 * The named logs, and the catalog that lists them. The catalog is a Raft group itself, so all
 * members agree on each log's number and first members. It keeps no state but its own log.
 */
#pragma once

#include "group/group.h"

#include <cell/internal/hash.h>

#define CATALOG_NAME_MAX 128
#define CATALOG_LOGS_MAX 1024

/* It lives as long as the catalog, also after it was dropped. */
struct named_log {
	struct list node;
	struct hash_link link;
	uint64_t number;
	struct consensus_listing listing;
	struct group *group; /* NULL until the catalog has caught up */
	bool is_dropped;

	/* Of its owner on this node: */
	unsigned n_followers, n_installs;
	uint64_t released;
	uint64_t needed;                   /* it must get a snapshot up to here; 0 = no */
	uint64_t lead_term, lead_instance; /* who may append; term 0 = nobody */
};

struct catalog {
	struct groups *groups;
	struct trouble *trouble;
	struct group *group;
	uint64_t settled; /* the groups are open as of this entry */
	struct list logs;
	struct hash by_number;
	struct cell_arena arena; /* the logs and their listings */
	unsigned n_unaligned;    /* looks in a row */
};

/* CATALOG is zeroed before. MEMBERS as for group_open(), and its errors. */
int catalog_open(struct catalog *catalog, struct groups *groups, struct trouble *trouble,
		 const struct consensus_members *members, struct cell_error *err);
void catalog_close(struct catalog *catalog);

/* 0, or CELL_INVALID_ARGUMENT. */
int catalog_check_name(const char *name, struct cell_error *err);

/* NULL if there is none. */
struct named_log *catalog_find(const struct catalog *catalog, uint64_t number);
struct named_log *catalog_find_name(const struct catalog *catalog, const char *owner,
				    const char *name);

/* It changes with LOG's holders, and is never 0. */
uint64_t catalog_hash_holders(const struct catalog *catalog, const struct named_log *log);
/* The nodes of LOG's holders, in memory of CALL. */
int catalog_list_nodes(const struct catalog *catalog, const struct named_log *log,
		       struct cell_call *call, const char *const **ret_nodes, size_t *ret_n);

/* The catalog's entry that created the log NUMBER, if there is such a log. */
uint64_t catalog_index_of(uint64_t number);
/* Wait until this member has carried out the catalog up to INDEX. */
int catalog_await(struct catalog *catalog, struct cell_call *call, uint64_t index);

/* On the catalog's leader: Leader.Register of proto/consensus.proto. */
int catalog_register(struct catalog *catalog, struct cell_call *call,
		     const struct consensus_listing *listing, uint64_t *ret_index);

/* Bring TROUBLE_LOGS up to date. To be called every few seconds. */
void catalog_look(struct catalog *catalog);
