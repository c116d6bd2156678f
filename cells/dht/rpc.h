/* The methods of proto/dht.proto that are not in rpc.c, and what they share. */
#pragma once

#include "dht.h"

#include "dht.cell.h"

#define RPC_NAME_MAX CELL_ANNOUNCE_NAME_MAX

/* ---- rpc_value.c ---- */

int rpc_put(struct cell_call *call, void *self, const struct dht_put_request *in,
	    struct dht_stored *out);
int rpc_get(struct cell_call *call, void *self, const struct dht_get_request *in,
	    struct dht_value *out);
int rpc_delete(struct cell_call *call, void *self, const struct dht_delete_request *in,
	       struct dht_stored *out);
int rpc_watch(struct cell_call *call, void *self, const struct dht_watch_request *in,
	      struct dht_value_sink *out);

int rpc_salt(struct cell_call *call, const char *name, struct kad_id *ret_salt);
/* TTL_S as a request has it. */
int rpc_ttl_ms(struct cell_call *call, uint32_t ttl_s, uint64_t *ret_ms);
/* Run a put, and turn its result into a reply or a status. */
int rpc_store(struct dht *dht, struct cell_call *call, const struct kad_put_options *options,
	      struct dht_stored *out);
/* A copy in CALL, or NULL. */
const uint8_t *rpc_copy(struct cell_call *call, const void *bytes, size_t len);

/* ---- rpc_announce.c ---- */

int rpc_announce(struct cell_call *call, void *self, const struct dht_announce_request *in,
		 struct dht_stored_sink *out);
int rpc_find(struct cell_call *call, void *self, const struct dht_find_request *in,
	     struct dht_providers *out);
