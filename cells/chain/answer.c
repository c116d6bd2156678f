#include "answer.h"

#include "amount.h"
#include "hex.h"

#include <cell/internal/text.h>
#include <ctype.h>
#include <strings.h>
#include <sys/param.h>

#define CODE_REVERTED     3
#define MESSAGE_BYTES_MAX 160
#define REVERT_DIGITS_MAX 8192
#define BLOOM_BYTES       256
#define TOPICS_MAX        4
#define SECRET_BYTES_MIN  8
/* The search for a rare address compares so many logs with each other. */
#define SAMPLE_LOGS 256

#define TOPIC_TRANSFER "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"
#define TOPIC_APPROVAL "0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925"

static void fail(struct answer *answer, const char *key)
{
	if (!answer->bad)
		answer->bad = key ?: "result";
}

static const json_t *member(const struct answer *answer, const json_t *object,
			    const char *key)
{
	if (key)
		return json_object_get(object, key);
	return object ?: answer->result;
}

static bool has(const json_t *object, const char *key)
{
	return json_is_string(json_object_get(object, key));
}

/* The digits behind "0x", or NULL. */
static const char *digits_of(const json_t *value)
{
	const char *digits = text_after(json_string_value(value) ?: "", "0x");

	if (!digits ||
	    strspn(digits, "0123456789abcdefABCDEF") + 2 != json_string_length(value))
		return NULL;
	return digits;
}

/*
 * Providers have codes of their own for quotas and outages, and geth has one code for most
 * errors, also for a time-out. So those reject nothing.
 */
static void code_read(struct answer *answer, json_int_t code)
{
	switch (code) {
	case CODE_REVERTED: answer->revert = "0x"; break;
	case -32000: answer->is_general = true; break;
	case -32015: /* the virtual machine has failed */ answer->is_rejected = true; break;
	case -32005: /* limit exceeded */
	case 429: answer->is_throttled = true; break;
	default: break;
	}
}

/* Servers put the contract's error into `data`, or into `data` of that. */
static void error_read(struct answer *answer, const json_t *error)
{
	const char *text = json_string_value(json_object_get(error, "message")) ?: "";
	char *message =
		cell_arena_strndup(answer->arena, text, strnlen(text, MESSAGE_BYTES_MAX));
	const json_t *data = json_object_get(error, "data");

	for (char *at = message; at && *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	answer->message = message;
	if (!message)
		fail(answer, "message");
	code_read(answer, json_integer_value(json_object_get(error, "code")));
	if (json_is_object(data))
		data = json_object_get(data, "data");
	if (digits_of(data) && json_string_length(data) <= REVERT_DIGITS_MAX)
		answer->revert = answer_hex(answer, data, NULL, 0);
	if (answer->revert)
		answer->is_rejected = true;
}

/* The replies of a batch come in any order. */
static const json_t *reply_find(const json_t *batch, json_int_t id)
{
	for (size_t i = 0; i < json_array_size(batch); i++)
		if (json_integer_value(json_object_get(json_array_get(batch, i), "id")) == id)
			return json_array_get(batch, i);
	return NULL;
}

void answer_init(struct answer *answer, struct cell_bytes body, struct cell_arena *arena)
{
	json_t *root = json_loadb((const char *)body.at, body.len, JSON_ALLOW_NUL, NULL);
	const json_t *reply = reply_find(root, ID_REQUEST) ?: root;
	const json_t *error = json_object_get(reply, "error");

	*answer = (struct answer){ .arena = arena, .root = root };
	answer->block = json_object_get(reply_find(root, ID_BLOCK), "result");
	if (json_is_object(error)) {
		error_read(answer, error);
		return;
	}
	answer->result = json_object_get(reply, "result");
	if (!answer->result)
		fail(answer, NULL);
}

void answer_deinit(struct answer *answer)
{
	json_decref(answer->root);
	answer->root = NULL;
}

void answer_redact(struct answer *answer, const char *secret)
{
	for (char *at = answer->message; at && *at; at++) {
		size_t len = 0;

		while (at[len] && memmem(secret, strlen(secret), at, len + 1))
			len++;
		if (len >= SECRET_BYTES_MIN)
			memset(at, '*', len);
	}
}

/* ---- values ---- */

/* Below 2^60, so that sums of a few numbers do not overflow. */
uint64_t answer_number(struct answer *answer, const json_t *object, const char *key)
{
	const char *digits = digits_of(member(answer, object, key));

	if (digits && *digits && strlen(digits + strspn(digits, "0")) < 16)
		return strtoull(digits, NULL, 16);
	fail(answer, key);
	return 0;
}

const char *answer_amount(struct answer *answer, const json_t *object, const char *key)
{
	const json_t *value = member(answer, object, key);
	const char *text = NULL;
	struct cell_uint256 amount;

	if (digits_of(value) && amount_read(json_string_value(value), &amount))
		text = amount_text(amount, answer->arena);
	if (!text)
		fail(answer, key);
	return text ?: "0";
}

const char *answer_hex(struct answer *answer, const json_t *object, const char *key,
		       size_t n_bytes)
{
	const json_t *value = member(answer, object, key);
	const char *digits = digits_of(value);
	char *text = NULL;

	if (digits && strlen(digits) % 2 == 0 && (!n_bytes || strlen(digits) == 2 * n_bytes))
		text = cell_arena_strdup(answer->arena, json_string_value(value));
	if (!text) {
		fail(answer, key);
		return "0x";
	}
	for (char *at = text; *at; at++)
		*at = (char)tolower(*at);
	return text;
}

/* ---- objects ---- */

struct block answer_block(struct answer *answer)
{
	const json_t *block = answer->result;
	const char *bloom = NULL;

	if (json_string_length(json_object_get(block, "logsBloom")) == 2 + 2 * BLOOM_BYTES)
		bloom = answer_hex(answer, block, "logsBloom", BLOOM_BYTES);
	return (struct block){ .number = answer_number(answer, block, "number"),
			       .time_s = answer_number(answer, block, "timestamp"),
			       .base_fee = answer_number(answer, block, "baseFeePerGas"),
			       .gas_limit = answer_number(answer, block, "gasLimit"),
			       .hash = answer_hex(answer, block, "hash", HASH_BYTES),
			       .bloom = bloom };
}

/* Each of the hash's first three pairs of bytes names one bit, counted from the end. */
bool block_may_have_logs(const struct block *block, const char *address)
{
	uint8_t bloom[BLOOM_BYTES] = { 0 }, bytes[ADDRESS_BYTES] = { 0 };
	struct cell_bytes32 hash;

	if (!block->bloom)
		return true;
	hex_copy(bloom, sizeof bloom, block->bloom);
	hex_copy(bytes, sizeof bytes, address);
	hash = cell_keccak256(bytes, sizeof bytes);
	for (size_t i = 0; i < 6; i += 2) {
		const unsigned bit =
			(hash.bytes[i] * 256u + hash.bytes[i + 1]) % (8 * BLOOM_BYTES);

		if (!(bloom[BLOOM_BYTES - 1 - bit / 8] & (1u << bit % 8)))
			return false;
	}
	return true;
}

static const char *tag_read(struct answer *answer, const json_t *transaction)
{
	const json_t *list = json_object_get(transaction, "accessList");
	const json_t *entry = json_array_get(list, 0);
	const json_t *key = json_array_get(json_object_get(entry, "storageKeys"), 0);

	/* Without the list, one of ours would seem to be of another wallet, and be sent
	 * again. */
	if (has(transaction, "maxFeePerGas") && !json_is_array(list) &&
	    answer_number(answer, transaction, "type") == 2)
		fail(answer, "accessList");
	if (!key ||
	    strcmp(answer_hex(answer, entry, "address", ADDRESS_BYTES), TAG_ADDRESS) != 0)
		return NULL;
	return answer_hex(answer, key, NULL, HASH_BYTES);
}

struct sighting answer_sighting(struct answer *answer, const json_t *transaction)
{
	struct sighting seen = {
		.hash = answer_hex(answer, transaction, "hash", HASH_BYTES),
		.to = "",
		.value = answer_amount(answer, transaction, "value"),
		.data = "0x",
		.tag = tag_read(answer, transaction),
		.is_mined = has(transaction, "blockNumber"),
	};

	if (has(transaction, "to"))
		seen.to = answer_hex(answer, transaction, "to", ADDRESS_BYTES);
	if (!seen.tag)
		return seen;
	seen.data = answer_hex(answer, transaction, "input", 0);
	seen.gas = answer_number(answer, transaction, "gas");
	seen.max_fee = answer_number(answer, transaction, "maxFeePerGas");
	seen.tip = answer_number(answer, transaction, "maxPriorityFeePerGas");
	return seen;
}

struct sighting answer_search(struct answer *answer, const char *sender, uint64_t nonce)
{
	const json_t *list = json_object_get(answer->result, "transactions");

	if (!json_is_array(list))
		fail(answer, "transactions");
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *it = json_array_get(list, i);
		const char *from = json_string_value(json_object_get(it, "from"));

		if (!from)
			fail(answer, "from");
		else if (strcasecmp(from, sender) == 0 &&
			 answer_number(answer, it, "nonce") == nonce)
			return answer_sighting(answer, it);
	}
	return (struct sighting){ 0 };
}

static bool has_token_event(struct answer *answer, const json_t *logs)
{
	if (!json_is_array(logs) && !json_is_null(logs))
		fail(answer, "logs");
	for (size_t i = 0; i < json_array_size(logs); i++) {
		const json_t *topics = json_object_get(json_array_get(logs, i), "topics");
		const char *topic = json_string_value(json_array_get(topics, 0)) ?: "";

		if (strcasecmp(topic, TOPIC_TRANSFER) == 0 ||
		    strcasecmp(topic, TOPIC_APPROVAL) == 0)
			return true;
	}
	return false;
}

struct outcome answer_outcome(struct answer *answer)
{
	const json_t *receipt = answer->result;

	return (struct outcome){
		.block = answer_number(answer, receipt, "blockNumber"),
		.gas_used = answer_number(answer, receipt, "gasUsed"),
		.block_hash = answer_hex(answer, receipt, "blockHash", HASH_BYTES),
		.is_success = answer_number(answer, receipt, "status") == 1,
		.has_token_event = has_token_event(answer, json_object_get(receipt, "logs")),
	};
}

static const uint8_t *bytes_read(struct answer *answer, const json_t *object, const char *key,
				 size_t n_bytes, size_t *ret_len)
{
	const struct cell_bytes bytes =
		hex_decode(answer_hex(answer, object, key, n_bytes), answer->arena);

	if (!bytes.at)
		fail(answer, key);
	*ret_len = bytes.len;
	return bytes.at;
}

static void topics_read(struct answer *answer, const json_t *list, struct chain_event *event)
{
	uint8_t *topics = cell_arena_calloc(answer->arena, TOPICS_MAX, HASH_BYTES);

	if (!topics || !json_is_array(list) || json_array_size(list) > TOPICS_MAX) {
		fail(answer, "topics");
		return;
	}
	for (size_t i = 0; i < json_array_size(list); i++)
		hex_copy(topics + i * HASH_BYTES, HASH_BYTES,
			 answer_hex(answer, json_array_get(list, i), NULL, HASH_BYTES));
	event->topics = topics;
	event->n_topics = json_array_size(list) * HASH_BYTES;
}

struct contract_log answer_log(struct answer *answer, const json_t *log)
{
	struct chain_event event = { .block = answer_number(answer, log, "blockNumber"),
				     .index = answer_number(answer, log, "logIndex") };

	if (json_is_true(json_object_get(log, "removed")))
		fail(answer, "removed");
	event.address = bytes_read(answer, log, "address", ADDRESS_BYTES, &event.n_address);
	event.data = bytes_read(answer, log, "data", 0, &event.n_data);
	event.transaction =
		bytes_read(answer, log, "transactionHash", HASH_BYTES, &event.n_transaction);
	topics_read(answer, json_object_get(log, "topics"), &event);
	return (struct contract_log){
		.event = event,
		.address = answer_hex(answer, log, "address", ADDRESS_BYTES),
		.block_hash = answer_hex(answer, log, "blockHash", HASH_BYTES),
	};
}

const char *answer_rarest_address(struct answer *answer)
{
	const size_t n = MIN(json_array_size(answer->result), SAMPLE_LOGS);
	const json_t *rarest = NULL;
	size_t fewest = SIZE_MAX;

	for (size_t i = 0; i < n; i++) {
		const json_t *log = json_array_get(answer->result, i);
		const json_t *address = json_object_get(log, "address");
		size_t n_same = 0;

		for (size_t k = 0; k < n; k++)
			if (json_equal(address,
				       json_object_get(json_array_get(answer->result, k),
						       "address")))
				n_same++;
		if (n_same < fewest) {
			fewest = n_same;
			rarest = log;
		}
	}
	return rarest ? answer_hex(answer, rarest, "address", ADDRESS_BYTES) : NULL;
}
