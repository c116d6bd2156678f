/*
 * A bank whose tables the stories move. They change its attributes with sed.
 *
 *	bank open           make the accounts
 *	bank add            one deposit, with no second try
 *	bank pay FIRST N    deposits with ids from FIRST on; prints each that is acknowledged
 *	bank say            the sum of the balances, and the number of deposits
 */
#include <cell/cell.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ACCOUNTS 8

struct [[db::table]] account {
	[[db::key]] int64_t number;
	int64_t balance;
};

struct [[db::table]] deposit {
	[[db::key, db::ref("account")]] int64_t account;
	[[db::key]] int64_t id;
};

static int pay_one(struct cell_call *call, void *userdata)
{
	struct deposit *deposit = userdata;
	struct account account;
	int err = account_get(call, deposit->account, &account);

	if (err)
		return err;
	account.balance++;
	err = account_put(call, &account);
	return err || !deposit->id ? err : deposit_insert(call, deposit);
}

/* Each is repeated until it is answered. A file "stop" ends it early. */
static int pay(struct cell_call *call, int64_t first, int64_t n)
{
	struct cell_arena_mark mark = cell_mark(call);

	for (int64_t id = first; id < first + n && access("stop", F_OK) != 0;) {
		struct deposit deposit = { .account = id % ACCOUNTS, .id = id };
		int err = cell_atomically(cell_within_ms(call, 10000), pay_one, &deposit);

		if (!err || err == CELL_ALREADY_EXISTS) {
			printf("%" PRId64 "\n", id++);
			(void)fflush(stdout);
		} else if (err == CELL_UNAVAILABLE || err == CELL_ABORTED ||
			   err == CELL_DEADLINE_EXCEEDED) {
			(void)cell_sleep_ms(call, 20);
		} else {
			return err;
		}
		cell_rewind(call, mark);
	}
	return 0;
}

static int say(struct cell_call *call)
{
	struct account_cursor all = account_each(call);
	int64_t sum = 0;
	uint64_t n = 0;
	int err;

	for (struct account *account; (account = account_next(&all));)
		sum += account->balance;
	err = account_end(&all);
	err = err ? err : deposit_count(call, &n);
	if (!err)
		printf("%" PRId64 " %" PRIu64 "\n", sum, n);
	return err;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("bank");
	int err = 0;

	if (argc == 4)
		return cell_exit(call, pay(call, atoll(argv[2]), atoll(argv[3])));
	if (argc == 2 && strcmp(argv[1], "add") == 0)
		return cell_exit(call,
				 cell_atomically(call, pay_one, &(struct deposit){ 0 }));
	if (argc == 2 && strcmp(argv[1], "say") == 0)
		return cell_exit(call, say(call));
	for (int64_t i = 0; !err && i < ACCOUNTS; i++)
		err = account_insert(call, &(struct account){ .number = i });
	return cell_exit(call, err);
}
