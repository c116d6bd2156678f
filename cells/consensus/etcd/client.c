#include "client.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>

/* A request that takes longer makes us look for a new leader. */
#define SLOW_MS  100
#define RETRY_MS 10

#define ALARM_NO_SPACE 1

#define NEXT_STEP "check endpoints in " CONF_FILE ", then run `cell retire consensus`"

/* ---- Picking a member ---- */

static bool is_usable(const struct endpoint *endpoint, const struct etcd_request *how)
{
	return channel_is_open(&endpoint->channel) && !endpoint->is_suspect &&
	       endpoint->state >= (how->is_local ? ENDPOINT_LEADERLESS : ENDPOINT_ASTRAY);
}

static bool is_better(const struct endpoint *a, const struct endpoint *b)
{
	if (a->state != b->state)
		return a->state > b->state;
	if (a->seen.term != b->seen.term)
		return a->seen.term > b->seen.term;
	return a->leads && !b->leads;
}

/* Two clusters would each grant the same lock. */
static int cluster_check(struct etcd_client *client, const struct endpoint *endpoint,
			 struct cell_error *err)
{
	if (!client->cluster)
		client->cluster = endpoint->seen.cluster;
	if (!endpoint->seen.cluster || endpoint->seen.cluster == client->cluster)
		return 0;
	return cell_fail(err, CELL_UNAUTHENTICATED,
			 "etcd at %s is of cluster %" PRIx64 ", not %" PRIx64 ": " NEXT_STEP,
			 endpoint->name, endpoint->seen.cluster, client->cluster);
}

static const struct endpoint *endpoint_in(const struct etcd_client *client,
					  enum endpoint_state state)
{
	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		if (client->endpoints[i].state == state)
			return &client->endpoints[i];
	return NULL;
}

/* Whether all members hold the store that we know. With MENDS: or all of them do not. */
static int store_check(struct etcd_client *client, bool mends, struct cell_error *err)
{
	const struct endpoint *astray = endpoint_in(client, ENDPOINT_ASTRAY);
	const struct endpoint *ready = endpoint_in(client, ENDPOINT_READY);

	for (size_t i = 0; i < client->conf->n_endpoints; i++) {
		int r = cluster_check(client, &client->endpoints[i], err);

		if (r < 0)
			return r;
	}
	if (astray && ready)
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "etcd at %s is of another cluster than %s: " NEXT_STEP,
				 astray->name, ready->name);
	if (astray && !mends)
		return cell_fail(err, CELL_DATA_LOSS, "etcd at %.50s: %s", astray->name,
				 astray->trouble.text);
	return 0;
}

/* The member that got furthest says best what is wrong. */
static int none_usable(const struct etcd_client *client, struct cell_error *err)
{
	const struct endpoint *furthest = &client->endpoints[0];
	bool has_new = endpoint_in(client, ENDPOINT_NEW);

	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		if (client->endpoints[i].state > furthest->state)
			furthest = &client->endpoints[i];
	return cell_fail(err,
			 furthest->state == ENDPOINT_DENIED && !has_new
				 ? furthest->trouble.code
				 : CELL_ABORTED,
			 "etcd at %s: %s", furthest->name, furthest->trouble.text);
}

int etcd_client_pick(struct etcd_client *client, const struct etcd_request *how,
		     struct endpoint **ret_endpoint, struct cell_error *err)
{
	struct endpoint *best = NULL;
	int r = store_check(client, how->mends, err);

	if (r < 0)
		return r;
	for (size_t i = 0; i < client->conf->n_endpoints; i++) {
		struct endpoint *endpoint = &client->endpoints[i];

		if (is_usable(endpoint, how) && (!best || is_better(endpoint, best)))
			best = endpoint;
	}
	if (!best)
		return none_usable(client, err);
	*ret_endpoint = best;
	return 0;
}

/* ---- Probes ---- */

static void on_probed(struct cell_call *call, void *userdata)
{
	struct etcd_client *client = userdata;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct cell_error err;
	int r = store_check(client, false, &err);

	if (endpoint_in(client, ENDPOINT_READY))
		client->worked_at_ms = now_ms;
	/* An outage counts once calls give up. So the cell starts well while etcd is down. */
	if (!r && now_ms - client->worked_at_ms > 2 * client->conf->timeout_ms)
		r = none_usable(client, &err);
	if (!r)
		err = client->witness.trouble;
	cell_set_health(call, err.code ? err.text : NULL);
}

int etcd_client_start(struct cell_call *root, struct etcd_client *client,
		      const struct conf *conf)
{
	int r = witness_open(&client->witness, conf, cell_error_slot(root));

	client->conf = &conf->etcd;
	client->worked_at_ms = clock_ms(CLOCK_MONOTONIC);
	if (!r && conf->etcd.has_tls)
		r = transport_trust_load(&client->trust, conf, cell_error_slot(root));
	for (size_t i = 0; !r && i < conf->etcd.n_endpoints; i++) {
		struct endpoint *endpoint = &client->endpoints[i];

		endpoint->conf = &conf->etcd;
		endpoint->address = &conf->etcd.endpoints[i];
		endpoint->trust = &client->trust;
		endpoint->witness = &client->witness;
		endpoint->on_probed = on_probed;
		endpoint->userdata = client;
		r = endpoint_start(root, endpoint);
	}
	return r;
}

static void probe_all(struct etcd_client *client)
{
	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		cell_event_set(&client->endpoints[i].probe_now);
}

int etcd_client_verify(struct cell_call *call, struct etcd_client *client)
{
	uint64_t probes[CONF_ENDPOINTS_MAX] = { 0 };
	int r = 0;

	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		probes[i] = client->endpoints[i].probes;
	for (size_t i = 0; i < client->conf->n_endpoints; i++) {
		const struct endpoint *endpoint = &client->endpoints[i];

		/* The first probe to end may have begun before. */
		while (!r && endpoint->state >= ENDPOINT_ASTRAY &&
		       endpoint->probes < probes[i] + 2) {
			probe_all(client);
			r = cell_sleep_ms(call, RETRY_MS);
		}
	}
	return r ? r : store_check(client, false, cell_error_slot(call));
}

static uint64_t latest_term(const struct etcd_client *client)
{
	uint64_t term = 0;

	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		if (client->endpoints[i].seen.term > term)
			term = client->endpoints[i].seen.term;
	return term;
}

/* ---- Asking ---- */

int etcd_stream_wait(struct cell_call *call, struct grpc_stream *stream, uint64_t ms)
{
	struct cell_arena_mark mark = cell_mark(call);
	int r = cell_event_wait(cell_within_ms(call, ms), &stream->event);

	cell_rewind(call, mark);
	return r == CELL_DEADLINE_EXCEEDED && cell_call_left_ns(call) ? ETCD_QUIET : r;
}

/* etcd loses a request that it forwarded to a dead leader, and says so only after 7 s. */
static int answer_wait(struct cell_call *call, struct etcd_client *client,
		       const struct endpoint *endpoint, struct grpc_stream *stream,
		       const struct etcd_request *request)
{
	struct cell_arena *arena = request->arena ? request->arena : cell_arena(call);
	uint64_t term = latest_term(client);

	for (;;) {
		int r = grpc_stream_take(stream, request->out_type, arena, request->out,
					 cell_error_slot(call));

		if (r != GRPC_WAIT)
			return r;
		r = etcd_stream_wait(call, stream, SLOW_MS);
		if (r < 0)
			return r;
		if (r != ETCD_QUIET)
			continue;
		if (latest_term(client) > term ||
		    (!request->is_local && endpoint->state < ENDPOINT_ASTRAY))
			return cell_refuse(call, CELL_UNAVAILABLE, "the leader was lost");
		probe_all(client);
	}
}

/* Whether etcd has looked at the request and said no. */
static bool is_refusal(int r)
{
	switch (r) {
	case CELL_INVALID_ARGUMENT:
	case CELL_NOT_FOUND:
	case CELL_PERMISSION_DENIED:
	case CELL_RESOURCE_EXHAUSTED:
	case CELL_FAILED_PRECONDITION:
	case CELL_OUT_OF_RANGE:
	case CELL_UNIMPLEMENTED:
	case CELL_DATA_LOSS:
	case CELL_UNAUTHENTICATED: return true;
	default: return false;
	}
}

static bool is_worth_a_retry(const struct etcd_client *client, int r, bool is_first)
{
	/* A token is outdated when etcd's users or roles change. The next probe renews it. */
	if (r == CELL_INVALID_ARGUMENT)
		return is_first && *client->conf->user;
	return r == CELL_UNAUTHENTICATED ||
	       (!is_refusal(r) && r != -EMSGSIZE && r != -ENOMEM);
}

/*
 * RESOURCE_EXHAUSTED also stands for too many requests, and for too long a one. Only a full
 * store raises an alarm, and does so before it answers. CELL_ABORTED: it is not full.
 */
static int exhaustion_explain(struct cell_call *call, struct endpoint *endpoint)
{
	static const struct etcd_empty in;
	struct cell_error why = *cell_error(call);
	struct etcd_alarm_list out;
	const struct etcd_request request = {
		ETCD_METHOD("Maintenance/Alarm", empty, &in, alarm_list, &out),
	};

	if (endpoint_ask(call, endpoint, &request) < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", why.text);
	for (size_t i = 0; i < out.n_alarms; i++)
		if (out.alarms[i].kind == ALARM_NO_SPACE)
			return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "%s", why.text);
	return cell_refuse(call, CELL_ABORTED, "%s", why.text);
}

/* CELL_ABORTED: try again. */
static int attempt(struct cell_call *call, struct etcd_client *client,
		   const struct etcd_request *request, bool is_first, bool *in_doubt)
{
	cell_cleanup(grpc_stream_close) struct grpc_stream stream = { 0 };
	struct endpoint *endpoint = NULL;
	int r = etcd_client_pick(client, request, &endpoint, cell_error_slot(call));

	if (!endpoint)
		return r;
	endpoint_stream_open(endpoint, &stream, request->path, request->is_local);
	grpc_stream_send(&stream, request->in_type, request->in, true);
	r = answer_wait(call, client, endpoint, &stream, request);
	if (r == 0)
		return 0;
	if (r == CELL_RESOURCE_EXHAUSTED)
		r = exhaustion_explain(call, endpoint);
	if (request->is_change && stream.was_sent && !is_refusal(r) && r != CELL_ABORTED)
		*in_doubt = true;
	if (!cell_call_is_cancelled(call) && is_worth_a_retry(client, r, is_first)) {
		endpoint->is_suspect = true;
		if (endpoint->state == ENDPOINT_READY)
			endpoint->trouble = *cell_error(call);
		r = CELL_ABORTED;
	}
	return cell_wrap(cell_error_slot(call), r, "etcd at %s", endpoint->name);
}

int etcd_client_ask(struct cell_call *call, struct etcd_client *client,
		    const struct etcd_request *request, bool *in_doubt)
{
	uint64_t until_ms = 0;

	for (;;) {
		int r = attempt(call, client, request, !until_ms, in_doubt);

		if (r != CELL_ABORTED || (request->is_once && *in_doubt))
			return r;
		probe_all(client);
		if (!until_ms)
			until_ms = clock_ms(CLOCK_MONOTONIC) + 2 * client->conf->timeout_ms;
		/* The reason tells the caller more than a missed deadline would. */
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms ||
		    cell_call_left_ns(call) / 1000000 < SLOW_MS)
			return r;
		r = cell_sleep_ms(call, RETRY_MS);
		if (r < 0)
			return r;
	}
}
