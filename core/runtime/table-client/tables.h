/*
 * What calls do with tables: the versions of rows that a call has seen, its transaction, its
 * cursors; and, of the process, what they share.
 *
 * A call that uses no tables has a NULL in struct call_root and no more. One that does has a
 * struct call_tables, with memory of its own: callers rewind theirs in the middle of
 * transactions. These are kept for the next calls, so that none is allocated on the way.
 */
#pragma once

#include "../libcell/call/hooks.h"
#include "../libcell/call/slot.h"
#include "table_row.h"

#include <cell/memo.h>
#include <cell/table.h>
#include <table.cell.h>

/*
 * Places for rows read outside of transactions, of which a call knows the version: twice as
 * many as cell/table.h says, as each row has but few to choose from.
 */
#define TABLE_SEEN_MAX 131072u
/* What a transaction may hold: rows that it wrote, keys of rows that it read. */
#define TABLE_TXN_BYTES_MAX ((size_t)64 << 20)
/* Handlers that lost a race on a row wait for each other: so long, then they go on. */
#define TABLE_TURN_TIMEOUT_NS 1000000000ull
/* Rows that take turns are told apart by this many queues. */
#define TABLE_TURNS 256u
/* Turns that one transaction may have at a time. */
#define TABLE_TURNS_HELD_MAX 8

/* Indices of table_tables_methods. */
enum tables_method {
	TABLES_GET,
	TABLES_SCAN,
	TABLES_COUNT,
	TABLES_COMMIT,
	TABLES_PREPARE,
	TABLES_DECIDE,
	TABLES_NEXT,
	TABLES_WATCH,
	TABLES_QUERY
};
/* Of table_replicated_methods. */
enum replicated_method {
	REPLICATED_GET,
	REPLICATED_SCAN,
	REPLICATED_COUNT,
	REPLICATED_TAKE_TURN,
	REPLICATED_LEAVE_TURN
};
/* And of txn_methods. */
enum txn_method { TXN_BEGIN, TXN_COMMIT, TXN_ABORT };

/* --- versions seen outside of transactions --- */

struct seen_row {
	uint64_t hash; /* 0 = none */
	uint64_t version;
};

/* A line of the cache, that read last first: what a read of one row of many costs. */
#define SEEN_WAYS 4
struct seen_set {
	struct seen_row rows[SEEN_WAYS];
};

struct seen {
	struct seen_set *sets;
	uint32_t
		n_sets; /* a power of two; more when one is full, up to TABLE_SEEN_MAX rows */
	struct seen_row last; /* noted last, and not yet in its set */
};

/* --- transactions --- */

struct txn_write {
	struct txn_write *next;     /* in order */
	struct txn_write *previous; /* of the same row */
	struct txn_row *row;
	enum table_write_kind kind;
	uint64_t number; /* rises */
	size_t len;
	const uint8_t
		*bytes; /* the row, or its key; of an increment: see table_txn_settle() */
	const uint8_t *increment; /* what an increment sends: its head and the row's key */
	size_t increment_len;
};

/* A row that was read or written. */
struct txn_row {
	struct txn_row *next; /* all of the transaction */
	struct txn_table *table;
	struct txn_write *write; /* the last one */
	uint64_t hash;
	uint64_t version; /* that was read; 0 = it was not there */
	bool was_read;
	bool is_presumed; /* VERSION is set, but does not count yet: see txn_presume.c */
	size_t key_len;
	uint8_t key[];
};

struct txn_range {
	struct txn_range *next;
	struct txn_table *table;
	struct table_scan_request
		scan; /* without its table; what it points to is the transaction's */
	const uint8_t *mark;
	size_t mark_len;
};

/* A cell that takes part. */
struct txn_party {
	struct txn_party *next;
	const char *cell;
	struct cell_ref *ref;
	const char *to_cell; /* as in struct cell_call */
	uint64_t to_instance;
	uint32_t n_tables, n_reads, n_ranges, n_writes;
	const struct txn_write *noted; /* the last write that the notes of trials have */
	struct txn_origin *origin;     /* txn_origin.h; or NULL */
};

struct txn_table {
	struct txn_table *next;
	const struct cell_table *table;
	struct txn_party *party;
	uint32_t number; /* in its party's request */
	uint32_t n_writes;
	struct txn_index *indexes;
	struct txn_write *unsettled; /* no increment before it needs settling; NULL = none */
	bool has_increments;
	bool has_deletions;
	bool has_defaults;    /* a write has left a column to the database */
	bool has_traits;      /* they are from the time of this transaction */
	bool has_traits_note; /* the commit checks that it has gained none */
	bool has_plain_note;  /* the same, for triggers alone */
	bool is_adopted;      /* with has_traits */
};

/* A trial leaves out these writes, while they break a rule. Zeroed, it has none. */
struct txn_gaps {
	const struct txn_write *last; /* of the transaction; a later one may replace it */
	bool has_own; /* all to Cell's own tables, whose rules apply at the end */
};

/* What a transaction within another takes back if it fails: writes behind LAST. */
struct txn_level {
	struct txn_level *outer;
	struct txn_write *last;
};

/* Numbers of a serial column, taken in advance. */
struct serial {
	struct serial *next;
	const struct cell_table *table;
	const struct cell_column *column;
	int64_t at;
	uint32_t left, batch;
	uint64_t generation; /* of the table, when they were taken */
};

/* A transaction holds numbers for so many columns of adopted tables. */
#define TXN_SERIALS_MAX 8

struct txn {
	struct txn_level *level; /* innermost; NULL = no transaction */
	struct txn_level outermost;
	struct txn_party *parties; /* the default database is first */
	uint32_t n_parties;
	uint32_t n_serials;       /* in the call's `serials` */
	struct txn_table *tables; /* the last one used is first */
	struct txn_row **buckets;
	uint32_t n_buckets, n_rows;
	struct txn_row *rows;
	struct txn_range *ranges;
	struct txn_write *writes, **writes_end, *last_write;
	uint64_t n_writes;
	uint64_t frozen; /* writes up to this number were shown by a cursor, or saved */
	uint64_t exec_began_ns; /* when its first SQL that writes began; 0 = it has none */
	uint64_t deadline_ns;   /* of the call that began it */
	unsigned runs;          /* of its atomic function, with this one; 0 = it has none */
	bool is_repeatable;
	bool trusts_lone_read; /* the end does not check a single read of one database */
	bool has_lost;         /* something read twice was another the second time */
};

/* --- turns --- */

struct turn {
	struct list node; /* in its queue; the first has the turn */
	struct list *queue;
	struct waiter *waiter;
};

/* --- a call's --- */

struct call_tables {
	struct call_tables *next; /* in the process's spare ones */
	struct cell_arena arena;  /* the transaction's */
	struct txn txn;
	struct serial serials[TXN_SERIALS_MAX]; /* the transaction's */
	struct seen seen;
	struct list cursors;
	struct turn turns[TABLE_TURNS_HELD_MAX];
	unsigned n_turns;
	struct ticket *ticket;     /* of its turns at a leader; in the call's arena */
	uint64_t retry_until_ns;   /* of a transaction that has lost a race */
	struct seen_row lone_read; /* txn_check.c: what an earlier run has read */
	struct fenced *fenced;     /* table_fence.h: innermost first */
	const struct cell_table *redirected, *redirected_to; /* cell_table_redirect() */
	bool is_broken; /* there was no memory for one: everything fails */
};

/* Of a commit's id. */
#define TABLE_ID_BYTES 16

/* The engine has reported these traits of a table: see txn_trial.h. */
struct known_traits {
	uint64_t id; /* of the table's version and cell */
	uint64_t until_ns;
	bool is_adopted, changes_rows, compares_loosely, changes_others, cascades, follows;
	bool defeats_guesses;
	bool holds, hides_defaults, sees_inserts, acts_on_inserts, refers_to_itself;
	uint32_t statement_triggers;
	uint64_t generation;
	uint64_t cursor_rows; /* the most that a cursor has read while a hold began */
	int64_t now_us;       /* the engine's clock then; 0 = it takes no origin */
};

/* The process's. */
struct tables {
	struct known_traits traits[256];
	struct call_tables *spare;
	unsigned n_spare;
	struct serial *serials;
	struct list turns[TABLE_TURNS];
	uint8_t ids[16][TABLE_ID_BYTES]; /* random, drawn with one system call */
	unsigned n_ids;
	cell_commit_fn *on_commit;         /* or NULL */
	struct getters *getters;           /* table_getter.h */
	bool is_surveyed, spans_databases; /* for home_spans_databases() */
};

/* The process's; NULL, and the error is kept, if there is no memory. */
struct tables *tables_get(struct cell_call *call);
/* The slow path of call_tables_get(). */
struct call_tables *call_tables_make(struct cell_call *call);

/* CALL's; NULL, and the error is kept, if there is no memory. */
static inline struct call_tables *call_tables_get(struct cell_call *call)
{
	struct call_tables *tables = call->root->tables;

	return tables && !tables->is_broken ? tables : call_tables_make(call);
}

/* Whether CALL is in a transaction. */
static inline bool call_has_txn(const struct cell_call *call)
{
	const struct call_tables *tables = call->root->tables;

	return tables && tables->txn.level;
}

/* As cell_call_is_plain(). */
static inline bool call_is_plain(const struct cell_call *call)
{
	return !call_has_txn(call) && !call->to_cell && !call->pool && !call->page &&
	       !call->max_age_ms;
}

/* The table that CALL uses in place of TABLE. */
static inline const struct cell_table *table_meant(const struct cell_call *call,
						   const struct cell_table *table)
{
	const struct call_tables *tables = call->root->tables;

	return CELL_UNLIKELY(tables && tables->redirected == table) ? tables->redirected_to
								    : table;
}

/* --- table_hash.c --- */

/* What names a row of a table in a process, and at the cell that CALL goes to; not 0. */
uint64_t table_key_hash(const struct cell_call *call, const struct cell_table *table,
			const uint8_t *key, size_t len);
/* The same from the primary key in the struct ROW. The two hashes differ from each other. */
uint64_t table_row_hash(const struct cell_call *call, const struct cell_table *table,
			const void *row);
/* Of the first N columns of KEY in ROW. Rows that compare equal have the same hash. */
uint64_t table_columns_hash(const struct cell_call *call, const struct cell_table *table,
			    unsigned key, unsigned n, const void *row);

/* --- versions seen, by table_row_hash(): table_seen.c --- */

/* -ENOMEM leaves it as it was: then it is not known. */
int table_seen_note(struct seen *seen, uint64_t hash, uint64_t version);
bool table_seen_find(const struct seen *seen, uint64_t hash, uint64_t *ret_version);
/* What was written: known from now on as VERSION, if it was known before. */
void table_seen_update(struct seen *seen, uint64_t hash, uint64_t version);
/* Forget all; small memory is kept. */
void table_seen_clear(struct seen *seen);
void table_seen_free(struct seen *seen);

/* --- requests: table.c --- */

/*
 * REF is the default database, which has the namespace `db`. Its mark of a scan has a version
 * for each shard that was read. The marks of other databases are opaque.
 */
bool table_database_is_default(const struct cell_ref *ref);

static inline struct table_table_ref table_ref_of(const struct cell_table *table)
{
	return (struct table_table_ref){ table->store, table->name, table->version };
}

static inline bool table_has_leader(const struct cell_table *table)
{
	return table->n_columns && table->columns[0].flags & CELL_COLUMN_HAS_LEADER;
}

/* Whether CALL may read TABLE as it was a while ago. */
static inline bool table_may_be_stale(const struct cell_call *call,
				      const struct cell_table *table)
{
	const struct call_tables *tables = call->root->tables;

	return CELL_UNLIKELY(call->max_age_ms) && table_has_leader(table) &&
	       !call_has_txn(call) && !(tables && tables->fenced);
}

/* Key KEY of ROW as bytes in ARENA. */
int table_key_bytes(struct cell_call *call, const struct cell_table *table, unsigned key,
		    unsigned n, const void *row, struct cell_arena *arena,
		    const uint8_t **ret_bytes, size_t *ret_len);
int table_row_bytes(struct cell_call *call, const struct cell_table *table, const void *row,
		    struct cell_arena *arena, const uint8_t **ret_bytes, size_t *ret_len);

/*
 * As cell_invoke(), for a METHOD that writes no rows. CELL_FAILED_PRECONDITION means that the
 * table differs from its declaration: then this provisions it, and calls once more.
 */
int tables_invoke(struct cell_call *call, const struct cell_table *table,
		  const struct cell_method *method, const void *in, void *out);

/* The tables that a failed request has used. */
struct used_tables {
	const struct table_table_ref *all;
	size_t n;
};

/*
 * Provision if *STATUS, of such a method, asks for it. Returns whether to try again. If the
 * cell does not answer, *STATUS says that instead: a later call may work.
 */
bool tables_provisioned(struct cell_call *call, struct cell_ref *ref, struct used_tables used,
			int *status);
/* The same for a request about one TABLE. */
bool table_provisioned(struct cell_call *call, const struct cell_table *table, int *status);

/* The cell's count of RANGE. A transaction notes that it has read the range. */
int table_count_range(struct cell_call *call, const struct cell_table *table,
		      struct table_scan_request range, uint64_t *ret_n);

/* One row, from its cell: *ret_version is 0 if it is not there. ROW_ARENA gets what it points
 * to. */
struct table_fetched {
	const struct cell_table *table;
	void *row;
	bool found;
	uint64_t version;
};
int table_fetch(struct cell_call *call, const struct cell_table *table, unsigned key,
		const void *row, struct table_fetched *fetched);
/* One write, outside of a transaction. */
int table_write_now(struct cell_call *call, const struct cell_table *table,
		    enum table_write_kind kind, const void *row);
/* Insert ROW with WRITE_FLAG_PLAIN. */
int table_insert_plain(struct cell_call *call, const struct cell_table *table,
		       const void *row);
/* Insert ROW, and fill it with what was stored. */
int table_insert_now(struct cell_call *call, const struct cell_table *table, void *row);
/* CALL knows that ROW has VERSION; 0: it is not there. */
int table_version_note(struct cell_call *call, const struct cell_table *table,
		       const void *row, uint64_t version);
/* "no account with id 9" */
int table_not_found(struct cell_call *call, const struct cell_table *table, unsigned key,
		    const void *row);
/* CELL_ALREADY_EXISTS for ROW's primary key. */
int table_key_taken(struct cell_call *call, const struct cell_table *table, const void *row);

/* --- transactions: txn.c --- */

static inline struct txn *call_txn(const struct cell_call *call)
{
	return &call->root->tables->txn;
}

/* The innermost transaction is about to end inside another, or to run again. */
static inline void txn_tell_level_end(struct cell_call *call, int err)
{
	for (struct slot *slot = call->root->slots; slot; slot = slot->next)
		if (slot->kind->on_level_end)
			slot->kind->on_level_end(slot->state, cell_txn_depth(call), err);
}

/* The outermost one has ended. Returns what its caller gets. */
static inline int txn_tell_end(struct cell_call *call, int err)
{
	int result = err;

	for (struct slot *slot = call->root->slots; slot; slot = slot->next) {
		int r = slot->kind->on_txn_end
				? slot->kind->on_txn_end(call, slot->state, err)
				: 0;

		result = r ? r : result;
	}
	return result;
}

/* Refuse: it holds what it may hold; or there never was memory for it. */
int table_txn_too_large(struct cell_call *call);
int table_txn_broken(struct cell_call *call);

/* The cell that CALL reaches by REF, in the transaction; NULL if there is no room for it. */
struct txn_party *table_txn_party(struct cell_call *call, struct cell_ref *ref);
/* TABLE in the transaction; NULL, and the error is kept, if there is no room for it. */
struct txn_table *table_txn_table(struct cell_call *call, const struct cell_table *table);
struct txn_row *table_txn_find(const struct txn *txn, const struct cell_table *table,
			       uint64_t hash, const uint8_t *key, size_t len);

/* The primary key of a row, and its place in the transaction, if it has one. */
struct txn_named {
	struct txn_row *row;
	const uint8_t *key;
	size_t len;
	uint64_t hash;
};
int table_txn_name(struct cell_call *call, const struct cell_table *table, const void *row,
		   struct txn_named *ret);
/* Give it one. */
int table_txn_add(struct cell_call *call, const struct cell_table *table,
		  struct txn_named *named);

int table_txn_write(struct cell_call *call, const struct cell_table *table,
		    enum table_write_kind kind, const void *row);
/* An insert that fails if a trigger sets another key: the caller would never learn of that.
 */
int table_txn_insert_keeping_key(struct cell_call *call, const struct cell_table *table,
				 const void *row);
/* HEAD is that of an increment; see table/increment.h. */
int table_txn_increment(struct cell_call *call, const struct cell_table *table,
			const void *row, const uint8_t *head);
/* BYTES are those of a Write, and are copied. An INCREMENT is a patch, without its head. */
int table_txn_write_bytes(struct cell_call *call, struct txn_row *row,
			  enum table_write_kind kind, struct cell_bytes bytes);
/* Add an increment of ROW: HEAD, and the LEN bytes of REST. */
int table_txn_increment_add(struct cell_call *call, struct txn_row *row, const uint8_t *head,
			    const uint8_t *rest, size_t len);
/* WRITE as a request has it, for the table with this NUMBER. */
static inline struct table_write txn_write_sent(const struct txn_write *write,
						uint32_t number)
{
	return (struct table_write){ .table = number,
				     .kind = write->kind,
				     .n_row = write->increment ? write->increment_len
							       : write->len,
				     .row = write->increment ?: write->bytes };
}
/* What happened to ROW up to the write number NUMBER; NULL = nothing. */
const struct txn_write *table_txn_write_at(const struct txn_row *row, uint64_t number);
/* Whether the row is there after WRITE: neither deleted nor expired, by this clock. */
bool table_txn_leaves_row(const struct txn_write *write);
static inline bool txn_write_deletes(const struct txn_write *write)
{
	return write->kind == TABLE_WRITE_KIND_REMOVE ||
	       write->kind == TABLE_WRITE_KIND_DELETE;
}

/* End the outermost transaction, but keep what it read and wrote for a look. */
int table_txn_commit(struct cell_call *call, int err);
/* End one that is within another. Returns ERR. */
int table_txn_leave(struct cell_call *call, int err);
void table_txn_clear(struct call_tables *tables);
/* A request with only the tables of PARTY, in ARENA. */
int table_txn_tables(struct cell_call *call, const struct txn_party *party,
		     struct cell_arena *arena, struct table_commit_request *ret);
/* Note the ranges of the open cursors of PARTY, for its new hold to check. Waits. */
int table_scans_note(struct cell_call *call, const struct txn_party *party);
/* Run the trials that open cursors have put off. A hold cannot go back for them. Waits. */
int table_scans_catch_up(struct cell_call *call);

/* txn_check.c. Check the reads, and write nothing. CELL_ABORTED: they may be torn. */
int table_txn_check(struct cell_call *call);
/* The same for PARTY, which may be NULL, and all behind it; even for a single read. */
int table_txn_check_from(struct cell_call *call, const struct txn_party *party);
/*
 * READ, whose key ROW has, was just FETCHED. If the end may not check it, do so now: wait for
 * a prepared commit of the row, and fetch it again. CELL_ABORTED: it stays locked.
 */
int table_txn_check_first(struct cell_call *call, struct txn_row *read, const void *row,
			  struct table_fetched *fetched);
/*
 * The transaction ends with the error ERR. Returns that, or CELL_ABORTED if its reads
 * may be torn, or why the database did not answer.
 */
int table_txn_check_refusal(struct cell_call *call, int err);

/*
 * txn_mark.c. If the transaction may span databases, add a range for each row that it missed
 * at PARTY. WITH_WRITES: also for each that it wrote without a read. Each costs a call.
 */
int table_txn_mark(struct cell_call *call, const struct txn_party *party, bool with_writes);

/* txn_index.c */
struct txn_matches {
	const struct txn_write **writes;
	size_t n;
};
/*
 * The transaction's own rows of WHERE that may equal ROW in the first N columns of KEY; the
 * caller compares them. *ret is in ARENA. Call table_txn_settle() first.
 */
int table_txn_match(struct cell_call *call, struct txn_table *where, unsigned key, unsigned n,
		    const void *row, struct cell_arena *arena, struct txn_matches *ret);
/* The writes behind LAST (NULL: all) were taken back. */
void table_txn_indexes_rewind(struct txn_table *where, const struct txn_write *last);

/* txn_read.c */
int table_txn_get(struct cell_call *call, const struct cell_table *table, unsigned key,
		  const void *row, void *ret_row);
/* NAMED, which ROW has the key of, was read as VERSION. */
int table_txn_note_read(struct cell_call *call, const struct cell_table *table,
			struct txn_named *named, const void *row, uint64_t version);
/* A scan gave what MARK stands for; SCAN's bytes are copied. */
int table_txn_add_range(struct cell_call *call, const struct cell_table *table,
			const struct table_scan_request *scan, const uint8_t *mark,
			size_t mark_len);

/*
 * txn_increment.c. An increment has no `bytes` until somebody reads its row. These read it
 * for the transaction, and give the row's last write the row that it makes: for one row, or
 * for all rows of TABLE (NULL: of all tables).
 */
int table_txn_settle_row(struct cell_call *call, struct txn_row *row);
int table_txn_settle(struct cell_call *call, const struct cell_table *table);

/* txn_presume.c */
bool table_txn_may_presume(struct cell_call *call, const struct cell_table *table);
/* Write PATCH, which was computed from VERSION of ROW. */
int table_txn_presume(struct cell_call *call, struct txn_row *row, struct cell_bytes patch,
		      uint64_t version);
/* If ROW is presumed, it now counts as read. */
void table_txn_row_confirm(struct txn_row *row);

/* txn_commit.c */
/* An id that no other commit has. */
int table_id_make(struct cell_call *call, uint8_t id[static TABLE_ID_BYTES]);
/* Send REQUEST to Commit. If the cell does not know its tables, provision them first. */
int table_txn_invoke(struct cell_call *call, struct cell_ref *ref,
		     const struct table_commit_request *request, struct table_committed *ret);
/* Commit REQUEST at a cell, under an id of its own. */
int table_txn_send(struct cell_call *call, struct cell_ref *ref,
		   struct table_commit_request *request, struct table_committed *ret);
/* CALL as it was for PARTY. */
struct cell_call table_txn_call_to(const struct cell_call *call,
				   const struct txn_party *party);
/* What PARTY is to check and do. The arrays are in ARENA. */
int table_txn_request(struct cell_call *call, const struct txn_party *party,
		      struct cell_arena *arena, struct table_commit_request *ret);
/* All that the transaction has for PARTY. */
int table_txn_commit_at(struct cell_call *call, const struct txn_party *party);
int table_txn_commit_over_cells(struct cell_call *call);

/* --- queries that the commit repeats: txn_replay.c --- */

struct query_request;
/* Give REQUEST the transaction's tables and writes at REF, in ARENA. */
int table_replay_join(struct cell_call *call, const struct cell_statement *statement,
		      struct txn_gaps gaps, struct cell_arena *arena,
		      struct query_request *request);
/* REQUEST gave the rows that READ has the mark of. */
int table_replay_note(struct cell_call *call, struct cell_ref *ref,
		      const struct query_request *request,
		      const struct table_range_read *read);
/* A query failed with ERR. Returns that, or CELL_ABORTED if stale reads may be the cause. */
int table_replay_explain(struct cell_call *call, struct cell_ref *ref,
			 struct cell_arena *arena, int err);

/* --- turns: table_atomic.c --- */

/* If others take turns at a row of HASH: wait for one. 0, or CALL cannot wait any more. */
int table_turn_take(struct cell_call *call, uint64_t hash);
void table_turns_leave(struct call_root *root);

/* --- turns at the leader of a replicated table: table_ticket.c --- */

/* For the rows that CALL's transaction may have lost on, in CALL's arena; NULL if it has
 * none. IS_STARVING: rows of all tables count, as their database may give turns. */
struct ticket *table_ticket_make(struct cell_call *call, bool is_starving);
/* The same for whole tables, if turns at rows do not help. */
struct ticket *table_ticket_make_wide(struct cell_call *call, bool is_starving);
/* Wait for the turns, which CALL then has until table_ticket_leave(). */
void table_ticket_take(struct cell_call *call, struct ticket *ticket);
/* Make ID that of a commit whose turn it is. */
void table_ticket_stamp(const struct ticket *ticket, uint8_t id[static TABLE_ID_BYTES]);
void table_ticket_leave(struct cell_call *call);

/* table_notice.c: a write has ended with STATUS. Tell the function of cell_on_commit(). */
void table_notice(struct cell_call *call, const struct cell_ref *ref,
		  const struct table_commit_request *request, int status, uint64_t at);

/* table_age.c: REQUEST has written, or may have. NULL stands for a write to any table. */
void table_age_note(const struct table_commit_request *request);
/* How old a stale read of TABLE may be now. */
uint32_t table_age_ms(const struct cell_call *call, const struct cell_table *table);

/* The last step before a write, when it has its defaults and serial numbers. */
struct table_write_hook {
	int (*run)(struct cell_call *call, const void *userdata, void *write);
	const void *userdata;
};

/* table_exec.c: as cell_statement_write(). HOOK, unless NULL, gets each row as a strbuf. */
int table_statement_write(struct cell_call *call, const struct cell_statement *statement,
			  const void *parameters, const struct cell_table *table, int kind,
			  const uint32_t *columns, size_t n_columns,
			  const struct table_write_hook *hook, uint64_t *ret_n);
/* Make the patch OUT set the column NUMBER to NULL. */
struct strbuf;
void table_patch_put_null(struct strbuf *out, uint32_t number);

/* table_insert.c */
/* As cell_table_insert(). HOOK, unless NULL, gets ROW. */
int table_insert_hooked(struct cell_call *call, const struct cell_table *table, void *row,
			const struct table_write_hook *hook);
/* Whether COLUMN is NULL in ROW, or empty where it cannot be NULL. */
bool table_column_is_lacking(const struct cell_column *column, const void *row);
bool table_has_computed(const struct cell_table *table);
/* Give ROW the default of each column that it lacks. 0 or -errno. */
int table_complete(const struct cell_table *table, void *row, struct cell_error *err);
/* Give COLUMN of ROW its default or its serial number. About N_MORE rows will follow. */
int table_column_default(struct cell_call *call, const struct cell_table *table,
			 const struct cell_column *column, void *row, uint64_t n_more);

/* For the statement of an UPDATE of TABLE: ON_PATCH may run in place of any row. */
struct table_updating {
	struct table_table_ref table;
	int (*on_patch)(void *userdata, struct cell_bytes patch, uint64_t version);
	void *userdata;
};
/*
 * table_query.c: give FN each encoded row, until it fails. More than LIMIT are an error.
 * UPDATING may be NULL.
 */
int table_statement_each(struct cell_call *call, const struct cell_statement *statement,
			 const void *parameters, uint64_t limit,
			 const struct table_updating *updating,
			 int (*fn)(void *userdata, struct cell_bytes row), void *userdata);
/* A cursor over the rows of QUERY. STATEMENT is NULL if it stands alone. */
struct cell_cursor table_query_open(struct cell_call *call, const struct cell_query *query,
				    const struct cell_statement *statement,
				    const void *parameters);

/* --- cursors: table_cursor.c --- */

struct cursor {
	struct list node; /* in the call's cursors */
	struct cell_call call;
	/* The next row; NULL, with *ERR as it was or set, at the end. */
	void *(*next)(struct cursor *cursor, int *err);
	/* Free all but the cursor itself. COUNTS: the transaction is to know what was read.
	 */
	int (*stop)(struct cursor *cursor, bool counts);
	/* May be NULL. Frees what stop() left. DELIVERS: its caller ends it, without an
	 * error. */
	int (*finish)(struct cursor *cursor, bool delivers);
	struct sealed_cursor *sealed; /* sealed_cursor.c; or NULL */
	/* merged_table.c: of a custom table, and the `next` that it wraps. */
	const struct cell_merged_table *merged;
	void *(*unmerged_next)(struct cursor *cursor, int *err);
	bool is_of_txn;
	bool is_over;
	int err;
	struct cell_error error;
};

/* SIZE bytes that begin with a struct cursor, zeroed; NULL, and the error is kept. */
struct cursor *table_cursor_new(struct cell_call *call, size_t size);
/* Free it at once: nothing has begun. Returns what a caller gets: one that failed with ERR.
 */
struct cell_cursor table_cursor_drop(struct cursor *cursor, int err);
struct cell_cursor table_cursor_failed(struct cell_call *call, int err);
struct cell_cursor table_cursor_begun(struct cursor *cursor);
/* Stop it, as cell_cursor_end() does first. Returns the status that it will end with. */
int table_cursor_stop(struct cursor *cursor);
/* As cell_stream_end(), always with a text if it fails. */
int table_cursor_end_stream(struct cursor *cursor, struct cell_stream *stream);
/* End those of the transaction that ends; COUNTS: what they have read is part of it. */
int table_cursors_stop(struct cell_call *call, bool counts);
/* All rows of TABLE in CALL's transaction. Each is a struct cell_bytes, valid until the next. */
struct cell_cursor table_scan_encoded(struct cell_call *call, const struct cell_table *table);
/* The encoded rows that a scan or a query has received and not yet given. */
size_t table_scan_ahead(struct cursor *cursor, const struct cell_bytes **ret_rows);
size_t table_query_ahead(struct cursor *cursor, const struct cell_bytes **ret_rows);
/* The call ends: free all. */
void table_cursors_free(struct call_tables *tables);

/* --- provision.c --- */

/* Send each of the N RECORDS that declares something to its provider. */
int provision_all(struct cell_call *call, const struct cell_linked *const *records, size_t n);
/* Whether REF's program declares anything for the cell that CALL goes to. */
bool provision_is_possible(const struct cell_call *call, const struct cell_ref *ref);
/* Send these declarations again. CELL_FAILED_PRECONDITION, with no new text: there are none.
 */
int provision_again(struct cell_call *call, const struct cell_ref *ref,
		    struct used_tables used);
/* Whether REF's program declares an external table. */
bool provision_has_external(const struct cell_ref *ref);

/* A header's declarations have a pointer in each file, all to one record. */
static inline bool record_is_repeated(const struct cell_linked *const *records, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (records[i] == records[at])
			return true;
	return false;
}
