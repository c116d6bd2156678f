/*
 * A search runs lookups over the network, and collects the records of a key and the nodes
 * that should hold them.
 *
 * If somebody has crowded the key with ids of his own, three more lookups go to random points
 * around it. Readers and writers then meet at the honest nodes of that region.
 */
#pragma once

#include "lookup.h"
#include "memtable.h"
#include "request.h"

/* A quick search ends when so many nodes on different paths have shown a record. */
#define KAD_QUORUM         3
#define KAD_REGION_LOOKUPS 3
#define KAD_HOLDERS_MAX    (KAD_K * (1 + KAD_REGION_LOOKUPS))

enum kad_search_mode {
	KAD_SEARCH_QUICK,          /* until a quorum; caches may answer */
	KAD_SEARCH_QUICK_UNCACHED, /* the same without caches */
	KAD_SEARCH_FULL,           /* the records of all the closest nodes */
	KAD_SEARCH_NODES,          /* the closest nodes alone */
	KAD_SEARCH_SCOUT,          /* one node near the key */
};

struct kad_holder {
	struct kad_contact contact;
	uint64_t token;
	uint64_t sequence; /* of the record that it has; 0: none, or an immutable one */
	bool has_record;
	bool is_self;
};

struct kad_search;
/* The search has ended. The function may free it. */
typedef void kad_search_fn(struct kad_search *search, void *userdata);

struct kad_search {
	struct kad_node *node;
	struct kad_id key;
	/* The result. Holders are ordered by distance within each lookup. */
	struct kad_memtable records; /* checked; the best version for each slot */
	struct kad_holder holders[KAD_HOLDERS_MAX];
	unsigned n_holders;
	unsigned hops; /* to the first record */
	unsigned n_requests;

	enum kad_search_mode mode;
	uint64_t began_us;
	kad_search_fn *on_done;
	void *userdata;
	struct list in_ready;
	struct kad_asker asker;
	unsigned n_lookups, n_votes, n_hot;
	unsigned n_pages; /* requests in flight for further records */
	bool is_direct;
	bool has_immutable; /* so there is no other version */
	bool was_cached;    /* its result, as the key is hot */
	struct kad_lookup lookup;
};

/* ON_DONE follows from kad_node_run(). NULL without memory. */
struct kad_search *kad_search_start(struct kad_node *node, const struct kad_id *key,
				    enum kad_search_mode mode, kad_search_fn *on_done,
				    void *userdata);
/* A full search that asks the node AT and no other. */
struct kad_search *kad_search_start_at(struct kad_node *node, const struct kad_id *key,
				       const struct kad_contact *at, kad_search_fn *on_done,
				       void *userdata);
/* Also before its end. Accepts NULL. */
void kad_search_free(struct kad_search *search);

/* Record number I of those found; it may have expired. It lives in SEARCH. */
bool kad_search_record(const struct kad_search *search, size_t i,
		       struct kad_record *ret_record);

/* How many nodes have shown a version of that record. */
unsigned kad_search_witnesses(const struct kad_search *search, size_t i);

/* Go on with the searches that are ready. */
void kad_searches_run(struct kad_node *node);
