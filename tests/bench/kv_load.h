/* What kv_load asks of a key-value store. */
#pragma once

#include <cell/cell.h>

enum load_op { LOAD_PUT, LOAD_GET, LOAD_STALE };

struct load_request {
	enum load_op op;
	const char *key;
	const uint8_t *value; /* what a put writes, and a read must find */
	size_t value_bytes;
};

/*
 * Make one call, and wait for it. Returns 0, CELL_ABORTED if the store has no leader,
 * CELL_DATA_LOSS if a read finds anything but the value, or another status; the text is in
 * CALL.
 */
typedef int load_fn(struct cell_call *call, const struct load_request *request);

/*
 * Have etcd_call() use the member at ADDRESS ("127.0.0.1:2379"). With NEEDS_LEADER it asks
 * etcd to refuse calls while there is no leader; by default etcd lets them wait.
 */
void etcd_use(struct cell_call *root, const char *address, bool needs_leader);
load_fn etcd_call;
