/*
 * Contracts on Ethereum: see chain-macros(7), cell_uint256(3) and cell_chain(3).
 * proto/chain.proto describes struct chain_receipt. Only functions with a call may wait.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <stddef.h>

/* It is installed beside this header, so that it hides no chain.cell.h of a user. */
#include "chain.cell.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- numbers --- */

/* The most significant byte is first. */
struct cell_uint256 {
	uint8_t bytes[32];
};

/* The same, in two's complement. */
struct cell_int256 {
	uint8_t bytes[32];
};

/* The decimals of two units. A number of wei has none. */
#define CELL_GWEI  9
#define CELL_ETHER 18
/* Bytes of the longest number as text: "-0.", 255 decimals and a NUL. */
#define CELL_UINT256_TEXT_SIZE 259

struct cell_uint256 cell_uint256_of(uint64_t value);
bool cell_uint256_is_zero(struct cell_uint256 a);
/* Less than 0, 0 or more than 0, as strcmp(). */
int cell_uint256_compare(struct cell_uint256 a, struct cell_uint256 b);

/* These return 0, or CELL_OUT_OF_RANGE if the result does not fit or the divisor is 0. */
#define CELL_CHECKED __attribute__((warn_unused_result))
CELL_CHECKED int cell_uint256_add(struct cell_uint256 a, struct cell_uint256 b,
				  struct cell_uint256 *ret);
CELL_CHECKED int cell_uint256_sub(struct cell_uint256 a, struct cell_uint256 b,
				  struct cell_uint256 *ret);
CELL_CHECKED int cell_uint256_mul(struct cell_uint256 a, struct cell_uint256 b,
				  struct cell_uint256 *ret);
/* Either result may be NULL. */
CELL_CHECKED int cell_uint256_div(struct cell_uint256 a, struct cell_uint256 b,
				  struct cell_uint256 *ret_quotient,
				  struct cell_uint256 *ret_remainder);
CELL_CHECKED int cell_uint256_to_u64(struct cell_uint256 a, uint64_t *ret);
/* From at most 32 BYTES, the most significant first. */
CELL_CHECKED int cell_uint256_load(const uint8_t *bytes, size_t len,
				   struct cell_uint256 *ret);
CELL_CHECKED int cell_int256_join(bool is_negative, struct cell_uint256 magnitude,
				  struct cell_int256 *ret);

struct cell_int256 cell_int256_of(int64_t value);
bool cell_int256_is_negative(struct cell_int256 a);
struct cell_uint256 cell_int256_magnitude(struct cell_int256 a);

/*
 * Read TEXT, such as "1.5", and multiply it by 10 to the power of DECIMALS. Nothing is
 * rounded. With 0 decimals it may be hexadecimal: "0x1f". Returns 0, CELL_INVALID_ARGUMENT or
 * CELL_OUT_OF_RANGE. ERR may be NULL.
 */
CELL_CHECKED int cell_uint256_parse(const char *text, uint8_t decimals,
				    struct cell_uint256 *ret, struct cell_error *err);
CELL_CHECKED int cell_int256_parse(const char *text, uint8_t decimals,
				   struct cell_int256 *ret, struct cell_error *err);
/* The reverse, without zeros at the end of a fraction. Returns OUT. */
const char *cell_uint256_format(struct cell_uint256 a, uint8_t decimals,
				char out[CELL_UINT256_TEXT_SIZE]);
const char *cell_int256_format(struct cell_int256 a, uint8_t decimals,
			       char out[CELL_UINT256_TEXT_SIZE]);

/* --- addresses and hashes --- */

struct cell_chain_address {
	uint8_t bytes[20];
};

struct cell_bytes32 {
	uint8_t bytes[32];
};

#define CELL_CHAIN_HEX_SIZE(len)     (2 * (len) + 3)
#define CELL_CHAIN_ADDRESS_TEXT_SIZE CELL_CHAIN_HEX_SIZE(20)

/* Mixed case must have the checksum of EIP-55. Returns 0 or CELL_INVALID_ARGUMENT. */
CELL_CHECKED int cell_chain_address_parse(const char *text, struct cell_chain_address *ret,
					  struct cell_error *err);
/* With its checksum. Returns OUT. */
const char *cell_chain_address_format(struct cell_chain_address address,
				      char out[CELL_CHAIN_ADDRESS_TEXT_SIZE]);

/* Read "0x" and the digits of exactly LEN bytes. Returns 0 or CELL_INVALID_ARGUMENT. */
CELL_CHECKED int cell_chain_hex_parse(const char *text, uint8_t *ret_bytes, size_t len,
				      struct cell_error *err);
/* Returns OUT, which has CELL_CHAIN_HEX_SIZE(LEN) bytes. */
const char *cell_chain_hex_format(const uint8_t *bytes, size_t len, char *out);

/* Ethereum's hash. It is not SHA3-256. */
struct cell_bytes32 cell_keccak256(const void *bytes, size_t len);
#undef CELL_CHECKED

/* --- contracts --- */

/* As the node's owner has set a contract up. */
struct cell_chain_setup {
	uint64_t chain_id;
	struct cell_chain_address account, contract;
};

/* An event that is not decoded yet. */
struct cell_chain_log {
	const char *contract;
	struct cell_bytes topics, data;
};

/* The log in a subscriber's MESSAGE, which has these members of struct chain_event. */
#define CELL_CHAIN_LOG(message)                                                              \
	((struct cell_chain_log){ .contract = (message)->contract,                           \
				  .topics = { (message)->n_topics, (message)->topics },      \
				  .data = { (message)->n_data, (message)->data } })

/* The encoded error of CALL's last read, send or wait; or empty. It lives in CALL. */
struct cell_bytes cell_chain_revert(const struct cell_call *call);

/*
 * Send WEI without a contract; and wait for the confirmations. They return as a contract's
 * functions do. ACCOUNT may be NULL if the cell has only one. RECEIPT may be NULL.
 */
int cell_chain_pay(struct cell_call *call, const char *account, const char *reference,
		   struct cell_chain_address to, struct cell_uint256 wei,
		   struct chain_receipt *receipt);
int cell_chain_wait(struct cell_call *call, const char *account, const char *reference,
		    struct chain_receipt *receipt);

/* --- what generated code calls --- */

/* Locks keep the tables that follow, so their members stay. */
enum cell_abi_kind {
	CELL_ABI_UINT,
	CELL_ABI_INT,
	CELL_ABI_BOOL,
	CELL_ABI_ADDRESS,
	CELL_ABI_BLOCK, /* bytes1 to bytes32 */
	CELL_ABI_BYTES,
	CELL_ABI_STRING,
	CELL_ABI_LIST,  /* T[] */
	CELL_ABI_ARRAY, /* T[n] */
	CELL_ABI_TUPLE
};

/* A row of a table. The rows of its item, or of its members, follow it. */
struct cell_abi_type {
	enum cell_abi_kind kind;
	const char *name;
	uint32_t length;     /* bytes of a value in its word; items of an array; members */
	uint32_t n_rows;     /* with those that follow */
	uint32_t n_words;    /* of its encoding; 0 = that depends on the value */
	size_t size, offset; /* in C */
	bool is_indexed;
};

/* A function, an event or an error. Its inputs and its outputs are each a tuple. */
struct cell_abi_entry {
	const char *name;
	const char *selector; /* 4 bytes; 32 of an event, or NULL if that is anonymous */
	const struct cell_abi_type *inputs, *outputs;
};

struct cell_chain_contract {
	const char *name, *account;
	const struct cell_abi_entry *const *errors, *const *events; /* NULL ends each */
};

int cell_chain_encode(struct cell_call *call, const struct cell_abi_entry *function,
		      const void *inputs, struct cell_bytes *ret_data);
int cell_chain_read(struct cell_call *call, const struct cell_chain_contract *contract,
		    const struct cell_abi_entry *function, const void *inputs,
		    const struct cell_uint256 *wei, void *ret_outputs);
int cell_chain_contract_describe(struct cell_call *call,
				 const struct cell_chain_contract *contract,
				 struct cell_chain_setup *ret_setup);
int cell_chain_send(struct cell_call *call, const struct cell_chain_contract *contract,
		    const struct cell_abi_entry *function, const void *inputs,
		    const struct cell_uint256 *wei, const char *reference,
		    struct chain_receipt *receipt);
int cell_chain_contract_find(struct cell_call *call,
			     const struct cell_chain_contract *contract,
			     const char *reference, struct chain_receipt *receipt);
int cell_chain_contract_wait(struct cell_call *call,
			     const struct cell_chain_contract *contract,
			     const char *reference, struct chain_receipt *receipt);
int cell_chain_decode_event(struct cell_call *call,
			    const struct cell_chain_contract *contract,
			    const struct cell_abi_entry *event, struct cell_chain_log log,
			    void *ret_event);
int cell_chain_decode_error(struct cell_call *call, const struct cell_abi_entry *error,
			    struct cell_bytes data, void *ret_error);

#ifdef __cplusplus
}
#endif
