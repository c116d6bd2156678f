/* dht: a distributed hash table. See cell-dht(8). */
#include "dht.h"

#include "dht.cell.h"

#include <cell/macro.h>

int main(void)
{
	static struct dht dht;
	struct cell_call *call = cell_open("dht");
	int err = dht_open(&dht, call);

	err = err ? err : cell_serve(call, &dht_service, &dht_handlers, &dht);
	err = err ? err : cell_serve(call, &dht_doctor_service, &dht_doctor_handlers, &dht);
	err = err ? err : cell_provide_kit(call, &dht_kit, NULL);
	err = err ? err : cell_loop_run(call);
	dht_stop(&dht);
	err = cell_exit(call, err);
	dht_close(&dht);
	return err;
}
