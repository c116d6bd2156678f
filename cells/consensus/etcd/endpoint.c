#include "endpoint.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "secret.cell.h"
#include "verify.h"

/* Between probes: usually, and at least while callers wait. */
#define PROBE_EVERY_MS 500
#define PROBE_PAUSE_MS 25
/* Checking a password costs etcd about 0.1 s of CPU. */
#define DENIED_PAUSE_MS 2000

void endpoint_stream_open(struct endpoint *endpoint, struct grpc_stream *stream,
			  const char *path, bool is_local)
{
	/* With `hasleader`, a member without a leader refuses at once. */
	const struct grpc_header metadata[GRPC_METADATA_MAX] = {
		{ "token", endpoint->token },
		{ "hasleader", is_local ? NULL : "true" },
	};

	grpc_stream_open(stream, &endpoint->channel.grpc, path, metadata);
}

int endpoint_ask(struct cell_call *call, struct endpoint *endpoint,
		 const struct etcd_request *request)
{
	cell_cleanup(grpc_stream_close) struct grpc_stream stream = { 0 };

	call = cell_within_ms(call, endpoint->conf->timeout_ms);
	endpoint_stream_open(endpoint, &stream, request->path, request->is_local);
	grpc_stream_send(&stream, request->in_type, request->in, true);
	for (;;) {
		int r = grpc_stream_take(&stream, request->out_type, cell_arena(call),
					 request->out, cell_error_slot(call));

		if (r != GRPC_WAIT)
			return r;
		r = cell_event_wait(call, &stream.event);
		if (r < 0)
			return r;
	}
}

int endpoint_status(struct cell_call *call, struct endpoint *endpoint,
		    struct etcd_status *ret_status)
{
	static const struct etcd_empty in;
	struct etcd_request request = {
		ETCD_METHOD("Maintenance/Status", empty, &in, status, ret_status),
		.is_local = true,
	};

	return endpoint_ask(call, endpoint, &request);
}

/* Each login asks, so a new password needs no restart. */
static int password_ask(struct cell_call *call, const char *name, struct etcd_login *login)
{
	struct secret_value secret;
	int r = secret_get(call, &(struct secret_name){ name }, &secret);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAUTHENTICATED, "no password");
	login->password = secret.value;
	login->n_password = secret.n_value;
	return 0;
}

static int login(struct cell_call *call, struct endpoint *endpoint)
{
	const struct conf_etcd *conf = endpoint->conf;
	struct etcd_login in = { .n_name = strlen(conf->user),
				 .name = (const uint8_t *)conf->user,
				 .n_password = strlen(conf->password),
				 .password = (const uint8_t *)conf->password };
	struct etcd_login_reply out;
	struct etcd_request request = {
		ETCD_METHOD("Auth/Authenticate", login, &in, login_reply, &out),
	};
	int r = *conf->password_secret ? password_ask(call, conf->password_secret, &in) : 0;

	if (r < 0)
		return r;
	endpoint->is_suspect = true;
	free(cell_steal(&endpoint->token));
	r = endpoint_ask(call, endpoint, &request);
	if (r == CELL_INVALID_ARGUMENT)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "wrong user or password in " CONF_FILE);
	if (r < 0)
		return r == CELL_FAILED_PRECONDITION ? 0 : r;
	endpoint->token = strdup(out.token);
	return endpoint->token ? 0 : no_memory(cell_error_slot(call), "a token");
}

/* Older versions answer a progress request at once, ahead of events that are still queued. */
static bool orders_progress(const char *version)
{
	unsigned long minor, patch;
	char *end;

	if (strncmp(version, "3.", 2) != 0)
		return false;
	minor = strtoul(version + 2, &end, 10);
	patch = *end ? strtoul(end + 1, NULL, 10) : 0;
	return minor > 5 || (minor == 5 && patch >= 13) || (minor == 4 && patch >= 31);
}

/* Some versions tell their status only to root. All works without it. */
static void role_learn(struct cell_call *call, struct endpoint *endpoint, uint64_t member)
{
	struct etcd_status status;
	bool is_known = endpoint_status(call, endpoint, &status) == 0;

	endpoint->leads = is_known && status.leader == member;
	endpoint->has_ordered_progress = is_known && orders_progress(status.version);
}

/* What the versions of etcd answer if a token is missing, expired or outdated. */
static bool wants_login(int r)
{
	return r == CELL_UNAUTHENTICATED || r == CELL_INVALID_ARGUMENT ||
	       r == CELL_PERMISSION_DENIED || r == CELL_UNKNOWN;
}

/* The versions of etcd differ in the status R with which a learner refuses. */
static int learner_check(struct cell_call *call, struct endpoint *endpoint, int r)
{
	struct cell_error why = *cell_error(call);
	struct etcd_status status;

	if ((r == CELL_UNAVAILABLE || r == CELL_FAILED_PRECONDITION) &&
	    endpoint_status(call, endpoint, &status) == 0 && status.learns && status.header) {
		endpoint->seen = *status.header;
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it is a learner: name a member that votes in " CONF_FILE);
	}
	return cell_refuse(call, r, "%s", why.text);
}

static int probe(struct cell_call *call, struct endpoint *endpoint)
{
	const struct conf_etcd *conf = endpoint->conf;
	struct etcd_header seen = { 0 };
	int r = endpoint_verify(call, endpoint, &seen);

	if (wants_login(r) && *conf->user) {
		r = login(call, endpoint);
		r = r ? r : endpoint_verify(call, endpoint, &seen);
	} else if (wants_login(r) && r != CELL_PERMISSION_DENIED) {
		return cell_wrap(cell_error_slot(call), CELL_UNAUTHENTICATED,
				 "set user and password in " CONF_FILE);
	}
	if (r == CELL_PERMISSION_DENIED)
		return cell_refuse(call, r, "the user may not read the prefix '%.100s'",
				   conf->prefix);
	if (!seen.member)
		return learner_check(call, endpoint, r);
	if (r == 0 && (endpoint->state != ENDPOINT_READY || seen.term != endpoint->seen.term))
		role_learn(call, endpoint, seen.member);
	endpoint->seen = seen;
	return r;
}

static int connect_and_probe(struct cell_call *call, struct endpoint *endpoint)
{
	struct channel *channel = &endpoint->channel;
	int r;

	if (!channel_is_open(channel)) {
		r = channel_open(cell_within_ms(call, endpoint->conf->timeout_ms), channel,
				 endpoint->name, endpoint->address, endpoint->trust);
		if (r < 0)
			return r;
		endpoint->is_suspect = true;
		endpoint->seen.term = 0;
	}
	r = probe(call, endpoint);
	if (channel_is_open(channel))
		return r;
	return cell_refuse(call, channel->failure.code, "%s%s", channel->failure.text,
			   endpoint->seen.cluster || endpoint->conf->has_tls
				   ? ""
				   : " (does it expect https?)");
}

static enum endpoint_state state_of(const struct endpoint *endpoint, int r)
{
	if (r == CELL_UNAUTHENTICATED || r == CELL_PERMISSION_DENIED)
		return ENDPOINT_DENIED;
	if (r == CELL_FAILED_PRECONDITION)
		return ENDPOINT_LEARNER;
	if (r == CELL_DATA_LOSS)
		return ENDPOINT_ASTRAY;
	if (r == CELL_UNAVAILABLE && channel_is_open(&endpoint->channel))
		return ENDPOINT_LEADERLESS;
	return r < 0 ? ENDPOINT_DOWN : ENDPOINT_READY;
}

static void state_log(const struct endpoint *endpoint)
{
	bool is_grave =
		endpoint->state == ENDPOINT_DENIED || endpoint->state == ENDPOINT_ASTRAY;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (endpoint->state == ENDPOINT_READY)
		cell_log(CELL_LOG_INFO, "etcd", "member_ready", "address=%s", endpoint->name);
	else
		cell_log(is_grave ? CELL_LOG_ERR : CELL_LOG_WARN, "etcd", "member_unusable",
			 "address=%s reason=\"%s\"", endpoint->name,
			 cell_log_quote(quoted, sizeof quoted, endpoint->trouble.text));
}

static void check(struct cell_call *call, struct endpoint *endpoint)
{
	enum endpoint_state before = endpoint->state;
	int r = connect_and_probe(call, endpoint);

	if (r == CELL_DEADLINE_EXCEEDED)
		(void)cell_refuse(call, r, "no answer within %" PRIu64 " ms",
				  endpoint->conf->timeout_ms);
	if (r < 0)
		(void)cell_fail(&endpoint->trouble, r, "%s", cell_error(call)->text);
	endpoint->state = state_of(endpoint, r);
	endpoint->is_suspect = false;
	if (endpoint->state == ENDPOINT_DOWN)
		channel_close(&endpoint->channel, &endpoint->trouble);
	endpoint->probes++;
	if (cell_call_is_cancelled(call))
		return;
	if (endpoint->state != before)
		state_log(endpoint);
	endpoint->on_probed(call, endpoint->userdata);
}

static void tend(struct cell_call *call, void *userdata)
{
	static const struct cell_error stopping = { CELL_CANCELLED, "the cell stops" };
	struct cell_arena_mark mark = cell_mark(call);
	struct endpoint *endpoint = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		check(call, endpoint);
		(void)cell_sleep_ms(call, endpoint->state == ENDPOINT_DENIED
						  ? DENIED_PAUSE_MS
						  : PROBE_PAUSE_MS);
		(void)cell_event_wait(cell_within_ms(call, PROBE_EVERY_MS),
				      &endpoint->probe_now);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	channel_close(&endpoint->channel, &stopping);
	free(cell_steal(&endpoint->token));
}

int endpoint_start(struct cell_call *root, struct endpoint *endpoint)
{
	const struct conf_endpoint *address = endpoint->address;

	(void)snprintf(endpoint->name, sizeof endpoint->name,
		       strchr(address->host, ':') ? "[%s]:%u" : "%s:%u", address->host,
		       address->port);
	(void)cell_fail(&endpoint->trouble, CELL_UNAVAILABLE, "no answer yet");
	return cell_spawn_task(root, tend, endpoint);
}
