#include "callstate.h"
#include "../base/clock.h"
#include "../base/task_exceptions.h"
#include "../wire/fileset.h"
#include "../wire/secrets.h"
#include "guard.h"
#include "hooks.h"
#include "load.h"
#include "server.h"
#include "server_fault.h"
#include "tally.h"

#include <cell/cell.h>
#include <cell/internal/auth_handler.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/health.h>
#include <cell/internal/node.h>
#include <cell/internal/table/keeper.h>
#include <cell/stream.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ops.cell.h>

/* What every cell answers on the OPS channel (proto/ops.proto). */

#define TAP_BODY_DEFAULT 4096u
#define TAP_BODY_MAX (64u * 1024)
/* Bytes a tap may have queued, what each frame costs beside its body included, before it
 * misses frames. */
#define TAP_QUEUE_MAX (1024u * 1024)
/* Plain calls that a tap remembers. One that it forgets is blanked from then on. */
#define TAP_PLAIN_CALLS 1024

static int ping(struct cell_call *call, void *self, const struct ops_ping_message *in,
		struct ops_ping_message *out)
{
	(void)self;
	if (in->n_data > 1024 * 1024)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "data: %zu bytes, at most 1 MiB", in->n_data);
	*out = *in;
	if (&outbox_hook && in->n_data == strlen(OUTBOX_WAKE) &&
	    facts_have_role(facts_of_caller(call), ROLE_TABLE_KEEPER) &&
	    memcmp(in->data, OUTBOX_WAKE, in->n_data) == 0)
		return outbox_hook.wake(call);
	return 0;
}

void health_on_ask(struct cell_call *call, void (*fn)(struct cell_call *, void *),
		   void *userdata)
{
	call->root->rt->before_health = (struct runtime_hook){ (void (*)(void))fn, userdata };
}

/* Cells route calls by health. They are not told, since each instance has the library. */
static void exceptions_report(struct cell_call *call, struct ops_health_report *report)
{
	const char *path = task_exceptions_fault();

	if (!path || !report->healthy || *cell_call_peer(call)->cell)
		return;
	report->healthy = false;
	report->reason = cell_arena_printf(cell_arena(call), "%s %s", path, TASK_EXCEPTIONS_ADVICE) ?: path;
}

static int health(struct cell_call *call, void *self, struct ops_health_report *out)
{
	struct runtime *rt = self;
	const struct runtime_hook hook = rt->before_health;

	if (hook.fn)
		((void (*)(struct cell_call *, void *))hook.fn)(call, hook.userdata);
	if (rt->linked)
		linked_hook.check_health(rt, call);
	*out = (struct ops_health_report){
		.healthy = rt->health[0] == '\0' && !rt->is_draining,
		.reason = rt->health[0] || !rt->is_draining ? rt->health : "draining",
		.since_ms = (clock_now_ns() - rt->health_since_ns) / 1000000,
		.draining = rt->is_draining,
	};
	if (out->healthy)
		out->reason = guards_warning(rt);
	server_fault_report(call, out);
	exceptions_report(call, out);
	return 0;
}

/* COUNTS stay the runtime's. */
static struct ops_histogram histogram(const struct latency *latency)
{
	return (struct ops_histogram){ .n_counts = LATENCY_BUCKETS, .counts = latency->counts };
}

static void method_stats(struct ops_method_stats *out, const struct method_entry *entry)
{
	const struct method_stats *stats = &entry->stats;

	*out = (struct ops_method_stats){
		.method = entry->method->full_name,
		.calls = stats->calls,
		.errors = stats->errors,
		.in_flight = load_in_flight(stats),
		.p50_ns = latency_quantile(&stats->latency, 0.5),
		.p99_ns = latency_quantile(&stats->latency, 0.99),
		.p999_ns = latency_quantile(&stats->latency, 0.999),
		.max_ns = stats->latency.max_ns,
	};
}

/* The calls that this process makes. */
static int transport_stats(struct cell_call *call, const struct runtime *rt,
			   struct ops_stats_report *out)
{
	struct ops_transport_stats *all;
	struct ops_histogram *histograms;
	size_t n = 0;

	for (const struct transport *at = rt->transports; at; at = at->next)
		n++;
	all = cell_arena_calloc(cell_arena(call), n + 1, sizeof *all);
	histograms = cell_arena_calloc(cell_arena(call), n + 1, sizeof *histograms);
	if (!all || !histograms)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory");
	n = 0;
	for (const struct transport *at = rt->transports; at; at = at->next) {
		if (at->kind == TRANSPORT_OTHER)
			continue;
		histograms[n] = histogram(&at->latency);
		all[n] = (struct ops_transport_stats){
			.transport = transport_name(at->kind), .node = at->node,
			.calls = at->calls, .errors = at->errors,
			.round_trip = &histograms[n],
			.p50_ns = latency_quantile(&at->latency, 0.5),
			.p99_ns = latency_quantile(&at->latency, 0.99),
			.max_ns = at->latency.max_ns,
		};
		n++;
	}
	out->n_transports = n;
	out->transports = all;
	return 0;
}

/* They name members, and count the calls of other clients. */
int ops_may_read_figures(struct cell_call *call)
{
	if (foreign_has_prefix(cell_call_peer(call)->node))
		return call_refuse(call, CELL_PERMISSION_DENIED,
				   "another mesh may not read a cell's statistics");
	return 0;
}

static int stats(struct cell_call *call, void *self, struct ops_stats_report *out)
{
	struct full_stats *full = cell_container_of(out, struct full_stats, report);
	struct runtime *rt = self;
	struct ops_method_stats *methods;
	struct ops_histogram *histograms;
	size_t n = 0;
	int r = ops_may_read_figures(call);

	if (r == 0)
		r = load_by_status(call, rt, &full->by_status);
	if (r == 0)
		r = tally_report(call, rt, &full->by_caller);
	if (r < 0)
		return r;
	if (&outgoing_hook)
		full->more = outgoing_hook.report(call);
	methods = cell_arena_calloc(cell_arena(call), rt->n_methods, sizeof *methods);
	histograms = cell_arena_calloc(cell_arena(call), rt->n_methods, sizeof *histograms);
	if (!methods || !histograms)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory");
	*out = (struct ops_stats_report){
		.uptime_ms = (clock_now_ns() - rt->started_ns) / 1000000,
		.frames_in = rt->stats.frames_in, .frames_out = rt->stats.frames_out,
		.bytes_in = rt->stats.bytes_in, .bytes_out = rt->stats.bytes_out,
		.refused = rt->stats.refused, .unknown = rt->stats.unknown,
		.late = rt->stats.late, .broken_peers = rt->stats.broken_peers,
		.schema_differs = rt->stats.schema_differs,
		.waiting = task_pool_waiting(rt->tasks),
		.log_dropped = cell_log_dropped(), .wakeups = rt->stats.wakeups,
		.calls_in_flight = rt->n_serving,
	};
	for (struct list *at = rt->connections.next; at != &rt->connections; at = at->next) {
		struct connection *conn = list_entry(at, struct connection, all);

		if (conn->role != CONNECTION_SERVER)
			continue;
		out->connections++;
		out->streams += conn->carrier.kind == CARRIER_STREAM;
		out->held_bytes += conn->assembly_bytes;
	}
	for (unsigned i = 0; i < rt->methods_size; i++) {
		const struct method_entry *entry = rt->methods[i];

		if (!entry || entry->is_control)
			continue;
		method_stats(&methods[n], entry);
		histograms[n] = histogram(&entry->stats.latency);
		methods[n].latency = &histograms[n];
		n++;
	}
	out->n_methods = n;
	out->methods = methods;
	return transport_stats(call, rt, out);
}

/*
 * A FileDescriptorSet is a repeated field and nothing else, so the services' sets, one
 * behind the other, are a set. A file that several import is in it once: readers such as
 * Python's refuse another one of its name, as they forget comments before they compare.
 */
static int schema(struct cell_call *call, void *self, struct ops_schema_report *out)
{
	struct runtime *rt = self;
	const char **names = cell_arena_calloc(cell_arena(call), rt->n_services, sizeof *names);
	size_t room = 0, len = 0, n = 0;
	uint8_t *bytes;

	for (unsigned i = 0; i < rt->n_services; i++)
		room += rt->services[i]->schema_len;
	bytes = cell_arena_alloc(cell_arena(call), room);
	if (!names || !bytes)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory");
	for (unsigned i = 0; i < rt->n_services; i++) {
		const struct cell_service *service = rt->services[i];

		/* auth::handler adds it for the door. It is no part of the cell's API. */
		if (rt->linked && strcmp(service->name, CREDENTIALS_SERVICE) == 0)
			continue;
		len = fileset_append(bytes, len, service->schema, service->schema_len);
		names[n++] = service->name;
	}
	*out = (struct ops_schema_report){
		.n_file_descriptor_set = len,
		.file_descriptor_set = bytes,
		.fingerprint = rt->schema,
		.n_services = n,
		.services = names,
	};
	return 0;
}

/*
 * What may show or change more than a caller's own calls is for the node's owner, and for those
 * of other nodes whom he lets look.
 */
static int may_observe(struct cell_call *call)
{
	const struct cell_peer *peer = &list_entry(call->root, struct served, root)->conn->peer;
	const char *node = call->root->rt->node;

	if (peer->is_owner || peer->is_observer)
		return 0;
	if (!peer->cell[0] && strcmp(peer->node, node) != 0)
		return call_refuse(
			call, CELL_PERMISSION_DENIED,
			"%s does not show %s what its cells do; add \"observers = %s\" to its node.conf",
			node, peer->node, peer->node);
	return call_refuse(call, CELL_PERMISSION_DENIED, "only the node's owner may do that");
}

static int set_log_level(struct cell_call *call, void *self, const struct ops_log_level *in)
{
	int r = may_observe(call);

	(void)self;
	if (r < 0)
		return r;
	if (cell_log_set(in->spec) < 0)
		return call_refuse(
			call, CELL_INVALID_ARGUMENT,
			"'%.60s': wanted LEVEL or SUBSYSTEM=LEVEL, comma-separated; "
			"levels err warn info debug",
			in->spec);
	return 0;
}

/* --- tap ----------------------------------------------------------------------------- */

/* A copied frame, waiting for the tap's handler to send it. */
struct tapped {
	struct list node;
	struct ops_tap_frame frame;
	char peer[64];
	uint8_t body[];
};

struct tap {
	struct list node; /* in the runtime's taps */
	struct list queue;
	size_t queued_bytes;
	struct waiter *waiter;
	const struct connection *own; /* its own frames are not shown */
	uint32_t method;              /* hash, 0 = all */
	uint32_t one_in, seen;
	uint32_t body_max;
	uint64_t missed;
	struct cell_arena arena;
	const struct secrets *secrets; /* NULL without memory */
	unsigned n_services;           /* that it has read */
	struct plain_call {
		uint64_t connection, id;
	} * plain;
};

void cell_guard_taps(struct cell_call *call, cell_tap_guard_fn *fn, void *userdata)
{
	if (!call->root->rt)
		return;
	call->root->rt->tap_guard = fn;
	call->root->rt->tap_guard_userdata = userdata;
}

/* Whether the cell's guard lets the bytes fields of this call be seen. */
static bool is_plain(struct tap *tap, struct connection *conn, const struct frame *frame,
		     const uint8_t *body, const struct cell_method *method)
{
	struct plain_call *slot =
		&tap->plain[(conn->id * 61 + frame->call_id) % TAP_PLAIN_CALLS];
	const bool is_whole = frame->kind == FRAME_REQUEST && frame->total == frame->length &&
			      !(frame->flags & FRAME_FLAG_MEMFD);
	struct runtime *rt = conn->rt;

	if (!rt->tap_guard || method->channel == CELL_CHANNEL_OPS ||
	    method->channel == CELL_CHANNEL_MACRO)
		return true;
	if (rt->tap_guard(rt->tap_guard_userdata, method,
			  (struct cell_bytes){ .at = body,
					       .len = is_whole ? frame->length : 0 }))
		*slot = (struct plain_call){ conn->id, frame->call_id };
	return slot->connection == conn->id && slot->id == frame->call_id;
}

/* Blank the secrets in COPY, the first N bytes of BODY. Only a first fragment can be read. */
static void blank(struct tap *tap, struct connection *conn, const struct frame *frame,
		  const uint8_t *body, bool outgoing, const struct method_entry *entry,
		  uint8_t *copy, size_t n)
{
	struct runtime *rt = conn->rt;
	unsigned flags = outgoing ? SECRETS_REPLY : 0;

	if (frame->kind != FRAME_REQUEST && frame->kind != FRAME_ONE_WAY &&
	    frame->kind != FRAME_REPLY && frame->kind != FRAME_ITEM)
		return;
	if (tap->n_services != rt->n_services)
		tap->secrets = secrets_new(&tap->arena, rt->services, rt->n_services);
	tap->n_services = rt->n_services;
	if (!frame->total || frame->flags & FRAME_FLAG_MEMFD)
		flags |= SECRETS_OPAQUE;
	if (entry && !is_plain(tap, conn, frame, body, entry->method))
		flags |= SECRETS_BYTES;
	secrets_blank(tap->secrets, entry && tap->secrets ? entry->method->full_name : NULL,
		      flags, copy, n);
}

static const struct method_entry *method_of(struct runtime *rt, struct connection *conn,
					    const struct frame *frame, uint64_t *ret_began_ns)
{
	*ret_began_ns = 0;
	if ((frame->kind == FRAME_REQUEST || frame->kind == FRAME_ONE_WAY) && frame->code)
		return server_find(rt, frame->channel, frame->code);
	for (struct served *served = conn->served[frame->call_id & (CONNECTION_SERVED_BUCKETS - 1)];
	     served; served = served->next) {
		if (served->id != frame->call_id)
			continue;
		*ret_began_ns = served->started_ns;
		return served->entry;
	}
	return NULL;
}

static void tap_one(struct tap *tap, struct connection *conn, const struct frame *frame,
		    const uint8_t *body, bool outgoing, const struct method_entry *entry,
		    uint64_t began_ns)
{
	/* These channels carry credentials and tickets. */
	const bool is_hidden =
		frame->kind != FRAME_ERROR && (frame->channel == CELL_CHANNEL_TICKET ||
					       frame->channel == CELL_CHANNEL_ISSUE);
	const size_t most = is_hidden ? 0 : tap->body_max;
	size_t n = frame->length < most ? frame->length : most;
	size_t size = sizeof(struct tapped) + n;
	struct tapped *tapped;

	if (conn == tap->own || (tap->method && (!entry || entry->method->hash != tap->method)))
		return;
	if (tap->one_in > 1 && frame->call_id % tap->one_in != 0)
		return;
	if (tap->queued_bytes + size > TAP_QUEUE_MAX || !(tapped = malloc(size))) {
		tap->missed++;
		return;
	}
	(void)snprintf(tapped->peer, sizeof tapped->peer, "%s", conn->peer_cell);
	if (n)
		memcpy(tapped->body, body, n);
	blank(tap, conn, frame, body, outgoing, entry, tapped->body, n);
	tapped->frame = (struct ops_tap_frame){
		.at_ns = clock_ns(CLOCK_REALTIME),
		.peer_cell = tapped->peer,
		.peer_instance = conn->peer.instance,
		.connection = conn->id,
		.outgoing = outgoing,
		.kind = frame->kind,
		.channel = frame->channel,
		.call_id = frame->call_id,
		.code = frame->code,
		.has_flags = true,
		.flags = frame->flags,
		.method = entry ? entry->method->full_name : "",
		.length = frame->total,
		.n_body = n,
		.body = tapped->body,
		.missed = tap->missed,
		.took_ns = began_ns && (frame->kind == FRAME_REPLY ||
					frame->kind == FRAME_ERROR ||
					(frame->kind == FRAME_END && outgoing))
				   ? clock_fast_ns() - began_ns
				   : 0,
	};
	tap->missed = 0;
	tap->queued_bytes += size;
	list_append(&tap->queue, &tapped->node);
	runtime_wake(conn->rt, tap->waiter);
}

/* Values often hold tokens, so no tap sees a metadata block. False if nothing is left to see.
 */
static bool cut_metadata(struct frame *frame, const uint8_t **body)
{
	struct frame_metadata metadata;
	size_t used;

	if (frame_metadata_decode(&metadata, &used, *body, frame->length, NULL) < 0 ||
	    metadata.payload_follows)
		return false;
	*body += used;
	frame->flags &= (uint16_t)~FRAME_FLAG_METADATA;
	frame->length -= (uint32_t)used;
	frame->total -= frame->total ? (uint32_t)used : 0;
	return true;
}

void tap_frame(struct runtime *rt, struct connection *conn, const struct frame *frame,
	       const uint8_t *body, bool outgoing)
{
	const struct method_entry *entry;
	struct frame cut = *frame;
	uint64_t began_ns;

	if (conn->role != CONNECTION_SERVER || frame->kind == FRAME_CONTEXT ||
	    (frame->flags & FRAME_FLAG_METADATA && !cut_metadata(&cut, &body)))
		return;
	frame = &cut;
	entry = method_of(rt, conn, frame, &began_ns);
	/* Two taps would copy each other's copies without end. */
	if (frame->channel == CELL_CHANNEL_OPS &&
	    (frame->kind == FRAME_ITEM || frame->kind == FRAME_CREDIT))
		return;
	for (struct list *at = rt->taps.next; at != &rt->taps; at = at->next)
		tap_one(list_entry(at, struct tap, node), conn, frame, body, outgoing, entry,
			began_ns);
}

void taps_wake(struct runtime *rt)
{
	for (struct list *at = rt->taps.next; at != &rt->taps; at = at->next)
		runtime_wake(rt, list_entry(at, struct tap, node)->waiter);
}

static void tap_drop(struct tap *tap, struct tapped *tapped)
{
	list_unlink(&tapped->node);
	tap->queued_bytes -= sizeof *tapped + tapped->frame.n_body;
	free(tapped);
}

static int tap(struct cell_call *call, void *self, const struct ops_tap_request *in,
	       struct ops_tap_frame_sink *out)
{
	struct runtime *rt = self;
	struct tap tap = {
		.own = list_entry(call->root, struct served, root)->conn,
		.method = in->method[0] ? cell_method_hash(in->method) : 0,
		.one_in = in->one_in,
		.body_max = in->body_max ? in->body_max : TAP_BODY_DEFAULT,
	};
	int r = may_observe(call);

	if (r < 0)
		return r;
	if (tap.body_max > TAP_BODY_MAX)
		return call_refuse(call, CELL_INVALID_ARGUMENT, "body_max: %u bytes, at most %u",
				   tap.body_max, TAP_BODY_MAX);
	tap.plain = cell_arena_calloc(cell_arena(call), TAP_PLAIN_CALLS, sizeof *tap.plain);
	if (!tap.plain)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory");
	cell_arena_init(&tap.arena, 0);
	list_init(&tap.queue);
	list_append(&rt->taps, &tap.node);
	while (r == 0) {
		if (list_is_empty(&tap.queue)) {
			if (rt->is_draining)
				break;
			r = runtime_wait(rt, call->root, &tap.waiter, call->deadline_ns);
			continue;
		}
		while (r == 0 && !list_is_empty(&tap.queue)) {
			struct tapped *tapped = list_entry(tap.queue.next, struct tapped, node);

			r = ops_tap_frame_send(out, &tapped->frame);
			tap_drop(&tap, tapped);
		}
	}
	while (!list_is_empty(&tap.queue))
		tap_drop(&tap, list_entry(tap.queue.next, struct tapped, node));
	list_unlink(&tap.node);
	cell_arena_deinit(&tap.arena);
	return r;
}

const struct ops_handlers ops_handlers = {
	.ping = ping,
	.health = health,
	.stats = stats,
	.schema = schema,
	.set_log_level = set_log_level,
	.tap = tap,
	.load = load_report,
};
