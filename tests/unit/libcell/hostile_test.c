/*
 * What a hostile peer costs: its own connection, and nothing else. Lies on rings and
 * streams by the hundred thousand, from a fixed seed; then some by hand.
 * LIAR_SCRIPTS=60000 tells a million lies.
 */
#include "child.h"
#include "duo.h"
#include "gateways.h"
#include "liar.h"
#include "trial.h"

#include "libcell/transport/ring.h"

#include <cell/internal/frame.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chance.h"
#include "test.h"

#define SCRIPTS 12000
#define STEPS_MAX 32

struct script {
	uint8_t bytes[LIAR_SCRIPT_MAX];
	size_t len;
};

static void put(struct script *script, uint64_t byte)
{
	if (script->len < sizeof script->bytes)
		script->bytes[script->len++] = (uint8_t)byte;
}

static void put_value(struct script *script)
{
	static const uint64_t telling[] = { 0, 1, 7, 8, 32, 65535, 65536, 65544, 1u << 31, UINT32_MAX,
					    1ull << 63, UINT64_MAX, UINT64_MAX - 7 };
	uint64_t value = draw(4) ? telling[draw_bits() % (sizeof telling / sizeof *telling)]
				 : draw_bits();

	for (unsigned i = 0; i < 8; i++)
		put(script, value >> (8 * i));
}

static void put_step(struct script *script)
{
	enum liar_step step = draw(LIAR_N_STEPS);
	uint64_t n;

	put(script, step);
	switch (step) {
	case LIAR_FRAME:
		put(script, draw(4) ? 0 : draw_bits()); /* channel */
		put(script, draw(12));                  /* kind */
		put(script, draw(3) ? 0 : draw_bits()); /* flags */
		put(script, draw(8));                   /* call id */
		put(script, draw(20));                  /* method */
		n = draw(4) ? 5 : draw(200);
		put(script, n);
		put(script, draw_bits()); /* total, if there is more; else a byte of body */
		for (uint64_t i = 0; i < n; i++)
			put(script, n == 5 ? (uint8_t) "\x0a\x03"
						       "abc"[i]
					   : draw_bits());
		break;
	case LIAR_RAW:
		n = draw(80);
		put(script, n);
		for (uint64_t i = 0; i < n; i++)
			put(script, draw(3) ? 0 : draw_bits());
		break;
	case LIAR_POKE:
		/* Near the beginning, where the first frames are, or anywhere. */
		n = draw(2) ? draw(512) : draw_bits();
		for (unsigned i = 0; i < 8; i++)
			put(script, n >> (8 * i));
		put(script, draw_bits());
		break;
	case LIAR_INDEX:
		put(script, draw_bits());
		put_value(script);
		break;
	case LIAR_LIFELINE:
		for (unsigned i = 0; i < 17; i++)
			put(script, draw(2) ? draw(16) : 0);
		break;
	default:
		break;
	}
}

TEST_DEFAULTS(.timeout_s = 60);

TEST(lies_cost_only_the_liar)
{
	const char *asked = getenv("LIAR_SCRIPTS");
	uint64_t scripts = asked ? strtoull(asked, NULL, 10) : SCRIPTS, steps = 0;

	for (uint64_t i = 0; i < scripts; i++) {
		struct script script = { .len = 0 };
		unsigned n = 1 + (unsigned)(draw(STEPS_MAX));

		put(&script, (draw(4) ? LIAR_ON_RING : 0) | (draw(8) ? LIAR_SAYS_HELLO : 0) |
				     (draw(3) ? 0 : LIAR_IS_SERVER));
		for (unsigned k = 0; k < n; k++)
			put_step(&script);
		put(&script, LIAR_TURN);
		liar_run(script.bytes, script.len);
		steps += n;
	}
	ck_assert_uint_ge(steps, scripts * 15);
}

/* ---- on a ring, by hand -------------------------------------------------------------------- */

/* A frame for call ID; with FRAME_FLAG_MORE of 200 bytes, of which these are the first. */
static void put_frame(struct script *script, enum frame_kind kind, uint8_t flags, uint8_t id,
		      uint8_t method, const char *body)
{
	put(script, LIAR_FRAME);
	put(script, CELL_CHANNEL_APP);
	put(script, kind);
	put(script, flags);
	put(script, id);
	put(script, method);
	put(script, strlen(body));
	if (flags & FRAME_FLAG_MORE)
		put(script, 200);
	for (; *body; body++)
		put(script, (uint8_t)*body);
}

/* The connection breaks while the server says no to a request: that is over, then. */
TEST(ring_broken_before_a_refusal, .times = 2)
{
	struct script script = { .len = 0 };

	put(&script, LIAR_ON_RING | LIAR_SAYS_HELLO);
	/* Many: 9 items of 15,000 bytes, more than there is room for. */
	put_frame(&script, FRAME_REQUEST, 0, 1, 9, "\x08\x09\x10\x98\x75");
	put_frame(&script, FRAME_REQUEST, FRAME_FLAG_MORE, 2, 0, "half");
	put(&script, LIAR_TURN);
	put(&script, LIAR_INDEX); /* its head, to which no frame ends */
	put(&script, 1);
	put(&script, 1);
	for (unsigned i = 0; i < 7; i++)
		put(&script, 0);
	if (_i)
		put_frame(&script, FRAME_CANCEL, 0, 2, 0, "");
	else
		put_frame(&script, FRAME_REQUEST, 0, 3, 255, ""); /* no such method */
	put(&script, LIAR_TURN);
	liar_run(script.bytes, script.len);
}

/* A payload is announced, and looked for where its sender has hung up. */
TEST(who_hangs_up_before_the_payload_is_gone, .times = 2)
{
	struct script script = { .len = 0 };

	put(&script, LIAR_ON_RING | LIAR_SAYS_HELLO | (_i ? LIAR_IS_SERVER : 0));
	put_frame(&script, _i ? FRAME_REPLY : FRAME_REQUEST, FRAME_FLAG_MEMFD, 1, 0, "");
	put(&script, LIAR_LIFELINE);
	put(&script, LIAR_HANGS_UP);
	for (unsigned i = 0; i < 16; i++)
		put(&script, 0);
	put(&script, LIAR_TURN);
	liar_run(script.bytes, script.len);
}

/* ---- on a stream, by hand ------------------------------------------------------------------ */

static const enum duo_link streams[] = { DUO_STREAM, DUO_TLS, DUO_QUIC };
#define N_STREAMS 3

static void hello_put(uint8_t out[static FRAME_HEADER_SIZE + FRAME_HELLO_SIZE])
{
	frame_encode(&(struct frame){ .kind = FRAME_HELLO, .length = FRAME_HELLO_SIZE,
				      .total = FRAME_HELLO_SIZE }, out);
	frame_hello_encode(&(struct frame_hello){ .version = FRAME_VERSION, .message_max = 1 << 20,
						  .calls_max = 16, .window = 1 << 16 },
			   out + FRAME_HEADER_SIZE);
}

/* The server hangs up within a second; what it still said is thrown away. */
static void must_hang_up(int fd)
{
	char bytes[4096];
	ssize_t n;

	do {
		struct pollfd at = { .fd = fd, .events = POLLIN };

		ck_assert_msg(poll(&at, 1, 5000) == 1, "the server neither answers nor hangs up");
		n = read(fd, bytes, sizeof bytes);
	} while (n > 0);
}

static void must_have_survived(struct duo_raw *raw)
{
	ck_assert_exited(duo_stop_raw(raw), 0);
}

static void say_and_lose(enum duo_link link, const void *bytes, size_t len, bool says_hello)
{
	uint8_t hello[FRAME_HEADER_SIZE + FRAME_HELLO_SIZE];
	struct duo_raw raw;

	duo_start_raw(&raw, link);
	hello_put(hello);
	if (says_hello)
		ck_assert_int_eq(write(raw.stream, hello, sizeof hello), sizeof hello);
	ck_assert_int_eq(send(raw.stream, bytes, len, MSG_NOSIGNAL), len);
	must_hang_up(raw.stream);
	must_have_survived(&raw);
}

TEST(garbage_is_hung_up_on, .times = N_STREAMS)
{
	uint8_t garbage[4096];

	for (unsigned round = 0; round < 20; round++) {
		for (size_t i = 0; i < sizeof garbage; i++)
			garbage[i] = (uint8_t)draw_bits();
		say_and_lose(streams[_i], garbage, sizeof garbage, round % 2);
	}
	say_and_lose(streams[_i], "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", 35, false);
}

TEST(length_of_4_gib_is_hung_up_on, .times = N_STREAMS)
{
	uint8_t header[FRAME_HEADER_SIZE];

	frame_encode(&(struct frame){ .kind = FRAME_REQUEST, .call_id = 1, .timeout_ns = 1000 }, header);
	memset(header, 0xff, 4);
	say_and_lose(streams[_i], header, sizeof header, true);
}

TEST(half_a_frame_and_the_end, .times = N_STREAMS)
{
	uint8_t bytes[2 * FRAME_HEADER_SIZE + FRAME_HELLO_SIZE];
	struct duo_raw raw;

	hello_put(bytes);
	frame_encode(&(struct frame){ .kind = FRAME_REQUEST, .call_id = 1, .timeout_ns = 1000,
				      .length = 100, .total = 100 },
		     bytes + FRAME_HEADER_SIZE + FRAME_HELLO_SIZE);
	for (size_t len = 0; len <= sizeof bytes; len += 7) {
		duo_start_raw(&raw, streams[_i]);
		if (len)
			ck_assert_int_eq(write(raw.stream, bytes, len), len);
		ck_assert_int_eq(shutdown(raw.stream, SHUT_WR), 0);
		must_hang_up(raw.stream);
		must_have_survived(&raw);
	}
}

TEST_PREPARE
{
	duo_gateways = gateways_start;
	(void)setenv("CELL_LOG", "err", 1);
}
