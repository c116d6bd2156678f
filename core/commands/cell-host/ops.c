#include "ops.h"

#include "../../runtime/libcell/call/client.h"
#include "../../runtime/libcell/call/server.h"
#include "forward.h"
#include "host.h"

#include <cell/internal/node.h>

#include <core.cell.h>
#include <ops.cell.h>

#define OPS "cell.ops.v1.Ops/"

/* Load waits so long for the program's health. A program that hangs still has figures. */
#define LOAD_HEALTH_MS 200

/* A drain waits so long for the answer to its notice. A program that hangs must still end. */
#define DRAIN_NOTICE_MS 500

/* Statistics and taps wait so long for the rings that the program has. */
#define RECALL_MS 1000

static const struct common_empty nothing;

static struct method_entry *entry_of(struct host *host, uint8_t channel, const char *name)
{
	struct method_entry *entry = server_find(host->rt, channel, cell_method_hash(name));

	cell_assert(entry);
	return entry;
}

static int ask(struct host *host, struct cell_call *call, const char *name, const void *in,
	       void *out)
{
	const struct cell_method *method = entry_of(host, CELL_CHANNEL_OPS, name)->method;

	return connection_invoke(host->program, call, method, in, out, call->deadline_ns,
				 NULL, NULL);
}

int ops_ask_schema(struct host *host, struct ops_schema_report *ret_report)
{
	return ask(host, host->call, OPS "Schema", &nothing, ret_report);
}

bool ops_is_silent(struct host *host, struct cell_call *call)
{
	struct ops_ping_message message = { 0 };

	return host->is_registered && host->program &&
	       ask(host, call, OPS "Ping", &message, &message) == CELL_DEADLINE_EXCEEDED;
}

/* Any answer, also an error, tells cellcore that the cell is alive. So there is no deadline.
 */
static int pulse(struct cell_call *call, void *self)
{
	struct ops_ping_message message = { 0 };
	int r;

	call->deadline_ns = UINT64_MAX;
	cell_idle_begin(call);
	r = ask(self, call, OPS "Ping", &message, &message);
	cell_idle_end(call);
	return r;
}

static int ping(struct cell_call *call, void *self, const struct ops_ping_message *in,
		struct ops_ping_message *out)
{
	struct host *host = self;
	int r = ops_handlers.ping(call, host->rt, in, out);

	return r < 0 ? r : forward_result(host, call, ask(host, call, OPS "Ping", in, out));
}

static const char *reason_of(const struct ops_health_report *report)
{
	if (report->healthy)
		return NULL;
	return *report->reason ? report->reason : "the program gives no reason";
}

static int health(struct cell_call *call, void *self, struct ops_health_report *out)
{
	struct ops_health_report theirs;
	struct host *host = self;
	int r = ask(host, call, OPS "Health", &nothing, &theirs);

	if (r < 0)
		return forward_result(host, call, r);
	cell_set_health(call, reason_of(&theirs));
	r = ops_handlers.health(call, host->rt, out);
	/* libcell's copy may be cut, even within a character. */
	if (!theirs.healthy)
		out->reason = reason_of(&theirs);
	return r;
}

static int load(struct cell_call *call, void *self, struct ops_load_report *out)
{
	struct cell_call *briefly = cell_within_ms(call, LOAD_HEALTH_MS);
	struct ops_health_report theirs;
	struct host *host = self;
	bool has_answered;
	int r;

	loans_bar(&host->loans, call, LOAD_HEALTH_MS);
	has_answered = ask(host, briefly, OPS "Health", &nothing, &theirs) == 0;
	loans_unbar(&host->loans);
	if (has_answered)
		cell_set_health(call, reason_of(&theirs));
	r = ops_handlers.load(call, host->rt, out);
	if (has_answered && !theirs.healthy)
		out->reason = reason_of(&theirs);
	return r;
}

static int stats(struct cell_call *call, void *self, struct ops_stats_report *out)
{
	struct host *host = self;

	loans_bar(&host->loans, call, RECALL_MS);
	loans_unbar(&host->loans);
	return ops_handlers.stats(call, host->rt, out);
}

static int tap(struct cell_call *call, void *self, const struct ops_tap_request *in,
	       struct ops_tap_frame_sink *out)
{
	struct host *host = self;
	int r;

	loans_bar(&host->loans, call, RECALL_MS);
	r = ops_handlers.tap(call, host->rt, in, out);
	loans_unbar(&host->loans);
	return r;
}

static int tracing(struct cell_call *call, void *self, const struct core_tracing_note *in)
{
	struct host *host = self;

	loans_recall(&host->loans);
	return control_handlers.tracing(call, host->rt, in);
}

/* libcell comes first: it checks the caller's rights and the levels. */
static int set_log_level(struct cell_call *call, void *self, const struct ops_log_level *in)
{
	struct common_empty reply;
	struct host *host = self;
	int r = ops_handlers.set_log_level(call, host->rt, in);

	if (r < 0)
		return r;
	return forward_result(host, call, ask(host, call, OPS "SetLogLevel", in, &reply));
}

/*
 * Only the host stream has this method, and an older runtime answers UNIMPLEMENTED. It has no
 * deadline, so a busy program gets it late rather than never.
 */
static void notice_send(struct cell_call *call, void *self)
{
	struct host *host = self;
	const struct cell_method method = {
		.name = "Drain",
		.full_name = OPS "Drain",
		.hash = cell_method_hash(OPS "Drain"),
		.channel = CELL_CHANNEL_OPS,
		.in = &common_empty_type,
		.out = &common_empty_type,
	};
	struct common_empty reply;

	cell_idle_begin(call);
	if (host->program)
		(void)connection_invoke(host->program, call, &method, &nothing, &reply,
					UINT64_MAX, NULL, NULL);
	cell_idle_end(call);
	cell_event_set(&host->told);
}

/* Keep the stream open for the answer. A program may take a failed write for an error. */
static void notice_await(struct cell_call *call, void *self)
{
	struct host *host = self;

	if (cell_spawn_task(call, notice_send, host) == 0)
		(void)cell_event_wait(cell_within_ms(call, DRAIN_NOTICE_MS), &host->told);
}

/* The task runs after the goaway. So a caller whose stream ends calls another instance. */
static void on_drain(struct cell_call *call, void *self)
{
	loans_bar(&((struct host *)self)->loans, call, DRAIN_NOTICE_MS);
	(void)cell_spawn_task(call, notice_await, self);
}

static void replace(struct host *host, uint8_t channel, const char *name,
		    const void *handlers)
{
	struct method_entry *entry = entry_of(host, channel, name);

	entry->handlers = handlers;
	entry->self = host;
}

void ops_take_over(struct host *host)
{
	static const struct core_instance_handlers control = { .pulse = pulse,
							       .tracing = tracing };
	static const struct ops_handlers ops = {
		.ping = ping,
		.health = health,
		.set_log_level = set_log_level,
		.load = load,
		.stats = stats,
		.tap = tap,
	};

	replace(host, CELL_CHANNEL_OPS, OPS "Ping", &ops);
	replace(host, CELL_CHANNEL_OPS, OPS "Health", &ops);
	replace(host, CELL_CHANNEL_OPS, OPS "SetLogLevel", &ops);
	replace(host, CELL_CHANNEL_OPS, OPS "Load", &ops);
	replace(host, CELL_CHANNEL_OPS, OPS "Stats", &ops);
	replace(host, CELL_CHANNEL_OPS, OPS "Tap", &ops);
	replace(host, CELL_CHANNEL_APP, "cell.core.v1.Instance/Pulse", &control);
	replace(host, CELL_CHANNEL_APP, "cell.core.v1.Instance/Tracing", &control);
	cell_before_drain(host->call, on_drain, host);
}
