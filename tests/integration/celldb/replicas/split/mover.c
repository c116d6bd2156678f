/*
 * Money in tables of every mode. A PLACE is the number of a sharded purse, or a letter:
 * r (raft), l (local), g (gossip) and, with POSTGRES, p. Each begins with 100.
 *
 *	mover open [LETTERS]       create the purses, and these places
 *	mover hurry PLACE [TO]     within 2 seconds: put 1 there without a read, or move 1
 *	mover show PLACE...        print their balances, from one transaction
 *	mover move PLACE PLACE...  the first gives 1 to each other one, in one transaction
 *	mover charge PLACE...      take 1 from each by an increment, in one transaction
 *	mover copy FROM TO         give TO the balance of FROM
 *	mover moves SEED           move between purses and r until SIGTERM; a line for each
 *	mover sum                  of all purses and r
 *	mover once READ COMMAND    one read in a transaction: a place, purses or vaults;
 *	                           each run prints the sum, and runs COMMAND with $run
 *	mover refuse READ COMMAND  the same, but each run refuses
 *	mover clash READ COMMAND   the same, but each run inserts r, which exists
 *	mover manual READ COMMAND  the same as once, but it cannot run again
 *	mover insert ID            insert rows by a commit with this id; print its answer
 *	mover tip ID               the same for 7 in g, unless those rows are there
 *	mover prepare              prepare 0 in purses 1 to 3 and r, for $TIMEOUT_MS
 *	mover commit TXN           commit the transaction that it has printed
 *	mover locked PLACE [stop [TO]]
 *	                           under a mutex: read it, stop, add 1 or move 1 to TO
 *	mover peek PLACE           under that mutex: read it
 */
#include <cell/cell.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <table.cell.h>
#include <txn.cell.h>

#define PURSES       24
#define COUNT(array) (sizeof(array) / sizeof *(array))

struct [[db::table(replicate = "sharded", key = id)]] purse
{
	[[db::key]] uint32_t id;
	[[db::check(balance >= 0), db::counter]] int64_t balance;
};

struct [[db::table(replicate = "raft")]] vault
{
	[[db::key]] uint32_t id;
	[[db::counter]] int64_t balance;
};

struct [[db::table]] till {
	[[db::key]] uint32_t id;
	int64_t balance;
};

struct [[db::table(replicate = "gossip")]] tip
{
	[[db::key]] uint32_t id;
	int64_t balance;
};

#ifdef POSTGRES
struct [[postgres::table]] fund {
	[[postgres::key]] int32_t id;
	[[postgres::check(balance >= 0), postgres::counter]] int64_t balance;
};
#endif

static volatile sig_atomic_t must_stop;

#define GET(table, id)                                                                       \
	({                                                                                   \
		struct table row = { 0 };                                                    \
		int err = table##_get(call, id, &row);                                       \
		*ret = row.balance;                                                          \
		err;                                                                         \
	})

static int get(struct cell_call *call, const char *place, int64_t *ret)
{
	switch (*place) {
	case 'r': return GET(vault, 1);
	case 'l': return GET(till, 1);
	case 'g': return GET(tip, 1);
#ifdef POSTGRES
	case 'p': return GET(fund, 1);
#endif
	default: return GET(purse, (uint32_t)strtoul(place, NULL, 10));
	}
}

static int put(struct cell_call *call, const char *place, int64_t balance)
{
	switch (*place) {
	case 'r': return vault_put(call, &(struct vault){ 1, balance });
	case 'l': return till_put(call, &(struct till){ 1, balance });
	case 'g': return tip_put(call, &(struct tip){ 1, balance });
#ifdef POSTGRES
	case 'p': return fund_put(call, &(struct fund){ 1, balance });
#endif
	default:
		return purse_put(call, &(struct purse){ (uint32_t)strtoul(place, NULL, 10),
							balance });
	}
}

static int add(struct cell_call *call, const char *place, int64_t amount)
{
	int64_t balance;
	int err = get(call, place, &balance);

	return err ? err : put(call, place, balance + amount);
}

/* New shards may take longer to find their leaders than a transaction waits. */
static int open_all(struct cell_call *call, char **args)
{
	int err = 0;

	for (uint32_t id = 0; !err && id < PURSES; id++)
		err = purse_put(call, &(struct purse){ id, 100 });
	for (const char *letter = *args; !err && letter && *letter; letter++)
		err = put(call, letter, 100);
	return err;
}

[[db::atomic]] static int balances(struct cell_call *call, char **places, int64_t *ret)
{
	int err = 0;

	while (!err && *places)
		err = get(call, *places++, ret++);
	return err;
}

static int show(struct cell_call *call, char **places)
{
	int64_t all[PURSES];
	int err = balances(call, places, all);

	for (size_t i = 0; !err && places[i]; i++)
		printf("%" PRId64 "%s", all[i], places[i + 1] ? " " : "\n");
	return err;
}

[[db::atomic]] static int move(struct cell_call *call, char **places)
{
	int err = 0;

	for (char **to = places + 1; !err && *to; to++) {
		err = add(call, *places, -1);
		err = err ? err : add(call, *to, 1);
	}
	return err;
}

static int hurry(struct cell_call *call, char **args)
{
	call = cell_within_ms(call, 2000);
	return args[1] ? move(call, args) : put(call, *args, 1);
}

static int decrement(struct cell_call *call, const char *place)
{
#ifdef POSTGRES
	if (*place == 'p')
		return fund_increment_balance(call, 1, -1);
#endif
	if (*place == 'r')
		return vault_increment_balance(call, 1, -1);
	return purse_increment_balance(call, (uint32_t)strtoul(place, NULL, 10), -1);
}

[[db::atomic]] static int charge(struct cell_call *call, char **places)
{
	int err = 0;

	while (!err && *places)
		err = decrement(call, *places++);
	return err;
}

[[db::atomic]] static int copy(struct cell_call *call, char **places)
{
	int64_t balance;
	int err = get(call, places[0], &balance);

	return err ? err : put(call, places[1], balance);
}

static void on_term(int)
{
	must_stop = 1;
}

static int moves(struct cell_call *call, char **args)
{
	struct cell_arena_mark mark = cell_mark(call);
	unsigned seed = (unsigned)strtoul(*args, NULL, 10);

	signal(SIGTERM, on_term);
	while (!must_stop) {
		char from[16], to[16];
		int err;

		snprintf(from, sizeof from, "%d", rand_r(&seed) % PURSES);
		snprintf(to, sizeof to, "%d", rand_r(&seed) % PURSES);
		err = move(cell_within_ms(call, 10000),
			   (char *[]){ from, to, rand_r(&seed) % 8 ? NULL : "r", NULL });
		if (!err)
			printf("%s %s\n", from, to);
		else if (err == CELL_ABORTED || err == CELL_UNAVAILABLE ||
			 err == CELL_DEADLINE_EXCEEDED || err == CELL_FAILED_PRECONDITION)
			fprintf(stderr, "%s: %s\n", cell_status_name(err),
				cell_error(call)->text);
		else
			return err;
		cell_rewind(call, mark);
		(void)cell_sleep_ms(call, 10);
	}
	return 0;
}

[[db::atomic]] static int add_up(struct cell_call *call, int64_t *ret)
{
	int err = get(call, "r", ret);
	struct purse_cursor all = purse_each(call);

	for (struct purse *row; (row = purse_next(&all));)
		*ret += row->balance;
	return purse_end(&all) ?: err;
}

static int sum(struct cell_call *call, char **)
{
	int64_t all;
	int err = add_up(call, &all);

	if (!err)
		printf("%" PRId64 "\n", all);
	return err;
}

[[db::atomic]] static int read_once(struct cell_call *call, char **args, int status)
{
	static int runs;
	int64_t all = 0;
	int err = 0;

	if (strcmp(args[0], "purses") == 0) {
		struct purse_cursor purses = purse_each(call);

		for (struct purse *row; (row = purse_next(&purses));)
			all += row->balance;
		err = purse_end(&purses);
	} else if (strcmp(args[0], "vaults") == 0) {
		struct vault_cursor vaults = vault_each(call);
		const struct vault *only = vault_next(&vaults);

		if (!only)
			return vault_end(&vaults);
		all = only->balance;
	} else {
		err = get(call, args[0], &all);
	}
	if (err)
		return err;
	printf("%" PRId64 " ", all);
	if (system(cell_arena_printf(cell_arena(call), "run=%d; %s", ++runs, args[1])) != 0)
		return cell_refuse(call, CELL_CANCELLED, "the command failed");
	if (status)
		return cell_refuse(call, status, "only %" PRId64, all);
	return 0;
}

static int once(struct cell_call *call, char **args)
{
	return read_once(call, args, 0);
}

static int refuse(struct cell_call *call, char **args)
{
	return read_once(call, args, CELL_OUT_OF_RANGE);
}

[[db::atomic]] static int clash(struct cell_call *call, char **args)
{
	return once(call, args) ?: vault_insert(call, &(struct vault){ .id = 1 });
}

static int manual(struct cell_call *call, char **args)
{
	return cell_txn_begin(call) ?: cell_txn_end(call, once(call, args));
}

/* ---- As libcell speaks to celldb ---- */

enum { PURSE, VAULT, TIP };

static const struct table_table_ref tables[] = { { "mover", "purse", 0 },
						 { "mover", "vault", 0 },
						 { "mover", "tip", 0 } };

#define WRITE(to, how, id, balance)                                                          \
	{                                                                                    \
		to, TABLE_WRITE_KIND_##how, 4, (const uint8_t[])                             \
		{                                                                            \
			0x08, id, 0x10, balance                                              \
		}                                                                            \
	}

static struct table_commit_request request_of(const char *id,
					      const struct table_write *writes, size_t n)
{
	static uint8_t bytes[16];

	memcpy(bytes, id, strnlen(id, sizeof bytes));
	return (struct table_commit_request){ .n_id = sizeof bytes,
					      .id = bytes,
					      .n_tables = COUNT(tables),
					      .tables = tables,
					      .n_writes = n,
					      .writes = writes,
					      .want_rows = true };
}

static int insert(struct cell_call *call, char **args)
{
	const struct table_write writes[] = {
		WRITE(PURSE, INSERT, 101, 1), WRITE(VAULT, INSERT, 102, 2),
		WRITE(PURSE, INSERT, 103, 3), WRITE(PURSE, INSERT, 104, 4),
		WRITE(VAULT, INSERT, 105, 5), WRITE(PURSE, INSERT, 106, 6),
	};
	const struct table_commit_request request = request_of(*args, writes, COUNT(writes));
	struct table_committed committed;
	int err = table_tables_commit(cell_to(call, "celldb", 0), &request, &committed);

	for (size_t i = 0; !err && i < committed.n_rows; i++)
		printf("%d ", committed.rows[i].at[1]);
	if (!err)
		printf("at %" PRIu64 "\n", committed.version);
	return err;
}

static int tip(struct cell_call *call, char **args)
{
	const struct table_write write = WRITE(TIP, PUT, 1, 7);
	const struct table_row_read absent = { VAULT, 2, (const uint8_t[]){ 0x08, 102 }, 0 };
	struct table_commit_request request = request_of(*args, &write, 1);

	request.n_reads = 1;
	request.reads = &absent;
	return table_tables_commit(cell_to(call, "celldb", 0), &request,
				   &(struct table_committed){ 0 });
}

static int prepare(struct cell_call *call, char **)
{
	const struct table_write writes[] = { WRITE(PURSE, PUT, 1, 0),
					      WRITE(PURSE, PUT, 2, 0),
					      WRITE(PURSE, PUT, 3, 0),
					      WRITE(VAULT, PUT, 1, 0) };
	const struct txn_begin_request begin = {
		1, (const char *[]){ "celldb" },
		.timeout_ms = (uint32_t)strtoul(getenv("TIMEOUT_MS") ?: "0", NULL, 10)
	};
	struct table_commit_request commit;
	struct txn_begun begun;
	char id[33];
	int err = txn_begin(call, &begin, &begun);

	if (err)
		return err;
	for (size_t i = 0; i < 16; i++)
		snprintf(id + 2 * i, 3, "%02x", begun.txn[i]);
	commit = request_of(id, writes, COUNT(writes));
	err = table_tables_prepare(cell_to(call, "celldb", 0),
				   &(struct table_prepare_request){ 16, begun.txn, "txn",
								    &commit },
				   &(struct table_prepared){ 0 });
	if (!err)
		puts(id);
	return err;
}

static int commit(struct cell_call *call, char **args)
{
	uint8_t id[16];

	for (size_t i = 0; i < sizeof id; i++)
		id[i] = (uint8_t)strtoul((char[]){ args[0][2 * i], args[0][2 * i + 1], 0 },
					 NULL, 16);
	return txn_commit(call, &(struct txn_commit_request){ sizeof id, id },
			  &(struct txn_committed){ 0 });
}

/* ---- Under a lock ---- */

[[coord::mutex("books", lease = "1s")]] static int under_mutex(struct cell_call *call,
							       char **args, bool writes)
{
	int64_t balance;
	int err = get(call, args[0], &balance);

	if (err || !writes)
		return err;
	if (args[1])
		raise(SIGSTOP);
	if (!args[1] || !args[2])
		return put(call, args[0], balance + 1);
	return move(call, (char *[]){ args[0], args[2], NULL });
}

static int locked(struct cell_call *call, char **args)
{
	return under_mutex(call, args, true);
}

static int peek(struct cell_call *call, char **args)
{
	return under_mutex(call, args, false);
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(struct cell_call *call, char **args);
	} verbs[] = {
		{ "open", open_all }, { "show", show },       { "move", move },
		{ "copy", copy },     { "moves", moves },     { "sum", sum },
		{ "insert", insert }, { "prepare", prepare }, { "commit", commit },
		{ "locked", locked }, { "peek", peek },       { "tip", tip },
		{ "hurry", hurry },   { "charge", charge },   { "once", once },
		{ "refuse", refuse }, { "clash", clash },     { "manual", manual },
	};
	struct cell_call *call = cell_open("mover");

	setvbuf(stdout, NULL, _IOLBF, 0);
	for (size_t i = 0; argc > 1 && i < COUNT(verbs); i++)
		if (strcmp(argv[1], verbs[i].name) == 0)
			return cell_exit(call, verbs[i].run(call, argv + 2));
	return cell_exit(call, cell_refuse(call, CELL_INVALID_ARGUMENT, "no such verb"));
}
