#include "capability.h"

#include "client.h"
#include "runtime.h"

#include <cell/cell.h>
#include <cell/internal/part.h>
#include <cell/stream.h>
#include <core.cell.h>
#include <stdio.h>

/* The resolver may name an instance that has just ended. It hears of that in this time. */
#define PAUSE_MAX_MS 256

/* Every static program has this file, so it does without the stubs of nucleus.proto. */
#define DISCOVER "cell.nucleus.v1.Nucleus/Discover"
enum { QUERY_CELL_TAG = 1 << 3 | 2, QUERY_NODE_TAG = 2 << 3 | 2 };
enum { ENTRY_CELL = 3, ENTRY_NODE = 4, ENTRY_INSTANCE = 5 };

/* No cell serves this. */
#define PROBE "cell.capability.v1.Probe/Probe"

struct entry {
	char cell[64], node[64];
	uint64_t instance;
};

static struct cell_stream *entries_open(struct cell_call *call,
					const struct core_connect_request *request)
{
	static struct cell_ref none = { .cell = "" };
	uint8_t query[TARGET_NAME_MAX + 4], *end = query;

	*end++ = QUERY_CELL_TAG;
	end = cell_encode_string(end, request->cell);
	*end++ = QUERY_NODE_TAG;
	end = cell_encode_string(end, request->node);
	return cell_stream_open_bytes(call, &none, CELL_CHANNEL_APP, DISCOVER,
				      CELL_METHOD_SERVER_STREAM | CELL_METHOD_IDEMPOTENT,
				      query, (size_t)(end - query));
}

static bool entry_next(struct cell_stream *entries, struct entry *ret)
{
	size_t len;
	struct part entry = { .at = cell_stream_recv_bytes(entries, &len) }, cell, node;

	if (!entry.at)
		return false;
	entry.end = entry.at + len;
	cell = part_find(&entry, ENTRY_CELL);
	node = part_find(&entry, ENTRY_NODE);
	(void)snprintf(ret->cell, sizeof ret->cell, "%.*s", (int)part_len(&cell), cell.at);
	(void)snprintf(ret->node, sizeof ret->node, "%.*s", (int)part_len(&node), node.at);
	ret->instance = part_find(&entry, ENTRY_INSTANCE).value;
	return true;
}

/*
 * Another node refuses a caller only at its first call. So call a method that does not exist:
 * a cell checks the rights before it looks for the method. A failure releases CONN.
 */
static int probe(struct cell_call *call, struct connection *conn)
{
	const struct cell_method method = { .name = "Probe",
					    .full_name = PROBE,
					    .hash = cell_method_hash(PROBE),
					    .channel = CELL_CHANNEL_APP,
					    .in = &common_empty_type,
					    .out = &common_empty_type };
	struct common_empty none = { 0 };
	int r = connection_invoke(conn, call, &method, &none, &none, call->deadline_ns, NULL,
				  NULL);

	if (r == 0 || r == CELL_UNIMPLEMENTED) {
		if (!conn->is_broken && !conn->is_going_away)
			return 0;
		r = call_refuse(call, CELL_UNAVAILABLE, "%s retires", conn->peer_cell);
	}
	connection_break(conn, r, "it takes no calls from here");
	connection_unref(conn);
	return r;
}

/* Ask the resolver once. *RET_IS_STALE: it has named an instance that is gone. */
static int try_each(struct cell_call *call, const struct core_connect_request *request,
		    capability_connect_fn *connect, struct connection **ret_conn,
		    bool *ret_is_stale)
{
	struct cell_stream *entries = entries_open(call, request);
	struct cell_error why = { 0 };
	struct entry next;
	int r;

	*ret_is_stale = false;
	for (bool has_next = entry_next(entries, &next); has_next;) {
		struct core_connect_request real = *request;
		const struct entry entry = next;

		has_next = entry_next(entries, &next);
		real.cell = entry.cell;
		real.node = entry.node;
		real.instance = entry.instance;
		r = connect(call, &real, call->deadline_ns, ret_conn);
		/* With only one cell, there is nothing to choose. */
		if (r == 0 && (has_next || why.code))
			r = probe(call, *ret_conn);
		if (r == 0) {
			(void)cell_stream_end(entries, NULL);
			return 0;
		}
		*ret_is_stale |= r == CELL_UNAVAILABLE || r == CELL_NOT_FOUND;
		if (!why.code || r != CELL_PERMISSION_DENIED)
			(void)cell_fail(&why, r, "%s", cell_error(call)->text);
	}
	r = cell_stream_end(entries, NULL);
	if (r < 0)
		return r;
	if (why.code)
		return call_refuse(call, why.code, "%s: %s", request->cell, why.text);
	return call_refuse(
		call, CELL_NOT_FOUND,
		"no healthy instance has the capability '%s'; `cell discover` lists what runs",
		request->cell);
}

int capability_connect(struct cell_call *call, const struct core_connect_request *request,
		       capability_connect_fn *connect, uint64_t deadline_ns,
		       struct connection **ret_conn)
{
	/* The resolver gets none of the call's key, values and ticket. */
	struct cell_call bare = { .root = call->root,
				  .deadline_ns = deadline_ns,
				  .to_cell = call->root->rt->resolver };

	if (request->instance)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "an instance needs the name of its cell, not '%s'",
				   request->cell);
	if (!bare.to_cell[0])
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the capability '%s' needs a resolver: `resolver = nucleus` in node.conf",
			request->cell);
	for (uint64_t pause_ms = 8;; pause_ms *= 2) {
		bool is_stale;
		int r = try_each(&bare, request, connect, ret_conn, &is_stale);

		if (r == 0 || !is_stale || pause_ms > PAUSE_MAX_MS)
			return r;
		r = cell_sleep_ms(&bare, pause_ms);
		if (r < 0)
			return r;
	}
}
