/*
 * A certificate: the key of a mesh signs that a node speaks for it, until some time. Pure.
 *
 *	mesh key (32)   node key (32)   expires_ms (8, little-endian)   signature (64)
 *
 * The signature is over "cell mesh certificate 1", a NUL, and the first 72 bytes.
 */
#pragma once

#include <cell/internal/identity.h>

#define CERTIFICATE_SIZE (2 * IDENTITY_KEY_SIZE + 8 + 64)
/* A node that was removed from its mesh can speak for it at most so long. */
#define CERTIFICATE_VALID_MAX_MS (UINT64_C(24) * 3600 * 1000)
#define CERTIFICATE_VALID_MIN_MS 2000
/* The signer's clock may be so far ahead. */
#define CERTIFICATE_SKEW_MS (UINT64_C(3600) * 1000)

struct certificate {
	uint8_t mesh[IDENTITY_KEY_SIZE];
	uint8_t node[IDENTITY_KEY_SIZE];
	uint64_t expires_ms; /* since 1970 */
	uint8_t signature[64];
};

void certificate_issue(struct certificate *ret_certificate, const struct identity *mesh,
		       const uint8_t node[IDENTITY_KEY_SIZE], uint64_t expires_ms);
void certificate_encode(const struct certificate *certificate, uint8_t out[CERTIFICATE_SIZE]);

/* 0, or CELL_UNAUTHENTICATED: the size or the signature is wrong, or it is not for NODE. */
int certificate_decode(struct certificate *ret_certificate, const uint8_t *bytes, size_t len,
		       const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err);

/* 0, or CELL_UNAUTHENTICATED: EXPIRES_MS is past, or further ahead than a key may sign. */
int certificate_check_time(uint64_t expires_ms, uint64_t now_ms, struct cell_error *err);
