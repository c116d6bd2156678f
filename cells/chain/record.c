#include "record.h"

#include "hex.h"

#include <sys/param.h>

/* Enough to fill one more empty slot of storage. */
#define GAS_MARGIN 25000
/* The most for one transaction, by EIP-7825. */
#define GAS_MAX (UINT64_C(1) << 24)

const char *record_id(const struct chain_account *account, const char *reference,
		      struct cell_arena *arena)
{
	uint8_t salt[HASH_BYTES] = { 0 }, id[HASH_BYTES];

	hex_copy(salt, sizeof salt, account->salt);
	(void)crypto_generichash(id, sizeof id, (const uint8_t *)reference, strlen(reference),
				 salt, sizeof salt);
	return hex_encode(id, sizeof id, arena);
}

struct chain_record record_new(const struct chain_account *account, const char *id,
			       cell_time now)
{
	return (struct chain_record){ .id = id,
				      .account = account->name,
				      .reference = "",
				      .program = "",
				      .step = "",
				      .to = "",
				      .value = "0",
				      .data = "0x",
				      .created_us = now,
				      .raw = "",
				      .counted = "",
				      .hash = "",
				      .block_hash = "",
				      .reason = "",
				      .revert = "" };
}

bool record_is_same_call(const struct chain_record *a, const struct chain_record *b)
{
	return strcmp(a->to, b->to) == 0 && strcmp(a->value, b->value) == 0 &&
	       strcmp(a->data, b->data) == 0;
}

struct chain_record record_payload(const struct chain_account *account,
				   const struct chain_record *record)
{
	struct chain_record payload = *record;

	if (record->is_cancelling) {
		payload.to = account->address;
		payload.value = "0";
		payload.data = "0x";
	}
	return payload;
}

void record_fail(struct chain_record *record, enum chain_state state, const char *reason)
{
	record->state = state;
	record->reason = reason;
	record->has_alert = record->is_unattended || state != CHAIN_STATE_REFUSED;
}

void record_claim(struct chain_record *record)
{
	if (record->is_unclaimed && record->state == CHAIN_STATE_CONFIRMED) {
		record->reason = "";
		record->has_alert = false;
	}
	record->is_unclaimed = false;
}

void record_withdraw(struct chain_record *record)
{
	record_claim(record);
	record->is_withdrawn = true;
	if (record->state == CHAIN_STATE_QUEUED)
		record->state = CHAIN_STATE_CANCELLED;
	if (record->state == CHAIN_STATE_CONFIRMED && !record->has_alert) {
		record->reason = "it was mined, but its workflow has given it up";
		record->has_alert = true;
	}
}

/* ---- fees ---- */

uint64_t record_gas(uint64_t estimate, uint64_t block_gas_limit)
{
	const uint64_t most = MIN(GAS_MAX, block_gas_limit);
	const uint64_t wanted = MIN(estimate + estimate / 4 + GAS_MARGIN, most);

	return MAX(estimate, wanted);
}

/* Servers replace a transaction only if both of its fees rise by 10 %. */
static uint64_t raised(uint64_t fee)
{
	return fee + fee / 4 + 1;
}

bool record_price(struct chain_record *record, struct prices prices)
{
	const uint64_t tip = MAX(prices.tip, raised(record->tip));
	const uint64_t least = MAX(prices.base_fee + tip, raised(record->max_fee));
	/* Twice the base fee outlasts five full blocks. */
	const uint64_t wanted = MAX(2 * prices.base_fee + tip, least);

	if (least > prices.max_fee)
		return false;
	record->tip = tip;
	record->max_fee = MIN(wanted, prices.max_fee);
	return true;
}

/* ---- a nonce is confirmed ---- */

static void versions_forget(struct chain_record *record)
{
	record->raw = record->hash = "";
	record->n_hashes = 0;
	record->nonce = record->max_fee = record->tip = 0;
}

/* Another transaction has RECORD's nonce for good, so none of its versions can be mined. */
static struct chain_record displaced(struct chain_record record)
{
	versions_forget(&record);
	record.is_unattended = true;
	record.state = record.wants_cancel ? CHAIN_STATE_CANCELLED : CHAIN_STATE_QUEUED;
	return record;
}

/* RECORD was mined with another nonce than it has now. The result cancels that one. */
static struct chain_record repeat_cancelled(struct chain_record record)
{
	record.id = record.hash;
	record.version = 0;
	record.wants_cancel = true;
	return record;
}

static void call_take(const struct chain_account *account, struct chain_record *record,
		      const struct sighting *seen)
{
	const struct chain_record asked = *record;

	record->is_foreign = !seen->tag;
	record->is_cancelling = seen->tag && strcmp(seen->to, account->address) == 0;
	if (record->is_cancelling) {
		record->state = CHAIN_STATE_CANCELLED;
		return;
	}
	record->to = seen->to;
	record->value = seen->value;
	record->data = seen->data;
	if (*asked.to && !record_is_same_call(&asked, record)) {
		record->reason = "the chain has this reference with other values";
		record->has_alert = true;
	}
}

/* Only Cell makes a tag, and no restore can have lost a transaction with this nonce. */
static bool is_of_other_mesh(const struct chain_account *account, const struct settlement *it)
{
	return it->seen.tag && it->is_owner_new && account->watched_nonce &&
	       it->nonce >= MAX(account->watched_nonce - 1, account->fence_nonce);
}

void record_settle(const struct chain_account *account, struct settlement *settlement,
		   cell_time now)
{
	const struct chain_record *owner = &settlement->owner, *holder = settlement->holder;
	const struct sighting *seen = &settlement->seen;
	struct chain_record *record = &settlement->changes[0];
	const bool is_repeat = *owner->block_hash != 0;

	settlement->n_changes = 1;
	*record = *owner;
	if (is_repeat)
		*record = holder && strcmp(holder->id, seen->hash) == 0
				  ? *holder
				  : record_new(account, seen->hash, now);
	if (holder && strcmp(holder->id, record->id) != 0)
		settlement->changes[settlement->n_changes++] = displaced(*holder);
	if (owner->state == CHAIN_STATE_PENDING && owner->nonce != settlement->nonce)
		settlement->changes[settlement->n_changes++] = repeat_cancelled(*owner);

	if (strcmp(record->hash, seen->hash) != 0)
		versions_forget(record);
	record->reference = owner->reference;
	record->state = CHAIN_STATE_CONFIRMED;
	record->reason = record->revert = "";
	record->has_alert = record->wants_cancel = false;
	record->nonce = settlement->nonce;
	record->hash = seen->hash;
	record->gas = seen->gas;
	record->max_fee = seen->max_fee;
	record->tip = seen->tip;
	record->block = settlement->outcome.block;
	record->block_hash = settlement->outcome.block_hash;
	record->gas_used = settlement->outcome.gas_used;
	if (!settlement->outcome.is_success)
		record_fail(record, CHAIN_STATE_REVERTED,
			    "it has reverted, or run out of gas");
	if (!seen->tag)
		record->has_alert = false;
	call_take(account, record, seen);
	if (!record->is_cancelling && (is_repeat || owner->state == CHAIN_STATE_CANCELLED)) {
		record->reason = is_repeat ? "this reference was mined twice"
					   : "it was mined before it was cancelled";
		record->has_alert = true;
	}
	if (is_of_other_mesh(account, settlement)) {
		record->reason =
			"another mesh signs with this key, and may pay twice; run `cell chain hold` in one of them";
		record->has_alert = true;
	}
	/* A claim must not end an alert that has another reason. */
	if (record->has_alert)
		record->is_unclaimed = false;
	if (record->is_unclaimed && record->state == CHAIN_STATE_CONFIRMED) {
		record->reason = "it was mined after its run had left";
		record->has_alert = true;
	}
	if (record->is_withdrawn)
		record_withdraw(record);
}

void record_reopen(struct chain_record *record, cell_time now)
{
	/* Later nonces wait for that of another wallet, so an empty transaction may take it.
	 */
	record->wants_cancel = record->is_cancelling || record->is_foreign;
	record->is_cancelling = record->wants_cancel;
	record->state = CHAIN_STATE_PENDING;
	record->pending_us = record->signed_us = now;
	record->block = 0;
	record->block_hash = "";
}
