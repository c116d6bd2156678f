/*
 * pgbench's transaction at scale 1, on any engine: see tpcb.sh.
 *
 *	bank fill ACCOUNTS
 *	bank exec|query|functions CALLERS TRANSACTIONS ACCOUNTS
 *	bank check
 *
 * `exec` changes the rows in SQL, and gets the account. `query` selects it in SQL too.
 * `functions` gets and updates each row. They print the commits, the failures and the runs.
 */
#include <cell/cell.h>
#include <cell/time.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TELLERS    10
#define FILL_BATCH 1000

struct [[db::table]] branch {
	[[db::key]] int32_t id;
	int32_t balance;
};

struct [[db::table]] teller {
	[[db::key]] int32_t id;
	int32_t branch, balance;
};

struct [[db::table]] account {
	[[db::key]] int32_t id;
	int32_t branch, balance;
	const char *filler;
};

struct [[db::table]] history {
	[[db::key, db::serial]] int64_t id;
	int32_t teller, branch, account, delta;
	cell_time at;
};

static struct {
	int (*move)(struct cell_call *call, const struct history *move);
	int n_left, n_callers, n_accounts;
	int n_commits, n_failures, n_runs;
	struct cell_event done;
} load;

static int move_by_functions(struct cell_call *call, const struct history *move)
{
	struct account account;
	struct teller teller;
	struct branch branch;
	int r = account_get(call, move->account, &account);

	if (r == 0)
		r = teller_get(call, move->teller, &teller);
	if (r == 0)
		r = branch_get(call, move->branch, &branch);
	if (r)
		return r;
	account.balance += move->delta;
	teller.balance += move->delta;
	branch.balance += move->delta;
	return account_update(call, &account) ?: teller_update(call, &teller) ?: branch_update(call, &branch);
}

#ifndef NO_SQL
[[db::exec("UPDATE account SET balance = balance + $1 WHERE id = $2")]] int account_add(
	struct cell_call *call, int32_t delta, int32_t id);
[[db::exec("UPDATE teller SET balance = balance + $1 WHERE id = $2")]] int teller_add(
	struct cell_call *call, int32_t delta, int32_t id);
[[db::exec("UPDATE branch SET balance = balance + $1 WHERE id = $2")]] int branch_add(
	struct cell_call *call, int32_t delta, int32_t id);
[[db::query("SELECT balance FROM account WHERE id = $1" JOINS)]] int balance_of(
	struct cell_call *call, int32_t id, int32_t *ret);

static int others_add(struct cell_call *call, const struct history *move)
{
	return teller_add(call, move->delta, move->teller)
		       ?: branch_add(call, move->delta, move->branch);
}

static int move_by_exec(struct cell_call *call, const struct history *move)
{
	struct account account;

	return account_add(call, move->delta, move->account) ?: account_get(call, move->account, &account) ?: others_add(call, move);
}

static int move_by_query(struct cell_call *call, const struct history *move)
{
	int32_t balance;

	return account_add(call, move->delta, move->account) ?: balance_of(call, move->account, &balance) ?: others_add(call, move);
}
#endif

[[db::atomic]] static int transact(struct cell_call *call, struct history move)
{
	load.n_runs++;
	return load.move(call, &move) ?: history_insert(call, &move);
}

static void caller_run(struct cell_call *call, void *)
{
	const struct cell_arena_mark mark = cell_mark(call);

	while (load.n_left-- > 0) {
		const struct history move = { .account =
						      1 + (int)(random() % load.n_accounts),
					      .teller = 1 + (int)(random() % TELLERS),
					      .branch = 1,
					      .delta = (int)(random() % 10001) - 5000,
					      .at = cell_time_now() };

		if (transact(call, move) == 0)
			load.n_commits++;
		else if (load.n_failures++ == 0)
			fprintf(stderr, "bank: %s\n", cell_error(call)->text);
		cell_rewind(call, mark);
	}
	if (--load.n_callers == 0)
		cell_event_set(&load.done);
}

static int load_run(struct cell_call *call, char **argv)
{
	int r = 0;

	load.move = move_by_functions;
#ifndef NO_SQL
	if (strcmp(argv[1], "exec") == 0)
		load.move = move_by_exec;
	if (strcmp(argv[1], "query") == 0)
		load.move = move_by_query;
#endif
	load.n_callers = atoi(argv[2]);
	load.n_left = atoi(argv[3]);
	load.n_accounts = atoi(argv[4]);
	srandom((unsigned)getpid());
	for (int i = load.n_callers; r == 0 && i > 0; i--)
		r = cell_spawn_task(call, caller_run, NULL);
	if (r == 0)
		r = cell_event_wait(call, &load.done);
	printf("%d %d %d\n", load.n_commits, load.n_failures, load.n_runs);
	return r;
}

[[db::atomic]] static int accounts_fill(struct cell_call *call, int first, int last)
{
	char filler[85];
	int r = 0;

	(void)snprintf(filler, sizeof filler, "%84s", "");
	for (int id = first; r == 0 && id <= last && id < first + FILL_BATCH; id++)
		r = account_insert(call, &(struct account){
						 .id = id, .branch = 1, .filler = filler });
	return r;
}

static int fill(struct cell_call *call, int n_accounts)
{
	int r = branch_put(call, &(struct branch){ .id = 1 });

	for (int id = 1; r == 0 && id <= TELLERS; id++)
		r = teller_put(call, &(struct teller){ .id = id, .branch = 1 });
	for (int id = 1; r == 0 && id <= n_accounts; id += FILL_BATCH)
		r = accounts_fill(call, id, n_accounts);
	return r;
}

#define SUM(table, member, sum)                                                              \
	do {                                                                                 \
		struct table##_cursor cursor = table##_each(call);                           \
		for (const struct table *row; (row = table##_next(&cursor));)                \
			(sum) += row->member;                                                \
		if (table##_end(&cursor))                                                    \
			return cell_error(call)->code;                                       \
	} while (0)

/* Each table must have the same sum. */
static int check(struct cell_call *call)
{
	long long moved = 0, accounts = 0, tellers = 0, branches = 0;

	SUM(history, delta, moved);
	SUM(account, balance, accounts);
	SUM(teller, balance, tellers);
	SUM(branch, balance, branches);
	if (accounts == moved && tellers == moved && branches == moved)
		return 0;
	return cell_refuse(call, CELL_DATA_LOSS, "the sums differ: %lld %lld %lld %lld",
			   moved, accounts, tellers, branches);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("bank");

	if (argc == 5)
		return cell_exit(call, load_run(call, argv));
	if (argc == 3)
		return cell_exit(call, fill(call, atoi(argv[2])));
	return cell_exit(call, check(call));
}
