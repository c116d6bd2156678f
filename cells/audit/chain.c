#include "chain.h"

#include <cell/bytes.h>
#include <cell/internal/array.h>
#include <errno.h>
#include <sodium.h>

#define SIGNED_PREFIX "cell audit 1"
#define SIGNED_SIZE   256
/* The verifier's clock may be so far behind that of the node which removed an entry. */
#define CLOCK_SLACK_US (300 * CELL_TIME_SECOND)

static void digest_make(const struct audit_link *link, uint8_t digest[CHAIN_HASH_BYTES])
{
	if (link->n_digest == CHAIN_HASH_BYTES && !link->n_entry)
		memcpy(digest, link->digest, CHAIN_HASH_BYTES);
	else
		(void)crypto_generichash(digest, CHAIN_HASH_BYTES, link->entry, link->n_entry,
					 NULL, 0);
}

static void head_advance(struct chain_head *head, const struct audit_link *link)
{
	uint8_t bytes[2 * CHAIN_HASH_BYTES + 16];

	memcpy(bytes, head->hash, CHAIN_HASH_BYTES);
	cell_store_u64(bytes + CHAIN_HASH_BYTES, ++head->length);
	cell_store_u64(bytes + CHAIN_HASH_BYTES + 8, (uint64_t)link->expires_us);
	digest_make(link, bytes + CHAIN_HASH_BYTES + 16);
	(void)crypto_generichash(head->hash, CHAIN_HASH_BYTES, bytes, sizeof bytes, NULL, 0);
}

static bool head_has(const struct chain_head *head, const uint8_t *hash, size_t len)
{
	return len == CHAIN_HASH_BYTES && memcmp(head->hash, hash, len) == 0;
}

/* Returns their length. */
static size_t signed_bytes(const struct audit_checkpoint *checkpoint,
			   uint8_t bytes[static SIGNED_SIZE])
{
	struct cell_writer writer = cell_writer(bytes, SIGNED_SIZE);

	cell_write_bytes(&writer, SIGNED_PREFIX, strlen(SIGNED_PREFIX));
	cell_write_u64(&writer, checkpoint->first);
	cell_write_u64(&writer, checkpoint->last);
	cell_write_u64(&writer, (uint64_t)checkpoint->time_us);
	cell_write_bytes(&writer, checkpoint->hash, CHAIN_HASH_BYTES);
	cell_write_bytes(&writer, checkpoint->node, strlen(checkpoint->node));
	return (size_t)(writer.at - bytes);
}

bool checkpoint_is_valid(const struct audit_checkpoint *checkpoint)
{
	uint8_t bytes[SIGNED_SIZE];

	return checkpoint->n_hash == CHAIN_HASH_BYTES &&
	       checkpoint->n_key == IDENTITY_KEY_SIZE &&
	       checkpoint->n_signature == crypto_sign_BYTES &&
	       strlen(checkpoint->node) < sizeof((struct chain_signer *)0)->node &&
	       identity_verify(checkpoint->signature, checkpoint->key, bytes,
			       signed_bytes(checkpoint, bytes));
}

bool chain_is_key(const char *text)
{
	const size_t n = strspn(text, "0123456789abcdef");

	return n == CHAIN_KEY_DIGITS && !text[n];
}

int chain_extend(struct chain_head *head, struct audit_link *links, size_t n,
		 const struct chain_signer *signer, cell_time now, struct cell_arena *arena,
		 struct audit_block *ret_block)
{
	struct audit_checkpoint *checkpoint = cell_arena_alloc(arena, sizeof *checkpoint);
	uint8_t *hashes = cell_arena_calloc(arena, n, CHAIN_HASH_BYTES);
	uint8_t *signature = cell_arena_alloc(arena, crypto_sign_BYTES);
	uint8_t bytes[SIGNED_SIZE];

	if (!checkpoint || !hashes || !signature)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		head_advance(head, &links[i]);
		links[i].number = head->length;
		links[i].n_hash = CHAIN_HASH_BYTES;
		links[i].hash =
			memcpy(hashes + i * CHAIN_HASH_BYTES, head->hash, CHAIN_HASH_BYTES);
	}
	*checkpoint = (struct audit_checkpoint){
		.first = links[0].number,
		.last = head->length,
		.time_us = now,
		.n_hash = CHAIN_HASH_BYTES,
		.hash = links[n - 1].hash,
		.node = signer->node,
		.n_key = IDENTITY_KEY_SIZE,
		.key = signer->identity.key,
		.n_signature = crypto_sign_BYTES,
		.signature = signature,
	};
	identity_sign(signature, &signer->identity, bytes, signed_bytes(checkpoint, bytes));
	*ret_block = (struct audit_block){ .n_links = n,
					   .links = links,
					   .checkpoint = checkpoint };
	return 0;
}

/* ---- expiry ---- */

static cell_time link_expiry(const struct audit_link *link)
{
	return link->expires_us ?: CHAIN_NEVER;
}

cell_time block_due(const struct audit_block *block)
{
	cell_time due = CHAIN_NEVER;

	for (size_t i = 0; i < block->n_links; i++)
		if (block->links[i].n_entry && link_expiry(&block->links[i]) < due)
			due = link_expiry(&block->links[i]);
	return due;
}

int block_expire(struct audit_block *block, cell_time now, struct cell_arena *arena)
{
	struct audit_link *links =
		arena_copy(arena, block->links, block->n_links * sizeof *links);

	if (!links)
		return -ENOMEM;
	for (size_t i = 0; i < block->n_links; i++) {
		uint8_t *digest;

		if (!links[i].n_entry || link_expiry(&links[i]) > now)
			continue;
		digest = cell_arena_alloc(arena, CHAIN_HASH_BYTES);
		if (!digest)
			return -ENOMEM;
		digest_make(&links[i], digest);
		links[i].digest = digest;
		links[i].n_digest = CHAIN_HASH_BYTES;
		links[i].n_entry = 0;
	}
	block->links = links;
	return 0;
}

/* ---- verifying ---- */

void verifier_fail(struct verifier *verifier, enum chain_fault fault, uint64_t number)
{
	if (verifier->fault)
		return;
	verifier->fault = fault;
	verifier->fault_at = number;
}

void verifier_take_link(struct verifier *verifier, const struct audit_link *link)
{
	const struct audit_checkpoint *kept = verifier->kept;
	const uint64_t number = verifier->head.length + 1;
	struct chain_head *head = &verifier->head;
	bool has_hash;

	if (verifier->fault == CHAIN_REMOVED && link->number == verifier->fault_at)
		verifier->fault = CHAIN_MOVED;
	if (verifier->fault)
		return;
	head_advance(head, link);
	has_hash = head_has(head, link->hash, link->n_hash);
	if (!has_hash && link->number > number)
		verifier_fail(verifier, CHAIN_REMOVED, number);
	else if (!has_hash || link->number != number)
		verifier_fail(verifier, CHAIN_CHANGED, number);
	else if (!link->n_entry && link_expiry(link) > verifier->now + CLOCK_SLACK_US)
		verifier_fail(verifier, CHAIN_REMOVED, number);
	else if (kept && kept->last == number && !head_has(head, kept->hash, kept->n_hash))
		verifier_fail(verifier, CHAIN_REPLACED, number);
	else if (!link->n_entry)
		verifier->n_expired++;
}

/* Each key vouches only for its own entries: a node builds on whatever head it finds. */
void verifier_take_checkpoint(struct verifier *verifier,
			      const struct audit_checkpoint *checkpoint)
{
	const uint64_t first = verifier->n_signed + 1;

	if (verifier->fault)
		return;
	if (!checkpoint_is_valid(checkpoint) || checkpoint->first != first)
		verifier_fail(verifier, CHAIN_UNSIGNED, first);
	else if (checkpoint->last > verifier->head.length)
		verifier_fail(verifier, CHAIN_REMOVED, verifier->head.length + 1);
	else if (!head_has(&verifier->head, checkpoint->hash, checkpoint->n_hash))
		verifier_fail(verifier, CHAIN_REWRITTEN, first);
	else
		verifier->n_signed = checkpoint->last;
}

void verifier_end(struct verifier *verifier, uint64_t length)
{
	const uint64_t n = verifier->head.length;

	if (n < length || (verifier->kept && n < verifier->kept->last))
		verifier_fail(verifier, CHAIN_REMOVED, n + 1);
	else if (verifier->n_signed < n)
		verifier_fail(verifier, CHAIN_UNSIGNED, verifier->n_signed + 1);
}
