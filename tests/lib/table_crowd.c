/*
 * table_crowd FIRST N HOW: work on the tables FIRST to FIRST + N - 1 of the node's celldb,
 * for counting what a table costs among few others and among many.
 *
 *   together  make them in one request, each before the table that it refers to
 *   each      for one after the other: make it, declare it again, check a change of it and
 * its child, change it, describe it and drop it
 *   states    ask for the states of all tables, as cellc does; there must be N
 *   rows      put N rows into table FIRST and then N into the next one, in one commit
 */
#include <cell/cell.h>
#include <celldb.cell.h>
#include <macro.cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <table.cell.h>

static struct cell_call *call;

static void must(int err)
{
	if (!err)
		return;
	fprintf(stderr, "table_crowd: %s\n", cell_error(call)->text);
	exit(1);
}

static const char *name_of(unsigned long number)
{
	return cell_arena_printf(cell_arena(call), "t%lu", number);
}

static struct macro_declared declared_make(unsigned long number, unsigned long parent,
					   const char *doc)
{
	static const struct table_column columns[] = {
		{ .number = 1, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64 },
		{ .number = 2,
		  .name = "up",
		  .type = TABLE_COLUMN_TYPE_UINT64,
		  .nullable = true },
	};
	static const uint32_t id_alone[] = { 1 };
	static const struct table_index key = { .n_columns = 1, .columns = id_alone };
	const struct table_reference reference = { .column = 2, .table = name_of(parent) };
	const struct table_table told = { .store = "crowd",
					  .name = name_of(number),
					  .doc = doc,
					  .n_columns = 2,
					  .columns = columns,
					  .key = &key,
					  .n_references = 1,
					  .references = &reference };
	uint8_t *body = cell_arena_alloc(cell_arena(call), table_table_type.bound(&told));

	return (struct macro_declared){
		.ns = "db",
		.name = told.name,
		.body = body,
		.n_body = (size_t)(table_table_type.encode(&told, body) - body),
	};
}

static void provision(const struct macro_declared *declared, size_t n, bool only_check)
{
	const struct macro_provision_request request = { .program = "crowd",
							 .n_declared = n,
							 .declared = declared,
							 .only_check = only_check };
	struct macro_provisioned answer;

	must(macro_provider_provision(cell_to(call, "celldb", 0), &request, &answer));
	if (answer.status)
		must(cell_refuse(call, CELL_INTERNAL, "%s", answer.diagnostics[0].text));
}

static void run_together(unsigned long first, unsigned long n)
{
	struct macro_declared *declared =
		cell_arena_calloc(cell_arena(call), n, sizeof *declared);

	for (unsigned long i = 0; i < n; i++)
		declared[i] = declared_make(first + i, first + (i + 1 < n ? i + 1 : i), "");
	provision(declared, n, false);
}

static void run_one(unsigned long number)
{
	const struct macro_declared made = declared_make(number, number, "");
	const struct macro_declared changed[] = { declared_make(number, number, "changed"),
						  declared_make(number + 1, number, "") };
	const struct celldb_table_name name = { .store = "", .name = made.name };
	const struct celldb_drop_request drop = { .store = "crowd", .name = made.name };
	struct celldb_table_description description;
	struct celldb_dropped dropped;

	provision(&made, 1, false);
	provision(&made, 1, false);
	provision(changed, 2, true);
	provision(changed, 1, false);
	must(celldb_admin_describe_table(cell_to(call, "celldb", 0), &name, &description));
	must(celldb_admin_drop_table(cell_to(call, "celldb", 0), &drop, &dropped));
}

static void run_each(unsigned long first, unsigned long n)
{
	for (unsigned long i = 0; i < n; i++)
		run_one(first + i);
}

static void run_states(unsigned long, unsigned long n)
{
	const struct macro_hello hello = { .protocol = 1 };
	struct macro_macros macros;

	must(macro_provider_what_macros_do_you_provide(cell_to(call, "celldb", 0), &hello,
						       &macros));
	if (macros.n_catalogs != 1 || macros.catalogs[0].n_states != n)
		must(cell_refuse(call, CELL_INTERNAL, "not %lu states", n));
}

static void run_rows(unsigned long first, unsigned long n)
{
	static const uint8_t id[16] = { 1 };
	const struct table_table_ref tables[] = {
		{ .store = "crowd", .name = name_of(first) },
		{ .store = "crowd", .name = name_of(first + 1) }
	};
	struct table_write *writes =
		cell_arena_calloc(cell_arena(call), 2 * n, sizeof *writes);
	const struct table_commit_request request = { .n_id = sizeof id,
						      .id = id,
						      .n_tables = 2,
						      .tables = tables,
						      .n_writes = 2 * n,
						      .writes = writes };
	struct table_committed committed;

	for (unsigned long i = 0; i < 2 * n; i++) {
		uint8_t *row = cell_arena_alloc(cell_arena(call), 3);

		/* Column 1, as a varint of two bytes. */
		row[0] = 8;
		row[1] = (uint8_t)(i | 128);
		row[2] = (uint8_t)(1 + i / 128);
		writes[i] = (struct table_write){
			.table = i >= n, .kind = TABLE_WRITE_KIND_PUT, .n_row = 3, .row = row
		};
	}
	must(table_tables_commit(cell_to(call, "celldb", 0), &request, &committed));
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(unsigned long first, unsigned long n);
	} ways[] = {
		{ "together", run_together },
		{ "each", run_each },
		{ "states", run_states },
		{ "rows", run_rows },
	};

	for (size_t i = 0; argc == 4 && i < sizeof ways / sizeof *ways; i++) {
		if (strcmp(argv[3], ways[i].name) != 0)
			continue;
		call = cell_open("crowd");
		ways[i].run(strtoul(argv[1], NULL, 10), strtoul(argv[2], NULL, 10));
		return cell_exit(call, 0);
	}
	fprintf(stderr, "usage: table_crowd FIRST N together|each|states|rows\n");
	return 2;
}
