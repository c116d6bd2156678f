/* The etcd cluster as a whole: picks a member for each request, and another if that one
 * fails. */
#pragma once

#include "endpoint.h"

struct etcd_client {
	const struct conf_etcd *conf;
	struct transport_trust trust;
	uint64_t cluster;      /* the id that was seen first; we never talk to another */
	uint64_t worked_at_ms; /* when a member was last ready, or the cell started */
	struct witness witness;
	struct endpoint endpoints[CONF_ENDPOINTS_MAX];
};

/* Start to connect. CLIENT is zeroed; it and CONF must outlive ROOT. */
int etcd_client_start(struct cell_call *root, struct etcd_client *client,
		      const struct conf *conf);

/*
 * The best member now for a request with the flags of HOW, the leader if possible. If there
 * is none: CELL_ABORTED, or CELL_UNAUTHENTICATED, CELL_PERMISSION_DENIED or CELL_DATA_LOSS if
 * waiting does not help.
 */
int etcd_client_pick(struct etcd_client *client, const struct etcd_request *how,
		     struct endpoint **ret_endpoint, struct cell_error *err);

/* Probe the members that answer anew, and wait for that. CELL_DATA_LOSS: one is astray. */
int etcd_client_verify(struct cell_call *call, struct etcd_client *client);

/*
 * Send REQUEST until a member answers it. Gives up two time-outs after the first failure.
 * Returns 0, the status with which etcd refused it, -EMSGSIZE if the answer is too long, or
 * an error of etcd_client_pick() or of waiting. CELL_RESOURCE_EXHAUSTED means that the store
 * is full. Sets *IN_DOUBT if a change left and got no
 * answer.
 */
int etcd_client_ask(struct cell_call *call, struct etcd_client *client,
		    const struct etcd_request *request, bool *in_doubt);

/* Wait for STREAM's event. Returns 0, ETCD_QUIET after MS, or why CALL has ended. */
enum { ETCD_QUIET = 1 };
int etcd_stream_wait(struct cell_call *call, struct grpc_stream *stream, uint64_t ms);
