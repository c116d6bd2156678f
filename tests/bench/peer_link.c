/*
 * A link of the gateway on its own, over QUIC and over TLS: the same calls as over a Unix
 * socket, between two programs on the loopback device. What is sent in one turn of the loop
 * leaves together, so that calls that are under way at a time share packets and records.
 */
#include "bench.h"
#include "codec.h"

#include "gateway/link/link.h"

#include <ev.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/uio.h>

#define BUFFER_BYTES (CODEC_BLOB_MAX + 65536)

struct frame {
	uint32_t length;
	uint32_t method;
};

struct link_peer {
	struct ev_loop *loop;
	struct identity identity;
	struct link *link;
	char *address; /* shared with the server, which finds it out */
	struct codec codec;
	uint8_t *in;
	size_t in_end;
	uint8_t *out;

	/* The client's calls: numbers, one after the other. */
	uint64_t next, answered, end;
	size_t stored;
};

static void frame_send(struct link_peer *peer, const uint8_t *bytes, size_t length,
		       enum codec_method method)
{
	struct frame frame = { (uint32_t)length, method };

	link_send(peer->link, 1,
		  (struct iovec[]){ { &frame, sizeof frame }, { (void *)bytes, length } }, 2);
}

static void request_send(struct link_peer *peer)
{
	uint8_t bytes[CODEC_MESSAGE_MAX];

	frame_send(peer, bytes, codec_request(bytes, peer->next++), CODEC_ECHO);
}

/* ---- Both ends --------------------------------------------------------------------- */

static void frame_serve(struct link_peer *peer, const struct frame *frame,
			const uint8_t *bytes)
{
	uint8_t reply[CODEC_MESSAGE_MAX];
	size_t n = codec_serve(&peer->codec, (enum codec_method)frame->method, bytes,
			       frame->length, reply);

	frame_send(peer, reply, n, (enum codec_method)frame->method);
}

static void frame_answered(struct link_peer *peer, const struct frame *frame,
			   const uint8_t *bytes)
{
	if (frame->method == CODEC_STORE) {
		codec_check_stored(&peer->codec, bytes, frame->length, peer->stored);
		peer->stored = 0;
		return;
	}
	codec_check_reply(&peer->codec, bytes, frame->length, peer->answered++);
	if (peer->next < peer->end)
		request_send(peer);
}

/* All whole frames of BYTES; how many bytes they are. */
static size_t frames_take(struct link_peer *peer, const uint8_t *bytes, size_t len)
{
	size_t at = 0;

	while (len - at >= sizeof(struct frame)) {
		struct frame frame;

		memcpy(&frame, bytes + at, sizeof frame);
		if (frame.length > CODEC_BLOB_MAX)
			bench_die("a frame of %u bytes", frame.length);
		if (len - at < sizeof frame + frame.length)
			break;
		(link_is_outgoing(peer->link)
			 ? frame_answered
			 : frame_serve)(peer, &frame, bytes + at + sizeof frame);
		at += sizeof frame + frame.length;
	}
	return at;
}

static size_t on_bytes(void *userdata, struct link *link, unsigned lane, const uint8_t *bytes,
		       size_t len)
{
	struct link_peer *peer = userdata;
	size_t taken = len, done;

	(void)link, (void)lane;
	if (peer->in_end == 0) {
		done = frames_take(peer, bytes, len);
		bytes += done;
		len -= done;
	}
	if (len == 0)
		return taken;
	memcpy(peer->in + peer->in_end, bytes, len);
	peer->in_end += len;
	done = frames_take(peer, peer->in, peer->in_end);
	peer->in_end -= done;
	memmove(peer->in, peer->in + done, peer->in_end);
	return taken;
}

static bool on_key(void *userdata, struct link *link, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct link_peer *peer = userdata;

	(void)link;
	return memcmp(key, peer->identity.key, IDENTITY_KEY_SIZE) == 0;
}

static void on_up(void *userdata, struct link *link)
{
	struct link_peer *peer = userdata;

	peer->link = link;
}

static void on_room(void *userdata, struct link *link)
{
	(void)userdata, (void)link;
}

static void on_down(void *userdata, struct link *link, const struct cell_error *why)
{
	(void)userdata, (void)link;
	bench_die("%s", why->text);
}

static const struct link_events events = { on_key, on_up, on_bytes, on_room, on_down };

/* ---- Server ------------------------------------------------------------------------ */

static bool on_accept(void *userdata, struct link *link,
		      const struct link_events **ret_events, void **ret_userdata)
{
	(void)link;
	*ret_events = &events;
	*ret_userdata = userdata;
	return true;
}

static void link_serve(struct bench_pair *pair)
{
	struct link_peer *peer = pair->state;
	struct link_listener *listener;
	struct cell_error err;

	peer->loop = ev_loop_new(EVFLAG_AUTO);
	if (link_listen(&listener, peer->loop, "127.0.0.1:0", &peer->identity, on_accept,
			peer, &err) < 0)
		bench_die("%s", err.text);
	(void)strcpy(peer->address, link_listener_address(listener));
	bench_ready(pair);
	ev_run(peer->loop, 0);
}

/* ---- Client ------------------------------------------------------------------------ */

static void link_prepare(struct bench_pair *pair)
{
	struct link_peer *peer = calloc(1, sizeof *peer);

	if (!peer)
		bench_die("no memory");
	peer->address =
		mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	peer->in = malloc(BUFFER_BYTES);
	peer->out = malloc(BUFFER_BYTES);
	if (peer->address == MAP_FAILED || !peer->in || !peer->out)
		bench_die("no memory for buffers");
	identity_from_seed(&peer->identity, (const uint8_t[IDENTITY_KEY_SIZE]){ 1 });
	codec_init(&peer->codec);
	pair->state = peer;
}

static void link_connect_to(struct bench_pair *pair)
{
	struct link_peer *peer = pair->state;
	struct link *link;
	struct cell_error err;

	peer->loop = ev_loop_new(EVFLAG_AUTO);
	if (link_connect(&link, peer->loop, (enum link_transport)pair->variant->mode,
			 peer->address, &peer->identity, &events, peer, &err) < 0)
		bench_die("%s", err.text);
	while (!peer->link)
		ev_run(peer->loop, EVRUN_ONCE);
}

/* A window of calls is always under way, until N_CALLS are answered. */
static void link_pipeline(struct bench_pair *pair, uint64_t first, size_t n_calls)
{
	struct link_peer *peer = pair->state;

	peer->next = peer->answered = first;
	peer->end = first + n_calls;
	while (peer->next < peer->end && peer->next < first + BENCH_WINDOW)
		request_send(peer);
	while (peer->answered < peer->end)
		ev_run(peer->loop, EVRUN_ONCE);
}

static void link_call(struct bench_pair *pair, uint64_t number)
{
	link_pipeline(pair, number, 1);
}

static void link_store(struct bench_pair *pair, const uint8_t *data, size_t size)
{
	struct link_peer *peer = pair->state;

	peer->stored = size;
	frame_send(peer, peer->out, codec_blob(peer->out, data, size), CODEC_STORE);
	while (peer->stored)
		ev_run(peer->loop, EVRUN_ONCE);
}

#define LINK_VARIANT(text, transport)                                                        \
	{                                                                                    \
		.name = text, .mode = transport, .prepare = link_prepare,                    \
		.serve = link_serve, .connect = link_connect_to, .call = link_call,          \
		.pipeline = link_pipeline, .store = link_store                               \
	}

static const struct bench_variant variants[] = {
	LINK_VARIANT("link-quic", LINK_QUIC),
	LINK_VARIANT("link-tls", LINK_TLS),
};

BENCH_MAIN(variants)
