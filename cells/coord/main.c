/* coord: locks, leaders, rate limits and once marks, kept in the cell consensus. */
#include "coord.h"

#include <cell/cell.h>
#include <cell/macro.h>
#include <sodium.h>

int main(void)
{
	struct cell_call *call = cell_open("coord");
	struct coord coord = { .root = call };
	int err =
		sodium_init() < 0 ? cell_refuse(call, CELL_INTERNAL, "no random numbers") : 0;
	int exit_code;

	err = err ? err : cell_serve(call, &coord_service, &coord_handlers, &coord);
	err = err ? err
		  : cell_serve(call, &coord_permits_service, &coord_permits_handlers, &coord);
	err = err ? err : cell_provide_kit(call, &coord_kit, &coord);
	exit_code = cell_exit(call, err ? err : cell_loop_run(call));
	admit_deinit(&coord);
	hash_deinit(&coord.places_by_name);
	hash_deinit(&coord.places_by_ticket);
	return exit_code;
}
