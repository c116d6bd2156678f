/* Migrations that show in the balances how often, and in which order, they have run. */
#include <cell/cell.h>
#include <cell/exec.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

struct [[db::table]] account {
	[[db::key]] int64_t id;
	int64_t balance;
};

#ifdef NO_SQL
static int digit_append(struct cell_call *call, int64_t digit, int64_t first, int64_t last,
			uint64_t *ret_n)
{
	struct account account;
	int r = 0;

	while (r == 0 && first <= last && (r = account_get(call, first++, &account)) == 0) {
		account.balance = account.balance * 10 + digit;
		r = account_put(call, &account);
		if (ret_n)
			++*ret_n;
	}
	return r == CELL_NOT_FOUND ? 0 : r;
}
#else
[[db::exec("UPDATE account SET balance = balance * 10 + $1 WHERE id BETWEEN $2 AND $3")]]
int digit_append(struct cell_call *call, int64_t digit, int64_t first, int64_t last,
		 uint64_t *ret_n);
#endif

#if RELEASE >= 2
[[db::migration(10)]] static int in_steps(struct cell_call *call, uint64_t *position)
{
	uint64_t n = 0;
	int r = digit_append(call, 3, (int64_t)*position, (int64_t)*position, &n);

	if (*position == 1 && getenv("LEDGER_DIES"))
		raise(SIGKILL);
	*position += n;
	return r;
}

[[db::migration(2)]] static int at_once(struct cell_call *call)
{
	return digit_append(call, 2, 0, 9, NULL) ?: cell_sleep_ms(call, 100);
}
#endif

#if RELEASE >= 3
[[db::migration(11)]] static int failing(struct cell_call *call)
{
	return digit_append(call, 4, 0, 9, NULL)
		       ?: cell_refuse(call, CELL_NOT_FOUND, "no rate");
}
#endif

[[db::migration]] static int opening(struct cell_call *call)
{
	int r = 0;

	for (int64_t id = 0; r == 0 && id < 3; id++)
		r = account_put(call, &(struct account){ .id = id, .balance = 1 });
	return r;
}

#ifdef SERVES
[[cell::handler(service = "ledger")]] int hello(struct cell_call *call)
{
	return account_get(call, 0, &(struct account){ 0 });
}
#else
int main(void)
{
	struct cell_call *call = cell_open("ledger");
	struct account account;
	int r = cell_migrate(call);

	if (r < 0)
		printf("%s: ", cell_error(call)->text);
	for (int64_t id = 0; account_get(call, id, &account) == 0; id++)
		printf("%" PRId64 ";", account.balance);
	cell_close(call);
	return r < 0;
}
#endif
