/*
 * table_crowd FIRST N HOW: work on the tables FIRST to FIRST + N - 1 of the node's celldb,
 * for counting what a table costs among few others and among many.
 *
 *   together  make them in one request, each before the table that it refers to
 *   each      for one after the other: make it, declare it again, check a change of it and
 * its child, change it, describe it and drop it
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

int main(int argc, char **argv)
{
	unsigned long first, n;

	if (argc != 4 || (strcmp(argv[3], "together") != 0 && strcmp(argv[3], "each") != 0)) {
		fprintf(stderr, "usage: table_crowd FIRST N together|each\n");
		return 2;
	}
	first = strtoul(argv[1], NULL, 10);
	n = strtoul(argv[2], NULL, 10);
	call = cell_open("crowd");
	if (strcmp(argv[3], "together") == 0)
		run_together(first, n);
	else
		for (unsigned long i = 0; i < n; i++)
			run_one(first + i);
	return cell_exit(call, 0);
}
