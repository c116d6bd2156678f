#include "charter.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <sodium.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz"
#define DIGITS  "0123456789"

struct key_id key_id_of(const uint8_t key[IDENTITY_KEY_SIZE])
{
	uint8_t hash[crypto_hash_sha256_BYTES];
	struct key_id id;

	crypto_hash_sha256(hash, key, IDENTITY_KEY_SIZE);
	sodium_bin2hex(id.hex, sizeof id.hex, hash, KEY_ID_SIZE);
	return id;
}

int name_check(const char *name, struct cell_error *err)
{
	const size_t len = strspn(name, LETTERS DIGITS "-");

	if (strspn(name, LETTERS) == 0 || name[len] || len >= NAME_SIZE)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%.64s' is no name: a letter, then letters, digits and '-', "
			"lower case, at most %d",
			name, NAME_SIZE - 1);
	return 0;
}

/* A peer's address goes into CometBFT's settings, and must not keep it from starting. */
static bool host_is_valid(const char *address)
{
	const char *colon = strrchr(address, ':');
	unsigned long port;
	size_t len;

	if (!colon || strlen(address) >= HOST_SIZE || colon[1 + strspn(colon + 1, DIGITS)])
		return false;
	port = strtoul(colon + 1, NULL, 10);
	len = (size_t)(colon - address);
	if (port == 0 || port > UINT16_MAX || len == 0)
		return false;
	if (address[0] != '[' || address[len - 1] != ']')
		return strspn(address, LETTERS DIGITS "-.") == len;
	return len > 2 && strspn(address + 1, DIGITS "abcdef:.") == len - 2;
}

int host_check(const char *address, struct cell_error *err)
{
	if (!host_is_valid(address))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%.128s' is not HOST:PORT in lower case, such as 192.0.2.1:26656",
			address);
	return 0;
}

static void card_hash(uint8_t hash[HASH_SIZE], const struct bft_card *card)
{
	static const uint8_t domain[] = "cell bft card, version 1";
	crypto_generichash_state state;

	crypto_generichash_init(&state, domain, sizeof domain, HASH_SIZE);
	crypto_generichash_update(&state, (const uint8_t *)card->name,
				  strlen(card->name) + 1);
	crypto_generichash_update(&state, (const uint8_t *)card->address,
				  strlen(card->address) + 1);
	crypto_generichash_update(&state, card->key, card->n_key);
	crypto_generichash_update(&state, card->validator, card->n_validator);
	crypto_generichash_update(&state, card->peer, card->n_peer);
	crypto_generichash_final(&state, hash, HASH_SIZE);
}

int card_sign(struct bft_card *card, const struct keys *keys, struct cell_arena *arena,
	      struct cell_error *err)
{
	uint8_t hash[HASH_SIZE], signature[SIGNATURE_SIZE], proof[SIGNATURE_SIZE];
	struct bft_card whole = {
		.name = card->name,
		.address = card->address,
		.key = keys->member.key,
		.validator = keys->validator.key,
		.peer = keys->peer.key,
		.signature = signature,
		.proof = proof,
	};

	whole.n_key = whole.n_validator = whole.n_peer = IDENTITY_KEY_SIZE;
	whole.n_signature = whole.n_proof = SIGNATURE_SIZE;
	card_hash(hash, &whole);
	identity_sign(signature, &keys->member, hash, sizeof hash);
	identity_sign(proof, &keys->validator, hash, sizeof hash);
	return message_copy(arena, &bft_card_type, &whole, card, err);
}

static bool card_is_signed(const struct bft_card *card)
{
	uint8_t hash[HASH_SIZE];

	if (card->n_key != IDENTITY_KEY_SIZE || card->n_validator != IDENTITY_KEY_SIZE ||
	    card->n_peer != IDENTITY_KEY_SIZE || card->n_signature != SIGNATURE_SIZE ||
	    card->n_proof != SIGNATURE_SIZE)
		return false;
	card_hash(hash, card);
	return identity_verify(card->signature, card->key, hash, sizeof hash) &&
	       identity_verify(card->proof, card->validator, hash, sizeof hash);
}

int card_check(const struct bft_card *card, struct cell_error *err)
{
	const int r = name_check(card->name, err) ?: host_check(card->address, err);

	if (r < 0)
		return r;
	if (!card_is_signed(card))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the card of %s was changed after it was signed",
				 card->name);
	return 0;
}

/* The part that A and B must not share, or NULL. */
static const char *cards_share(const struct bft_card *a, const struct bft_card *b)
{
	if (strcmp(a->name, b->name) == 0)
		return "name";
	if (memcmp(a->key, b->key, a->n_key) == 0 ||
	    memcmp(a->peer, b->peer, a->n_peer) == 0 ||
	    memcmp(a->validator, b->validator, a->n_validator) == 0)
		return "key";
	return strcmp(a->address, b->address) == 0 ? "address" : NULL;
}

static int members_check(const struct bft_charter *charter, struct cell_error *err)
{
	uint64_t room = INT64_MAX;

	if (charter->n_cards == 0 || charter->n_cards > MEMBERS_MAX ||
	    charter->n_credits != charter->n_cards)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a ledger has 1 to %d members, each with its credits",
				 MEMBERS_MAX);
	for (size_t i = 0; i < charter->n_cards; i++) {
		const struct bft_card *card = &charter->cards[i];
		const int r = card_check(card, err);

		if (r < 0)
			return r;
		/* So no transfer can overflow. */
		if (charter->credits[i] > room)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the sum of all credits must be below 2^63");
		room -= charter->credits[i];
		for (const struct bft_card *other = charter->cards; other < card; other++)
			if (cards_share(other, card))
				return cell_fail(err, CELL_INVALID_ARGUMENT,
						 "the cards of %s and %s have the same %s",
						 other->name, card->name,
						 cards_share(other, card));
	}
	return 0;
}

static bool entry_is_valid(const struct bft_entry *entry)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct cell_bytes value = { .at = entry->value, .len = entry->n_value };
	struct bft_payment payment;
	struct bft_row row;

	if (strlen(entry->key) >= ENTRY_KEY_SIZE || value.len == 0)
		return false;
	if (starts_with(entry->key, PREFIX_ROW))
		return message_decode(&arena, &bft_row_type, value, &row, NULL) == 0;
	return starts_with(entry->key, PREFIX_PAYMENT) &&
	       message_decode(&arena, &bft_payment_type, value, &payment, NULL) == 0;
}

int charter_check(const struct bft_charter *charter, struct cell_error *err)
{
	if (charter->heartbeat_ms < 1000 || charter->heartbeat_ms > 60000)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the heartbeat must be from 1s to 1m");
	for (size_t i = 0; i < charter->n_entries; i++)
		if (!entry_is_valid(&charter->entries[i]))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "entry %zu of the charter is no row and no payment",
					 i + 1);
	return name_check(charter->name, err) ?: members_check(charter, err);
}

int charter_hash(const struct bft_charter *charter, struct ledger_id *ret_id,
		 struct cell_error *err)
{
	static const uint8_t domain[] = "cell bft charter, version 1";
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct cell_bytes bytes = message_encode(&arena, &bft_charter_type, charter);

	if (!bytes.at)
		return no_memory(err, "a charter");
	if (bytes.len > CHARTER_BYTES_MAX)
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "the charter has %zu bytes, limit %u", bytes.len,
				 CHARTER_BYTES_MAX);
	crypto_generichash(ret_id->hash, HASH_SIZE, bytes.at, bytes.len, domain,
			   sizeof domain);
	sodium_bin2hex(ret_id->hex, sizeof ret_id->hex, ret_id->hash, KEY_ID_SIZE);
	return 0;
}

int charter_find(const struct bft_charter *charter, const uint8_t key[IDENTITY_KEY_SIZE])
{
	for (size_t i = 0; i < charter->n_cards; i++)
		if (memcmp(charter->cards[i].key, key, IDENTITY_KEY_SIZE) == 0)
			return (int)i;
	return -1;
}
