/*
 * What travels with a call: key, values, headers, trailers, details and long texts. The
 * server sends back what it gets with the value "mirror" (trial.c).
 */
#include "child.h"
#include "duo.h"
#include "gateways.h"

#include "libcell/call/callstate.h"
#include "libcell/transport/sock.h"

#include <fcntl.h>
#include <unistd.h>

#include "test.h"

static const struct cell_entry sent[] = {
	{ "mirror", "", 0 },
	{ "x-bin", "\0\xff\n", 3 },
	{ "tag", "one", 3 },
	{ "tag", "two", 3 },
};

static struct duo duo;
static struct cell_call *call;
static struct cell_metadata got;
static struct cell_ref trial = CELL_REF("trial");
static struct trial_blob blob;
static struct trial_count count;

#define OK(expression) ck_assert_ok(expression, cell_error(call))

static void start(enum duo_link link)
{
	duo_gateways = gateways_start;
	duo_start(&duo, link);
	call = cell_with_values(duo.client, (struct cell_entries){ sent, COUNT(sent) });
	call = cell_with_metadata(cell_with_key(call, "k\0y", 3), &got);
}

static void stop(void)
{
	if (duo.client)
		ck_assert_exited(duo_stop(&duo), 0);
}

static void assert_sent(struct cell_entries list)
{
	ck_assert_uint_ge(list.n, COUNT(sent));
	for (size_t i = 0; i < COUNT(sent); i++) {
		ck_assert_str_eq(list.items[i].name, sent[i].name);
		ck_assert_uint_eq(list.items[i].len, sent[i].len);
		ck_assert_mem_eq(list.items[i].value, sent[i].value, sent[i].len + 1);
	}
}

static void assert_mirrored(void)
{
	assert_sent(got.headers);
	ck_assert_uint_eq(got.trailers.n, 1);
	ck_assert_uint_eq(got.trailers.items[0].len, 3);
	ck_assert_mem_eq(got.trailers.items[0].value, "k\0y", 3);
	got = (struct cell_metadata){ 0 };
}

static char *repeated(char c, size_t n)
{
	return memset(cell_arena_calloc(cell_arena(call), 1, n + 1), c, n);
}

static int fail_with(const char *text)
{
	return trial_fail(call,
			  &(struct trial_failure){ .status = CELL_ABORTED, .text = text });
}

static struct cell_stream *open_stream(const char *method)
{
	return cell_stream_open(call, &trial, trial_method(method), NULL);
}

TEST_DEFAULTS(.after = stop, .timeout_s = 60);

/* The first call has to wait for the server's hello. */
TEST(context_travels_with_every_unary_call, .times = 3)
{
	struct cell_future future;
	const uint8_t *bytes;
	size_t len;

	start((enum duo_link)_i);
	OK(trial_once(call, &(struct trial_blob){ 0 }, &blob));
	assert_mirrored();
	OK(cell_invoke_bytes(call, &trial, 0, "cell.trial.v1.Trial/Once", NULL, 0, &bytes,
			     &len));
	assert_mirrored();
	future = cell_invoke_start(call, &trial, trial_method("Once"),
				   &(struct trial_blob){ 0 });
	OK(cell_invoke_wait(&future, &blob));
	assert_mirrored();

	call = cell_with_value(cell_to(cell_within_ms(call, 50000), "trial", 0), "big",
			       repeated('v', 16000));
	blob = (struct trial_blob){ .n_data = 100000,
				    .data = (uint8_t *)repeated('d', 100000) };
	OK(trial_once(call, &blob, &blob));
	ck_assert_uint_eq(blob.n_data, 100000);
	ck_assert_uint_eq(cell_entries_find(got.headers, "big")->len, 16000);
	assert_mirrored();

	OK(trial_echo(call, &blob, &blob));
	ck_assert_uint_eq(got.headers.n + got.trailers.n, 0);
}

TEST(context_travels_with_payloads, .times = 3)
{
	struct cell_payload *payload;

	start((enum duo_link)_i);
	payload = cell_payload_new(call, 1 << 20);
	for (int i = 0; i < 2; i++) {
		OK(cell_invoke_payload(call, &trial, trial_method("Digest"), payload,
				       &count));
		ck_assert_uint_eq(count.items, 1);
		assert_mirrored();
	}
	OK(trial_make(call, &(struct trial_many_request){ .size = 1 << 20 }, &blob));
	assert_mirrored();
}

TEST(refused_payloads_leave_the_connection_whole, .times = 2)
{
	struct cell_method unknown = *trial_method("Digest");
	struct cell_payload *payload;

	start((enum duo_link)_i);
	payload = cell_payload_new(call, 100000);
	unknown.hash++;
	for (int i = 0; i < 3 * CONNECTION_PAYLOADS_MAX; i++)
		ck_assert_int_eq(cell_invoke_payload(call, &trial, &unknown, payload, &count),
				 CELL_UNIMPLEMENTED);
	OK(cell_invoke_payload(call, &trial, trial_method("Digest"), payload, &count));
}

TEST(a_one_way_call_has_values)
{
	start(DUO_RING);
	OK(cell_post(call, &trial, trial_method("Note"), &(struct trial_blob){ 0 }));
	OK(trial_notes(call, &count));
	ck_assert_uint_eq(count.items, 1 + COUNT(sent));
}

TEST(headers_come_before_the_first_item_and_trailers_at_the_end, .times = 3)
{
	struct cell_arena_mark mark;
	struct cell_stream *stream;

	start((enum duo_link)_i);
	stream = open_stream("Chat");
	mark = cell_mark(call);
	OK(cell_stream_send_bytes(stream, NULL, 0));
	assert_sent(cell_stream_headers(stream));
	OK(cell_stream_close_send(stream));
	while (cell_stream_recv(stream))
		cell_rewind(call, mark);
	OK(cell_stream_end(stream, NULL));
	assert_mirrored();

	OK(cell_stream_end(open_stream("Sum"), &count));
	assert_mirrored();

	call = cell_with_value(call, "early", "");
	stream = open_stream("Chat");
	assert_sent(cell_stream_headers(stream));
	OK(cell_stream_end(stream, NULL));
	assert_sent(got.headers);
}

TEST(an_error_has_its_whole_text_and_its_details, .times = 3)
{
	const char *text;

	start((enum duo_link)_i);
	text = repeated('e', 5000);
	ck_assert_int_eq(fail_with(text), CELL_ABORTED);
	assert_mirrored();
	ck_assert_uint_eq(strlen(cell_error(call)->text), CELL_ERROR_TEXT_MAX - 1);
	ck_assert_str_eq(cell_error_text(call), text);
	ck_assert(cell_error_detail(call, &trial_count_type, &count));
	ck_assert_uint_eq(count.bytes, 5000);
	ck_assert(!cell_error_detail(call, &trial_blob_type, &blob));

	ck_assert_int_eq(fail_with("a\tb\n\x1b"), CELL_ABORTED);
	ck_assert_str_eq(cell_error(call)->text, "a b  ");
	ck_assert_str_eq(cell_error_text(call), "a\tb\n ");
	ck_assert_int_eq(fail_with(repeated('e', 20000)), CELL_ABORTED);
	ck_assert_uint_eq(strlen(cell_error_text(call)), CELL_CONTEXT_MAX_BYTES);
}

TEST(details_stay_through_a_wrap_and_end_with_their_error)
{
	start(DUO_RING);
	(void)fail_with(repeated('e', 300));
	(void)cell_wrap(cell_error_slot(call), CELL_ABORTED, "paying: card");
	ck_assert_uint_eq(cell_error_details(call).n, 1);
	ck_assert_str_eq(cell_error_text(call),
			 cell_arena_printf(cell_arena(call), "paying: card: %s",
					   repeated('e', 300)));
	(void)cell_fail(cell_error_slot(call), CELL_ABORTED, "another");
	ck_assert_uint_eq(cell_error_details(call).n, 0);
	ck_assert_str_eq(cell_error_text(call), "another");

	(void)fail_with("same");
	call = duo.client;
	(void)fail_with("same");
	ck_assert_uint_eq(cell_error_details(call).n, 0);
	ck_assert_int_eq(cell_error_add_detail_bytes(call, "a b", "", 0),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_error_add_detail_bytes(call, "a.B", repeated('d', 17000),
						     17000),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_str_eq(cell_error_text(call), "same");
}

TEST(details_come_back_with_an_error_that_was_saved)
{
	struct cell_error saved;

	start(DUO_RING);
	(void)fail_with("first");
	saved = *cell_error(call);
	call = duo.client;
	(void)fail_with("while cleaning up");
	ck_assert_uint_eq(cell_error_details(call).n, 0);
	*cell_error_slot(call) = saved;
	ck_assert_uint_eq(cell_error_details(call).n, 1);
}

TEST(a_value_replaces_those_of_its_name_only_in_the_new_call)
{
	struct cell_call *other;

	start(DUO_RING);
	other = cell_with_value(cell_with_value(call, "tag", "three"), "x-bin", NULL);
	ck_assert_uint_eq(cell_call_values(other).n, 2);
	ck_assert_str_eq(cell_call_value(other, "tag"), "three");
	assert_sent(cell_call_values(call));
	ck_assert_ptr_null(cell_call_value(duo.client, "tag"));
}

TEST(a_bad_argument_fails_the_stub)
{
	start(DUO_RING);
	ck_assert_int_eq(trial_notes(cell_with_value(call, "Tag", ""), &count),
			 CELL_INVALID_ARGUMENT);
	ck_assert_has(cell_error(call)->text, "'Tag' is not a name");
	ck_assert_int_eq(trial_notes(cell_with_value(call, "a", repeated('v', 16380)),
				     &count),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(trial_notes(cell_with_key(call, repeated('k', 65), 65), &count),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_set_header(call, "a", "b"), CELL_FAILED_PRECONDITION);
	OK(trial_notes(call, &count));
}

/* --- a peer whose hello offers nothing ----------------------------------------------- */

static void frame_write(int fd, struct frame frame, const void *body)
{
	uint8_t header[FRAME_HEADER_SIZE];

	frame_encode(&frame, header);
	ck_assert_int_eq(write(fd, header, sizeof header), sizeof header);
	ck_assert_int_eq(write(fd, body, frame.length), frame.length);
}

static void old_hello_write(int fd)
{
	uint8_t body[FRAME_HELLO_SIZE];

	frame_hello_encode(&(struct frame_hello){ .version = FRAME_VERSION,
						  .message_max = 1 << 20,
						  .calls_max = 8,
						  .window = 1 << 16 },
			   body);
	frame_write(fd, (struct frame){ .kind = FRAME_HELLO, .length = sizeof body }, body);
}

/* The frame after the hello. */
static struct frame second_frame(int fd, uint8_t body[static FRAME_BODY_MAX])
{
	struct frame frame;

	ck_assert_int_eq(fcntl(fd, F_SETFL, 0), 0);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(recv(fd, body, FRAME_HEADER_SIZE, MSG_WAITALL),
				 FRAME_HEADER_SIZE);
		frame_decode(&frame, body);
		if (frame.length)
			ck_assert_int_eq(recv(fd, body, frame.length, MSG_WAITALL),
					 frame.length);
	}
	return frame;
}

TEST(an_old_server_gets_the_key_and_no_values)
{
	static uint8_t body[FRAME_BODY_MAX];
	struct frame_metadata metadata;
	size_t used;
	int fds[2];

	ck_assert_int_eq(sock_pair(fds, SOCK_STREAM, NULL), 0);
	call = duo_client(fds[0]);
	old_hello_write(fds[1]);
	OK(cell_post(cell_with_value(cell_with_key(call, "k", 1), "a", "b"), &trial,
		     trial_method("Note"), &(struct trial_blob){ 0 }));
	cell_close(call);
	ck_assert_int_eq(frame_metadata_decode(&metadata, &used, body,
					       second_frame(fds[1], body).length, NULL),
			 0);
	ck_assert_uint_eq(metadata.idempotency_key_len, 1);
	ck_assert_ptr_null(metadata.values);
}

TEST(an_old_client_gets_no_context_frame)
{
	static uint8_t body[FRAME_BODY_MAX];
	static const char request[] = "\x0c\0\x05\x09\0\x06mirror\0";
	struct duo_raw raw;

	duo_start_raw(&raw, DUO_STREAM);
	old_hello_write(raw.stream);
	frame_write(raw.stream,
		    (struct frame){ .kind = FRAME_REQUEST,
				    .flags = FRAME_FLAG_METADATA,
				    .call_id = 1,
				    .code = trial_method("Once")->hash,
				    .length = sizeof request },
		    request);
	ck_assert_int_eq(second_frame(raw.stream, body).kind, FRAME_REPLY);
	ck_assert_exited(duo_stop_raw(&raw), 0);
}
