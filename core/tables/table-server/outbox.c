/* What both databases do for the outboxes that they store. They never send an entry. */
#include <cell/internal/table/outbox.h>

#include "../../runtime/libcell/call/client.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/due.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/node.h>
#include <cell/internal/part.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/table/keeper.h>
#include <fcntl.h>
#include <limits.h>
#include <ops.cell.h>
#include <stdio.h>
#include <sys/file.h>

/* A program that runs has sent an entry by then, or has a lease. */
#define WAKE_AFTER CELL_TIME_SECOND
/* A restart or a failover is over by then. */
#define TROUBLE_AFTER (10 * CELL_TIME_SECOND)
#define OVERDUE_AFTER (CELL_TIME_SECOND * 60 * DUE_OVERDUE_MINUTES)
#define WAKE_MS       3000
#define COUNT_MAX     100000

static const char *state_path(char out[static PATH_MAX], const char *name)
{
	(void)snprintf(out, PATH_MAX, "%s/%s", cell_state_folder() ?: "", name);
	return out;
}

/* ---- the pause of a backup ---- */

static bool is_paused(void)
{
	char path[PATH_MAX];
	cell_cleanup(fd_close) int fd =
		open(state_path(path, OUTBOX_PAUSE_FILE), O_RDONLY | O_CLOEXEC);

	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0;
}

static int pause_check(struct cell_call *call, const struct table_table_ref *table)
{
	return table && strcmp(table->name, OUTBOX_TABLE) == 0 && is_paused()
		       ? cell_refuse(call, CELL_UNAVAILABLE,
				     "a backup has paused the outboxes")
		       : 0;
}

int outbox_check_scan(struct cell_call *call, const struct table_scan_request *in)
{
	return pause_check(call, in->table);
}

/* ---- looking ---- */

struct look {
	struct cell_call *call;
	const struct outbox_reader *reader;
	struct table_table_ref table;
	cell_time now;
};

/* The first N columns of a key, whose last two are 0. */
static size_t key_put(uint8_t *out, unsigned n, enum outbox_state state, cell_time at)
{
	const uint64_t values[] = { state, (uint64_t)at, 0, 0 };
	uint8_t *end = out;

	for (unsigned i = 0; i < n; i++)
		end = cell_encode_varint(cell_encode_varint(end, (i + 1) << 3), values[i]);
	return (size_t)(end - out);
}

/*
 * The entries in STATE from the time FIRST to LAST, up to LIMIT; 0 if they cannot be read.
 * A time of 0 is no bound.
 */
static uint64_t entries_count(const struct look *look, enum outbox_state state,
			      cell_time first, cell_time last, uint64_t limit)
{
	uint8_t from[48], to[48];
	const struct table_scan_request scan = {
		.table = &look->table,
		.n_from = key_put(from, first ? 2 : 1, state, first),
		.from = from,
		.n_to = key_put(to, last ? 2 : 1, state, last),
		.to = to,
		.limit = limit,
		.where = "",
	};
	struct table_counted counted = { 0 };

	return look->reader->count(look->call, look->reader->self, &scan, &counted) < 0
		       ? 0
		       : counted.n;
}

/* Whether an entry has waited for AGE. One from a clock that was ahead may have any age. */
static bool has_waited(const struct look *look, cell_time age)
{
	return entries_count(look, OUTBOX_WAITING, 0, look->now - age, 1) ||
	       entries_count(look, OUTBOX_WAITING, look->now + DUE_SKEW_US, 0, 1);
}

/* Read the one row in STATE. */
static int row_get(const struct look *look, enum outbox_state state,
		   struct table_get_reply *got)
{
	uint8_t key[48];
	const struct table_get_request get = { .table = &look->table,
					       .n_key = key_put(key, 4, state, 0),
					       .key = key };

	return look->reader->get(look->call, look->reader->self, &get, got);
}

/* CELL_UNAVAILABLE if the outbox is held, or the error of the read. */
static int hold_check(const struct look *look)
{
	struct table_get_reply got = { 0 };
	const int r = row_get(look, OUTBOX_HOLD, &got);

	if (r < 0 || !got.found)
		return r;
	return cell_refuse(look->call, CELL_UNAVAILABLE,
			   "the outbox is held; run `cell outbox release %s`",
			   look->table.store);
}

/* What holds the sender up: "" if nothing does, and NULL if there is no sender. */
static const char *sender_trouble(const struct look *look)
{
	struct table_get_reply got = { 0 };
	struct part row, error;

	if (row_get(look, OUTBOX_LEASE, &got) < 0 || !got.found)
		return NULL;
	row = (struct part){ .at = got.row, .end = got.row + got.n_row };
	error = part_find(&row, OUTBOX_COLUMN_ERROR);
	if (!due_is_pending((cell_time)part_find(&row, OUTBOX_COLUMN_UNTIL).value,
			    (cell_time)clock_us(CLOCK_REALTIME), OUTBOX_LEASE_MAX))
		return NULL;
	return cell_arena_strndup(cell_arena(look->call), (const char *)error.at,
				  part_len(&error));
}

/* The connection is closed again: it would keep the program from ending when it is idle. */
static int program_wake(struct cell_call *caller, const char *program)
{
	const struct ops_ping_message ping = { .n_data = strlen(OUTBOX_WAKE),
					       .data = (const uint8_t *)OUTBOX_WAKE };
	struct cell_call *call = cell_within_ms(cell_to(caller, program, 0), WAKE_MS);
	struct connection *conn;
	struct ops_ping_message pong;
	int r;

	cell_idle_begin(call);
	r = ops_ping(call, &ping, &pong);
	if (r == 0 &&
	    runtime_connect(call->root->rt, call, program, 0, call->deadline_ns, &conn) == 0)
		connection_break(conn, CELL_CANCELLED, "it is no longer needed");
	cell_idle_end(call);
	return r;
}

/* Why the entries of an outbox wait. NULL or "" if that is no trouble yet. */
static const char *waiting_look(const struct look *look)
{
	const char *store = look->table.store, *trouble;
	int r;

	if (!has_waited(look, WAKE_AFTER))
		return NULL;
	if (hold_check(look) < 0)
		return cell_arena_strdup(cell_arena(look->call),
					 cell_error(look->call)->text);
	trouble = sender_trouble(look);
	if (trouble && !*trouble &&
	    entries_count(look, OUTBOX_WAITING, 0, look->now - OVERDUE_AFTER, 1))
		return cell_arena_printf(cell_arena(look->call),
					 "the oldest has waited for over %d minutes",
					 DUE_OVERDUE_MINUTES);
	if (trouble)
		return trouble;
	if (!cell_name_is_valid(store))
		return "their program is no cell; its next entry sends them";
	r = program_wake(look->call, store);
	if (r == CELL_NOT_FOUND)
		return "their program is gone";
	return r < 0 ? cell_arena_strdup(cell_arena(look->call), cell_error(look->call)->text)
		     : "their program does not send them";
}

/* From now on the node starts this database by itself. */
static void boot_mark(void)
{
	static bool is_marked;
	char path[PATH_MAX];

	if (!is_marked && !path_exists(state_path(path, CELL_DEPLOYED_FILE)))
		(void)path_put(path, "", 0, 0644, PUT_SYNC_NAME);
	is_marked = true;
}

const char *outbox_look(struct cell_call *call, const struct outbox_reader *reader,
			const char *store)
{
	const struct look look = {
		call, reader, { store, OUTBOX_TABLE, 0 }, (cell_time)clock_us(CLOCK_REALTIME)
	};
	const char *why = is_paused() ? NULL : waiting_look(&look);
	uint64_t n;

	boot_mark();
	if (why && *why && has_waited(&look, TROUBLE_AFTER))
		return cell_arena_printf(
			cell_arena(call),
			"entries wait in an outbox (see `cell outbox list %s`): %s", store,
			why);
	n = entries_count(&look, OUTBOX_FAILED, 0, 0, COUNT_MAX);
	return n ? cell_arena_printf(
			   cell_arena(call),
			   "%" PRIu64
			   " %s of an outbox failed; see `cell outbox list %s`, then retry or drop; "
			   "after a restore, a call may have been sent already",
			   n, n == 1 ? "entry" : "entries", store)
		 : NULL;
}

bool outbox_has_waiting(struct cell_call *call, const struct outbox_reader *reader,
			const char *store)
{
	const struct look look = { call, reader, .table = { store, OUTBOX_TABLE, 0 } };

	return entries_count(&look, OUTBOX_WAITING, 0, 0, 1);
}

bool outbox_is_ahead(struct cell_call *call, const struct outbox_reader *reader,
		     const char *store)
{
	const struct look look = { call, reader, .table = { store, OUTBOX_TABLE, 0 } };

	return entries_count(&look, OUTBOX_WAITING,
			     (cell_time)clock_us(CLOCK_REALTIME) + CELL_TIME_SECOND, 0, 1);
}

/* ---- commits ---- */

const struct table_table_ref *outbox_of_commit(const struct table_commit_request *in,
					       enum outbox_state state)
{
	const struct table_write *write = in->writes;
	struct part row;

	if (in->n_writes != 1 || write->kind >= TABLE_WRITE_KIND_DELETE ||
	    write->table >= in->n_tables ||
	    strcmp(in->tables[write->table].name, OUTBOX_TABLE) != 0)
		return NULL;
	row = (struct part){ .at = write->row, .end = write->row + write->n_row };
	if (part_find(&row, OUTBOX_COLUMN_STATE).value != state)
		return NULL;
	return &in->tables[write->table];
}

/* The database keeps the hold, so it also stops a program that has an older libcell. */
int outbox_check_commit(struct cell_call *call, const struct outbox_reader *reader,
			const struct table_commit_request *in)
{
	const struct table_table_ref *leased = outbox_of_commit(in, OUTBOX_LEASE);

	if (leased)
		return hold_check(
			&(struct look){ .call = call, .reader = reader, .table = *leased });
	/* An entry that is on its way stays in the backup: its receiver may be saved without
	 * it. */
	if (in->n_writes && in->writes->kind == TABLE_WRITE_KIND_DELETE && in->n_tables)
		return pause_check(call, in->tables);
	return 0;
}
