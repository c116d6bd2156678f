/* Many rows in one table of celldb. */
#include "../account.h"
#include "node.h"
#include "report.h"
#include "rows.h"
#include "timing.h"

#include <cell/cell.h>
#include <celldb.cell.h>

#define ALTER_MS 600000

static struct cell_call *call;
static struct cell_table table;
static pid_t celldb;

/* Each write gives its rows another balance. */
static void accounts_write(const uint64_t *ids, size_t n)
{
	static char owners[ROWS_BATCH][TABLE_OWNER_BYTES + 1];
	static struct account rows[ROWS_BATCH];
	static int64_t balance;
	struct cell_arena_mark mark = cell_mark(call);

	balance = balance % 1000 + 1;
	for (size_t i = 0; i < n; i++) {
		table_owner(owners[i], ids[i]);
		rows[i] = (struct account){ ids[i], owners[i], rows_city(ids[i]),
					    1000 + balance };
	}
	account_must(call, cell_table_put_all(call, &table, rows, n), "writing");
	cell_rewind(call, mark);
}

static void accounts_load(uint64_t first)
{
	uint64_t ids[ROWS_BATCH];

	for (size_t i = 0; i < ROWS_BATCH; i++)
		ids[i] = first + i;
	accounts_write(ids, ROWS_BATCH);
}

static void account_read(uint64_t id)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct account row = { .id = id };

	account_must(call, cell_table_get(call, &table, 0, &row, &row), "reading");
	rows_check(id, row.owner, row.city);
	cell_rewind(call, mark);
}

static size_t accounts_scan(uint32_t first)
{
	const struct account from = { .city = first };
	const struct account to = { .city = first + TABLE_SCAN_CITIES - 1 };
	const struct cell_scan scan = {
		.key = 1, .from = &from, .n_from = 1, .to = &to, .n_to = 1
	};
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_cursor cursor = cell_table_scan(call, &table, &scan);
	size_t n = 0;

	for (struct account *row; (row = cell_cursor_next(&cursor)); n++)
		rows_check(row->id, row->owner, row->city);
	account_must(call, cell_cursor_end(&cursor), "scanning");
	cell_rewind(call, mark);
	return n;
}

static void celldb_rest(void)
{
	timing_await_rest(celldb);
}

static void begin(const struct scale_side *side)
{
	static const struct rows_ops ops = { accounts_load, account_read, accounts_scan,
					     accounts_write, celldb_rest };

	(void)node_start(side);
	call = cell_open(ACCOUNT_STORE);
	celldb = node_pid(call, "celldb");
	table = account_table_make("account");
	account_provision(call, &table, 1, ACCOUNT_PLAIN);
	rows_begin(&ops, celldb);
}

static void footprint(const struct scale_side *side)
{
	rows_footprint(side, "celldb/data.mdb");
}

static void list_once(const struct scale_side *)
{
	node_db("tables", NULL);
}

static void list(const struct scale_side *side)
{
	report_add(side, "`cell db tables`, p50 ms", timing_p50_us(side, list_once) / 1e3);
}

static void restart(const struct scale_side *side)
{
	uint64_t began, id = side->size - 1;

	accounts_write(&id, 1);
	began = bench_now_ns();
	node_kill(call, "celldb");
	account_read(id);
	report_add(side, "from kill -9 to the next read, ns a row",
		   timing_us_since(began) * 1e3 / (double)side->size);
}

static void migrate(const struct scale_side *side)
{
	uint64_t began = bench_now_ns();

	account_provision(cell_within_ms(call, ALTER_MS), &table, 1, ACCOUNT_NOTE_FILLED);
	report_add(side, "add a column with a default, us a row",
		   timing_us_since(began) / (double)side->size);
	account_read(side->size - 1);
}

static void drop(const struct scale_side *side)
{
	const struct celldb_drop_request request = { .store = table.store,
						     .name = table.name };
	struct cell_call *to = cell_to(cell_within_ms(call, ALTER_MS), "celldb", 0);
	uint64_t began = bench_now_ns();
	struct celldb_dropped dropped;

	account_must(call, celldb_admin_drop_table(to, &request, &dropped), "dropping");
	if (dropped.rows != side->size)
		bench_die("the table had %llu rows", (unsigned long long)dropped.rows);
	report_add(side, "drop the table, us a row",
		   timing_us_since(began) / (double)side->size);
}

const struct scale_part scale_rows = {
	"Rows in celldb",
	(const struct scale_step[]){ { begin, 1 },
				     { rows_load, SCALE_SLICES },
				     { footprint, 1 },
				     { rows_read_hot, SCALE_ROUNDS },
				     { rows_read, SCALE_ROUNDS },
				     { rows_scan, SCALE_ROUNDS },
				     { list, 3 },
				     { rows_write, 3 },
				     { rows_scatter, 3 },
				     { restart, 1 },
				     { migrate, 1 },
				     { drop, 1 },
				     { 0 } },
};
