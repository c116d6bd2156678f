/* The codes of authenticator apps: RFC 6238 with SHA-1, 6 digits and steps of 30 s. */
#pragma once

#include <cell/arena.h>
#include <cell/time.h>
#include <stdbool.h>

#define TOTP_KEY_CHARS 32 /* of base32: the 160 bits that RFC 4226 advises */
#define TOTP_DIGITS    6
#define TOTP_STEP_S    30

/* Write a character of base32 for each of the N bytes of RANDOM, and a NUL. */
void base32_from_random(char *text, const uint8_t *random, size_t n);

int64_t totp_step(cell_time time);

/* False if KEY is not TOTP_KEY_CHARS of base32, or if GnuTLS refuses SHA-1. */
bool totp_code(char code[TOTP_DIGITS + 1], const char *key, int64_t step);

/* What an app scans or opens. HOST may have a port. NULL without memory. */
const char *totp_uri(struct cell_arena *arena, const char *host, const char *account,
		     const char *key);
