/*
 * One member of etcd that the settings name. A task keeps a connection to it, logs in, and
 * probes it with a small read. So callers know which members work before they send a change,
 * and a silent member loses its connection.
 */
#pragma once

#include "channel.h"
#include "etcd.cell.h"
#include "witness.h"

/* One call of a method of etcd. */
struct etcd_request {
	const char *path;
	const struct cell_message_type *in_type, *out_type;
	const void *in;
	void *out;
	struct cell_arena *arena; /* for what OUT points to; NULL = the call's */
	bool is_local;            /* the member answers it without a leader */
	bool is_change;
	bool is_once; /* a change that must not be sent twice */
	bool mends;   /* part of a backup or restore: it may go to a member that is astray */
};

/* The first fields of a request: ETCD_METHOD("KV/Txn", txn, &in, txn_reply, &out). */
#define ETCD_METHOD(name, in_name, in_, out_name, out_)                                      \
	.path = "/etcdserverpb." name, .in_type = &etcd_##in_name##_type,                    \
	.in = (const struct etcd_##in_name *){ in_ }, .out_type = &etcd_##out_name##_type,   \
	.out = (struct etcd_##out_name *)                                                    \
	{                                                                                    \
		out_                                                                         \
	}

enum endpoint_state {
	ENDPOINT_NEW, /* the first probe is under way */
	ENDPOINT_DOWN,
	ENDPOINT_DENIED, /* certificate, password or permission: waiting does not help */
	ENDPOINT_LEARNER,
	ENDPOINT_LEADERLESS,
	ENDPOINT_ASTRAY, /* it holds another store than the witness knows, or has lost changes
			  */
	ENDPOINT_READY,
};

struct endpoint {
	const struct conf_etcd *conf;
	const struct conf_endpoint *address;
	const struct transport_trust *trust;
	struct witness *witness;
	void (*on_probed)(struct cell_call *call, void *userdata);
	void *userdata;

	char name[CONF_TEXT_MAX + 8];
	enum endpoint_state state;
	struct cell_error trouble; /* why it is not ready */
	struct etcd_header seen;   /* in the last answer to a probe */
	bool leads;
	bool has_ordered_progress; /* its progress notes never overtake events */
	bool is_suspect;           /* a request failed since the last probe */
	uint64_t probes;           /* that have ended */
	struct cell_event probe_now;
	char *token;
	struct channel channel;
};

/* Start its task, which ends with ROOT. Set the fields above NAME before. */
int endpoint_start(struct cell_call *root, struct endpoint *endpoint);

void endpoint_stream_open(struct endpoint *endpoint, struct grpc_stream *stream,
			  const char *path, bool is_local);

/* Ask this member, once. As grpc_stream_take(), or CELL_DEADLINE_EXCEEDED if it is silent. */
int endpoint_ask(struct cell_call *call, struct endpoint *endpoint,
		 const struct etcd_request *request);
int endpoint_status(struct cell_call *call, struct endpoint *endpoint,
		    struct etcd_status *ret_status);
