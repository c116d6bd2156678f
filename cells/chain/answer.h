/* The answers of Ethereum's JSON-RPC, checked. Pure. Hexadecimal text is in lower case. */
#pragma once

#include <cell/error.h>
#include <chain.cell.h>
#include <jansson.h>

/* The access list of each of our transactions has this address, "cell", with the record's id.
 */
#define TAG_ADDRESS "0x0000000000000000000000000000000063656c6c"

/* The ids of a request, and of the one for a block that may go before it in a batch. */
enum { ID_REQUEST = 1, ID_BLOCK };

struct answer {
	struct cell_arena *arena; /* has all that the functions below return */
	json_t *root;
	const json_t *result; /* NULL: the server has sent an error */
	const json_t *block;  /* the result of ID_BLOCK; or NULL */
	bool is_rejected;     /* the call has run, and failed */
	bool is_general;      /* the error's code says nothing */
	bool is_throttled;
	char *message;      /* only for people */
	const char *revert; /* the contract's error; NULL if it is no revert */
	const char *bad;    /* the first member that was wrong; or NULL */
};

struct block {
	uint64_t number, time_s, base_fee, gas_limit;
	const char *hash;
	const char *bloom; /* of its logs; NULL if the server sends none */
};

/* A transaction as the server knows it. */
struct sighting {
	const char *hash, *to, *value, *data;
	const char *tag; /* NULL if it is of another wallet */
	uint64_t gas, max_fee, tip;
	bool is_mined;
};

struct outcome {
	uint64_t block, gas_used;
	const char *block_hash;
	bool is_success;
	bool has_token_event; /* Transfer or Approval of ERC-20 */
};

struct contract_log {
	struct chain_event event;
	const char *address, *block_hash;
};

/* These functions do not fail. They set `bad`, so check that once at the end. */
void answer_init(struct answer *answer, struct cell_bytes body, struct cell_arena *arena);
void answer_deinit(struct answer *answer);
/* Overwrite each longer piece of SECRET in the message. */
void answer_redact(struct answer *answer, const char *secret);

/* The member KEY of OBJECT, or the result itself if both are NULL. */
uint64_t answer_number(struct answer *answer, const json_t *object, const char *key);
const char *answer_amount(struct answer *answer, const json_t *object, const char *key);
/* It must have N_BYTES, unless that is 0. */
const char *answer_hex(struct answer *answer, const json_t *object, const char *key,
		       size_t n_bytes);

struct block answer_block(struct answer *answer);
/* False only if the bloom filter shows that BLOCK has no log of ADDRESS. */
bool block_may_have_logs(const struct block *block, const char *address);
struct sighting answer_sighting(struct answer *answer, const json_t *transaction);
/* The transaction of SENDER with NONCE in a whole block. `hash` is NULL if there is none. */
struct sighting answer_search(struct answer *answer, const char *sender, uint64_t nonce);
struct outcome answer_outcome(struct answer *answer);
struct contract_log answer_log(struct answer *answer, const json_t *log);
/* The contract with the fewest of the result's logs, or NULL without logs. */
const char *answer_rarest_address(struct answer *answer);
