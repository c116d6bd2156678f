/* The service that the Connect conformance suite calls. Requests say how to answer. */
#include "connectrpc/conformance/v1/service.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <ctype.h>

/* A unary call without a timeout gets libcell's 30 s. The suite asks for a few at most. */
#define ASKED_MAX_MS 20000

/* What the handler has seen since its last reply. */
struct seen {
	struct conformance_conformance_payload_request_info info;
	struct protobuf_any *requests;
};

static struct seen seen_new(struct cell_call *call)
{
	const struct cell_entries values = cell_call_values(call);
	const uint64_t left_ms = cell_call_left_ns(call) / 1000000;
	struct conformance_header *headers =
		cell_arena_calloc(cell_arena(call), values.n, sizeof *headers);
	size_t n = 0;

	for (size_t i = 0; i < values.n; i++) {
		const char **texts;
		size_t k = 0;

		while (k < n && strcmp(headers[k].name, values.items[i].name) != 0)
			k++;
		n += k == n;
		texts = array_copy(cell_arena(call), headers[k].value, headers[k].n_value, 1,
				   sizeof *texts);
		texts[headers[k].n_value] = values.items[i].value;
		headers[k] = (struct conformance_header){ values.items[i].name,
							  headers[k].n_value + 1, texts };
	}
	return (struct seen){ .info = { .n_request_headers = n,
					.request_headers = headers,
					.has_timeout_ms = left_ms < ASKED_MAX_MS,
					.timeout_ms = (int64_t)left_ms } };
}

static void seen_add(struct cell_call *call, struct seen *seen,
		     const struct cell_message_type *type, const void *request)
{
	struct cell_arena *arena = cell_arena(call);
	const struct cell_bytes bytes = message_encode(arena, type, request);
	struct protobuf_any *any = array_push(arena, seen->requests, seen->info.n_requests);

	*any = (struct protobuf_any){ cell_arena_printf(arena, "type.googleapis.com/%s",
							type->name),
				      bytes.len, bytes.at };
	seen->info.requests = seen->requests;
}

static struct cell_entries entries(struct cell_call *call,
				   const struct conformance_header *headers, size_t n_headers)
{
	struct cell_entry *items = NULL;
	size_t n = 0;

	for (size_t i = 0; i < n_headers; i++) {
		char *name = cell_arena_strdup(cell_arena(call), headers[i].name);

		for (char *c = name; *c; c++)
			*c = (char)tolower(*c);
		for (size_t k = 0; k < headers[i].n_value; k++)
			*array_push(cell_arena(call), items, n) =
				(struct cell_entry){ name, headers[i].value[k],
						     strlen(headers[i].value[k]) };
	}
	return (struct cell_entries){ items, n };
}

/* HOW is either kind of definition. */
#define metadata_set(call, how)                                                              \
	((void)cell_set_headers(call, entries(call, how->response_headers,                   \
					      how->n_response_headers)),                     \
	 (void)cell_set_trailers(call, entries(call, how->response_trailers,                 \
					       how->n_response_trailers)))

/* SEEN is NULL if a reply has shown it. */
static int fail(struct cell_call *call, const struct conformance_error *error,
		const struct seen *seen)
{
	int r = cell_refuse(call, cell_status_from_wire(error->code), "%s", error->message);

	for (size_t i = 0; i < error->n_details; i++)
		(void)cell_error_add_detail_bytes(call,
						  strrchr(error->details[i].type_url, '/') +
							  1,
						  error->details[i].value,
						  error->details[i].n_value);
	if (seen)
		(void)cell_error_add_detail(
			call, &conformance_conformance_payload_request_info_type,
			&seen->info);
	return r;
}

static int answer(struct cell_call *call,
		  const struct conformance_unary_response_definition *how,
		  const struct seen *seen, const struct conformance_conformance_payload **ret)
{
	struct conformance_conformance_payload payload = { .request_info = &seen->info };

	if (how) {
		metadata_set(call, how);
		if (how->response_delay_ms && cell_sleep_ms(call, how->response_delay_ms) < 0)
			return cell_error(call)->code;
		if (how->error)
			return fail(call, how->error, seen);
		payload.n_data = how->n_response_data;
		payload.data = how->response_data;
	}
	*ret = message_clone(cell_arena(call), &conformance_conformance_payload_type,
			     &payload);
	return 0;
}

static int unary(struct cell_call *call, void *, const struct conformance_unary_request *in,
		 struct conformance_unary_response *out)
{
	struct seen seen = seen_new(call);

	seen_add(call, &seen, &conformance_unary_request_type, in);
	return answer(call, in->response_definition, &seen, &out->payload);
}

static int client_stream(struct cell_call *call, void *,
			 struct conformance_client_stream_request_source *in,
			 struct conformance_client_stream_response *out)
{
	const struct cell_message_type *type = &conformance_client_stream_request_type;
	const struct conformance_client_stream_request *item, *first = NULL;
	struct seen seen = seen_new(call);

	while ((item = conformance_client_stream_request_recv(in))) {
		first = first ? first : message_clone(cell_arena(call), type, item);
		seen_add(call, &seen, type, item);
	}
	return answer(call, first ? first->response_definition : NULL, &seen, &out->payload);
}

/* Send reply number I. The replies of both streaming methods have the same fields. */
static int item_send(struct cell_call *call, void *sink,
		     const struct conformance_stream_response_definition *how, size_t i,
		     struct seen *seen)
{
	const struct conformance_conformance_payload payload = {
		how->response_data[i].len, how->response_data[i].at,
		seen->info.n_requests ? &seen->info : NULL
	};
	int r = how->response_delay_ms ? cell_sleep_ms(call, how->response_delay_ms) : 0;

	r = r ? r
	      : cell_stream_send(sink,
				 &(struct conformance_bidi_stream_response){ &payload });
	*seen = (struct seen){ 0 };
	return r;
}

/* Send the replies from number I on, and end. */
static int items_send(struct cell_call *call, void *sink,
		      const struct conformance_stream_response_definition *how, size_t i,
		      struct seen *seen)
{
	int r = 0;

	while (r == 0 && i < how->n_response_data)
		r = item_send(call, sink, how, i++, seen);
	return r == 0 && how->error ? fail(call, how->error, i ? NULL : seen) : r;
}

static int server_stream(struct cell_call *call, void *,
			 const struct conformance_server_stream_request *in,
			 struct conformance_server_stream_response_sink *out)
{
	struct seen seen = seen_new(call);

	if (!in->response_definition)
		return 0;
	seen_add(call, &seen, &conformance_server_stream_request_type, in);
	metadata_set(call, in->response_definition);
	(void)cell_send_headers(call);
	return items_send(call, out, in->response_definition, 0, &seen);
}

static int bidi_stream(struct cell_call *call, void *,
		       struct conformance_bidi_stream_request_source *in,
		       struct conformance_bidi_stream_response_sink *out)
{
	const struct cell_message_type *type = &conformance_bidi_stream_request_type;
	const struct conformance_bidi_stream_request *item, *first = NULL;
	const struct conformance_stream_response_definition *how = NULL;
	struct seen seen = seen_new(call);
	size_t sent = 0;
	int r = 0;

	while (r == 0 && (item = conformance_bidi_stream_request_recv(in))) {
		seen_add(call, &seen, type, item);
		if (!first) {
			first = message_clone(cell_arena(call), type, item);
			how = first->response_definition;
			if (how)
				metadata_set(call, how);
			if (first->full_duplex)
				(void)cell_send_headers(call);
		}
		if (!first->full_duplex)
			continue;
		if (!how || sent == how->n_response_data)
			break;
		r = item_send(call, out, how, sent++, &seen);
	}
	return r == 0 && how ? items_send(call, out, how, sent, &seen) : r;
}

int main(void)
{
	static const struct conformance_conformance_service_handlers handlers = {
		unary, server_stream, client_stream, bidi_stream, NULL, NULL,
	};
	struct cell_call *call = cell_open("conformance");
	int r = cell_serve(call, &conformance_conformance_service_service, &handlers, NULL);

	return cell_exit(call, r ? r : cell_loop_run(call));
}
