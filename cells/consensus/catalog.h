/*
 * The named logs, and the catalog that lists them. The catalog is a Raft group itself, so all
 * members agree on each log's number, its first members and its placement. It keeps no state
 * but its own log.
 */
#pragma once

#include "attendance.h"
#include "group/roster.h"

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

	struct consensus_placement placement;
	/* The last one that was not moving. Its holders vote until the move ends. */
	struct consensus_placement settled;
	uint64_t placed_at; /* the catalog's entry that has set it */
	uint64_t newcomer;  /* a member that it is moving to, or 0 */
	bool is_held;       /* by this member */
	bool must_place;    /* its group does not know the placement yet */

	/* Of its owner on this node: */
	struct attendance attendance;
	bool has_followed; /* since this member holds it */
	unsigned n_unfollowed, n_installs;
	uint64_t released;
	uint64_t needed;                   /* it must get a snapshot up to here; 0 = no */
	uint64_t lead_term, lead_instance; /* who may append; term 0 = nobody */
};

struct catalog {
	struct groups *groups;
	struct trouble *trouble;
	struct group *group;
	uint64_t member;  /* this one */
	uint64_t known;   /* its last entry when this member started */
	uint64_t settled; /* the groups are open as of this entry */
	struct condition moves; /* a log has a new placement */
	struct list logs;
	struct hash by_number;
	struct cell_arena arena; /* the logs and their listings */
	unsigned n_unaligned;    /* looks in a row */
};

/* CATALOG is zeroed before. MEMBERS has only this one. The errors of group_open(). */
int catalog_open(struct catalog *catalog, struct groups *groups, struct trouble *trouble,
		 const struct consensus_members *members, struct cell_error *err);
void catalog_close(struct catalog *catalog);

/* 0, or CELL_INVALID_ARGUMENT. */
int catalog_check_name(const char *name, struct cell_error *err);

/* NULL if there is none. */
struct named_log *catalog_find(const struct catalog *catalog, uint64_t number);
struct named_log *catalog_find_name(const struct catalog *catalog, const char *owner,
				    const char *name);

/* False: the log is on all members. */
bool catalog_is_placed(const struct consensus_placement *placement);
/* MEMBER has a copy of LOG, or is getting one; and whether it shall keep that. */
typedef bool catalog_test_fn(const struct named_log *log, uint64_t member);
catalog_test_fn catalog_holds, catalog_wants;
/* Those of the cluster that pass TEST. Good until the next wait. */
struct roster catalog_members(const struct catalog *catalog, const struct named_log *log,
			      catalog_test_fn *test);
/* It changes with LOG's holders, and is never 0. */
uint64_t catalog_hash_holders(const struct catalog *catalog, const struct named_log *log);
/* The nodes of LOG's holders, in memory of CALL. */
int catalog_list_nodes(const struct catalog *catalog, const struct named_log *log,
		       struct cell_call *call, const char *const **ret_nodes, size_t *ret_n);

/* The catalog's entry that created the log NUMBER, if there is such a log. */
uint64_t catalog_index_of(uint64_t number);
/* Wait until this member has carried out the catalog up to INDEX. */
int catalog_await(struct catalog *catalog, struct cell_call *call, uint64_t index);

/* ---- on its leader ---- */

/* Leader.Register of proto/consensus.proto. */
int catalog_register(struct catalog *catalog, struct cell_call *call,
		     const struct consensus_listing *listing, uint64_t *ret_index);
/* This member has applied all entries, also those that are not committed yet. */
bool catalog_is_settled(const struct catalog *catalog);
/* Wait until it has applied all that it has now, and is sure to lead. As group_read(). */
int catalog_await_own(struct catalog *catalog, struct cell_call *call);
/* 0 if a log may be created now. */
int catalog_check_room(const struct catalog *catalog, struct cell_call *call);
/* As group_propose(). */
int catalog_propose(struct catalog *catalog, struct cell_call *call,
		    const struct consensus_listing *listing);

/* Bring TROUBLE_LOGS up to date. To be called every few seconds. */
void catalog_look(struct catalog *catalog);

/*
 * The region that the log NAME never leaves, or NULL. It is in the name, since a member of an
 * older release would drop a new field from the placements that it writes.
 */
const char *catalog_home_of(const char *name);
