#include "packet.h"

#include <assert.h>
#include <cell/cell.h>
#include <sodium.h>

#define MAGIC       0xd1 /* with the version */
#define NONCE_AT    3
#define HEADER_SIZE (NONCE_AT + 8 + KAD_KEY_SIZE)
#define TAG_SIZE    crypto_shorthash_siphashx24_BYTES
#define REPLY_MIN   (HEADER_SIZE + 8 + 3 + TAG_SIZE)
#define CLOCK_SIZE  8
#define RTT_UNIT_US 100

/* A ping follows a request from a stranger, and is sent twice at most. */
static_assert(REPLY_MIN + CLOCK_SIZE + 2 * KAD_PING_SIZE <= 3 * KAD_PING_SIZE,
	      "a ping amplifies");
static_assert(KAD_PACKET_MAX + 2 * KAD_PING_SIZE <= 3 * KAD_REQUEST_MIN, "FIND amplifies");
static_assert(REPLY_MIN + KAD_RECORD_MAX <= KAD_PACKET_MAX, "a record does not fit");

void kad_packet_init(struct kad_packet *packet, enum kad_type type, unsigned flags)
{
	memset(packet, 0, offsetof(struct kad_packet, records));
	packet->type = type;
	packet->flags = (uint8_t)flags;
}

static size_t ip_size(const struct endpoint *at)
{
	return endpoint_family(at) == ENDPOINT_IPV4 ? 4 : 16;
}

size_t kad_contact_size(const struct kad_contact *contact)
{
	return KAD_ID_SIZE + 1 + ip_size(&contact->at) + 2 + 2;
}

size_t kad_packet_room(const struct kad_packet *packet)
{
	size_t room = KAD_PACKET_MAX - REPLY_MIN;

	for (unsigned i = 0; i < packet->n_records; i++)
		room -= packet->records[i].len;
	for (unsigned i = 0; i < packet->n_contacts; i++)
		room -= kad_contact_size(&packet->contacts[i]);
	return room;
}

static size_t padded_size(enum kad_type type)
{
	return type == KAD_PING ? KAD_PING_SIZE : KAD_REQUEST_MIN;
}

static void contact_write(struct cell_writer *writer, const struct kad_contact *contact)
{
	uint32_t rtt = contact->rtt_us / RTT_UNIT_US;

	cell_write_bytes(writer, contact->id.bytes, KAD_ID_SIZE);
	cell_write_u8(writer, (uint8_t)ip_size(&contact->at));
	if (ip_size(&contact->at) == 4)
		cell_write_bytes(writer, contact->at.ip + 12, 4);
	else
		cell_write_bytes(writer, contact->at.ip, 16);
	cell_write_u16(writer, contact->at.port);
	cell_write_u16(writer, rtt < UINT16_MAX ? (uint16_t)rtt : UINT16_MAX);
}

static void reply_write(struct cell_writer *writer, const struct kad_packet *packet)
{
	cell_write_u64(writer, packet->token);
	cell_write_u8(writer, (uint8_t)packet->verdict);
	cell_write_u8(writer, (uint8_t)packet->n_records);
	cell_write_u8(writer, (uint8_t)packet->n_contacts);
	for (unsigned i = 0; i < packet->n_records; i++)
		cell_write_bytes(writer, packet->records[i].bytes, packet->records[i].len);
	for (unsigned i = 0; i < packet->n_contacts; i++)
		contact_write(writer, &packet->contacts[i]);
	if (packet->wall_ms && kad_packet_room(packet) >= CLOCK_SIZE)
		cell_write_u64(writer, packet->wall_ms);
}

size_t kad_packet_encode(uint8_t out[static KAD_PACKET_MAX], const struct kad_packet *packet,
			 const uint8_t *session)
{
	struct cell_writer writer = cell_writer(out, KAD_PACKET_MAX - TAG_SIZE);
	size_t len;

	cell_write_u8(&writer, MAGIC);
	cell_write_u8(&writer, (uint8_t)packet->type);
	cell_write_u8(&writer, packet->flags);
	cell_write_u64(&writer, packet->nonce);
	cell_write_bytes(&writer, packet->sender, KAD_KEY_SIZE);
	if (packet->type == KAD_FIND) {
		cell_write_bytes(&writer, &packet->target, sizeof packet->target);
		cell_write_bytes(&writer, &packet->from, sizeof packet->from);
	} else if (packet->type == KAD_STORE) {
		cell_write_u64(&writer, packet->token);
		cell_write_bytes(&writer, packet->records[0].bytes, packet->records[0].len);
	} else if (packet->type == KAD_REPLY) {
		reply_write(&writer, packet);
	}
	cell_assert(!writer.failed);
	len = (size_t)(writer.at - out);
	if (packet->type == KAD_REPLY) {
		(void)crypto_shorthash_siphashx24(out + len, out, len, session);
		return len + TAG_SIZE;
	}
	if (len >= padded_size(packet->type))
		return len;
	memset(out + len, 0, padded_size(packet->type) - len);
	return padded_size(packet->type);
}

void kad_packet_set_nonce(uint8_t *bytes, uint64_t nonce)
{
	cell_store_u64(bytes + NONCE_AT, nonce);
}

static bool contact_read(struct cell_reader *reader, struct kad_contact *contact)
{
	const uint8_t *id = cell_read_bytes(reader, KAD_ID_SIZE);
	size_t size = cell_read_u8(reader);
	const uint8_t *ip = cell_read_bytes(reader, size);
	uint16_t port = cell_read_u16(reader);

	contact->rtt_us = cell_read_u16(reader) * RTT_UNIT_US;
	if (reader->failed || (size != 4 && size != 16))
		return false;
	memcpy(contact->id.bytes, id, KAD_ID_SIZE);
	contact->at = endpoint_v4(ip, port);
	if (size == 16)
		memcpy(contact->at.ip, ip, 16);
	return true;
}

static bool reply_read(struct cell_reader *reader, struct kad_packet *packet)
{
	packet->token = cell_read_u64(reader);
	packet->verdict = cell_read_u8(reader);
	packet->n_records = cell_read_u8(reader);
	packet->n_contacts = cell_read_u8(reader);
	if (packet->n_records > KAD_PACKET_RECORDS || packet->n_contacts > KAD_K)
		return false;
	for (unsigned i = 0; i < packet->n_records; i++)
		if (!kad_record_read(&packet->records[i], reader))
			return false;
	for (unsigned i = 0; i < packet->n_contacts; i++)
		if (!contact_read(reader, &packet->contacts[i]))
			return false;
	if (reader->end - reader->at >= CLOCK_SIZE + TAG_SIZE)
		packet->wall_ms = cell_read_u64(reader);
	/* A later release may put more before the tag. */
	return cell_read_bytes(reader, TAG_SIZE) != NULL;
}

static bool find_read(struct cell_reader *reader, struct kad_packet *packet)
{
	const uint8_t *target = cell_read_bytes(reader, sizeof packet->target);
	const uint8_t *from = cell_read_bytes(reader, sizeof packet->from);

	if (reader->failed)
		return false;
	memcpy(&packet->target, target, sizeof packet->target);
	memcpy(&packet->from, from, sizeof packet->from);
	return true;
}

bool kad_packet_decode(struct kad_packet *packet, const uint8_t *bytes, size_t len)
{
	struct cell_reader reader = cell_reader(bytes, len);

	if (len < HEADER_SIZE || len > KAD_PACKET_MAX || cell_read_u8(&reader) != MAGIC)
		return false;
	kad_packet_init(packet, cell_read_u8(&reader), 0);
	packet->bytes = bytes;
	packet->len = len;
	packet->flags = cell_read_u8(&reader);
	packet->nonce = cell_read_u64(&reader);
	packet->sender = cell_read_bytes(&reader, KAD_KEY_SIZE);
	if (packet->type != KAD_REPLY && len < padded_size(packet->type))
		return false;
	switch (packet->type) {
	case KAD_PING: return true;
	case KAD_FIND: return find_read(&reader, packet);
	case KAD_STORE:
		packet->token = cell_read_u64(&reader);
		packet->n_records = 1;
		return kad_record_read(&packet->records[0], &reader);
	case KAD_REPLY: return reply_read(&reader, packet);
	}
	return false;
}

bool kad_packet_is_authentic(const uint8_t *bytes, size_t len,
			     const uint8_t session[KAD_SESSION_SIZE])
{
	uint8_t tag[TAG_SIZE];

	(void)crypto_shorthash_siphashx24(tag, bytes, len - TAG_SIZE, session);
	return crypto_verify_16(tag, bytes + len - TAG_SIZE) == 0;
}

void kad_packet_bind(uint8_t session[KAD_SESSION_SIZE], const uint8_t *request, size_t len)
{
	uint8_t bound[KAD_SESSION_SIZE];

	(void)crypto_shorthash_siphashx24(bound, request, len, session);
	memcpy(session, bound, sizeof bound);
}
