/*
 * A cell_time is an instant, and a `timestamp` holds it in UTC. But the server converts
 * between that type and `timestamptz` in its own zone. These rewrite a statement, so that it
 * converts where psql would, and nowhere else. They wait.
 */
#pragma once

#include "../pg/pg.h"

struct driver_commit;

struct zoned {
	const char *text;
	struct pg_described described; /* of TEXT */
	size_t *origins;               /* for each added parameter: the one that it repeats */
	size_t n_added;
};

/*
 * The server gives a parameter the type of its first use. So give each use of a time its own
 * parameter, if their types differ.
 */
int zone_split_parameters(struct cell_call *call, struct pg_session *session,
			  bool is_in_transaction, struct zoned *it);

/*
 * The rows of an exec's VALUES are a UNION. One `timestamptz` among them would give its type
 * to all. So cast each value for a `timestamp` by itself. Pure. NULL without memory.
 */
const char *zone_cast_rows(const char *text, const struct driver_commit *commit,
			   struct cell_arena *arena);

/* A result of an exec is named after its column. Cast it as an assignment to that would. */
int zone_cast_results(struct cell_call *call, struct pg_session *session,
		      const struct driver_commit *commit, struct zoned *it);
