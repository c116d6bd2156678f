/* Accounts in SQLite. The first argument says what to do: see the stories beside this file.
 */
#include <cell/cell.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// clang-format off
struct [[sqlite::table(file = "dev.db")]] account {
	[[sqlite::key, sqlite::serial]] int64_t id;
	[[sqlite::unique]] const char *owner;
	[[sqlite::check(balance >= 0)]] int64_t balance;
	size_t n_tags;
	const char *const *tags;
	/* MORE */
};

struct [[sqlite::table]] card {
	[[sqlite::key]] uint64_t number;
	[[sqlite::ref("account", on_delete = cascade)]] int64_t holder;
	[[sqlite::encrypted]] const char *pin;
};

[[sqlite::query("SELECT * FROM account ORDER BY id")]]
static struct account *accounts(struct cell_call *call, struct cell_rows *rows);

[[sqlite::query("SELECT pin FROM card WHERE holder = $1")]]
static int pin_of(struct cell_call *call, int64_t holder, const char **ret);
// clang-format on

static void print(const struct account *account)
{
	printf("%" PRId64 " %s %" PRId64, account->id, account->owner, account->balance);
	for (size_t i = 0; i < account->n_tags; i++)
		printf(" %s", account->tags[i]);
	printf("\n");
}

[[sqlite::atomic]] static int add(struct cell_call *call, const char *owner,
				  const char *const *tags, size_t n)
{
	struct account account = { .owner = owner, .balance = 10, .n_tags = n, .tags = tags };
	int r = account_insert(call, &account);

	if (r)
		return r;
	return card_insert(call, &(struct card){ .number = UINT64_MAX - (uint64_t)account.id,
						 .holder = account.id,
						 .pin = "hush" });
}

/* BETWEEN is a command to run once, after the read. */
[[sqlite::atomic]] static int twice(struct cell_call *call, int64_t id, const char **between)
{
	struct account account;
	int r = account_get(call, id, &account);

	if (r)
		return r;
	if (*between && system(cell_steal(between)) != 0)
		return CELL_INTERNAL;
	account.balance *= 2;
	return account_put(call, &account);
}

static int get(struct cell_call *call, int64_t id)
{
	struct account account;
	int r = account_get(call, id, &account);

	if (!r)
		print(&account);
	return r;
}

static int pin(struct cell_call *call, int64_t id)
{
	const char *text;
	int r = pin_of(call, id, &text);

	if (!r)
		puts(text);
	return r;
}

static int list(struct cell_call *call)
{
	struct cell_rows rows = { 0 };

	for (const struct account *it; (it = accounts(call, &rows));)
		print(it);
	return cell_rows_end(&rows);
}

static int act(struct cell_call *call, int argc, const char **argv)
{
	if (argc < 3)
		return list(call);
	if (strcmp(argv[1], "add") == 0)
		return add(call, argv[2], argv + 3, (size_t)argc - 3);
	if (strcmp(argv[1], "twice") == 0)
		return twice(call, atoi(argv[2]), &argv[3]);
	if (strcmp(argv[1], "pin") == 0)
		return pin(call, atoi(argv[2]));
	if (strcmp(argv[1], "delete") == 0)
		return account_delete(call, atoi(argv[2]));
	return get(call, atoi(argv[2]));
}

int main(int argc, const char **argv)
{
	struct cell_call *call = cell_open("shop");
	const uint64_t within_ms = (uint64_t)atoi(getenv("WITHIN_MS") ?: "100000");

	return cell_exit(call, act(cell_within_ms(call, within_ms), argc, argv));
}
