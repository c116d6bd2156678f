/*
 * Gossip tables: one more database, which each node writes alone. README.md in this folder
 * has the design. Only for the loop's thread.
 */
#pragma once

#include "../database.h"

struct gossip;
struct macro_declared;
struct spread_handlers;
struct table_table;

/* Opens the database if its folder exists; else the first declaration makes it. */
int gossip_open(struct gossip **ret, struct context *context, struct cell_call *call);
/* After all handlers and tasks have ended. NULL is fine. */
void gossip_close(struct gossip *gossip);

/* The database; NULL if this node has never had a gossip table. */
struct database *gossip_database(const struct gossip *gossip);

/*
 * Carry out REQUEST on this node's rows. It never waits for another node. Never prepare a
 * transaction here: it would not be stamped, and a merge could not wait for its locks.
 */
int gossip_serve(struct gossip *gossip, struct cell_call *call,
		 const struct request *request);

/* A program of this node has declared this table. Its copies elsewhere then follow. */
void gossip_note_declared(struct gossip *gossip, const struct macro_declared *declared);

/*
 * CELL_FAILED_PRECONDITION if NODE has a write, a delete or a column that this node's table
 * OURS lacks. Else 0, or the error of a call to NODE. Waits.
 */
int gossip_compare(struct gossip *gossip, struct cell_call *call, const char *node,
		   const struct table_table *ours);

/* cell.replica.spread.v1.Spread; SELF is a struct celldb. */
extern const struct spread_handlers gossip_handlers;

/* How far this node is behind another, over all its gossip tables. */
struct gossip_lag {
	const char *node;
	uint32_t n_tables;  /* that both have, as last heard */
	uint64_t n_behind;  /* changes that it had when it last answered, and we have not read
			     */
	uint64_t silent_ms; /* since it stopped answering; 0 = it answers */
	int64_t ahead_ms;   /* its clock, of ours */
	const char *trouble; /* why the last pull failed; "" = it did not */
};

/* One for each trusted node, by name, in CALL. None without gossip tables. 0 or -ENOMEM. */
int gossip_lags(struct gossip *gossip, struct cell_call *call, const struct gossip_lag **ret,
		size_t *ret_n);
