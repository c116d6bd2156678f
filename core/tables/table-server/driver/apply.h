/* Shared by the files behind net.h. Pure. Their rows are not sealed. */
#pragma once

#include "reading.h"

#include <cell/internal/driver/net.h>

/* A row that the commit has met. Each of its sides is NULL if the row is not there. */
struct net_row {
	const struct driver_view *view;
	const struct value *key;
	struct value *before;             /* the commit */
	struct value *stored;             /* in the engine, at present */
	struct value *after;              /* the writes so far */
	const struct driver_write *write; /* its last one, or NULL */
	struct value *last;               /* AFTER, before it was deleted */
	size_t turn; /* of WRITE, from 1. With has_followed: see turn_inherit() */
	size_t base; /* the index of its last whole write, or else of its first write */
	size_t n_steps_seen;        /* `n_steps` when it was read */
	struct net_link *followers; /* the rows of its cascade, if triggers may care */
	const struct net_row *root; /* of a follower: the first deletion that reaches it */
	enum { NET_STORED, NET_CHANGED, NET_WAITING } state;
	bool was_deleted;
	bool has_expired;
	bool is_cascaded;
	bool changes_twice; /* a cascade clears it, and another deletion or a write reaches it
			     */
	bool takes_followers; /* they are stored right behind it */
	bool has_followed;    /* a cascade has deleted it */
	bool is_cleared;      /* one has set its reference to NULL */
	bool spans_trigger;   /* one may fire between its writes from BASE on */
};

struct net_link {
	struct net_link *next;
	struct net_row *row;
};

struct net_rows {
	struct net_row **all;
	size_t n;
};

struct applying {
	struct net_engine *engine;
	struct driver_txn *txn;
	struct driver_commit *commit;
	const struct driver_env *env;
	struct net_row **written; /* for each write; NULL if it has no row here */
	struct net_rows changed, deleted;
	size_t n_writes_stored, n_changed_stored, n_cascaded; /* how far each list is done */
	size_t first_deletion; /* the turn of that write; 0 = there is none */
	bool needs_turns; /* a new child seems to come behind the deletion of its parent */
	bool has_raised_turn;
	bool *is_needed; /* with is_quick, for each view: it, or a table below it, is written
			  */
	struct net_entry **buckets;
	size_t n_buckets, n_entries;
	unsigned last_candidate; /* that has served for parking */

	/* For net_rebase.c: */
	struct net_triggers {
		bool is_asked, has_some;
	} *triggers; /* for each table of the request */
	struct value *
		*seen; /* for the writes of an exec on an adopted table: see exec_begin() */
	bool knows_effects, changes_others;
	size_t n_steps;         /* writes that the engine has got */
	size_t n_searched;      /* writes whose tables are in TRIGGERS */
	size_t last_triggering; /* the turn of the last of them with triggers, or 0 */
	size_t last_adopted;    /* the same for an adopted table */
	bool has_cascaded;      /* the engine has got a cascade that may fire triggers */

	bool cascade_waits; /* a parent in one of Cell's tables is deleted, and not stored */
	struct net_late *late; /* of net_late.c */

	/* For net_triggers.c: */
	struct net_naming *namings;
	size_t n_namings;
	struct net_cascade *cascades;
	const struct driver_write *
		*unstored; /* to Cell's tables, among the first `n_sorted` */
	size_t n_unstored, n_sorted;
};

static inline bool apply_has_server(const struct applying *a)
{
	return a->engine->pass != NULL;
}

/* ---- apply.c ---- */

/* Run the scan of READING, without the rows that have expired. */
int apply_scan(struct driver_txn *txn, struct reading *reading);
/* Note that the rule on the columns KEY of VIEW is broken. */
void apply_violate(struct driver_commit *commit, enum table_violation_kind kind,
		   const struct driver_view *view, const struct schema_key *key);
/* CELL_ALREADY_EXISTS: another row has the KEY of ROW. */
int apply_refuse_taken(struct driver_commit *commit, const struct driver_view *view,
		       const struct value *row, const struct schema_key *key);

/* ---- net.c ---- */

/* The values that WRITE makes of ROW as it is so far. */
int net_values_make(struct applying *a, const struct driver_write *write,
		    const struct net_row *row, struct value **ret);

/* ---- net_rows.c: finds rows by their keys, unique values and references ---- */

/* The rows of VIEW that have had VALUES in the columns of KEY, on any side. */
struct net_search {
	const struct driver_view *view;
	const struct schema_key *key;
	const struct value *values;
	struct net_entry *at; /* NULL at first */
};

/* The next one, or NULL. A row may come twice. No row may change meanwhile. */
struct net_row *net_next(const struct applying *a, struct net_search *search);
/* Whether SIDE of such a row, which may be NULL, has those values. */
bool net_matches(const struct net_search *search, const struct value *side);
/* The row with the primary key of VALUES, or NULL. */
struct net_row *net_find(const struct applying *a, const struct driver_view *view,
			 const struct value *values);
/* Add the row with KEY, which the engine has as STORED. Both must last. */
int net_add(struct applying *a, const struct driver_view *view, const struct value *key,
	    struct value *stored, struct net_row **ret);
/* ROW will be AFTER. That of an adopted table, and one that has expired, is stored at once.
 */
int net_change(struct applying *a, struct net_row *row, struct value *after);
/* CELL_RESOURCE_EXHAUSTED if the commit holds too much. */
int net_check_memory(const struct applying *a);
/* Searches find none of the rows so far. */
void net_forget(struct applying *a);

/* ---- net_rebase.c: rows that the owner's triggers change during the commit ---- */

/* Whether the owner has put a trigger on the table of WRITE. */
int net_has_triggers(struct applying *a, const struct driver_write *write, bool *ret);
/* Whether such a write stands between the one with TURN and the one with INDEX. */
int net_trigger_since(struct applying *a, size_t turn, size_t index, bool *ret);
/* Whether storing one row of this commit may change another. */
int net_may_be_stale(struct applying *a, bool *ret);
/*
 * ROW is about to be stored. If a trigger has changed it since it was read, make its writes
 * anew. CELL_FAILED_PRECONDITION if their order against the trigger is lost.
 */
int net_rebase(struct applying *a, struct net_row *row);
/* An exec has computed WRITE, and then an earlier row's trigger or cascade has changed it. */
int net_refuse_overtaken(const struct applying *a, const struct driver_write *write);
/* Whether the rows A and B of VIEW have the same values. Either may be NULL. */
bool net_rows_are_same(const struct driver_view *view, const struct value *a,
		       const struct value *b);

/* ---- net_triggers.c ---- */

/* Whether the triggers of a later write may see the rows that the deletion of ROW changes. */
int net_cascade_is_seen(struct applying *a, struct net_row *row, bool *ret);
/*
 * Without a server, before the deletion of ROW is stored: whether its cascade must come
 * first, for its own AFTER triggers. CELL_FAILED_PRECONDITION if other triggers would notice
 * that.
 */
int net_children_come_first(struct applying *a, struct net_row *row, bool *ret);
/* Adopted children always come before ROW of Cell's table. It fails in the same way. */
int net_adopted_children_check(struct applying *a, const struct net_row *row);
/* *RET has unstored writes that triggers need before the adopted write INDEX; or is NULL. */
int net_earlier_find(struct applying *a, size_t index, const struct driver_view **ret);

/* ---- net_late.c ---- */

/* WRITE gives values to the adopted row with KEY, while a cascade waits. */
int net_late_add(struct applying *a, const struct driver_write *write,
		 const struct value *key);
/* Before that cascade. */
int net_late_read(struct applying *a);
/* Behind it: CELL_FAILED_PRECONDITION if it took such a row, or a changed one from FIRST on.
 */
int net_late_check(struct applying *a, size_t first);

/* ---- net_order.c ---- */

/* Put ROW in front of *LIST. */
int net_link_add(struct applying *a, struct net_link **list, struct net_row *row);
/* Store ROW, whatever other rows need. */
int net_store(struct applying *a, struct net_row *row);
/* Store the cascade of an adopted ROW now, if the trigger of a later write may see it. */
int net_followers_store(struct applying *a, struct net_row *row);
/* Store all changed rows. N_WRITES writes have been made so far. */
int net_store_all(struct applying *a, size_t n_writes);

/* ---- net_park.c ---- */

/* Store ROW with other values in its unique KEY. No row has those, or waits for them. */
int net_park(struct applying *a, struct net_row *row, const struct schema_key *key);

/* ---- reference.c ---- */

/* A reference from COLUMN of CHILD to KEY of PARENT. */
struct link {
	const struct driver_view *child, *parent;
	uint16_t column;
	const struct schema_key *key;
	enum table_on_delete on_delete;
};

typedef int link_fn(struct applying *a, const struct link *link, void *userdata);

/* Call FN for each reference to VIEW, or from it, until it returns something else than 0. */
int links_to(struct applying *a, const struct driver_view *view, link_fn *fn, void *userdata);
int links_from(struct applying *a, const struct driver_view *view, link_fn *fn,
	       void *userdata);
/* Begin a search for the parents or children with VALUE. LINK must outlast it. */
int link_parents(struct applying *a, const struct link *link, const struct value *value,
		 struct net_search *ret);
int link_children(struct applying *a, const struct link *link, const struct value *value,
		  struct net_search *ret);
/* Whether the server, if it deletes ROW, would refuse or delete children that must stay. */
int link_is_in_the_way(struct applying *a, const struct link *link, const struct net_row *row,
		       bool *ret);

/* For is_quick: set `is_needed`. */
int reference_find_needed(struct applying *a);
/* Delete or clear the rows that refer to deleted ones. */
int reference_cascade(struct applying *a);
/* The same for one deleted ROW that is stored, and for those that this deletes. */
int reference_cascade_now(struct applying *a, struct net_row *row);
/* When all rows are stored: CELL_FAILED_PRECONDITION if a reference has no target. */
int reference_check(struct applying *a);
/* The unique key of TARGET that REFERENCE names, or NULL. */
const struct schema_key *reference_key(const struct table_reference *reference,
				       const struct schema *target);
