/*
 * Rules apply at the commit, as in celldb. But an engine checks each statement. So the writes
 * of a commit are reduced to their net effect on each row, and then ordered. Pure.
 *
 *	1. The writes change rows in memory, one after the other.
 *	2. Cascades follow from the rows that are gone in the end.
 *	3. Each changed row is stored once, behind those that make room for it. Where rows
 *wait for each other, one of them is first parked at a value that is free.
 *	4. References are checked. So a broken unique rule is reported before a reference.
 *
 * A trial leaves out 2 and 4. An adopted table gets each of its writes at once, because its
 * owner's triggers and collations may depend on that.
 */
#pragma once

#include <cell/internal/driver/commit.h>

#define NET_PARKING_TEXT "an interim value of a swap: give one row a free value first"
#define NET_ORDER_FORMAT                                                                               \
	"a trigger or a cascade would see the writes to %s and %s in another order: make them before " \
	"the deletions of the transaction"

/* One change of a stored row, in a newest view. The rows are finished, and not sealed. */
struct net_step {
	const struct driver_view *view;
	const struct driver_write *write; /* that gets AFTER as its reply; or NULL */
	struct value *stored, *after;     /* NULL: an insert, or a deletion */
	struct value *before;             /* for the log: STORED as it was before parking */
	bool is_replaced;                 /* the commit has deleted it, and made it again */
	bool is_parking;                  /* it sets only COLUMN, and is not logged */
	bool is_detaching; /* that parking keeps a cascade from the children of a deleted row
			    */
	uint16_t column;
};

struct net_engine {
	struct driver_txn *txn; /* for its commit, `get` and `scan` */
	int (*step)(struct net_engine *engine, const struct net_step *step);
	/* May be NULL. It is called behind the last step, for an engine that gathers them. */
	int (*send)(struct net_engine *engine);
	/*
	 * Only for a server that has checks and references of its own: make WRITE as it is.
	 * Such a server must defer its references, unless is_quick.
	 */
	int (*pass)(struct net_engine *engine, const struct driver_write *write);
	/* The server keeps all rules that it can. After a refusal, try again without this. */
	bool is_quick;
	/* The server makes all cascades, since a trigger of the parent may read its children.
	 */
	bool server_cascades;
	/* So it does if they may fire triggers. They then come last where they can. */
	bool cascades_fire;
	/* While `get` is asked for the row of a write: that write. */
	const struct driver_write *reading;
};

/* Make the writes of the commit, whose views must be the newest, with those of references. */
int net_apply(struct net_engine *engine);

/* Whether one of the commit's views refers to VIEW. */
bool net_is_referred(const struct driver_commit *commit, const struct driver_view *view);

/* ---- for an engine with has_references and has_filters ---- */

struct driver_session;

/* Add the tables that references join to those of the commit. Waits. */
int driver_links_add(struct driver_session *s, struct driver_commit *commit);
/* COMMIT in the newest views of its tables. *RET needs no freeing. */
int driver_commit_newest(const struct driver_commit *commit, struct driver_commit *ret);
