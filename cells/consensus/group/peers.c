/*
 * Each other member has a task. It sleeps until something is to be sent; so all that one turn
 * of the loop has to say to a member leaves in one packet, without a timer. Messages are
 * encoded into the packet as they come, behind a head that stays.
 *
 * On a long link, entries can hold up a stream for longer than an election time-out. So each
 * member has a bypass: a second stream, on another connection. While the first one is held
 * up, the bypass takes a copy of each heartbeat, vote and reply. Raft accepts that they come
 * twice, and out of order.
 */
#include "peers.h"

#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* So much waits for one member at most. */
#define WAITING_MAX (4u * 1024 * 1024)
/* Memory that a large packet took is given back after it. */
#define KEPT_MAX (1024u * 1024)

/* A member that cannot be reached is tried again after so long, then twice that. */
#define AGAIN_MS     10
#define AGAIN_MAX_MS 320
#define ASK_MS       1000
/* One that is not listed is forgotten when there was nothing to say to it for so long. */
#define LOOK_AGAIN_MS 10000

/* Tags of the fields of a Packet, and how long those before the messages get. */
enum { TAG_CLUSTER = 10, TAG_FROM = 16, TAG_TO = 24, TAG_MESSAGES = 34 };
#define HEAD_MAX (1 + 1 + 16 + 2 * (1 + 10))

struct packet {
	uint8_t *bytes;
	size_t len, size;
};

enum peer_state {
	PEER_NEW, /* being reached: what is sent waits */
	PEER_UP,
	PEER_DOWN, /* to be tried again: what is sent is lost */
};

struct peer {
	struct peers *peers;
	struct list in_all;
	uint64_t id;
	char node[64];
	unsigned silent_beats;
	enum peer_state state;
	struct peer *bypass;
	struct peer *bypassed; /* of a bypass, which is in use as long as this is set */
	uint64_t instance;     /* of its cell, if this is a bypass */
	bool is_bypass, is_sending;
	bool is_listed;
	bool has_lost;         /* since on_unreachable() was called */
	struct cell_event due; /* there is something to send, or to be tried at once */
	struct packet next;    /* being filled */
	uint8_t head[HEAD_MAX];
	size_t head_len;
};

struct peers {
	struct peers_config config;
	struct list all;
};

/* --- packets ------------------------------------------------------------------------- */

static void make_head(struct peer *peer)
{
	const struct peers_config *config = &peer->peers->config;
	uint8_t *out = peer->head;

	*out++ = TAG_CLUSTER;
	out = cell_encode_bytes(out, config->cluster, 16);
	*out++ = TAG_FROM;
	out = cell_encode_uint64(out, config->member);
	*out++ = TAG_TO;
	out = cell_encode_uint64(out, peer->id);
	peer->head_len = (size_t)(out - peer->head);
}

static bool packet_reserve(struct packet *packet, size_t n)
{
	size_t size;

	return !__builtin_add_overflow(packet->len, n, &size) &&
	       array_reserve(packet->bytes, packet->size, size);
}

/* The length of a message stands before it: leave as much room for it as it will take. */
static uint64_t least_size(const struct consensus_message *message)
{
	uint64_t size = 0;

	for (size_t i = 0; i < message->n_entries; i++)
		size += message->entries[i].n_data;
	return size;
}

/* Make room for N more bytes in the next packet, behind its head. */
static bool packet_open(struct peer *peer, size_t n)
{
	struct packet *packet = &peer->next;

	if (packet->len > WAITING_MAX || !packet_reserve(packet, HEAD_MAX + n))
		return false;
	if (!packet->len) {
		memcpy(packet->bytes, peer->head, peer->head_len);
		packet->len = peer->head_len;
	}
	return true;
}

static bool packet_add(struct peer *peer, const struct consensus_message *message)
{
	struct packet *packet = &peer->next;
	size_t bound = consensus_message_type.bound(message);
	uint8_t *start, *body, *end;

	if (bound > CELL_MESSAGE_SIZE_MAX || !packet_open(peer, 1 + 10 + bound))
		return false;
	start = packet->bytes + packet->len;
	*start++ = TAG_MESSAGES;
	body = cell_encode_open(start, least_size(message));
	end = cell_encode_close(start, body, consensus_message_type.encode(message, body));
	packet->len = (size_t)(end - packet->bytes);
	return true;
}

static void packet_clear(struct packet *packet)
{
	packet->len = 0;
	if (packet->size <= KEPT_MAX)
		return;
	free(packet->bytes);
	*packet = (struct packet){ 0 };
}

/* --- a member ------------------------------------------------------------------------ */

struct cell_call *peers_call_instance(struct cell_call *call, const char *node,
				      uint64_t instance)
{
	const char *where = cell_arena_printf(cell_arena(call), "consensus@%s", node);

	/* Without memory: a name that no connection is made to. */
	return cell_to(call, where ? where : "@", instance);
}

struct cell_call *peers_call(struct cell_call *call, const char *node)
{
	return peers_call_instance(call, node, 0);
}

static void peer_add_bypass(struct peer *peer, uint64_t instance);

/* A bypass that is let go wakes and ends. */
static void peer_unpair(struct peer *peer)
{
	if (peer->bypass) {
		cell_event_set(&peer->bypass->due);
		cell_steal(&peer->bypass)->bypassed = NULL;
	}
	if (peer->bypassed)
		cell_steal(&peer->bypassed)->bypass = NULL;
}

static bool is_wanted(const struct peer *peer)
{
	return peer->is_listed || peer->bypassed;
}

static void peer_free(struct peer *peer)
{
	peer_unpair(peer);
	list_unlink(&peer->in_all);
	free(peer->next.bytes);
	free(peer);
}

static void tell_lost(struct peer *peer)
{
	const struct peers_config *config = &peer->peers->config;

	if (!peer->has_lost || peer->is_bypass)
		return;
	peer->has_lost = false;
	config->on_unreachable(config->userdata, peer->id);
}

static int check_standing(struct cell_call *call, const struct peer *peer,
			  const struct consensus_standing *standing)
{
	const uint8_t *cluster = peer->peers->config.cluster;

	if (standing->role == CONSENSUS_ROLE_MEMBER && standing->member == peer->id &&
	    standing->n_cluster == 16 && memcmp(standing->cluster, cluster, 16) == 0)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s has a different member id now",
			   peer->node);
}

/* A stream has no deadline, so whether it can be opened is asked first. */
static int peer_connect(struct peer *peer, struct cell_call *call,
			struct consensus_exchange_stream *ret_stream)
{
	struct cell_call *to = peers_call_instance(call, peer->node, peer->instance);
	static const struct consensus_question question;
	struct consensus_standing standing;
	int err = consensus_ask(cell_within_ms(to, ASK_MS), &question, &standing);

	if (!err)
		err = check_standing(call, peer, &standing);
	if (!err)
		*ret_stream = consensus_exchange_open(to);
	/* Older releases tell no instance, and only that gives another connection. */
	if (!err && !peer->is_bypass && standing.instance)
		peer_add_bypass(peer, standing.instance);
	return err;
}

/* Until there is something to send. False: nobody will want it sent any more. */
static bool await_work(struct peer *peer, struct cell_call *call)
{
	while (!peer->next.len) {
		struct cell_arena_mark mark = cell_mark(call);
		int err;

		if (peer->is_bypass && !peer->bypassed)
			return false;
		err = cell_event_wait(cell_within_ms(call, LOOK_AGAIN_MS), &peer->due);
		cell_rewind(call, mark);
		if (err && (err != CELL_DEADLINE_EXCEEDED || !is_wanted(peer)))
			return false;
	}
	return true;
}

/*
 * While the stream takes one packet, the next one is filled. Ends with why the stream did,
 * and what did not leave in UNSENT; or with 0, when there is nothing more to say.
 */
static int send_packets(struct peer *peer, struct cell_call *call,
			const struct consensus_exchange_stream *stream, struct packet *unsent)
{
	while (unsent->len || await_work(peer, call)) {
		int err;

		if (!unsent->len) {
			struct packet taken = peer->next;

			peer->next = *unsent;
			*unsent = taken;
			peer->state = PEER_UP;
		}
		peer->is_sending = true;
		err = cell_stream_send_bytes(stream->stream, unsent->bytes, unsent->len);
		peer->is_sending = false;
		if (err)
			return err;
		packet_clear(unsent);
		tell_lost(peer);
	}
	return 0;
}

static void log_trouble(const struct peer *peer, struct cell_call *call, const char *event)
{
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	if (peer->is_bypass)
		return;
	cell_log(CELL_LOG_INFO, "peers", event, "member=%016" PRIx64 " node=%s reason=\"%s\"",
		 peer->id, peer->node,
		 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
}

/* Reach it and send, until that ends. *AGAIN_MS: when to try it again; 0 = at once. */
static int peer_attend(struct peer *peer, struct cell_call *call, struct packet *unsent,
		       uint64_t *again_ms)
{
	struct consensus_exchange_stream stream;
	int err = peer_connect(peer, call, &stream);

	if (!err) {
		err = send_packets(peer, call, &stream, unsent);
		if (err && !cell_call_is_cancelled(call))
			log_trouble(peer, call, "member_lost");
		(void)cell_stream_end(stream.stream, NULL);
	} else if (*again_ms == 0 && !cell_call_is_cancelled(call)) {
		log_trouble(peer, call, "member_unreachable");
	}
	*again_ms =
		peer->state == PEER_UP ? 0 : backoff_next(*again_ms, AGAIN_MS, AGAIN_MAX_MS);
	return err;
}

static void peer_task(struct cell_call *call, void *userdata)
{
	struct peer *peer = userdata;
	struct packet unsent = { 0 };
	uint64_t again_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = peer_attend(peer, call, &unsent, &again_ms);

		if (cell_call_is_cancelled(call) || !err || !is_wanted(peer))
			break;
		peer->has_lost = true;
		if (peer->bypass)
			peer_unpair(peer);
		if (again_ms) {
			peer->state = PEER_DOWN;
			packet_clear(&unsent);
			packet_clear(&peer->next);
			tell_lost(peer);
			peer->due = (struct cell_event){ 0 };
			(void)cell_event_wait(cell_within_ms(call, again_ms), &peer->due);
		}
		peer->state = PEER_NEW;
		cell_rewind(call, mark);
	}
	free(unsent.bytes);
	cell_idle_end(call);
	/* Else peers_free() does it. */
	if (!cell_call_is_cancelled(call))
		peer_free(peer);
}

static struct peer *peer_find(const struct peers *peers, uint64_t id)
{
	struct peer *peer;

	list_walk(peer, &peers->all, struct peer, in_all)
		if (peer->id == id && !peer->is_bypass)
			return peer;
	return NULL;
}

/* Without memory for it: it is found again when the members are said anew, or it sends. */
static struct peer *peer_add(struct peers *peers, uint64_t id, const char *node)
{
	struct peer *peer = calloc(1, sizeof *peer);

	if (!peer)
		return NULL;
	peer->peers = peers;
	peer->id = id;
	(void)snprintf(peer->node, sizeof peer->node, "%s", node);
	make_head(peer);
	if (cell_spawn_task(peers->config.call, peer_task, peer)) {
		free(peer);
		return NULL;
	}
	list_append(&peers->all, &peer->in_all);
	return peer;
}

static void peer_add_bypass(struct peer *peer, uint64_t instance)
{
	struct peer *bypass = peer_add(peer->peers, peer->id, peer->node);

	if (!bypass)
		return;
	bypass->is_bypass = true;
	bypass->instance = instance;
	bypass->bypassed = peer;
	peer->bypass = bypass;
}

/* --- all of them --------------------------------------------------------------------- */

int peers_new(struct peers **ret_peers, const struct peers_config *config,
	      struct cell_error *err)
{
	struct peers *peers = calloc(1, sizeof *peers);

	if (!peers)
		return no_memory(err, "other members");
	peers->config = *config;
	list_init(&peers->all);
	*ret_peers = peers;
	return 0;
}

void peers_free(struct peers *peers)
{
	struct peer *peer;

	if (!peers)
		return;
	list_walk(peer, &peers->all, struct peer, in_all)
		peer_free(peer);
	free(peers);
}

void peers_list(struct peers *peers, struct consensus_members members)
{
	for (size_t i = 0; i < members.n_members; i++) {
		const struct consensus_member *member = &members.members[i];
		struct peer *peer = peer_find(peers, member->id);

		if (!peer && member->id != peers->config.member)
			peer = peer_add(peers, member->id, member->node);
		if (!peer || peer->is_listed)
			continue;
		peer->is_listed = true;
		(void)snprintf(peer->node, sizeof peer->node, "%s", member->node);
	}
}

void peers_unlist(struct peers *peers)
{
	struct peer *peer;

	list_walk(peer, &peers->all, struct peer, in_all)
		peer->is_listed = false;
}

const char *peers_node(const struct peers *peers, uint64_t member)
{
	const struct peer *peer = peer_find(peers, member);

	return peer ? peer->node : "";
}

static void send_by_bypass(struct peer *bypass, struct consensus_message message)
{
	switch (message.kind) {
	case CONSENSUS_MESSAGE_KIND_APPEND:
	case CONSENSUS_MESSAGE_KIND_TAKE_OVER:
	case CONSENSUS_MESSAGE_KIND_REMOVED: return;
	/* It names the last entry that was sent. The copy overtakes that, so it names none.
	 */
	case CONSENSUS_MESSAGE_KIND_HEARTBEAT: message.index = message.index_term = 0; break;
	default: break;
	}
	if (bypass->state != PEER_DOWN && !bypass->is_sending && packet_add(bypass, &message))
		cell_event_set(&bypass->due);
}

/* Returns its member, if MESSAGE waits for it now. */
static struct peer *enqueue(struct peers *peers, const struct consensus_message *message)
{
	struct peer *peer = peer_find(peers, message->to);

	if (peer && peer->is_sending && peer->bypass)
		send_by_bypass(peer->bypass, *message);
	if (!peer || (peer->state != PEER_DOWN && packet_add(peer, message)))
		return peer;
	peer->has_lost = true;
	return NULL;
}

void peers_send(struct peers *peers, const struct consensus_message *message)
{
	struct peer *peer = enqueue(peers, message);

	if (peer)
		cell_event_set(&peer->due);
}

void peers_send_later(struct peers *peers, const struct consensus_message *message)
{
	(void)enqueue(peers, message);
}

void peers_flush(struct peers *peers)
{
	struct peer *peer;

	list_walk(peer, &peers->all, struct peer, in_all)
		if (peer->next.len)
			cell_event_set(&peer->due);
}

int peers_hear(struct peers *peers, const char *node, const struct consensus_packet *packet,
	       bool may_be_unlisted, struct cell_error *err)
{
	const struct peers_config *config = &peers->config;
	struct peer *peer = peer_find(peers, packet->from);

	if (packet->n_cluster != 16 || memcmp(packet->cluster, config->cluster, 16) != 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the consensus cell of %s is in another cluster", node);
	if (packet->to != config->member)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "member %016" PRIx64 " is not here any more", packet->to);
	if (!peer && may_be_unlisted && packet->from && packet->from != config->member)
		peer = peer_add(peers, packet->from, node);
	if (!peer || !(peer->is_listed || may_be_unlisted) || strcmp(peer->node, node) != 0)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"%s is not a member of the cluster (run: cell consensus add %s)",
			node, node);
	peer->silent_beats = 0;
	if (peer->state == PEER_DOWN)
		cell_event_set(&peer->due); /* it lives again */
	return 0;
}

void peers_beat(struct peers *peers, bool must_greet)
{
	struct peer *peer;

	list_walk(peer, &peers->all, struct peer, in_all) {
		peer->silent_beats += peer->silent_beats < UINT_MAX;
		if (must_greet && peer->is_listed && peer->state != PEER_DOWN &&
		    packet_open(peer, 0))
			cell_event_set(&peer->due);
	}
}

unsigned peers_silent_beats(const struct peers *peers, uint64_t member)
{
	const struct peer *peer = peer_find(peers, member);

	if (member == peers->config.member)
		return 0;
	return peer ? peer->silent_beats : UINT_MAX;
}
