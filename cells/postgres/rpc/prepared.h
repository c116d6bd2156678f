/*
 * PostgreSQL shows the old rows of a prepared commit, while another database may show its new
 * ones. So a transaction first waits for the commits that are prepared. Those that stay are
 * in doubt, and it must not read what they write.
 */
#pragma once

#include "../pg/pg.h"

/* The tables that transactions in doubt write. Zeroed, it has none. */
struct doubts {
	size_t n;
	struct doubt {
		const char *relation; /* as in struct driver_view */
		const char *txn;      /* its id, in hex */
	} * all;
};

/*
 * Wait for the commits that are prepared now, until they are a second old. Call it before the
 * snapshot, and hold no session: their decisions need one. *ret lives in CALL.
 * Returns 0, -ENOMEM, or an error of pg_take() or pg_run().
 */
int prepared_await(struct cell_call *call, struct pg *pg, struct doubts *ret);

/* NULL if no transaction in doubt writes RELATION. */
const struct doubt *doubts_find(const struct doubts *doubts, const char *relation);
/* CELL_ABORTED if one does, else 0. */
int doubts_check(struct cell_call *call, const struct doubts *doubts, const char *relation);
/* The same for all tables that the open transaction of SESSION has read. */
int doubts_check_session(struct cell_call *call, const struct doubts *doubts,
			 struct pg_session *session);
