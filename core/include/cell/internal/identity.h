/*
 * An identity: an Ed25519 key in a file. The gateway has the node's; the cell dht has its own.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define IDENTITY_KEY_SIZE 32
/* Text of a key: "ed25519:" and 43 characters of base64url, and the NUL. */
#define IDENTITY_TEXT_SIZE 52

struct identity {
	uint8_t key[IDENTITY_KEY_SIZE];  /* public */
	uint8_t seed[IDENTITY_KEY_SIZE]; /* secret */
};

/*
 * Read the seed from PATH; if there is no such file, make one (mode 0600, written whole or
 * not at all). Refuses a file that others may read. 0 or an error that names PATH.
 */
int identity_load(struct identity *ret_identity, const char *path, struct cell_error *err);
/* The identity whose secret half is SEED. */
void identity_from_seed(struct identity *ret_identity, const uint8_t seed[IDENTITY_KEY_SIZE]);
void identity_wipe(struct identity *identity);

void identity_sign(uint8_t ret_signature[64], const struct identity *identity,
		   const void *bytes, size_t len);
bool identity_verify(const uint8_t signature[64], const uint8_t key[IDENTITY_KEY_SIZE],
		     const void *bytes, size_t len);

void identity_print(char out[IDENTITY_TEXT_SIZE], const uint8_t key[IDENTITY_KEY_SIZE]);
/* 0 or CELL_INVALID_ARGUMENT. */
int identity_parse(uint8_t ret_key[IDENTITY_KEY_SIZE], const char *text,
		   struct cell_error *err);
