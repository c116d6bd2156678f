#include "wallet.h"

#include "amount.h"
#include "eth/transaction.h"
#include "hex.h"
#include "record.h"

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/memory.h>
#include <secret.cell.h>

/* The ids on the chain depend on this text, so it never changes. */
#define SALT_CONTEXT "cell chain ids 1"
#define BLANKS       " \t\r\n"

static int secret_fetch(struct cell_call *call, const char *name,
			struct secret_value *ret_secret)
{
	if (secret_get(call, &(struct secret_name){ .name = name }, ret_secret) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "cannot read a secret");
	return 0;
}

int secret_read(struct cell_call *call, const char *name, const char **ret_text)
{
	struct secret_value secret;
	char *text;
	const int err = secret_fetch(call, name, &secret);

	if (err)
		return err;
	text = cell_arena_alloc(cell_arena(call), DECODER_WHOLE_ROOM(secret.n_value));
	if (!text)
		return no_memory(cell_error_slot(call), "a secret");
	(void)decoder_whole((const char *)secret.value ?: "", secret.n_value, text);
	text += strspn(text, BLANKS);
	text[strcspn(text, BLANKS)] = 0;
	*ret_text = text;
	return 0;
}

static int key_read(struct cell_call *call, const struct chain_account *account,
		    struct eth_key *key)
{
	char address[CELL_CHAIN_ADDRESS_TEXT_SIZE];
	struct secret_value secret;
	int err = secret_fetch(call, account->name, &secret);

	if (err)
		return err;
	err = eth_key_parse((const char *)secret.value ?: "", secret.n_value, key,
			    cell_error_slot(call));
	if (secret.n_value)
		sodium_memzero((void *)(uintptr_t)secret.value, secret.n_value);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "the secret %s", account->name);
	(void)cell_chain_hex_format(key->address.bytes, ADDRESS_BYTES, address);
	if (!*account->address || strcmp(address, account->address) == 0)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"a new key needs a new account; put back the key of %s: cell secret set %s",
		account->address, account->name);
}

int wallet_identify(struct cell_call *call, struct chain_account *account)
{
	cell_cleanup(eth_key_wipe) struct eth_key key = { 0 };
	uint8_t salt[HASH_BYTES];
	const int err = key_read(call, account, &key);

	if (err || *account->address)
		return err;
	(void)crypto_generichash(salt, sizeof salt, (const uint8_t *)SALT_CONTEXT,
				 strlen(SALT_CONTEXT), key.secret, sizeof key.secret);
	account->salt = hex_encode(salt, sizeof salt, cell_arena(call));
	account->address = hex_encode(key.address.bytes, ADDRESS_BYTES, cell_arena(call));
	if (!account->salt || !account->address)
		return no_memory(cell_error_slot(call), "an address");
	return 0;
}

int wallet_sign(struct cell_call *call, const struct chain_account *account,
		struct chain_record *record)
{
	cell_cleanup(eth_key_wipe) struct eth_key key = { 0 };
	const struct chain_record payload = record_payload(account, record);
	struct cell_arena *arena = cell_arena(call);
	struct cell_bytes32 id = { 0 }, hash;
	struct eth_access tag = { .n_keys = 1, .keys = &id };
	struct eth_transaction transaction = {
		.chain_id = account->chain_id,
		.nonce = record->nonce,
		.gas = record->gas,
		.max_fee = cell_uint256_of(record->max_fee),
		.priority_fee = cell_uint256_of(record->tip),
		.value = amount_of(payload.value),
		.data = hex_decode(payload.data, arena),
		.n_access = 1,
		.access = &tag,
	};
	struct cell_bytes raw;
	int err;

	if (!transaction.data.at)
		return no_memory(cell_error_slot(call), "a transaction");
	hex_copy(id.bytes, HASH_BYTES, record->id);
	hex_copy(tag.address.bytes, ADDRESS_BYTES, TAG_ADDRESS);
	hex_copy(transaction.to.bytes, ADDRESS_BYTES, payload.to);
	err = key_read(call, account, &key)
		      ?: eth_transaction_sign(arena, &transaction, &key, &raw,
					      cell_error_slot(call));
	if (err)
		return err;
	hash = cell_keccak256(raw.at, raw.len);
	record->raw = hex_encode(raw.at, raw.len, arena);
	record->hash = hex_encode(hash.bytes, HASH_BYTES, arena);
	if (!record->raw || !record->hash)
		return no_memory(cell_error_slot(call), "a transaction");
	return cell_append(call, record->n_hashes, record->hashes, record->hash);
}
