#include "lease.h"

#include <assert.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <endian.h>
#include <sodium.h>

#define PREFIX     "lease1."
#define BASE64     sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define SEAL_BYTES crypto_secretbox_MACBYTES
#define UNIT       ((UINT64_C(1) << 20) * 86400)

/* The checksum tells a damaged lease from a damaged object, for which the seller is blamed.
 */
struct packed {
	uint8_t seller[IDENTITY_KEY_SIZE], key[crypto_secretbox_KEYBYTES], last_s[8],
		checksum[6];
};
static_assert(sizeof(struct packed) == 78, "users store leases");

static const uint8_t nonce[crypto_secretbox_NONCEBYTES];

static struct packed lease_pack(const struct lease *lease)
{
	const uint64_t last_s = htobe64(lease->last_s);
	uint8_t hash[crypto_generichash_BYTES];
	struct packed packed;

	memcpy(packed.seller, lease->seller, sizeof packed.seller);
	memcpy(packed.key, lease->key, sizeof packed.key);
	memcpy(packed.last_s, &last_s, sizeof last_s);
	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)&packed,
				 offsetof(struct packed, checksum), NULL, 0);
	memcpy(packed.checksum, hash, sizeof packed.checksum);
	return packed;
}

const char *lease_format(const struct lease *lease, struct cell_arena *arena)
{
	const struct packed packed = lease_pack(lease);
	char text[2 * sizeof packed];

	sodium_bin2base64(text, sizeof text, (const uint8_t *)&packed, sizeof packed, BASE64);
	return cell_arena_printf(arena, PREFIX "%s", text);
}

int lease_parse(const char *text, struct lease *ret_lease, struct cell_error *err)
{
	const char *digits = text_after(text, PREFIX);
	struct packed packed, expected;
	struct lease lease;
	size_t len;

	if (!digits)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a lease begins with \"" PREFIX "\"");
	if (sodium_base642bin((uint8_t *)&packed, sizeof packed, digits, strlen(digits),
			      "\r\n", &len, NULL, BASE64) < 0 ||
	    len != sizeof packed)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the lease is cut short or damaged");
	memcpy(lease.seller, packed.seller, sizeof lease.seller);
	memcpy(lease.key, packed.key, sizeof lease.key);
	memcpy(&lease.last_s, packed.last_s, sizeof lease.last_s);
	lease.last_s = be64toh(lease.last_s);
	expected = lease_pack(&lease);
	if (sodium_memcmp(&packed, &expected, sizeof packed) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the lease is damaged");
	*ret_lease = lease;
	return 0;
}

uint64_t lease_units(size_t len, uint64_t seconds)
{
	return (len * seconds + UNIT - 1) / UNIT ?: 1;
}

struct cell_bytes lease_request(const struct lease *lease, const struct cell_bytes *data,
				struct cell_arena *arena)
{
	uint8_t id[OBJECT_ID_BYTES];
	struct market_rented_object object = { .n_id = sizeof id,
					       .id = id,
					       .last_s = lease->last_s };

	(void)crypto_kdf_derive_from_key(id, sizeof id, 0, "leaseid1", lease->key);
	if (data) {
		uint8_t *sealed = cell_arena_alloc(arena, data->len + SEAL_BYTES);

		if (!sealed)
			return (struct cell_bytes){ 0 };
		(void)crypto_secretbox_easy(sealed, data->at, data->len, nonce, lease->key);
		object.sealed = sealed;
		object.n_sealed = data->len + SEAL_BYTES;
	}
	return message_encode(arena, &market_rented_object_type, &object);
}

int lease_open(const struct lease *lease, struct cell_bytes sealed, struct cell_arena *arena,
	       struct cell_bytes *ret_data)
{
	uint8_t *data;

	if (sealed.len < SEAL_BYTES)
		return CELL_DATA_LOSS;
	data = cell_arena_alloc(arena, sealed.len);
	if (!data)
		return -ENOMEM;
	if (crypto_secretbox_open_easy(data, sealed.at, sealed.len, nonce, lease->key) < 0)
		return CELL_DATA_LOSS;
	*ret_data = (struct cell_bytes){ .at = data, .len = sealed.len - SEAL_BYTES };
	return 0;
}

static int put_check(const struct market_order *order,
		     const struct market_rented_object *object, struct cell_error *err)
{
	const uint64_t now_s = order->time_ms / 1000;
	const uint64_t seconds = object->last_s > now_s ? object->last_s - now_s : 0;

	if (object->n_sealed < SEAL_BYTES || object->n_sealed > DATA_MAX_BYTES + SEAL_BYTES ||
	    seconds > LEASE_MAX_S)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"an object is sealed, has up to 8 MiB, and lasts up to 366 days");
	if (order->units < lease_units(object->n_sealed - SEAL_BYTES, seconds))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the order has too few units for its object");
	return 0;
}

int object_read(const struct market_order *order, bool is_put, struct cell_arena *arena,
		struct market_rented_object *ret_object, struct cell_error *err)
{
	const int r =
		market_rented_object_type.decode(ret_object, order->input, order->n_input,
						 CELL_DECODE_BYTES_STAY, arena, err);

	if (r < 0)
		return r;
	if (ret_object->n_id != OBJECT_ID_BYTES)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "an object's id has %d bytes",
				 OBJECT_ID_BYTES);
	return is_put ? put_check(order, ret_object, err) : 0;
}
