/* SSHSIG signatures without ssh-keygen, for tests that need many. */
#pragma once

#include <sodium.h>

#define SIGNER_ARMOR_SIZE 512

struct signer {
	uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
	char key[80]; /* "ed25519:HEX" */
};

/* The same NAME always gives the same key. */
struct signer signer_make(const char *name);

/* Sign TEXT for the short namespace SPACE. Returns ARMOR. */
char *signer_sign(const struct signer *signer, const char *space, const char *text,
		  char armor[static SIGNER_ARMOR_SIZE]);
