/* Many tables in celldb, each with one row. */
#include "../account.h"
#include "../proc.h"
#include "node.h"
#include "report.h"
#include "timing.h"

#include <cell/cell.h>
#include <macro.cell.h>
#include <stdio.h>
#include <stdlib.h>

#define ROW_ID 7

static struct cell_call *call;
static struct cell_table *tables; /* and a tenth more, for the last step */
static pid_t celldb;
static uint64_t empty_bytes;

static void row_write(const struct cell_table *table)
{
	static int64_t balance;
	struct cell_arena_mark mark = cell_mark(call);
	char owner[TABLE_OWNER_BYTES + 1];
	const struct account row = { ROW_ID, owner, table_city(ROW_ID), ++balance };

	table_owner(owner, ROW_ID);
	account_must(call, cell_table_put(call, table, &row), "writing");
	cell_rewind(call, mark);
}

static void row_read(const struct cell_table *table)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct account row = { .id = ROW_ID };

	account_must(call, cell_table_get(call, table, 0, &row, &row), "reading");
	table_check(ROW_ID, row.owner, row.city);
	cell_rewind(call, mark);
}

static void begin(const struct scale_side *side)
{
	size_t n = side->size + side->size / SCALE_SLICES;

	tables = calloc(n, sizeof *tables);
	for (size_t i = 0; i < n; i++) {
		char *name;

		if (!tables || asprintf(&name, "account_%zu", i) < 0)
			bench_die("no memory for %zu tables", n);
		tables[i] = account_table_make(name);
	}
	(void)node_start(side);
	call = cell_open(ACCOUNT_STORE);
	celldb = node_pid(call, "celldb");
	empty_bytes = proc_anonymous_bytes(celldb);
}

/* Run FN for each table of this round's slice; its mean time. */
static double slice_us(const struct scale_side *side, void (*fn)(struct cell_table *table))
{
	size_t n = side->size / SCALE_SLICES;
	uint64_t began = bench_now_ns();

	for (size_t i = 0; i < n; i++)
		fn(&tables[side->round * n + i]);
	return timing_us_since(began) / (double)n;
}

static void provision_one(struct cell_table *table)
{
	account_provision(call, table, 1, ACCOUNT_PLAIN);
}

static void provision(const struct scale_side *side)
{
	report_add(side, "provision a new table, us", slice_us(side, provision_one));
}

static void use_one(struct cell_table *table)
{
	row_write(table);
	row_read(table);
}

static void use(const struct scale_side *side)
{
	report_add(side, "its first write and read, us", slice_us(side, use_one));
}

static void footprint(const struct scale_side *side)
{
	timing_await_rest(celldb);
	report_add(side, "anonymous memory, KiB a table",
		   ((double)proc_anonymous_bytes(celldb) - (double)empty_bytes) / 1024 /
			   (double)side->size);
}

static void provision_any(const struct scale_side *side)
{
	provision_one(&tables[timing_random(side->size)]);
}

static void read_any(const struct scale_side *side)
{
	row_read(&tables[timing_random(side->size)]);
}

static void read_first(const struct scale_side *)
{
	row_read(&tables[0]);
}

static void describe_any(const struct scale_side *side)
{
	node_db("describe", tables[timing_random(side->size)].name);
}

static void list_all(const struct scale_side *)
{
	node_db("tables", NULL);
}

/* cellc asks this for each source file with db:: attributes. */
static void states_ask(const struct scale_side *side)
{
	const struct macro_hello hello = { .protocol = 1 };
	struct cell_arena_mark mark = cell_mark(call);
	struct macro_macros macros;

	account_must(call,
		     macro_provider_what_macros_do_you_provide(cell_to(call, "celldb", 0),
							       &hello, &macros),
		     "asking for the states");
	if (macros.n_catalogs != 1 || macros.catalogs[0].n_states != side->size)
		bench_die("the states of some tables are missing");
	cell_rewind(call, mark);
}

static void look(const struct scale_side *side)
{
	double n = (double)side->size;

	report_add(side, "read from one table, p50 us", timing_p50_us(side, read_first));
	report_add(side, "read from any table, p50 us", timing_p50_us(side, read_any));
	report_add(side, "provision again, as a program's start does, p50 us",
		   timing_p50_us(side, provision_any));
	report_add(side, "`cell db describe`, p50 ms",
		   timing_p50_us(side, describe_any) / 1e3);
	report_add(side, "`cell db tables`, p50 us a table",
		   timing_p50_us(side, list_all) / n);
	report_add(side, "the states of all tables for cellc, p50 us a table",
		   timing_p50_us(side, states_ask) / n);
}

static void write_any(const struct scale_side *side)
{
	row_write(&tables[timing_random(side->size)]);
}

static void writes(const struct scale_side *side)
{
	report_add(side, "write to any table, durable, p50 us",
		   timing_p50_us(side, write_any));
}

static void migrate_one(struct cell_table *table)
{
	account_provision(call, table, 1, ACCOUNT_NOTE);
}

static void migrate(const struct scale_side *side)
{
	report_add(side, "add a column, us", slice_us(side, migrate_one));
}

static void restart(const struct scale_side *side)
{
	uint64_t began = bench_now_ns();

	node_kill(call, "celldb");
	row_read(&tables[side->size - 1]);
	row_write(&tables[side->size - 1]);
	report_add(side, "from kill -9 to the next read and write, us a table",
		   timing_us_since(began) / (double)side->size);
}

static void provision_together(const struct scale_side *side)
{
	size_t n = side->size / SCALE_SLICES;
	uint64_t began = bench_now_ns();

	account_provision(call, &tables[side->size], n, ACCOUNT_PLAIN);
	report_add(side, "provision a tenth more in one request, us a table",
		   timing_us_since(began) / (double)n);
}

const struct scale_part scale_tables = {
	"Tables in celldb",
	(const struct scale_step[]){ { begin, 1 },
				     { provision, SCALE_SLICES },
				     { use, SCALE_SLICES },
				     { footprint, 1 },
				     { look, SCALE_ROUNDS },
				     { writes, SCALE_ROUNDS },
				     { migrate, SCALE_SLICES },
				     { restart, 1 },
				     { provision_together, 1 },
				     { 0 } },
};
