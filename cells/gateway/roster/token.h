/*
 * Invitations: a token lets one node into the mesh, once, for a while. Pure.
 *
 * A token is the inviter's public key and a secret, 64 characters of base64url; one that
 * would begin with '-', like an option, begins with '.' instead. The guest connects to the
 * inviter, and TLS shows both that the other has the private half of its key: the guest
 * compares the inviter's with the token's before it says the secret, and the inviter makes a
 * member of exactly the key that said it. So who listens learns nothing, and who stands
 * between them has the wrong key. The secret is kept as a hash.
 */
#pragma once

#include "roster.h"

#include <cell/error.h>
#include <cell/internal/identity.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TOKEN_SECRET_SIZE 16
/* With the NUL. */
#define TOKEN_TEXT_SIZE 65

#define TOKEN_VALID_DEFAULT_MS (UINT64_C(3600) * 1000)
#define TOKEN_VALID_MAX_MS     (UINT64_C(7) * 24 * 3600 * 1000)
/* Open at a time. */
#define TOKENS_MAX 64

struct token {
	uint8_t inviter[IDENTITY_KEY_SIZE];
	uint8_t secret[TOKEN_SECRET_SIZE];
};

void token_print(char out[TOKEN_TEXT_SIZE], const struct token *token);
/* White space around it is fine. 0 or CELL_INVALID_ARGUMENT, which does not repeat it. */
int token_parse(struct token *ret_token, const char *text, struct cell_error *err);

/* ---- those that are open; all zeros is none ------------------------------------- */

struct tokens {
	size_t n;
	struct {
		uint8_t hash[32];
		uint64_t ends_ms;
		bool is_for_server;
	} open[TOKENS_MAX];
};

/*
 * Open an invitation with SECRET (random, the caller's) for VALID_MS (0: an hour) from
 * NOW_MS, a monotonic time. 0, CELL_INVALID_ARGUMENT (too long), CELL_RESOURCE_EXHAUSTED.
 */
int tokens_open(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t valid_ms, uint64_t now_ms, struct cell_error *err);
/* The same for a node that may become a server. */
int tokens_open_for_server(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
			   uint64_t valid_ms, uint64_t now_ms, struct cell_error *err);
/* How many are open. */
size_t tokens_count(struct tokens *tokens, uint64_t now_ms);
/* Whether SECRET is open. */
bool tokens_has(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t now_ms);
/* The same, and it is for a server. */
bool tokens_has_for_server(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
			   uint64_t now_ms);
/* As tokens_has(), and it is used up. */
bool tokens_use(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t now_ms);

/* ---- what is said when a node joins --------------------------------------------- */

/* The first byte of each; no message of roster.h begins so. */
enum token_message { TOKEN_JOIN = 0x11, TOKEN_ANSWER = 0x12 };

/* The guest's first message. */
struct token_join {
	uint8_t secret[TOKEN_SECRET_SIZE];
	char name[ROSTER_NAME_SIZE];
	struct roster_addresses addresses;
	bool as_server; /* older gateways refuse such a message */
};

/* The answer: status 0 and what roster_welcome() wrote, or why not. */
struct token_answer {
	int status; /* 0, or a status of cell/error.h */
	char text[CELL_ERROR_TEXT_MAX];
	const uint8_t *welcome; /* within the bytes it was read from */
	size_t welcome_len;
};

#define TOKEN_MESSAGE_MAX ROSTER_RECORD_MAX

/* Return the bytes written; 0 if it does not fit. */
size_t token_join_encode(const struct token_join *join, uint8_t out[TOKEN_MESSAGE_MAX]);
size_t token_answer_encode(const struct token_answer *answer, uint8_t out[TOKEN_MESSAGE_MAX]);
/* 0 or -EPROTO: drop that link. */
int token_join_decode(struct token_join *ret_join, const uint8_t *bytes, size_t len,
		      struct cell_error *err);
int token_answer_decode(struct token_answer *ret_answer, const uint8_t *bytes, size_t len,
			struct cell_error *err);
