/* What kv_load asks of a key-value store. */
#pragma once

#include <cell/cell.h>
#include <netinet/in.h>

#define LOAD_CLIENTS_MAX 1000
#define LOAD_VALUE_MAX   (1 << 20)

enum load_op { LOAD_PUT, LOAD_GET, LOAD_STALE };

struct load_request {
	enum load_op op;
	const char *key;
	const uint8_t *value; /* what a put writes, and a read must find */
	size_t value_bytes;
	uint64_t serial; /* a table keeps it too, so that each put changes the row */
};

/*
 * Make one call, and wait for it. Returns 0, CELL_ABORTED if the store has no leader,
 * CELL_DATA_LOSS if a read finds anything but the value, or another status; the text is in
 * CALL.
 */
typedef int load_fn(struct cell_call *call, const struct load_request *request);

/* Dies unless TEXT is IP:PORT. */
struct sockaddr_in load_address(const char *text);

/*
 * Have etcd_call() use the member at ADDRESS ("127.0.0.1:2379"). With NEEDS_LEADER it asks
 * etcd to refuse calls while there is no leader; by default etcd lets them wait.
 */
void etcd_use(struct cell_call *root, const char *address, bool needs_leader);
load_fn etcd_call;

/* These only put, each into a table that it creates. They die if that fails. */
void celldb_use(struct cell_call *root, const char *engine, const char *mode);
load_fn celldb_call;
void dqlite_use(struct cell_call *root, const char *leader_address);
load_fn dqlite_call;
void postgres_use(const char *conninfo, size_t n_clients);
load_fn postgres_call;
