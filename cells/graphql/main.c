/* graphql: executes GraphQL for the front door, and provides the macros of macros.c. */
#include "macros.h"
#include "server.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("graphql");
	struct gql_server server = { 0 };
	int err, exit_code;

	list_init(&server.graphs);
	err = cell_serve(call, &graphql_service, &gql_handlers, &server);
	if (!err)
		err = cell_provide_kit(call, &graphql_kit, NULL);
	if (!err)
		err = cell_loop_run(call);
	exit_code = cell_exit(call, err);
	gql_graphs_shrink(&server.graphs, 0);
	return exit_code;
}
