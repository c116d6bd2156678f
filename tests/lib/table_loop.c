/*
 * table_loop: gets, transactions and scans by a client of a database in memory, and nothing
 * else. For counting what the client's part costs: it prints its pid, and runs each kind in one
 * call of counted().
 */
#include "accounts.h"
#include "crew.h"
#include "memdb.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ROWS 1000

static void check(struct cell_call *call, int err)
{
	if (!err)
		return;
	fprintf(stderr, "table_loop: %s\n", cell_error(call)->text);
	exit(1);
}

static void get(struct cell_call *call)
{
	struct account account;

	check(call, account_get(call, 1, &account));
}

static void put(struct cell_call *call)
{
	check(call, account_put(call, &(struct account){ .id = 1, .owner = "Ada Lovelace" }));
}

static int add(struct cell_call *call, void *userdata)
{
	struct account account;
	int r = account_get(call, 1, &account);

	(void)userdata;
	account.balance++;
	return r < 0 ? r : account_put(call, &account);
}

static void deposit(struct cell_call *call)
{
	check(call, cell_atomically(call, add, NULL));
}

static void scan(struct cell_call *call)
{
	struct cell_cursor cursor =
		cell_table_scan(call, &bulk_table, &(struct cell_scan){ 0 });

	while (cell_cursor_next(&cursor))
		;
	check(call, cell_cursor_end(&cursor));
}

static void insert_if_missing(struct cell_call *call)
{
	static unsigned id = 1;
	struct account account;
	char owner[16];
	int r;

	(void)snprintf(owner, sizeof owner, "%u", ++id);
	r = account_by_owner(call, owner, &account);
	if (r == CELL_NOT_FOUND)
		r = account_put(call, &(struct account){ .id = id, .owner = owner });
	check(call, r);
}

static void repeat(struct cell_call *call, void (*once)(struct cell_call *call), unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		struct cell_arena_mark mark = cell_mark(call);

		once(call);
		cell_rewind(call, mark);
	}
}

static void counted(struct cell_call *call, void (*once)(struct cell_call *call), unsigned n)
{
	repeat(call, once, n);
}

/* Run N rounds in counted(), after a fifth as many to warm up. */
static void measure(struct cell_call *call, void (*once)(struct cell_call *call), unsigned n)
{
	/* Through this pointer it is not inlined, and callgrind finds it by its name. */
	typeof(counted) *volatile run = counted;

	repeat(call, once, n / 5);
	run(call, once, n);
}

int main(void)
{
	struct memdb_shared *shared = memdb_shared_new();
	struct memdb memdb = { "celldb", accounts_told, 3, shared };
	static struct account rows[ROWS];
	struct crew crew;

	accounts_init();
	crew_start(&crew, &(struct crew_member){ "celldb", memdb_serve, &memdb }, 1);
	printf("%ld\n", (long)getpid());
	put(crew.clients[0]);
	for (size_t i = 0; i < ROWS; i++)
		rows[i] = (struct account){ .id = i,
					    .owner = "Ada Lovelace",
					    .has_city = true,
					    .city = "somewhere" };
	check(crew.clients[0], cell_table_put_all(crew.clients[0], &bulk_table, rows, ROWS));
	measure(crew.clients[0], get, 500);
	measure(crew.clients[0], deposit, 500);
	measure(crew.clients[0], scan, 5);
	check(crew.clients[0], cell_txn_begin(crew.clients[0]));
	measure(crew.clients[0], insert_if_missing, 2000);
	(void)cell_txn_end(crew.clients[0], CELL_CANCELLED);
	crew_stop(&crew);
	memdb_shared_free(shared);
	return 0;
}
