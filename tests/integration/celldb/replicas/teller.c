/*
 * A bank on raft tables.
 *
 *	teller open                create the accounts
 *	teller deposit FIRST [N]   make N deposits with ids from FIRST, or go on until
 *SIGTERM. Each is repeated until it is answered. Prints "ID ACCOUNT AMOUNT MS" teller watch
 *print "ID ACCOUNT AMOUNT" of each deposit, from the first on teller deposits            the
 *same for those that are there now teller balances            print "ACCOUNT BALANCE" teller
 *fill FIRST N ROUND  put N items in one commit teller rounds              print "ROUND N":
 *how many items each round has teller shelf               with INDEXED: count the items
 *through the index teller bulk N              write N MiB into one row, so that the log grows
 *	teller put|get|stale MS    try one call, and print "STATUS MS"
 */
#include <cell/cell.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ACCOUNTS   8
#define ROUNDS_MAX 256
#define TRY_MS     10000
#define LARGE_MS   300000
#define PAUSE_MS   10

struct [[db::table(replicate = "raft")]] account {
	[[db::key]] uint64_t id;
	[[db::check(balance >= 0)]] int64_t balance;
};

struct [[db::table(replicate = "raft")]] deposit {
	[[db::key]] uint64_t id;
	[[db::ref("account")]] uint64_t account;
	int64_t amount;
};

struct [[db::table(replicate = "raft")]] item {
	[[db::key]] uint64_t id;
	uint32_t round;
#ifdef INDEXED
	[[db::index]]
#endif
	uint32_t shelf;
	const char *label;
};

/* For history_client. */
struct [[db::table(replicate = "raft")]] note {
	[[db::key]] const char *name;
	const char *text;
};

static volatile sig_atomic_t must_stop;
static uint64_t numbers[3]; /* the arguments */

static void on_term(int)
{
	must_stop = 1;
}

static uint64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Whether to try again after ERR. Any other error ends the program, and so fails the story. */
static bool must_repeat(struct cell_call *call, int err)
{
	if (err == CELL_ABORTED)
		return true;
	if (err != CELL_UNAVAILABLE && err != CELL_DEADLINE_EXCEEDED)
		return false;
	fprintf(stderr, "%" PRIu64 " %s: %s\n", now_ms(), cell_status_name(err),
		cell_error(call)->text);
	return cell_sleep_ms(call, PAUSE_MS) == 0;
}

static int open_accounts(struct cell_call *call)
{
	int err = 0;

	for (uint64_t id = 0; !err && id < ACCOUNTS; id++) {
		do
			err = account_insert(call, &(struct account){ .id = id });
		while (must_repeat(call, err));
		err = err == CELL_ALREADY_EXISTS ? 0 : err;
	}
	return err;
}

[[db::atomic]]
static int book(struct cell_call *call, struct deposit deposit)
{
	struct account account;
	int err = account_get(call, deposit.account, &account);

	if (err)
		return err;
	account.balance += deposit.amount;
	err = account_put(call, &account);
	return err ? err : deposit_insert(call, &deposit);
}

static int deposit(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);

	signal(SIGTERM, on_term);
	for (uint64_t i = 0; !must_stop && (!numbers[1] || i < numbers[1]); i++) {
		uint64_t id = numbers[0] + i;
		struct deposit next = { id, id % ACCOUNTS, (int64_t)(1 + id % 97) };
		bool may_be_done = false;
		int err;

		do {
			cell_rewind(call, mark);
			err = book(cell_within_ms(call, TRY_MS), next);
			may_be_done |= err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED;
		} while (must_repeat(call, err));
		if (err && !(err == CELL_ALREADY_EXISTS && may_be_done))
			return err;
		printf("%" PRIu64 " %" PRIu64 " %" PRId64 " %" PRIu64 "\n", id, next.account,
		       next.amount, now_ms());
	}
	return 0;
}

static void print_deposit(const struct deposit *row)
{
	printf("%" PRIu64 " %" PRIu64 " %" PRId64 "\n", row->id, row->account, row->amount);
}

static int watch(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	uint64_t at = 0;
	int err;

	do {
		cell_rewind(call, mark);
		struct deposit_change_cursor all = deposit_watch(call, at);

		for (const struct deposit_change *change; (change = deposit_change_next(&all));) {
			print_deposit(change->row);
			at = change->at;
		}
		err = deposit_change_end(&all);
	} while (must_repeat(call, err));
	return err;
}

static int deposits(struct cell_call *call)
{
	struct deposit_cursor all = deposit_each(call);

	for (struct deposit *row; (row = deposit_next(&all));)
		print_deposit(row);
	return deposit_end(&all);
}

static int balances(struct cell_call *call)
{
	struct account_cursor all = account_each(call);

	for (struct account *row; (row = account_next(&all));)
		printf("%" PRIu64 " %" PRId64 "\n", row->id, row->balance);
	return account_end(&all);
}

static int fill(struct cell_call *call)
{
	struct item *items = cell_arena_calloc(cell_arena(call), numbers[1], sizeof *items);

	if (!items)
		abort();
	for (uint64_t i = 0; i < numbers[1]; i++)
		items[i] = (struct item){ numbers[0] + i, (uint32_t)numbers[2], (uint32_t)i % 1000,
					  "a label of thirty-two characters" };
	return item_put_all(cell_within_ms(call, LARGE_MS), items, numbers[1]);
}

static int bulk(struct cell_call *call)
{
	static char text[(1 << 20) + 1];
	int err = 0;

	for (uint64_t i = 0; !err && i < numbers[0]; i++) {
		memset(text, 'a' + (int)(i % 26), sizeof text - 1);
		do
			err = note_put(call, &(struct note){ "bulk", text });
		while (must_repeat(call, err));
	}
	return err;
}

/* Put N items of 1 MiB in one commit. */
static int wide(struct cell_call *call)
{
	static char text[(1 << 20) + 1];
	struct item *items = cell_arena_calloc(cell_arena(call), numbers[0], sizeof *items);

	if (!items)
		abort();
	memset(text, 'a', sizeof text - 1);
	for (uint64_t i = 0; i < numbers[0]; i++)
		items[i] = (struct item){ .id = i, .label = text };
	return item_put_all(cell_within_ms(call, LARGE_MS), items, numbers[0]);
}

static int rounds(struct cell_call *call)
{
	struct item_cursor all = item_each(cell_within_ms(call, LARGE_MS));
	uint64_t counts[ROUNDS_MAX] = { 0 };
	int err;

	for (struct item *row; (row = item_next(&all));)
		counts[row->round % ROUNDS_MAX]++;
	err = item_end(&all);
	for (unsigned i = 0; !err && i < ROUNDS_MAX; i++)
		if (counts[i])
			printf("%u %" PRIu64 "\n", i, counts[i]);
	return err;
}

#ifdef INDEXED
static int shelf(struct cell_call *call)
{
	struct item_cursor all = item_by_shelf_from(cell_within_ms(call, LARGE_MS), 0);
	uint64_t n = 0;
	int err;

	while (item_next(&all))
		n++;
	err = item_end(&all);
	if (!err)
		printf("%" PRIu64 "\n", n);
	return err;
}
#endif

static int timed(uint64_t began_ms, int err)
{
	printf("%s %" PRIu64 "\n", cell_status_name(err), now_ms() - began_ms);
	return err;
}

static int put(struct cell_call *call)
{
	uint64_t began_ms = now_ms();

	return timed(began_ms, note_put(call, &(struct note){ "probe", "here" }));
}

static int get(struct cell_call *call)
{
	uint64_t began_ms = now_ms();
	struct note note;

	return timed(began_ms, note_get(call, "probe", &note));
}

static int stale(struct cell_call *call)
{
	return get(cell_stale_ms(call, numbers[0]));
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(struct cell_call *call);
	} verbs[] = {
		{ "open", open_accounts }, { "deposit", deposit },   { "watch", watch },
		{ "deposits", deposits },  { "balances", balances }, { "fill", fill },
		{ "rounds", rounds },      { "put", put },           { "get", get },
		{ "stale", stale },        { "bulk", bulk },         { "wide", wide },
#ifdef INDEXED
		{ "shelf", shelf },
#endif
	};
	struct cell_call *call = cell_open("teller");

	setvbuf(stdout, NULL, _IOLBF, 0);
	for (int i = 2; i < argc && i < 5; i++)
		numbers[i - 2] = strtoull(argv[i], NULL, 10);
	for (size_t i = 0; argc > 1 && i < sizeof verbs / sizeof *verbs; i++)
		if (strcmp(argv[1], verbs[i].name) == 0)
			return cell_exit(call, verbs[i].run(call));
	return cell_exit(call, cell_refuse(call, CELL_INVALID_ARGUMENT, "no such verb"));
}
