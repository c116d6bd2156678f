/*
 * false_celldb NODE: run under the name celldb, it calls one method of each service that the
 * celldb of NODE keeps for its own node. It logs each status, and then waits to be stopped.
 */
#include <cell/cell.h>
#include <celldb.cell.h>
#include <macro.cell.h>
#include <stdio.h>
#include <table.cell.h>

static void tell(const char *service, int err)
{
	(void)fprintf(stderr, "%s %s\n", service, cell_status_name(err));
}

int main(int argc, char **argv)
{
	static const struct table_table_ref table = { .store = "all", .name = "secret" };
	struct cell_call *call = cell_open("celldb"), *to;
	struct table_counted counted;
	struct celldb_table_list list;
	struct macro_macros macros;

	cell_assert(argc == 2);
	to = cell_to(call, cell_arena_printf(cell_arena(call), "celldb@%s", argv[1]), 0);
	tell("Tables", table_tables_count(to, &(struct table_scan_request){ .table = &table },
					  &counted));
	tell("Admin",
	     celldb_admin_list_tables(to, &(struct celldb_tables_query){ 0 }, &list));
	tell("Provider",
	     macro_provider_what_macros_do_you_provide(to, &(struct macro_hello){ 0 },
						       &macros));
	return cell_exit(call, cell_loop_run(call));
}
