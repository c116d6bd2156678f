/* consensus: a key-value store and logs that several nodes agree on. */
#include "consensus.h"

#include <cell/internal/state.h>
#include <stdlib.h>

#include "etcd/etcd.h"

int main(void)
{
	static struct consensus consensus;
	struct cell_call *call = consensus.call = cell_open("consensus");
	const char *dir = cell_state_folder();
	int err, code;

	consensus.node = getenv("CELL_NODE");
	if (dir && consensus.node)
		err = conf_load(&consensus.conf, dir, cell_error_slot(call));
	else
		err = cell_refuse(call, CELL_FAILED_PRECONDITION,
				  "consensus is started by cellcore (cell run consensus)");
	inifile_log(&consensus.conf.warning);
	if (!err && consensus.conf.backend == CONF_ETCD)
		err = etcd_run(call, &consensus.conf);
	else if (!err)
		err = consensus_run(&consensus);
	code = cell_exit(call, err);
	consensus_deinit(&consensus);
	return code;
}
