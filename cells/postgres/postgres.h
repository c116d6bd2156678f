/* What the parts of the cell share. */
#pragma once

#include "catalog.h"
#include "pg/pg.h"

#include <cell/internal/condition.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/seal.h>
#include <cell/internal/watchers.h>
#include <query.cell.h>
#include <cell/macro.h>
#include <table.cell.h>

struct planned;
struct postgres_serial_floor;
struct postgres_serial_raised;
struct reader_readers_handlers;

/* Rows that are incremented are told apart by this many locks. */
#define POSTGRES_TURNS 61

struct postgres {
	struct table_provider provider; /* must be the first: table_macros() finds it there */
	struct pg *pg;
	struct catalog catalog;
	struct seal *seal;
	struct cell_call *call; /* the root, for tasks */
	struct watchers watchers;
	bool has_changed;        /* and other instances have not been told */
	struct planned *planned; /* macros/planned.c's */
	struct task_lock turns[POSTGRES_TURNS];
	uint64_t swept; /* 1 + catalog.n_forgets, when all expiring tables were last seen */
	uint64_t warn_at_ms; /* of expired rows that stay, not before this */
	uint64_t commits, conflicts;
};

/* rpc.c */
extern const struct table_tables_handlers postgres_tables;
extern const struct postgres_handlers postgres_handlers;

/* macros.c: serve postgres:: on channel 3. */
int macros_provide(struct cell_call *call, struct postgres *postgres);

/* --- rpc/rows.c: between the wire, values and PostgreSQL -------------------- */

/*
 * Read the columns of VIEW from ROW of RESULT, where they begin at column FIRST; encrypted ones
 * are opened. *VALUES has as many as the view, in the call's arena.
 */
int rows_values(struct cell_call *call, const struct postgres *postgres, const struct view *view,
		const struct pg_result *result, size_t row, size_t first, struct value **ret_values);

/*
 * Whether the columns of VIEW in RESULT, from column FIRST on, have the types that it knows.
 * CELL_ABORTED: somebody altered the table since it was looked at.
 */
int rows_check(struct cell_call *call, const struct view *view,
	       const struct pg_result *result, size_t first);

/* The same as a row on the wire, in the call's arena. */
int rows_encode(struct cell_call *call, const struct view *view, const struct value *values,
		const uint8_t **ret_bytes, size_t *ret_len);

/* VALUES as the parameters of a write: all columns that are not generated. */
int rows_parameters(struct cell_call *call, const struct postgres *postgres,
		    const struct view *view, const struct value *values,
		    struct pg_value **ret_parameters, size_t *ret_n);

/* Those of the first N columns of KEY, at OUT. */
int rows_key(struct cell_call *call, const struct view *view, const struct schema_key *key,
	     const struct value *values, size_t n, struct pg_value *out);

/* Decode BYTES, a row of VIEW's version or a part of one. */
int rows_decode(struct cell_call *call, const struct view *view, const uint8_t *bytes, size_t len,
		struct value **ret_values);

/* The version of a row from its xmin, which has 32 of its bits. */
uint64_t rows_version(const struct postgres *postgres, uint32_t xmin);

/* The row's bytes as they are kept in cell.changes: sealed if the table has an encrypted column. */
int rows_for_log(struct cell_call *call, const struct postgres *postgres, const struct view *view,
		 const struct value *values, const uint8_t **ret_bytes, size_t *ret_len);
/* NAME is the table's, as the line has it. */
int rows_from_log(struct cell_call *call, const struct postgres *postgres,
		  const struct view *view, const char *name, const uint8_t *bytes, size_t len,
		  const uint8_t **ret_bytes, size_t *ret_len);
/* Replace the encoded row at *BYTES by its encrypted form. */
int rows_seal_for_log(struct cell_call *call, const struct postgres *postgres,
		      const struct view *view, const uint8_t **bytes, size_t *len);
/* Decrypt those of a row's VALUES that are encrypted and not NULL. The key must be among
 * them. */
int rows_unseal(struct cell_call *call, const struct postgres *postgres,
		const struct view *view, struct value *values);

/* --- rpc/scan.c ------------------------------------------------------------- */

/* A scan that was understood: where it goes, with its parameters. */
struct scan {
	struct view *view;
	const char *rows, *keys, *count; /* statements */
	struct pg_value *parameters;
	size_t n_parameters;
};
int scan_read(struct cell_call *call, struct view *view, const struct table_scan_request *in,
	      struct scan *ret);

/* What a scan saw: a digest of keys and versions, in order. */
#define MARK_SIZE 32
/* That of SCAN in the transaction that SESSION is in, and how many rows there are. */
int scan_mark(struct cell_call *call, struct pg_session *session, const struct scan *scan,
	      uint8_t ret_mark[MARK_SIZE], uint64_t *ret_n);

int tables_get(struct cell_call *call, void *self, const struct table_get_request *in,
	       struct table_get_reply *out);
int tables_scan(struct cell_call *call, void *self, const struct table_scan_request *in,
		struct table_rows_sink *out);
int tables_count(struct cell_call *call, void *self, const struct table_scan_request *in,
		 struct table_counted *out);

/* --- rpc/commit.c ----------------------------------------------------------- */

int tables_commit(struct cell_call *call, void *self, const struct table_commit_request *in,
		  struct table_committed *out);

/* How a transaction ends that is not COMMIT: "PREPARE TRANSACTION '…'". */
int commit_as(struct cell_call *call, struct postgres *postgres,
	      const struct table_commit_request *in, const char *end, struct table_committed *out);

/* --- rpc/expiry.c ----------------------------------------------------------- */

/* Delete the expired rows of the remembered tables that TEXT names (NULL: of all), if CALL
 * may. */
void expiry_sweep(struct cell_call *call, struct postgres *postgres, const char *text);
/* The same for all tables, which are remembered from then on. */
void expiry_sweep_all(struct cell_call *call, struct postgres *postgres);

/* --- rpc/next.c ------------------------------------------------------------- */

int tables_next(struct cell_call *call, void *self, const struct table_next_request *in,
		struct table_next_reply *out);
int serial_raise(struct cell_call *call, void *self, const struct postgres_serial_floor *in,
		 struct postgres_serial_raised *out);

/* --- rpc/twophase.c --------------------------------------------------------- */

int tables_prepare(struct cell_call *call, void *self, const struct table_prepare_request *in,
		   struct table_prepared *out);
int tables_decide(struct cell_call *call, void *self, const struct table_decision *in,
		  struct table_decided *out);

/* --- rpc/watch.c ------------------------------------------------------------ */

int tables_watch(struct cell_call *call, void *self, const struct table_watch_request *in,
		 struct table_changes_sink *out);

/* Readers of reader.proto. */
extern const struct reader_readers_handlers postgres_readers;

/* --- rpc/query.c ------------------------------------------------------------ */

int tables_query(struct cell_call *call, void *self, const struct table_query_request *in,
		 struct table_query_rows_sink *out);

/* The rows of a query that only reads. */
struct query_held {
	bool keeps_rows;         /* else only the mark is wanted */
	struct cell_bytes *rows; /* in the call */
	size_t n_rows, size_bytes;
	uint8_t mark[MARK_SIZE];
};

/* Run IN in SESSION's transaction, which then cannot write any more. */
int query_hold(struct cell_call *call, struct postgres *postgres, struct pg_session *session,
	       const struct query_request *in, struct query_held *held);

/* Run IN after the writes of its transaction, and take those back: rpc/commit.c. */
int commit_try(struct cell_call *call, struct postgres *postgres,
	       const struct query_request *in, struct query_held *held);

/* For postgres::query(atomic = true). */
extern const struct query_queries_handlers postgres_queries;

/* --- rpc/reseal.c ----------------------------------------------------------- */

struct derived;
struct migration;
struct migration_step;

/* Carry out MIGRATION_SET_ENCRYPTED, in the transaction that SESSION is in. */
int reseal_column(struct cell_call *call, struct postgres *postgres, struct pg_session *session,
		  const char *sql_schema, const struct migration *migration,
		  const struct migration_step *step);
/* Bind the encrypted values of TABLE, which has just been renamed, to its new name. */
int reseal_renamed(struct cell_call *call, struct postgres *postgres,
		   struct pg_session *session, const char *sql_schema,
		   const struct table_table *was, const struct table_table *is);
/* Seal all encrypted columns of all tables with the newest key; a transaction for each table. */
int reseal_all(struct cell_call *call, struct postgres *postgres, struct pg_session *session,
	       uint64_t *ret_rows);

/* --- macros/provision.c and macros/live.c ----------------------------------- */

int postgres_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		       bool only_check);
/* For table_provider.live and cell_macro_provider.states. */
int postgres_live(struct cell_call *call, void *self, const char *store, const char *name,
		  const struct table_table **ret);
int postgres_states(struct cell_call *call, void *self, const struct macro_state **ret_states,
		    size_t *ret_n);
