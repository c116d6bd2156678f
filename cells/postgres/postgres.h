/* Shared by the parts of the cell. Functions named postgres_OP are those of struct
 * driver_ops. */
#pragma once

#include "catalog.h"
#include "pg/pg.h"
#include "rpc/broken.h"
#include "rpc/group.h"
#include "rpc/prepared.h"
#include "rpc/skew.h"

#include <cell/internal/driver/driver.h>
#include <errno.h>
#include <query.cell.h>

struct postgres {
	struct driver driver; /* must be the first */
	struct pg *pg;
	struct replica *replicas;
	struct catalog catalog;
	struct groups groups;
	struct skews skews;
	struct broken broken;
	struct pg *second; /* for rpc/recheck.c, which holds this lock meanwhile */
	struct task_lock second_lock;
	struct pg *held; /* for the holds of rpc/hold.h */
	struct list holds;
	struct hold_pool {
		unsigned n_places;   /* that holds have */
		unsigned size, room; /* so many they get at once, and so many at all */
		uint64_t pairs_max, room_until_ms, admitted_ms, stalled_ms;
	} hold_pool;
	bool bypasses_policies; /* as rpc/refresh.c saw it last */
	int64_t settings_hash;  /* the same */
	uint64_t refreshed_ms;  /* when it looked */
	bool has_changed;       /* and other instances have not been told */
	uint64_t upgrade_at_ms; /* no commit tries upgrade_tables() again before */
};

static inline struct postgres *postgres_of(const struct driver_session *s)
{
	return (struct postgres *)s->driver;
}

/* For a connection that the caller has taken, and gives back. */
static inline struct driver_session session_around(struct cell_call *call,
						   struct postgres *postgres,
						   struct pg_session *session)
{
	return (struct driver_session){ .call = call,
					.driver = &postgres->driver,
					.connection = session };
}

/* Run a statement without parameters. TEXT is NULL without memory. */
static inline int session_do(struct driver_session *s, const char *text)
{
	if (!text)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	return pg_do(s->call, s->connection, text, NULL, 0, NULL);
}

/* For the rest of the transaction, a statement fails if row security applies to it. */
#define ALL_ROWS_SQL "SELECT set_config('row_security', 'off', true)"

/* A session's `connection` is a struct pg_session. If it is_atomic, this is its `own`. */
struct atomic_session {
	struct doubts doubts;
	bool is_committing; /* so scans are in a transaction already */
};

/* ---- deployed.c ---- */

extern const struct driver_marks postgres_marks;

/* ---- rpc.c ---- */

extern const struct postgres_handlers postgres_handlers;

/* ---- rpc/rows.c ---- */

/* The stored row at ROW of RESULT, from column FIRST on. It points into RESULT. */
int rows_values(struct cell_call *call, const struct driver_view *view,
		const struct pg_result *result, size_t row, size_t first, struct value **ret);
/* CELL_ABORTED unless those columns have the types of VIEW: somebody has altered the table.
 */
int rows_check(struct cell_call *call, const struct driver_view *view,
	       const struct pg_result *result, size_t first);
int rows_parameter(struct cell_call *call, const struct driver_view *view, size_t column,
		   const struct value *value, struct pg_value *ret);
/* A stored row as the parameters of a write: one for each column. */
int rows_parameters(struct cell_call *call, const struct driver_view *view,
		    const struct value *values, bool is_insert, struct pg_value **ret);
/* The columns of KEY as parameters, with room for one more. */
int rows_key(struct cell_call *call, const struct driver_view *view,
	     const struct schema_key *key, const struct value *values, struct pg_value **ret);
/* Refuse a key of VIEW that names several rows. KEY is its text. */
int rows_refuse_several(struct cell_call *call, const struct driver_view *view,
			const char *key);
/* The version of a row from its xmin, which has 32 of its bits. */
uint64_t rows_version(const struct postgres *postgres, uint32_t xmin);

/* ---- rpc/scan.c ---- */

int postgres_get(struct driver_session *s, const struct driver_view *view,
		 const struct schema_key *key, const struct value *values,
		 struct driver_row *ret);
int postgres_scan(struct driver_session *s, const struct driver_scan *scan,
		  struct driver_sink *sink);
int postgres_count(struct driver_session *s, const struct driver_scan *scan, uint64_t *ret);
int postgres_check_visible(struct driver_session *s, const struct driver_view *view);
#define BYPASSES_HEAD "SELECT rolbypassrls OR rolsuper"
#define BYPASSES_TAIL " FROM pg_roles WHERE rolname = current_user"
#define SETTINGS_HASH                                                                        \
	"(SELECT coalesce(sum(hashtext(setrole::text || setconfig::text)), 0) "              \
	"FROM pg_db_role_setting WHERE setdatabase IN "                                      \
	"(0, (SELECT oid FROM pg_database WHERE datname = current_database())))"
/* A job: follow a change of BYPASSRLS, or of the settings for new connections. */
void postgres_connections_refresh(struct cell_call *call, struct driver *driver);
/* Do that now for the caller of CALL, if the job has not run lately. Returns as pg_take(). */
int postgres_refresh_if_late(struct cell_call *call, struct postgres *postgres);

/* ---- rpc/commit.c ---- */

int postgres_commit(struct driver_session *s, struct driver_commit *commit);
int postgres_replied(struct driver_session *s, const struct driver_commit *commit,
		     struct cell_bytes *ret_reply, uint64_t *ret_version);
int postgres_failed(struct driver_session *s, struct driver_commit *commit, int r);

/* How a transaction ends that is not COMMIT: "PREPARE TRANSACTION '…'". */
int commit_as(struct cell_call *call, struct postgres *postgres,
	      const struct table_commit_request *in, const char *end,
	      struct table_committed *out);

/* ---- rpc/next.c ---- */

int postgres_next(struct driver_session *s, const struct driver_view *view, size_t column,
		  uint32_t n, int64_t *ret_first);
/* For Traits.generation. */
int postgres_generation(struct driver_session *s, const struct driver_view *view,
			uint64_t *ret);
int postgres_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		   int64_t first);

/* ---- rpc/twophase.c ---- */

int tables_prepare(struct cell_call *call, void *self, const struct table_prepare_request *in,
		   struct table_prepared *out);
int tables_decide(struct cell_call *call, void *self, const struct table_decision *in,
		  struct table_decided *out);

/* ---- rpc/query.c ---- */

int tables_query(struct cell_call *call, void *self, const struct table_query_request *in,
		 struct table_query_rows_sink *out);

/* The rows of a query that only reads. */
struct query_held {
	bool keeps_rows;         /* else only the mark is wanted */
	struct cell_bytes *rows; /* in the call */
	size_t n_rows, size_bytes;
	uint8_t mark[DRIVER_MARK_SIZE];
	struct driver_found *found; /* in place of these, for a get or a scan */
};

/* Run IN in SESSION's transaction, which then cannot write any more. It has made TRIAL. */
int query_hold(struct cell_call *call, struct postgres *postgres, struct pg_session *session,
	       const struct driver_commit *trial, const struct query_request *in,
	       struct query_held *held);

/* Run IN after the writes of its transaction, and take those back: rpc/commit.c. */
int commit_try(struct cell_call *call, struct postgres *postgres,
	       const struct query_request *in, struct query_held *held);

/* For postgres::query(atomic = true). */
extern const struct query_queries_handlers postgres_queries;

/* ---- rpc/reseal.c ---- */

struct migration;
struct migration_step;

/* Carry out MIGRATION_SET_ENCRYPTED, in the open transaction. */
int reseal_column(struct driver_session *s, const struct migration *migration,
		  const struct migration_step *step);
/* Give the rows of VIEW the members of the nested COLUMN. With RET_UNFIT, only count those
 * that cannot have them. With OWNERS_SHAPE, the former one, all else in the JSON stays. */
int reseal_nested(struct driver_session *s, struct driver_view *view,
		  const struct schema_column *column, const struct cell_nested *owners_shape,
		  uint64_t *ret_unfit);
/* Bind the encrypted values of a table that has just been renamed to its new name. */
int reseal_renamed(struct driver_session *s, const struct driver_view *from,
		   struct driver_view *to);
int postgres_reseal(struct driver_session *s, struct driver_view *view, uint64_t *n);
