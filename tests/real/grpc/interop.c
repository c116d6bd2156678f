/* The service that gRPC's interop client calls. */
#include "grpc/testing/test.cell.h"

#include <cell/cell.h>

static const uint8_t zeros[1 << 20];

static void metadata_echo(struct cell_call *call)
{
	const struct cell_entries values = cell_call_values(call);
	const struct cell_entry *header =
		cell_entries_find(values, "x-grpc-test-echo-initial");
	const struct cell_entry *trailer =
		cell_entries_find(values, "x-grpc-test-echo-trailing-bin");

	if (trailer)
		(void)cell_set_trailers(call, (struct cell_entries){ trailer, 1 });
	if (header && cell_set_headers(call, (struct cell_entries){ header, 1 }) == 0)
		(void)cell_send_headers(call);
}

static int status_echo(struct cell_call *call, const struct testing_echo_status *status)
{
	return status && status->code
		       ? cell_refuse(call, cell_status_from_wire((uint32_t)status->code),
				     "%s", status->message)
		       : 0;
}

static int empty_call(struct cell_call *, void *, const struct testing_empty *,
		      struct testing_empty *)
{
	return 0;
}

static int unary_call(struct cell_call *call, void *, const struct testing_simple_request *in,
		      struct testing_simple_response *out)
{
	struct testing_payload *payload = cell_arena_alloc(cell_arena(call), sizeof *payload);

	*payload = (struct testing_payload){ .n_body = (size_t)in->response_size,
					     .body = zeros };
	out->payload = payload;
	metadata_echo(call);
	return status_echo(call, in->response_status);
}

static int streaming_output_call(struct cell_call *call, void *,
				 const struct testing_streaming_output_call_request *in,
				 struct testing_streaming_output_call_response_sink *out)
{
	int r = status_echo(call, in->response_status);

	for (size_t i = 0; r == 0 && i < in->n_response_parameters; i++) {
		const struct testing_payload payload = {
			.n_body = (size_t)in->response_parameters[i].size, .body = zeros
		};

		r = testing_streaming_output_call_response_send(
			out, &(struct testing_streaming_output_call_response){
				     .payload = &payload });
	}
	return r;
}

static int streaming_input_call(struct cell_call *, void *,
				struct testing_streaming_input_call_request_source *in,
				struct testing_streaming_input_call_response *out)
{
	const struct testing_streaming_input_call_request *item;

	while ((item = testing_streaming_input_call_request_recv(in)))
		out->aggregated_payload_size += (int32_t)item->payload->n_body;
	return 0;
}

static int full_duplex_call(struct cell_call *call, void *,
			    struct testing_streaming_output_call_request_source *in,
			    struct testing_streaming_output_call_response_sink *out)
{
	const struct testing_streaming_output_call_request *item;
	int r = 0;

	metadata_echo(call);
	while (r == 0 && (item = testing_streaming_output_call_request_recv(in)))
		r = streaming_output_call(call, NULL, item, out);
	return r;
}

int main(void)
{
	static const struct testing_test_service_handlers handlers = {
		.empty_call = empty_call,
		.unary_call = unary_call,
		.streaming_output_call = streaming_output_call,
		.streaming_input_call = streaming_input_call,
		.full_duplex_call = full_duplex_call,
	};
	struct cell_call *call = cell_open("interop");
	int r = cell_serve(call, &testing_test_service_service, &handlers, NULL);

	return cell_exit(call, r ? r : cell_loop_run(call));
}
