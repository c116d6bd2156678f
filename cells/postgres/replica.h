/*
 * The standbys that postgres::table(replica = …) names.
 *
 * The cell writes its own time into a row on the primary: a heartbeat. A standby that shows
 * this time has all that was committed before it. Positions in the log would not prove that,
 * since a server of another cluster or timeline has the same ones.
 */
#pragma once

#include "pg/pg.h"

#include <cell/error.h>
#include <cell/internal/condition.h>
#include <cell/internal/table/schema.h>

struct driver;

/* Times are of CLOCK_MONOTONIC. */
struct replica {
	struct replica *next;
	char name[SCHEMA_NAME_MAX + 1];
	struct pg *primary, *standby;
	uint64_t id;      /* of its row */
	uint64_t sent_us; /* the last heartbeat */
	uint64_t owed_us; /* an earlier one that the standby has not shown yet; or 0 */
	uint64_t seen_us; /* the last one that it showed; or 0 */
	struct cell_error beat_error,
		error; /* of the last heartbeat, and of the last check */
	bool is_behind;
	bool bypasses_policies; /* the user, as the standby has shown it last */
	int64_t settings_hash;
	bool is_declared, has_task;
	struct condition wanted; /* a read wants a newer heartbeat */
	uint64_t n_reads, n_declined;
};

/* Keep a task for each replica that a table names now. Gives one's problem, or NULL. */
int replicas_look(struct cell_call *call, struct driver *driver, const char **ret_trouble);

/*
 * As pg_take(), from the replica NAME. It fails unless that has all commits from before
 * SINCE_US.
 */
int replica_take(struct cell_call *call, struct replica *all, const char *name,
		 uint64_t since_us, bool is_long, struct pg_session **ret);

/* After their tasks have ended. */
void replicas_free(struct replica *all);
