/*
 * A rented object: its lease, its seal and its price. Pure.
 *
 * A lease is "lease1." and then, in base64url: the seller's key, the object's key, its last
 * second (8 bytes, big-endian), and 6 bytes of the BLAKE2b of those. Each object has a random
 * key, so the nonce is 0, and no other object can stand in for it.
 */
#pragma once

#include <cell/internal/identity.h>
#include <market_peer.cell.h>
#include <market_storage.cell.h>

#define STORAGE_PUT "storage/Put"
#define STORAGE_GET "storage/Get"

#define DATA_MAX_BYTES  (8u << 20)
#define LEASE_MAX_S     (UINT64_C(366) * 86400)
#define OBJECT_ID_BYTES 16

struct lease {
	uint8_t seller[IDENTITY_KEY_SIZE];
	uint8_t key[32];
	uint64_t last_s; /* since 1970 */
};

/* In ARENA; NULL without memory. */
const char *lease_format(const struct lease *lease, struct cell_arena *arena);
/* 0 or CELL_INVALID_ARGUMENT. */
int lease_parse(const char *text, struct lease *ret_lease, struct cell_error *err);

/* MiB times days, rounded up, and at least 1. Both are within their limits. */
uint64_t lease_units(size_t len, uint64_t seconds);

/* An encoded RentedObject, with the sealed DATA unless that is NULL. No `at` without memory.
 */
struct cell_bytes lease_request(const struct lease *lease, const struct cell_bytes *data,
				struct cell_arena *arena);
/* 0, CELL_DATA_LOSS or -ENOMEM. */
int lease_open(const struct lease *lease, struct cell_bytes sealed, struct cell_arena *arena,
	       struct cell_bytes *ret_data);

/* For the seller: the object of ORDER. CELL_INVALID_ARGUMENT unless its units pay for it. */
int object_read(const struct market_order *order, bool is_put, struct cell_arena *arena,
		struct market_rented_object *ret_object, struct cell_error *err);
