/*
 * What happens to frames at a node's border; and that a libcell client which is refused there
 * learns why.
 */
#include "gateway/mux/frame_filter.h"

#include "libcell/call/callstate.h"
#include "libcell/transport/sock.h"
#include "child.h"
#include "trial.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chance.h"
#include "test.h"

static struct cell_error err;

/* A frame of LENGTH bytes at AT; where the next one goes. */
static uint8_t *put(uint8_t *at, struct frame frame)
{
	frame.total = frame.flags & FRAME_FLAG_MORE ? frame.length + 1 : frame.length;
	frame_encode(&frame, at);
	memset(at + FRAME_HEADER_SIZE, (int)(frame.call_id & 0x7f) | 0x80, frame.length);
	return at + FRAME_HEADER_SIZE + frame.length;
}

/* ---- forward --------------------------------------------------------------------------- */

TEST(time_on_the_way_is_taken_off)
{
	static const struct {
		uint64_t timeout, spent, left;
	} cases[] = {
		{ 5000, 1000, 4000 }, { 0, 1000, 0 }, { 1000, 1000, 1 }, { 10, 1000, 1 }, { 7, 0, 7 },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		uint8_t bytes[FRAME_HEADER_SIZE + 5];
		struct frame_filter filter = { 0 };
		struct frame frame;
		size_t len;

		put(bytes, (struct frame){ .kind = FRAME_REQUEST, .call_id = 1, .length = 5,
					   .timeout_ns = cases[i].timeout });
		ck_assert_int_eq(filter_forward(&filter, bytes, sizeof bytes, cases[i].spent,
						 &len, &err), 0);
		ck_assert_uint_eq(len, sizeof bytes);
		frame_decode(&frame, bytes);
		ck_assert_uint_eq(frame.timeout_ns, cases[i].left);
		ck_assert_uint_eq(frame.length, 5);
		ck_assert_uint_eq(filter.frames, 1);
	}
}

/* The same frames, through buffers of any size: all but the time comes out as it went in. */
TEST(frames_pass_however_they_are_cut)
{
	enum { N = 60 };
	static uint8_t in[N * (FRAME_HEADER_SIZE + 600)], out[sizeof in], expected[sizeof in];
	uint8_t *at = in, *to = expected;

	for (uint64_t i = 1; i <= N; i++) {
		struct frame frame = { .kind = FRAME_REQUEST, .call_id = i,
				       .length = (uint32_t)draw(600), .timeout_ns = i % 3 * 1000 };

		at = put(at, frame);
		frame.timeout_ns = frame.timeout_ns ? frame.timeout_ns - 999 : 0;
		to = put(to, frame);
	}
	for (int round = 0; round < 200; round++) {
		size_t total = (size_t)(at - in), read = 0, written = 0, most = 40 + draw(3000);
		struct frame_filter filter = { 0 };

		while (read < total) {
			uint8_t buffer[4096];
			size_t held = filter_resume(&filter, buffer), n = 1 + draw(most - held), len;

			n = n < total - read ? n : total - read;
			memcpy(buffer + held, in + read, n);
			read += n;
			ck_assert_int_eq(filter_forward(&filter, buffer, held + n, 999, &len, &err), 0);
			memcpy(out + written, buffer, len);
			written += len;
		}
		ck_assert_uint_eq(written, total);
		ck_assert_mem_eq(out, expected, total);
		ck_assert_uint_eq(filter.frames, N);
	}
}

TEST(frames_that_make_no_sense_end_the_session)
{
	uint8_t bytes[2 * FRAME_HEADER_SIZE];
	struct frame_filter filter = { 0 };
	size_t len;

	put(put(bytes, (struct frame){ .kind = FRAME_CANCEL, .call_id = 1 }),
	    (struct frame){ .kind = 77, .call_id = 1 });
	ck_assert_int_eq(filter_forward(&filter, bytes, sizeof bytes, 0, &len, &err), -EPROTO);
	ck_assert_str_eq(err.text, "frame of unknown kind 77");
}

TEST(a_channel_that_is_not_allowed_ends_the_session)
{
	uint64_t channels[4] = { [2] = 1ull << 2 }; /* 130 */
	struct frame_filter filter = { .channels = channels };
	uint8_t bytes[FRAME_HEADER_SIZE];
	size_t len;

	put(bytes, (struct frame){ .kind = FRAME_ONE_WAY, .call_id = 1, .channel = 130 });
	ck_assert_int_eq(filter_forward(&filter, bytes, sizeof bytes, 0, &len, &err), 0);
	put(bytes, (struct frame){ .kind = FRAME_ONE_WAY, .call_id = 1, .channel = 129 });
	ck_assert_int_eq(filter_forward(&filter, bytes, sizeof bytes, 0, &len, &err),
			 CELL_PERMISSION_DENIED);
	ck_assert_str_eq(err.text, "channel 129 is not allowed");
}

/* ---- refuse ---------------------------------------------------------------------------- */

static const struct cell_error why = { .code = CELL_PERMISSION_DENIED,
				       .text = "greeter of node2 does not serve shop" };

/* What the client would read, in chunks of any size on both sides. */
static size_t refuse_all(const uint8_t *in, size_t len, uint8_t *out, struct refusal *refusal)
{
	size_t read = 0, written = 0;

	while (read < len) {
		size_t n = 1 + draw(len - read), used, made;

		ck_assert_int_eq(filter_refuse(refusal, &why, in + read, n, &used, out + written,
						REFUSAL_ROOM + draw(1000), &made, &err), 0);
		ck_assert(used > 0 || made > 0);
		read += used;
		written += made;
	}
	refusal_end(refusal, &why, out + written, &len);
	return written + len;
}

/* The next frame's header, which must be sane. */
static struct frame get(const uint8_t **at)
{
	struct frame frame;

	frame_decode(&frame, *at);
	ck_assert_int_eq(frame_check(&frame, &err), 0);
	*at += FRAME_HEADER_SIZE + frame.length;
	return frame;
}

TEST(each_call_that_was_sent_is_answered)
{
	static uint8_t in[200000], out[20000];
	uint8_t *end = put(in, (struct frame){ .kind = FRAME_HELLO, .length = FRAME_HELLO_SIZE });
	size_t len;

	end = put(end, (struct frame){ .kind = FRAME_REQUEST, .call_id = 3, .channel = 9 });
	end = put(end, (struct frame){ .kind = FRAME_ONE_WAY, .call_id = 4, .length = 100 });
	end = put(end, (struct frame){ .kind = FRAME_REQUEST, .call_id = 6, .length = 30000,
				       .flags = FRAME_FLAG_MORE });
	end = put(end, (struct frame){ .kind = FRAME_CANCEL, .call_id = 3 });
	end = put(end, (struct frame){ .kind = FRAME_REQUEST, .call_id = 6, .length = 1 });
	end = put(end, (struct frame){ .kind = FRAME_ONE_WAY, .call_id = 8, .length = 9 });

	for (int round = 0; round < 100; round++) {
		struct refusal refusal = { 0 };
		const uint8_t *at = out;
		struct frame frame;

		len = refuse_all(in, (size_t)(end - in), out, &refusal);
		ck_assert(refusal.is_answered);
		ck_assert_int_eq(get(&at).kind, FRAME_HELLO);
		frame = get(&at);
		ck_assert(frame.kind == FRAME_ERROR && frame.call_id == 3 && frame.channel == 9);
		ck_assert_uint_eq(frame.code, 7);
		ck_assert_uint_eq(frame.length, strlen(why.text));
		ck_assert_mem_eq(at - frame.length, why.text, frame.length);
		frame = get(&at);
		ck_assert(frame.kind == FRAME_ERROR && frame.call_id == 6);
		frame = get(&at);
		ck_assert(frame.kind == FRAME_GOAWAY && frame.call_id == 8 && frame.code == 0);
		ck_assert_ptr_eq(at, out + len);
	}
}

TEST(a_request_of_the_door_is_left_for_another_instance)
{
	uint8_t in[4 * FRAME_HEADER_SIZE], out[20000], *end = in;
	struct refusal refusal = { .spares_http = true };
	const uint8_t *at = out;
	struct frame frame;
	size_t len;

	end = put(end, (struct frame){ .kind = FRAME_REQUEST, .call_id = 1 });
	end = put(end, (struct frame){ .kind = FRAME_REQUEST,
				       .call_id = 2,
				       .channel = CELL_CHANNEL_HTTP });
	end = put(end, (struct frame){ .kind = FRAME_REQUEST, .call_id = 3 });
	len = refuse_all(in, (size_t)(end - in), out, &refusal);
	ck_assert_int_eq(get(&at).kind, FRAME_HELLO);
	frame = get(&at);
	ck_assert(frame.kind == FRAME_ERROR && frame.call_id == 1);
	frame = get(&at);
	ck_assert(frame.kind == FRAME_GOAWAY && frame.call_id == 1);
	ck_assert_ptr_eq(at, out + len);
}

TEST(a_client_that_said_nothing_is_refused_by_goaway)
{
	struct refusal refusal = { 0 };
	uint8_t out[REFUSAL_ROOM];
	const uint8_t *at = out;
	struct frame frame;
	size_t len;

	refusal_end(&refusal, &why, out, &len);
	ck_assert_int_eq(get(&at).kind, FRAME_HELLO);
	frame = get(&at);
	ck_assert(frame.kind == FRAME_GOAWAY && frame.call_id == 0 && frame.code == 7);
	ck_assert_mem_eq(at - frame.length, why.text, strlen(why.text));
	ck_assert_ptr_eq(at, out + len);
}

/* ---- a real client --------------------------------------------------------------------- */

static void write_all(int fd, const uint8_t *bytes, size_t len)
{
	while (len > 0) {
		ssize_t n = send(fd, bytes, len, MSG_NOSIGNAL);

		if (n <= 0)
			return; /* it knows enough */
		bytes += n;
		len -= (size_t)n;
	}
}

/* The gateway's part, as main.c would do it: answer N calls, say goaway, read until the end. */
static _Noreturn void refuse_client(int fd, const struct cell_error *reason)
{
	struct refusal refusal = { 0 };
	uint8_t in[8192], out[4096];
	ssize_t n;
	size_t len;

	while ((n = recv(fd, in, sizeof in, 0)) > 0) {
		for (size_t at = 0, used; at < (size_t)n; at += used) {
			if (filter_refuse(&refusal, reason, in + at, (size_t)n - at, &used, out,
					   sizeof out, &len, &err) < 0)
				_exit(1);
			write_all(fd, out, len);
		}
		if (refusal.is_answered && n < (ssize_t)sizeof in)
			break;
	}
	refusal_end(&refusal, reason, out, &len);
	write_all(fd, out, len);
	while (recv(fd, in, sizeof in, 0) > 0)
		;
	_exit(refusal.is_answered ? 0 : 2);
}

/* Who refuses; its end shows at ALIVE. */
struct refuser {
	pid_t pid;
	int alive;
};

static struct refuser join_refused(struct cell_call *client, const struct cell_error *reason)
{
	struct cell_peer peer = { .cell = "trial", .node = "node2", .principal = "" };
	struct connection *conn;
	struct refuser refuser;
	struct carrier carrier;
	int ends[2], alive[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	ck_assert_int_eq(pipe(alive), 0);
	refuser.pid = fork();
	refuser.alive = alive[0];
	ck_assert_int_ge(refuser.pid, 0);
	if (refuser.pid == 0) {
		(void)close(ends[0]);
		refuse_client(ends[1], reason);
	}
	(void)close(ends[1]);
	(void)close(alive[1]);
	ck_assert_int_eq(carrier_open_socket(&carrier, CARRIER_STREAM, ends[0], &err), 0);
	ck_assert_int_eq(connection_new(&conn, client->root->rt, &carrier, CONNECTION_CLIENT, &peer,
					&err), 0);
	memset(conn->channels, 0xff, sizeof conn->channels);
	ck_assert_int_eq(runtime_set_target(client->root->rt, "trial", conn), 0);
	return refuser;
}

/* A client hears of goaway when it looks, and then closes. */
static void must_have_answered(struct cell_call *client, struct refuser refuser)
{
	ck_assert_int_eq(cell_wait_readable(client, refuser.alive), 0);
	(void)close(refuser.alive);
	ck_assert_exited(child_wait(refuser.pid), 0);
}

TEST(a_client_learns_why_and_connects_anew)
{
	static const struct cell_error other = { .code = CELL_NOT_FOUND, .text = "no such cell" };
	struct cell_call *client = cell_open("client");
	struct trial_blob in = { 0 }, out;
	struct refuser refuser = join_refused(client, &why);

	ck_assert_int_eq(trial_once(client, &in, &out), CELL_PERMISSION_DENIED);
	ck_assert_str_eq(cell_error(client)->text, why.text);
	must_have_answered(client, refuser);

	refuser = join_refused(client, &other);
	ck_assert_int_eq(trial_echo(client, &in, &out), CELL_NOT_FOUND);
	ck_assert_str_eq(cell_error(client)->text, other.text);
	must_have_answered(client, refuser);
	cell_close(client);
}

TEST(a_client_with_much_under_way_learns_why)
{
	static uint8_t large[1000000];
	struct cell_call *client = cell_open("client");
	struct trial_blob in = { 0 }, out;
	struct trial_once_future futures[20];
	struct refuser refuser = join_refused(client, &why);

	ck_assert_int_eq(trial_note_post(client, &in), 0);
	for (unsigned i = 0; i < 20; i++) {
		in.data = large;
		in.n_data = i % 5 ? i : sizeof large;
		futures[i] = trial_once_start(client, &in);
	}
	for (unsigned i = 0; i < 20; i++) {
		int r = trial_once_wait(&futures[i], &out);

		/* Calls that follow the goaway were never looked at: the client may send them again. */
		ck_assert_msg(r == CELL_PERMISSION_DENIED || (i > 0 && r == CELL_UNAVAILABLE),
			      "call %u: %d, %s", i, r, cell_error(client)->text);
	}
	must_have_answered(client, refuser);
	cell_close(client);
}
