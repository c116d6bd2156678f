#include "transaction.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <sodium.h>

#define BODY_OFFSET (SIGNATURE_SIZE + 1)

void verifier_deinit(struct verifier *verifier)
{
	hash_deinit(&verifier->index);
}

int key_check(const char *key, const char *noun, struct cell_error *err)
{
	const size_t len = strlen(key);

	if (len == 0 || len > KEY_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the %s has %zu bytes; it needs 1 to %d", noun, len,
				 KEY_MAX);
	for (size_t i = 0; i < len; i++)
		if ((uint8_t)key[i] < ' ' || key[i] == 0x7f)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "byte %zu of the %s is a control character", i + 1,
					 noun);
	return 0;
}

static int row_check(const char *key, size_t value_bytes, struct cell_error *err)
{
	if (value_bytes > VALUE_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the value has more than %d bytes", VALUE_MAX);
	return key_check(key, "key", err);
}

int operation_check(const struct bft_operation *operation, struct cell_error *err)
{
	const struct bft_transfer_request *transfer = operation->transfer;

	if (!!operation->put + !!operation->swap + !!transfer + !!operation->takeover > 1)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an operation has several kinds");
	if (operation->put)
		return row_check(operation->put->key, operation->put->n_value, err);
	if (operation->swap)
		return row_check(operation->swap->key, operation->swap->n_value, err);
	if (!transfer)
		return 0;
	if (transfer->amount == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the amount must be at least 1");
	return name_check(transfer->to, err)
		       ?: key_check(transfer->reference, "reference", err);
}

/* The ledger's id is the key of the hash, so a signature counts nowhere else. */
static void signed_hash(uint8_t hash[HASH_SIZE], const struct ledger_id *id,
			struct cell_bytes bytes)
{
	crypto_generichash(hash, HASH_SIZE, bytes.at + SIGNATURE_SIZE,
			   bytes.len - SIGNATURE_SIZE, id->hash, sizeof id->hash);
}

struct cell_bytes transaction_sign(const struct bft_transaction *body,
				   const struct ledger_id *id, size_t signer,
				   const struct identity *key, struct cell_arena *arena)
{
	const struct cell_bytes encoded = message_encode(arena, &bft_transaction_type, body);
	uint8_t hash[HASH_SIZE], *at = cell_arena_alloc(arena, BODY_OFFSET + encoded.len);
	const struct cell_bytes bytes = { .at = at, .len = BODY_OFFSET + encoded.len };

	if (!encoded.at || !at)
		return (struct cell_bytes){ 0 };
	at[SIGNATURE_SIZE] = (uint8_t)signer;
	memcpy(at + BODY_OFFSET, encoded.at, encoded.len);
	signed_hash(hash, id, bytes);
	identity_sign(at, key, hash, sizeof hash);
	return bytes;
}

static int verify(struct verifier *verifier, const struct transaction *transaction,
		  const uint8_t signature[SIGNATURE_SIZE])
{
	const uint64_t bucket = cell_load_u64(transaction->hash);
	struct verified *entry;

	for (struct hash_link *link = hash_first(&verifier->index, bucket); link;
	     link = hash_next(link)) {
		entry = cell_container_of(link, struct verified, link);
		if (memcmp(entry->hash, transaction->hash, HASH_SIZE) == 0 &&
		    memcmp(entry->signature, signature, SIGNATURE_SIZE) == 0)
			return 0;
	}
	if (!identity_verify(signature, verifier->charter->cards[transaction->signer].key,
			     transaction->hash, HASH_SIZE))
		return TRANSACTION_INVALID;
	entry = &verifier->ring[verifier->n_verified % VERIFIED_MAX];
	if (verifier->index.n == VERIFIED_MAX)
		hash_remove(&verifier->index, &entry->link);
	memcpy(entry->hash, transaction->hash, HASH_SIZE);
	memcpy(entry->signature, signature, SIGNATURE_SIZE);
	if (hash_add(&verifier->index, &entry->link, bucket) < 0)
		return -ENOMEM;
	verifier->n_verified++;
	return 0;
}

/* Only our own encoding counts. So no validator skips a field that a newer one knows. */
static int body_decode(struct cell_bytes bytes, struct cell_arena *arena,
		       struct bft_transaction *body)
{
	const int r = message_decode(arena, &bft_transaction_type, bytes, body, NULL);
	struct cell_bytes again;

	if (r == -ENOMEM)
		return r;
	if (r < 0 || body->n_operations > OPERATIONS_MAX)
		return TRANSACTION_INVALID;
	again = message_encode(arena, &bft_transaction_type, body);
	if (!again.at)
		return -ENOMEM;
	if (again.len != bytes.len || memcmp(again.at, bytes.at, bytes.len) != 0)
		return TRANSACTION_INVALID;
	for (size_t i = 0; i < body->n_operations; i++)
		if (operation_check(&body->operations[i], NULL) < 0)
			return TRANSACTION_INVALID;
	return 0;
}

int transaction_open(struct verifier *verifier, struct cell_bytes bytes,
		     struct cell_arena *arena, struct transaction *ret_transaction,
		     struct cell_error *err)
{
	struct transaction transaction;
	struct cell_bytes body;
	int r;

	if (bytes.len < BODY_OFFSET || bytes.len > TRANSACTION_BYTES_MAX ||
	    bytes.at[SIGNATURE_SIZE] >= verifier->charter->n_cards)
		return TRANSACTION_INVALID;
	body = (struct cell_bytes){ .at = bytes.at + BODY_OFFSET,
				    .len = bytes.len - BODY_OFFSET };
	transaction.signer = bytes.at[SIGNATURE_SIZE];
	signed_hash(transaction.hash, verifier->id, bytes);
	r = verify(verifier, &transaction, bytes.at)
		    ?: body_decode(body, arena, &transaction.body);
	if (r < 0)
		return no_memory(err, "a transaction");
	if (r == 0)
		*ret_transaction = transaction;
	return r;
}
