/*
 * The hash is a chain over all transactions and all that they write. An empty block must
 * leave it as it is, because CometBFT follows each new hash with another block.
 */
#include "machine.h"

#include <cell/bytes.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>

#define HEAD_KEY     "head-1"
#define MEMBER_SIZE  (NAME_SIZE + HOST_SIZE + IDENTITY_KEY_SIZE + 4 * sizeof(uint64_t))
#define HEAD_SIZE(n) (sizeof(uint64_t) + HASH_SIZE + (n) * MEMBER_SIZE)

struct member *head_find(struct head *head, const char *name)
{
	for (size_t i = 0; i < head->n_members; i++)
		if (strcmp(head->members[i].name, name) == 0)
			return &head->members[i];
	return NULL;
}

static void hash_extend(struct head *head, const char *label, const uint8_t *bytes,
			size_t len)
{
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
	crypto_generichash_update(&state, head->hash, HASH_SIZE);
	crypto_generichash_update(&state, (const uint8_t *)label, strlen(label) + 1);
	crypto_generichash_update(&state, bytes, len);
	crypto_generichash_final(&state, head->hash, HASH_SIZE);
}

static void member_encode(struct cell_writer *writer, const struct member *member)
{
	cell_write_bytes(writer, member->name, NAME_SIZE);
	cell_write_bytes(writer, member->address, HOST_SIZE);
	cell_write_bytes(writer, member->validator, IDENTITY_KEY_SIZE);
	cell_write_u64(writer, member->credits);
	cell_write_u64(writer, member->nonce);
	cell_write_u64(writer, member->taken_over);
	cell_write_u64(writer, member->double_signed);
}

static void member_decode(const uint8_t bytes[MEMBER_SIZE], struct member *member)
{
	struct cell_reader reader = cell_reader(bytes, MEMBER_SIZE);

	memcpy(member->name, cell_read_bytes(&reader, NAME_SIZE), NAME_SIZE - 1);
	memcpy(member->address, cell_read_bytes(&reader, HOST_SIZE), HOST_SIZE - 1);
	memcpy(member->validator, cell_read_bytes(&reader, IDENTITY_KEY_SIZE),
	       IDENTITY_KEY_SIZE);
	member->credits = cell_read_u64(&reader);
	member->nonce = cell_read_u64(&reader);
	member->taken_over = cell_read_u64(&reader);
	member->double_signed = cell_read_u64(&reader);
}

static void member_hash(struct head *head, const struct member *member)
{
	uint8_t bytes[MEMBER_SIZE];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	member_encode(&writer, member);
	hash_extend(head, "member", bytes, sizeof bytes);
}

static int entry_put(struct machine *machine, const char *key, struct cell_bytes value)
{
	if (!value.at)
		return no_memory(machine->err, "an entry");
	hash_extend(machine->head, key, value.at, value.len);
	return machine->entries.put(machine->entries.self, key, value, machine->err);
}

static int entry_get(struct machine *machine, const char *key,
		     const struct cell_message_type *type, void *ret_message)
{
	struct cell_bytes value;

	return machine->entries.get(machine->entries.self, key, &value, machine->err)
		       ?: message_decode(machine->arena, type, value, ret_message,
					 machine->err);
}

int machine_get_row(struct machine *machine, const char *key, struct bft_row *ret_row)
{
	char at[ENTRY_KEY_SIZE];

	(void)snprintf(at, sizeof at, PREFIX_ROW "%s", key);
	return entry_get(machine, at, &bft_row_type, ret_row);
}

int machine_get_payment(struct machine *machine, const char *payer, const char *reference,
			struct bft_payment *ret_payment)
{
	char at[ENTRY_KEY_SIZE];

	(void)snprintf(at, sizeof at, PREFIX_PAYMENT "%s/%s", payer, reference);
	return entry_get(machine, at, &bft_payment_type, ret_payment);
}

int machine_find_validator(struct machine *machine, struct key_id validator,
			   size_t *ret_index)
{
	char at[ENTRY_KEY_SIZE];
	struct cell_bytes value;
	int r;

	(void)snprintf(at, sizeof at, PREFIX_VALIDATOR "%s", validator.hex);
	r = machine->entries.get(machine->entries.self, at, &value, machine->err);
	if (r != 0)
		return r;
	if (value.len != 1 || value.at[0] >= machine->head->n_members)
		return cell_fail(machine->err, CELL_DATA_LOSS, "the entry %s is damaged", at);
	*ret_index = value.at[0];
	return 0;
}

static int validator_set(struct machine *machine, struct member *member,
			 const struct bft_card *card)
{
	const uint8_t index = (uint8_t)(member - machine->head->members);
	char at[ENTRY_KEY_SIZE];

	memset(member->address, 0, HOST_SIZE);
	(void)snprintf(member->address, HOST_SIZE, "%s", card->address);
	memcpy(member->validator, card->validator, IDENTITY_KEY_SIZE);
	(void)snprintf(at, sizeof at, PREFIX_VALIDATOR "%s", key_id_of(card->validator).hex);
	return entry_put(machine, at, (struct cell_bytes){ .at = &index, .len = 1 });
}

static int refuse(struct outcome *outcome, enum refusal refusal)
{
	outcome->refusal = refusal;
	return 0;
}

static bool key_is_foreign(const struct head *head, const struct member *signer,
			   const char *key)
{
	for (size_t i = 0; i < head->n_members; i++) {
		const char *rest = text_after(key, head->members[i].name);

		if (rest && *rest == '/')
			return &head->members[i] != signer;
	}
	return false;
}

/* VERSION is the one that the row must have, or NULL. */
static int row_write(struct machine *machine, const struct member *signer,
		     const struct bft_put_request *put, const uint64_t *version,
		     struct outcome *outcome)
{
	struct bft_row row = { 0 };
	const int r = machine_get_row(machine, put->key, &row);
	char at[ENTRY_KEY_SIZE];

	if (r < 0)
		return r;
	if (key_is_foreign(machine->head, signer, put->key))
		return refuse(outcome, REFUSAL_FOREIGN_KEY);
	outcome->receipt.version = row.version;
	if (version && *version != row.version)
		return refuse(outcome, REFUSAL_VERSION);
	outcome->receipt.version++;
	row = (struct bft_row){
		.value = put->value,
		.n_value = put->n_value,
		.version = outcome->receipt.version,
		.writer = signer->name,
		.height = machine->head->height,
	};
	(void)snprintf(at, sizeof at, PREFIX_ROW "%s", put->key);
	return entry_put(machine, at, message_encode(machine->arena, &bft_row_type, &row));
}

static int pay(struct machine *machine, struct member *payer,
	       const struct bft_transfer_request *transfer, struct outcome *outcome)
{
	struct member *payee = head_find(machine->head, transfer->to);
	struct bft_payment payment;
	const int r =
		machine_get_payment(machine, payer->name, transfer->reference, &payment);
	char at[ENTRY_KEY_SIZE];

	if (r < 0)
		return r;
	if (r != MACHINE_ABSENT) {
		if (payment.amount != transfer->amount ||
		    strcmp(payment.to, transfer->to) != 0)
			return refuse(outcome, REFUSAL_REFERENCE);
		outcome->receipt =
			(struct bft_receipt){ .height = payment.height, .is_repeat = true };
		return 0;
	}
	if (!payee)
		return refuse(outcome, REFUSAL_NO_MEMBER);
	if (payer->credits < transfer->amount)
		return refuse(outcome, REFUSAL_CREDITS);
	payer->credits -= transfer->amount;
	payee->credits += transfer->amount;
	member_hash(machine->head, payee);
	payment = (struct bft_payment){
		.to = payee->name,
		.amount = transfer->amount,
		.height = machine->head->height,
	};
	(void)snprintf(at, sizeof at, PREFIX_PAYMENT "%s/%s", payer->name,
		       transfer->reference);
	return entry_put(machine, at,
			 message_encode(machine->arena, &bft_payment_type, &payment));
}

/* No key returns, and no two members share one: CometBFT would stop on every node. */
static int take_over(struct machine *machine, struct member *member,
		     const struct bft_card *card, struct outcome *outcome)
{
	size_t holder;
	int r;

	if (strcmp(card->name, member->name) != 0 || card_check(card, NULL) < 0)
		return refuse(outcome, REFUSAL_CARD);
	if (memcmp(card->validator, member->validator, IDENTITY_KEY_SIZE) != 0) {
		r = machine_find_validator(machine, key_id_of(card->validator), &holder);
		if (r < 0)
			return r;
		if (r != MACHINE_ABSENT)
			return refuse(outcome, REFUSAL_CARD);
		member->taken_over = machine->head->height;
	}
	return validator_set(machine, member, card);
}

static int operation_apply(struct machine *machine, struct member *signer,
			   const struct bft_operation *operation, struct outcome *outcome)
{
	const struct bft_swap_request *swap = operation->swap;

	*outcome = (struct outcome){ .receipt.height = machine->head->height };
	if (swap) {
		const struct bft_put_request put = { .key = swap->key,
						     .value = swap->value,
						     .n_value = swap->n_value };

		return row_write(machine, signer, &put, &swap->version, outcome);
	}
	if (operation->put)
		return row_write(machine, signer, operation->put, NULL, outcome);
	if (operation->transfer)
		return pay(machine, signer, operation->transfer, outcome);
	if (operation->takeover)
		return take_over(machine, signer, operation->takeover, outcome);
	return 0;
}

int machine_apply(struct machine *machine, const struct transaction *transaction,
		  struct outcome *outcomes)
{
	struct member *signer = &machine->head->members[transaction->signer];
	const struct bft_transaction *body = &transaction->body;

	if (body->nonce != signer->nonce + 1)
		return MACHINE_WRONG_NONCE;
	signer->nonce++;
	hash_extend(machine->head, "transaction", transaction->hash, HASH_SIZE);
	for (size_t i = 0; i < body->n_operations; i++) {
		const struct cell_arena_mark mark = cell_arena_mark(machine->arena);
		const int r =
			operation_apply(machine, signer, &body->operations[i], &outcomes[i]);

		if (r < 0)
			return r;
		cell_arena_rewind(machine->arena, mark);
	}
	member_hash(machine->head, signer);
	return 0;
}

int machine_accuse(struct machine *machine, struct key_id validator, uint64_t height)
{
	struct member *member;
	size_t index = 0;
	const int r = machine_find_validator(machine, validator, &index);

	if (r != 0)
		return r == MACHINE_ABSENT ? 0 : r;
	member = &machine->head->members[index];
	if (height > member->double_signed)
		member->double_signed = height;
	member_hash(machine->head, member);
	return 0;
}

int machine_save(struct machine *machine)
{
	const struct head *head = machine->head;
	uint8_t bytes[HEAD_SIZE(MEMBERS_MAX)];
	const struct cell_bytes value = { .at = bytes, .len = HEAD_SIZE(head->n_members) };
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	cell_write_u64(&writer, head->height);
	cell_write_bytes(&writer, head->hash, HASH_SIZE);
	for (size_t i = 0; i < head->n_members; i++)
		member_encode(&writer, &head->members[i]);
	return machine->entries.put(machine->entries.self, HEAD_KEY, value, machine->err);
}

static int genesis(struct machine *machine, const struct bft_charter *charter,
		   const struct ledger_id *id)
{
	int r;

	memcpy(machine->head->hash, id->hash, HASH_SIZE);
	for (size_t i = 0; i < charter->n_cards; i++) {
		struct member *member = &machine->head->members[i];

		(void)snprintf(member->name, NAME_SIZE, "%s", charter->cards[i].name);
		member->credits = charter->credits[i];
		r = validator_set(machine, member, &charter->cards[i]);
		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < charter->n_entries; i++) {
		const struct bft_entry *entry = &charter->entries[i];

		r = entry_put(machine, entry->key,
			      (struct cell_bytes){ .at = entry->value,
						   .len = entry->n_value });
		if (r < 0)
			return r;
	}
	return machine_save(machine);
}

int machine_start(struct machine *machine, const struct bft_charter *charter,
		  const struct ledger_id *id)
{
	struct head *head = machine->head;
	struct cell_bytes value;
	const int r =
		machine->entries.get(machine->entries.self, HEAD_KEY, &value, machine->err);

	if (r < 0)
		return r;
	*head = (struct head){ .n_members = charter->n_cards };
	if (r == MACHINE_ABSENT)
		return genesis(machine, charter, id);
	if (value.len != HEAD_SIZE(head->n_members))
		return cell_fail(machine->err, CELL_DATA_LOSS,
				 "the store is not of this charter");
	head->height = cell_load_u64(value.at);
	memcpy(head->hash, value.at + sizeof(uint64_t), HASH_SIZE);
	for (size_t i = 0; i < head->n_members; i++)
		member_decode(value.at + HEAD_SIZE(i), &head->members[i]);
	return 0;
}
