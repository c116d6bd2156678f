/*
 * table_work load | use: fill a table of the node's celldb; or read it by keys, scan it by an
 * index, query it, and change it in transactions. For counting what that costs: each kind of
 * work runs in one call of counted(), and between two calls of Tables.Count, which split
 * celldb's count.
 */
#include "accounts.h"

#include <cell/cell.h>
#include <macro.cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROWS      1000
#define TRANSFERS 100
#define LOOK_UPS  100

static void must(struct cell_call *call, int err)
{
	if (!err)
		return;
	fprintf(stderr, "table_work: %s\n", cell_error(call)->text);
	exit(1);
}

/* What database_declare() does, which only tests may call: it asserts. */
static int declare(struct cell_call *call)
{
	static uint8_t body[4096];
	uint8_t digest[32];
	struct macro_declared declared = {
		.ns = "db", .name = "account", .n_digest = 32, .digest = digest, .body = body
	};
	const struct macro_provision_request request = { .n_declared = 1,
							 .declared = &declared,
							 .program = "bank" };
	struct macro_provisioned answer = { 0 };
	int r;

	if (table_table_type.bound(&accounts_told[0]) > sizeof body)
		return cell_refuse(call, CELL_INTERNAL, "a table of more than %zu bytes",
				   sizeof body);
	declared.n_body = (size_t)(table_table_type.encode(&accounts_told[0], body) - body);
	(void)crypto_generichash(digest, sizeof digest, body, declared.n_body, NULL, 0);
	for (int i = 7; i >= 0; i--)
		account_table.version = account_table.version << 8 | digest[i];
	r = macro_provider_provision(cell_to(call, "celldb", 0), &request, &answer);
	return r || answer.status == 0 ? r
				       : cell_refuse(call, CELL_INTERNAL, "not provisioned");
}

/* The rows of one city are not neighbours. */
static void load(struct cell_call *call)
{
	static const char *const cities[] = { "Bern", "Lima", "Oslo", "Rome" };
	static struct account rows[ROWS];

	for (unsigned i = 0; i < ROWS; i++)
		rows[i] = (struct account){ .id = i,
					    .owner = cell_arena_printf(cell_arena(call),
								       "Ada Lovelace %u", i),
					    .balance = i,
					    .has_city = true,
					    .city = cities[i % 4] };
	must(call, cell_table_put_all(call, &account_table, rows, ROWS));
}

static void expect(bool is_true, const char *otherwise)
{
	if (is_true)
		return;
	fprintf(stderr, "table_work: %s\n", otherwise);
	exit(1);
}

static void get_all(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct account account;

	for (unsigned i = 0; i < ROWS; i++) {
		must(call, account_get(call, i, &account));
		expect(account.balance == i, "a get returned another row");
		cell_rewind(call, mark);
	}
}

static void scan_all(struct cell_call *call)
{
	struct cell_cursor cursor =
		cell_table_scan(call, &account_table,
				&(struct cell_scan){ .key = ACCOUNT_BY_CITY });
	unsigned n = 0;

	while (cell_cursor_next(&cursor))
		n++;
	must(call, cell_cursor_end(&cursor));
	expect(n == ROWS, "a scan returned another number of rows");
}

/* The number that the statement TEXT gives. */
static int64_t query_number(struct cell_call *call, const char *text)
{
	static const struct cell_column column = { "number",
						   1,
						   CELL_COLUMN_INT64,
						   .has_offset = UINT32_MAX,
						   .count_offset = UINT32_MAX,
						   .size = sizeof(int64_t) };
	const struct cell_query query = { account_table.ref, text, .columns = &column,
					  .n_columns = 1, .row_size = sizeof(int64_t) };
	const struct cell_table *tables[] = { &account_table };
	int64_t number;

	must(call, cell_statement_one(call, &(struct cell_statement){ &query, tables, 1 },
				      NULL, &number));
	return number;
}

/* Each row is found through an index, and then once more through a unique one. */
static void query_all(struct cell_call *call)
{
	int64_t total = query_number(
		call,
		"SELECT sum(b.balance) FROM account a CROSS JOIN account b ON b.owner = a.owner "
		"WHERE a.city > ''");

	expect(total == ROWS * (ROWS - 1) / 2, "a query returned another sum");
}

static void look_up_all(struct cell_call *call)
{
	for (unsigned i = 0; i < LOOK_UPS; i++)
		expect(query_number(call, "SELECT id FROM account WHERE id = 7") == 7,
		       "a query returned another row");
}

static void transfer_all(struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct account from, to;

	for (unsigned i = 0; i < TRANSFERS; i++) {
		must(call, cell_txn_begin(call));
		must(call, account_get(call, ROWS - 1 - i, &from));
		must(call, account_get(call, i, &to));
		from.balance--;
		to.balance++;
		must(call, account_put(call, &from));
		must(call, cell_txn_end(call, account_put(call, &to)));
		cell_rewind(call, mark);
	}
}

static void counted(struct cell_call *call, void (*work)(struct cell_call *call))
{
	work(call);
	work(call);
}

static void split(struct cell_call *call)
{
	uint64_t n;

	must(call, cell_table_count(call, &account_table, &n));
}

static void use(struct cell_call *call)
{
	/* Through this pointer it is not inlined, and callgrind finds it by its name. */
	typeof(counted) *volatile run = counted;

	/* To warm up. */
	scan_all(call);
	query_all(call);
	split(call);
	run(call, get_all);
	split(call);
	run(call, scan_all);
	split(call);
	run(call, query_all);
	split(call);
	run(call, transfer_all);
	split(call);
	/* The rows that a transaction has read must not slow its queries. */
	must(call, cell_txn_begin(call));
	for (unsigned i = 0; i < ROWS; i++)
		must(call, account_get(call, i, &(struct account){ 0 }));
	run(call, look_up_all);
	must(call, cell_txn_end(call, 0));
}

int main(int argc, char **argv)
{
	struct cell_call *call;

	if (argc != 2 || (strcmp(argv[1], "load") != 0 && strcmp(argv[1], "use") != 0)) {
		fprintf(stderr, "usage: table_work load | use\n");
		return 2;
	}
	call = cell_open("bank");
	must(call, declare(call));
	if (strcmp(argv[1], "load") == 0)
		load(call);
	else
		use(call);
	return cell_exit(call, 0);
}
