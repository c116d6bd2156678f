/*
 * How one table gets from one node to another: what to ask, what to send, and what to take.
 * Pure. proto/spread.proto has the messages.
 *
 * The asking node reads the other's ledger in order. The other leaves out each state whose
 * tag the asker knows. At the end of the ledger the asker has all that the other has, and so
 * knows all that it knows.
 *
 * If the other has forgotten a delete that the asker never had, the asker copies anew. It
 * compares all rows by key, and removes those that the other once had and has no more. Rows
 * that the other never had stay, and are sent as usual.
 */
#pragma once

#include "stamper.h"

/* Rows that one step looks at, while other calls wait. The simulation makes it small. */
extern size_t exchange_page_entries;

/* ---- the node that is asked ---- */

/* The table that REQUEST means, or NULL. */
const struct catalog_table *exchange_table(const struct view *view,
					   const struct spread_wish *request);

enum exchange_news {
	NEWS_NONE,
	NEWS_HEARD, /* only from third nodes, which the asker may have heard too */
	NEWS_NOW,   /* answer now */
};

/* One of these, or an error. */
int exchange_news(const struct ledger *ledger, const struct spread_wish *request);
/* Fill PAGE, which is zeroed, in the ledger's arena. */
int exchange_answer(const struct ledger *ledger, const struct spread_wish *request,
		    struct spread_page *page);

/* ---- the node that asks ---- */

/* Where it stands with one table of one node. It is not stored: a zeroed one starts over. */
struct session {
	uint64_t writer, after, last; /* of the last page */
	unsigned n_waited;            /* requests in a row that were not prompt */
	bool may_wait;
	bool is_copying;
	struct layout_key from;   /* the next key of the copy */
	struct spread_page first; /* of the copy, without rows; in `arena` */
	struct cell_arena *arena; /* the session's own */
	struct session **copier;  /* shared by a table's sessions: the one that copies */
};

/* Fill REQUEST in the ledger's arena. */
int session_ask(const struct session *session, const struct ledger *ledger,
		struct spread_wish *request);

/*
 * Whether another session of the table copies. Then drop the page that has come, and ask
 * later: it could bring back a row that the copy has passed.
 */
static inline bool session_must_wait(const struct session *session)
{
	return *session->copier && *session->copier != session;
}

/* Fill TAKING, which points into its arguments, for exchange_take(). False: PAGE is empty. */
bool session_receive(const struct session *session, uint32_t table,
		     const struct spread_page *page, struct spread_taking *taking);

/* Whether PAGE, which answers the prompt REQUEST, shows a change that the asker has not had. */
bool exchange_has_missed(const struct spread_wish *request, const struct spread_page *page);

struct taken {
	bool is_behind;         /* nothing was taken: copy anew */
	bool is_whole;          /* this node has all that the other had */
	struct layout_key from; /* of a copy that is not whole: the next key */
	uint64_t n_removed, n_unfit;
};

/*
 * Merge a page within a transaction of ENGINE. CELL_FAILED_PRECONDITION: the declarations do
 * not go together. CELL_NOT_FOUND: the table is gone.
 */
int exchange_take(struct stamper *stamper, struct engine *engine,
		  const struct spread_taking *in, struct taken *out, struct cell_arena *arena,
		  struct cell_error *err);

/* PAGE was taken durably; TAKEN is NULL for an empty one. Returns 0 or -ENOMEM. */
int session_advance(struct session *session, const struct spread_page *page,
		    const struct taken *taken, struct cell_error *err);
/* A request or a taking has failed. */
void session_break(struct session *session);

/* ---- each node by itself ---- */

/*
 * Forget some deleted rows whose marks are too old, in a transaction. 1: there may be more.
 */
int exchange_expire(struct stamper *stamper, struct engine *engine, struct cell_arena *arena,
		    struct cell_error *err);
