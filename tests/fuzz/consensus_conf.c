/* consensus.conf: what is accepted is complete. */
#include <cell/cell.h>

#include "consensus/conf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_error err;
	struct conf conf;

	if (conf_parse(&conf, size ? (const char *)data : "", size, &err) < 0)
		return 0;
	cell_assert(conf.heartbeat_ms && conf.heartbeat_ms < conf.election_ms);
	cell_assert((conf.backend == CONF_ETCD) == (conf.etcd.n_endpoints > 0));
	for (size_t i = 0; i < conf.etcd.n_endpoints; i++)
		cell_assert(*conf.etcd.endpoints[i].host && conf.etcd.endpoints[i].port);
	return 0;
}
