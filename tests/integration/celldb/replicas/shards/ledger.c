/*
 * Sharded tables for shards*.bats. With -DNEXT the accounts get an index and a check.
 *
 *	ledger open N           accounts 1 to N, with 100 each
 *	ledger transfer N FILE  move money between them until FILE exists
 *	ledger audit            print the number of accounts and their sum
 *	ledger race             print how often a sum ran that a deposit overtook
 */
#include <cell/cell.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BATCH 8000

struct [[db::table(replicate = "sharded", key = id)]] account
{
	[[db::key, db::serial]] uint64_t id;
#ifdef NEXT
	[[db::index, db::check(balance < 1000000)]]
#endif
	int64_t balance;
};

struct [[db::table(replicate = "sharded", key = owner), db::unique(owner, title)]] note
{
	[[db::key, db::ref("account", on_delete = "cascade")]] uint64_t owner;
	[[db::key, db::serial]] int32_t n;
	[[db::index]] const char *title;
};

struct [[db::table(replicate = "sharded", key = id)]] token
{
	[[db::key, db::default(uuid())]] uint8_t id[16];
	int32_t uses;
};

static int open_all(struct cell_call *call, uint64_t n)
{
	static struct account rows[BATCH];
	int err = 0;

	for (uint64_t done = 0, some; !err && done < n; done += some) {
		some = n - done < BATCH ? n - done : BATCH;
		for (uint64_t i = 0; i < some; i++)
			rows[i] = (struct account){ done + i + 1, 100 };
		err = account_put_all(call, rows, some);
	}
	return err;
}

static int add(struct cell_call *call, uint64_t id, int64_t amount)
{
	struct account account;
	int err = account_get(call, id, &account);

	if (err)
		return err;
	account.balance += amount;
	return account_put(call, &account);
}

[[db::atomic]] static int transfer(struct cell_call *call, uint64_t from, uint64_t to)
{
	return add(call, from, -7) ?: add(call, to, 7);
}

/* Prints a line for each that is done. Conflicts and nodes that die are no errors here. */
static int transfer_until(struct cell_call *call, uint64_t n, const char *file)
{
	srandom((unsigned)getpid());
	while (access(file, F_OK) != 0) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = transfer(call, 1 + (uint64_t)random() % n,
				   1 + (uint64_t)random() % n);

		if (err && err != CELL_ABORTED && err != CELL_UNAVAILABLE &&
		    err != CELL_DEADLINE_EXCEEDED)
			return err;
		if (!err)
			puts("done");
		fflush(stdout);
		cell_rewind(call, mark);
		(void)cell_sleep_ms(call, 5);
	}
	return 0;
}

/* The ids must be 1, 2, 3 and so on: each row is found once, and in order. */
static int add_up(struct cell_call *call, uint64_t *ret_n, int64_t *ret_sum)
{
	struct account_cursor all = account_each(call);
	uint64_t wrong = 0;
	int err;

	*ret_n = 0;
	*ret_sum = 0;
	for (struct account *account; (account = account_next(&all));) {
		if (account->id != ++*ret_n && !wrong)
			wrong = *ret_n;
		*ret_sum += account->balance;
	}
	err = account_end(&all);
	return err || !wrong ? err
			     : cell_refuse(call, CELL_DATA_LOSS, "no row %" PRIu64, wrong);
}

[[db::atomic]] static int audit(struct cell_call *call, uint64_t *ret_n, int64_t *ret_sum)
{
	return add_up(call, ret_n, ret_sum);
}

/* Another process opens one more account after the first scan. */
[[db::atomic]] static int race(struct cell_call *call, unsigned *runs, uint64_t *ret_n)
{
	int64_t sum;
	int err = add_up(call, ret_n, &sum);

	if (!err && ++*runs == 1 && system("cell -q db put account balance=0 >/dev/null"))
		return CELL_INTERNAL;
	return err ?: account_put(call, &(struct account){ 1, (int64_t)*ret_n });
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("ledger");
	uint64_t n = argc > 2 ? strtoull(argv[2], NULL, 10) : 0;
	unsigned runs = 0;
	int64_t sum;
	int err;

	if (strcmp(argv[1], "open") == 0)
		err = open_all(call, n);
	else if (strcmp(argv[1], "transfer") == 0)
		err = transfer_until(call, n, argv[3]);
	else if (strcmp(argv[1], "race") == 0 && !(err = race(call, &runs, &n)))
		printf("%u runs, %" PRIu64 " accounts\n", runs, n);
	else if (strcmp(argv[1], "race") != 0 && !(err = audit(call, &n, &sum)))
		printf("%" PRIu64 " %" PRId64 "\n", n, sum);
	return cell_exit(call, err);
}
