/*
 * A signed address: /.cell/blob/BUCKET/NAME?token=TOKEN. The token is base64url of an encoded
 * Permit and its HMAC-SHA-256. It is in the query, which access logs leave out. Those of
 * proxies may not, so a permit that hides its name is sealed inside another. Pure.
 */
#pragma once

#include "blob_web.cell.h"

#include <cell/cell.h>

/* The address for PERMIT, which has a key. NULL without memory. */
const char *address_sign(struct cell_arena *arena, const struct blob_permit *permit,
			 struct cell_bytes secret);

/* The same for one that hides its name. Only SECRET can read the permit. */
const char *address_seal(struct cell_arena *arena, const struct blob_permit *permit,
			 struct cell_bytes secret);

struct address {
	struct blob_permit
		permit; /* has a key; not to be trusted before address_is_signed() */
	struct cell_bytes encoded; /* its signature follows it */
	bool is_sealed;
};

/* False unless URL has the form above, and its path is that of its permit. */
bool address_parse(struct cell_arena *arena, const char *url, struct address *ret_address);

bool address_is_signed(const struct address *address, struct cell_bytes secret);

/* Give a sealed ADDRESS its real permit. False if it is not valid, or without memory. */
bool address_unseal(struct cell_arena *arena, struct address *address,
		    struct cell_bytes secret);

/* The end of an address. It is rounded down, so a browser sees the same address for a while.
 */
int64_t address_until_s(int64_t now_s, uint32_t expires_s);

/* Whether the Content-Type TYPE fits the `type` of a permit. */
bool address_allows_type(const char *allowed, const char *type);
