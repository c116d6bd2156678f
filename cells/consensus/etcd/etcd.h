/* The cell with `backend = etcd`: the services of proto/kv.proto on an etcd cluster. */
#pragma once

#include <cell/call.h>

#include "../conf.h"

/*
 * Serve until the cell is told to stop; etcd need not be up yet. Once in a process. CONF must
 * outlive ROOT. Returns 0, or an error with its text in ROOT.
 */
int etcd_run(struct cell_call *root, const struct conf *conf);
