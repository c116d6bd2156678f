/* A charter, and the body of a transaction that a member has signed. Credits keep their sum.
 */
#include "../unit/bft/members.h"
#include "bft/ledger/armor.h"
#include "bft/ledger/machine.h"

#include <sodium.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int get(void *self, const char *key, struct cell_bytes *ret_value,
	       struct cell_error *err)
{
	(void)self, (void)key, (void)ret_value, (void)err;
	return MACHINE_ABSENT;
}

static int put(void *self, const char *key, struct cell_bytes value, struct cell_error *err)
{
	(void)self, (void)key, (void)value, (void)err;
	return 0;
}

static void body_try(const uint8_t *data, size_t size, struct cell_arena *scratch)
{
	static const struct ledger_id id;
	static struct outcome outcomes[OPERATIONS_MAX];
	static struct verifier verifier;
	uint8_t hash[HASH_SIZE],
		*at = cell_arena_calloc(scratch, 1, SIGNATURE_SIZE + 1 + size);
	const struct cell_bytes bytes = { .at = at, .len = SIGNATURE_SIZE + 1 + size };
	struct head head;
	struct machine machine = { .head = &head,
				   .entries = { .get = get, .put = put },
				   .arena = scratch };
	struct transaction transaction;
	int r;

	verifier.charter = &charter;
	verifier.id = &id;
	memcpy(at + SIGNATURE_SIZE + 1, data, size);
	crypto_generichash(hash, sizeof hash, at + SIGNATURE_SIZE, 1 + size, id.hash,
			   HASH_SIZE);
	identity_sign(at, &keys[ACME].member, hash, sizeof hash);
	r = transaction_open(&verifier, bytes, scratch, &transaction, NULL);
	if (r == TRANSACTION_INVALID)
		return;
	/* An error here would stop every validator. */
	cell_assert(r == 0 && machine_start(&machine, &charter, &id) == 0);
	cell_assert(machine_apply(&machine, &transaction, outcomes) >= 0);
	cell_assert(head.members[ACME].credits <= 100);
	cell_assert(head.members[ACME].credits + head.members[BOLT].credits +
			    head.members[COGS].credits ==
		    300);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const char *text = cell_arena_strndup(&scratch, (const char *)data, size);
	struct bft_charter other;

	if (!cards[ACME].key)
		members_make();
	(void)host_check(text, NULL);
	if (armor_decode(&charter_armor, text, &scratch, &other, NULL) == 0 ||
	    bft_charter_type.decode(&other, data, size, 0, &scratch, NULL) == 0)
		(void)charter_check(&other, NULL);
	body_try(data, size, &scratch);
	return 0;
}
