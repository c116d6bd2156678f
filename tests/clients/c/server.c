/* The conformance server in C: see conformance.proto. */
#include "describe.h"
#include "messages.h"

#include <cell/extend.h>
#include <stdio.h>

#define COUNTERS_MAX 256
#define UPLOAD_MAX 4096
#define TRACE_BYTES 25

struct counter {
	char name[64];
	uint64_t value;
};

static uint64_t *counter_find(struct counter *counters, const char *name)
{
	size_t i = 0;

	while (i < COUNTERS_MAX && counters[i].name[0] && strcmp(counters[i].name, name) != 0)
		i++;
	cell_assert(i < COUNTERS_MAX && strlen(name) < sizeof counters->name);
	memcpy(counters[i].name, name, strlen(name) + 1);
	return &counters[i].value;
}

static int counter_wait(struct cell_call *call, struct counter *counters, const char *name)
{
	const uint64_t *value = counter_find(counters, name);
	int r = 0;

	while (r == 0 && *value == 0)
		r = cell_sleep_ms(call, 2);
	if (r < 0)
		++*counter_find(counters, cell_arena_printf(cell_arena(call), "%s.cancelled", name));
	return r;
}

static const struct conformance_call_info *call_info(struct cell_call *call)
{
	struct conformance_call_info *info = zeros_new(call, sizeof *info);
	const struct cell_peer *peer = cell_call_peer(call);

	*info = (struct conformance_call_info){
		.has_timeout_ms = cell_call_left_ns(call) != UINT64_MAX,
		.timeout_ms = cell_call_left_ns(call) / 1000000,
		.n_trace = cell_call_trace(call) ? TRACE_BYTES : 0,
		.trace = cell_call_trace(call),
		.principal = peer->principal,
		.cell = peer->cell,
		.node = peer->node,
		.instance = peer->instance,
		.uid = peer->uid,
		.outside = peer->is_outside,
		.owner = peer->is_owner,
		.tenant = cell_call_value(call, "tenant"),
	};
	info->idempotency_key = cell_call_idempotency_key(call, &info->n_idempotency_key);
	return info;
}

static void mirror(struct cell_call *call)
{
	struct cell_entries values = cell_call_values(call);
	struct cell_entry *trailers = zeros_new(call, values.n * sizeof *trailers);

	for (size_t i = 0; i < values.n; i++) {
		trailers[i] = values.items[i];
		trailers[i].name =
			cell_arena_printf(cell_arena(call), "t-%s", trailers[i].name);
	}
	cell_assert(cell_set_headers(call, values) == 0);
	cell_assert(cell_set_trailers(call, (struct cell_entries){ trailers, values.n }) ==
		    0);
}

static int perform(struct cell_call *call, void *counters, const struct conformance_request *in,
		   struct conformance_response *out)
{
	int r;

	if (in->increment[0])
		++*counter_find(counters, in->increment);
	r = in->wait_for[0] ? counter_wait(call, counters, in->wait_for) : 0;
	while (r == 0 && in->wait_for_drain && cell_is_healthy(call))
		r = cell_health_wait(call);
	if (r < 0)
		return r;
	if (in->has_health)
		cell_set_health(call, in->health);
	if (in->mirror)
		mirror(call);
	if (in->fail) {
		r = cell_refuse(call, cell_status_from_wire(in->fail->code), "%s",
				in->fail->text);
		(void)cell_error_add_detail(call, &conformance_status_type, in->fail);
		return r;
	}
	if (in->crash[0]) {
		(void)fprintf(stderr, "%s\n", in->crash);
		return cell_refuse(call, CELL_INTERNAL, "the handler failed");
	}
	if (in->forward && in->forward->pass_key) {
		size_t len;
		const uint8_t *key = cell_call_idempotency_key(call, &len);

		call = cell_with_key(call, key, len);
	}
	if (in->forward)
		return conformance_unary(cell_to(call, in->forward->cell, 0), in->forward->request,
					 out);
	*out = (struct conformance_response){
		.count = in->read[0] ? *counter_find(counters, in->read) : 0,
		.values = in->values,
		.description = in->values ? values_describe(call, in->values) : "",
		.n_padding = in->padding_bytes,
		.padding = zeros_new(call, in->padding_bytes),
		.info = call_info(call),
	};
	return 0;
}

static int perform_and_send(struct cell_call *call, void *counters,
			    const struct conformance_request *in,
			    struct conformance_response_sink *out)
{
	struct conformance_response response;
	int r = perform(call, counters, in, &response);

	return r < 0 ? r : conformance_response_send(out, &response);
}

static int notify(struct cell_call *call, void *counters, const struct conformance_request *in)
{
	return perform(call, counters, in, &(struct conformance_response){ 0 });
}

static int download(struct cell_call *call, void *counters, const struct conformance_requests *in,
		    struct conformance_response_sink *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_requests; i++)
		r = perform_and_send(call, counters, &in->requests[i], out);
	return r;
}

static int upload(struct cell_call *call, void *counters, struct conformance_request_source *in,
		  struct conformance_responses *out)
{
	struct conformance_response *all = zeros_new(call, UPLOAD_MAX * sizeof *all), response;
	const struct conformance_request *request;
	size_t n = 0;

	while ((request = conformance_request_recv(in))) {
		int r = perform(call, counters, request, &response);

		if (r < 0)
			return r;
		cell_assert(n < UPLOAD_MAX);
		message_copy(call, &conformance_response_type, &response, &all[n++]);
	}
	*out = (struct conformance_responses){ .n_responses = n, .responses = all };
	return 0;
}

static int converse(struct cell_call *call, void *counters, struct conformance_request_source *in,
		    struct conformance_response_sink *out)
{
	const struct conformance_request *request;
	int r = 0;

	while (r == 0 && (request = conformance_request_recv(in)))
		r = perform_and_send(call, counters, request, out);
	return r;
}

int main(void)
{
	static const struct conformance_handlers handlers = {
		.unary = perform,
		.idempotent = perform,
		.notify = notify,
		.download = download,
		.upload = upload,
		.converse = converse,
	};
	static struct counter counters[COUNTERS_MAX];
	struct cell_call *call = cell_open("conformance");
	int r = cell_serve(call, &conformance_service, &handlers, counters);

	return cell_exit(call, r < 0 ? r : cell_loop_run(call));
}
