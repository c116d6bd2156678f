/* The state machine on a real store, called as CometBFT calls it. */
#include "bft/comet/abci.h"
#include "bft/ledger/armor.h"
#include "members.h"
#include "scratch.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <sodium.h>
#include <stdlib.h>

#define OPERATION(field, type, ...)                                                          \
	((struct bft_operation){ .field = &(struct type){ __VA_ARGS__ } })
#define PUT(k)     OPERATION(put, bft_put_request, .key = (k))
#define SWAP(k, v) OPERATION(swap, bft_swap_request, .key = (k), .version = (v))
#define PAY(t, n, r)                                                                         \
	OPERATION(transfer, bft_transfer_request, .to = (t), .amount = (n), .reference = (r))
#define ASK(...) ask(&(struct abci_request){ __VA_ARGS__ })

static const struct abci_nothing nothing;
static struct cell_call *call;
static struct bft bft;

static void reopen(void)
{
	ledger_close(bft.ledger);
	ck_assert_int_eq(ledger_open(&bft.ledger, &charter, keys[ACME].member.key, NULL), 0);
}

static void setup(void)
{
	scratch_setup();
	setenv("CELL_STATE_PATH", scratch, 1);
	call = cell_open("test");
	list_init(&bft.writer.sent);
	members_make();
	reopen();
}

static void teardown(void)
{
	ledger_close(bft.ledger);
	cell_close(call);
	cell_arena_deinit(&memory);
	scratch_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static struct abci_response ask(const struct abci_request *request)
{
	struct abci_response response;
	struct cell_bytes bytes;

	ck_assert_int_eq(abci_answer(&bft, call, request, &bytes), 0);
	ck_assert_int_eq(message_decode(&memory, &abci_response_type, bytes, &response, NULL),
			 0);
	return response;
}

static struct cell_bytes sign(size_t signer, uint64_t nonce, struct bft_operation operation)
{
	const struct bft_transaction body = { .nonce = nonce,
					      .operations = &operation,
					      .n_operations = 1 };

	return transaction_sign(&body, &bft.ledger->id, signer, &keys[signer].member,
				&memory);
}

static bool is_admitted(struct cell_bytes bytes)
{
	const struct abci_check check = { .tx = bytes.at, .n_tx = bytes.len };

	return ASK(.check_tx = &check).check_tx->code == 0;
}

static const struct abci_finalized *finalize(const struct cell_bytes *txs, size_t n)
{
	const struct abci_block block = { .txs = txs,
					  .n_txs = n,
					  .height = (int64_t)bft.ledger->head.height + 1 };

	return ASK(.finalize_block = &block).finalize_block;
}

static struct outcome apply(size_t signer, struct bft_operation operation)
{
	const struct transaction transaction = {
		.signer = signer,
		.body.nonce = bft.ledger->head.members[signer].nonce + 1,
		.body.operations = &operation,
		.body.n_operations = 1,
	};
	struct machine machine;
	struct outcome outcome;

	ck_assert_int_eq(ledger_begin(bft.ledger, call, &machine), 0);
	ck_assert_int_eq(machine_apply(&machine, &transaction, &outcome), 0);
	ASK(.commit = &nothing);
	return outcome;
}

static const char *hash_now(void)
{
	const struct abci_info *info = ASK(.info = &nothing).info;

	return base64_text(&memory, info->last_block_app_hash, info->n_last_block_app_hash);
}

static uint64_t credits_of(size_t member)
{
	return bft.ledger->head.members[member].credits;
}

TEST(sets_a_row_only_at_its_version_and_for_its_owner)
{
	ck_assert_int_eq(apply(ACME, SWAP("lot", 1)).refusal, REFUSAL_VERSION);
	ck_assert_int_eq(apply(ACME, SWAP("lot", 0)).refusal, REFUSAL_NONE);
	ck_assert_int_eq(apply(BOLT, SWAP("lot", 0)).refusal, REFUSAL_VERSION);
	ck_assert_uint_eq(apply(BOLT, SWAP("lot", 1)).receipt.version, 2);
	ck_assert_int_eq(apply(BOLT, PUT("acme/a")).refusal, REFUSAL_FOREIGN_KEY);
	ck_assert_int_eq(apply(BOLT, SWAP("acme/a", 0)).refusal, REFUSAL_FOREIGN_KEY);
	ck_assert_int_eq(apply(BOLT, PUT("acme2/a")).refusal, REFUSAL_NONE);
	ck_assert_uint_eq(apply(ACME, PUT("acme/a")).receipt.version, 1);
}

TEST(pays_once_for_a_reference_and_never_overdraws)
{
	ck_assert_int_eq(apply(ACME, PAY("bolt", 101, "a")).refusal, REFUSAL_CREDITS);
	ck_assert_int_eq(apply(ACME, PAY("dent", 1, "a")).refusal, REFUSAL_NO_MEMBER);
	ck_assert(!apply(ACME, PAY("bolt", 100, "a")).receipt.is_repeat);
	ck_assert(apply(ACME, PAY("bolt", 100, "a")).receipt.is_repeat);
	ck_assert_int_eq(apply(ACME, PAY("cogs", 100, "a")).refusal, REFUSAL_REFERENCE);
	ck_assert_int_eq(apply(BOLT, PAY("bolt", 200, "a")).refusal, REFUSAL_NONE);
	ck_assert_uint_eq(credits_of(ACME), 0);
	ck_assert_uint_eq(credits_of(BOLT), 200);
}

TEST(takes_each_nonce_once_and_in_order)
{
	const struct cell_bytes first = sign(BOLT, 1, PUT("a"));
	const struct cell_bytes txs[] = { sign(BOLT, 2, PUT("a")), first, first };
	const struct abci_result *results = finalize(txs, 3)->tx_results;

	ck_assert(results[0].code && !results[1].code && results[2].code);
	ASK(.commit = &nothing);
	ck_assert(!is_admitted(first));
	ck_assert_uint_eq(apply(BOLT, PUT("a")).receipt.version, 2);
}

TEST(keeps_room_in_the_mempool_for_each_member, .times = 2)
{
	static const uint8_t value[VALUE_MAX];
	const struct cell_bytes flood =
		sign(BOLT, 99,
		     OPERATION(put, bft_put_request, .key = "a", .value = value,
			       .n_value = _i ? sizeof value : 0));

	for (size_t i = 0; i < SHARE_TRANSACTIONS && i < SHARE_BYTES / flood.len; i++)
		ck_assert(is_admitted(flood));
	ck_assert(!is_admitted(flood));
	ck_assert(is_admitted(sign(COGS, 1, PUT("a"))));
	finalize(NULL, 0);
	ASK(.commit = &nothing);
	ck_assert(is_admitted(flood));
}

/* An error in place of the verdict would stop every validator. */
TEST(rejects_a_full_block_of_empty_transactions)
{
	static struct cell_bytes txs[2 << 20];
	const struct abci_block block = { .txs = txs, .n_txs = sizeof txs / sizeof *txs };
	const struct cell_bytes bytes =
		message_encode(&memory, &abci_request_type,
			       &(struct abci_request){ .process_proposal = &block });
	struct abci_request request;

	ck_assert_int_eq(message_decode(cell_arena(call), &abci_request_type, bytes, &request,
					NULL),
			 0);
	ck_assert(ask(&request).process_proposal->status == ABCI_STATUS_REJECT);
}

TEST(verifies_a_signature_once_and_refuses_each_changed_byte)
{
	const struct cell_bytes good = sign(BOLT, 1, PAY("acme", 1, "a"));
	uint8_t *copy = cell_arena_alloc(&memory, good.len);
	const struct cell_bytes txs[] = { { .at = copy, .len = good.len }, good };
	const struct abci_block block = { .txs = txs, .n_txs = 2 };

	memcpy(copy, good.at, good.len);
	ck_assert(is_admitted(good));
	for (size_t i = 0; i < good.len; i++) {
		copy[i] ^= 1;
		ck_assert(!is_admitted(txs[0]));
		ck_assert(ASK(.process_proposal = &block).process_proposal->status ==
			  ABCI_STATUS_REJECT);
		copy[i] ^= 1;
	}
	ck_assert(ASK(.process_proposal = &block).process_proposal->status ==
		  ABCI_STATUS_ACCEPT);
	finalize(&good, 1);
	ck_assert_uint_eq(bft.ledger->verifier.n_verified, 1);
}

TEST(refuses_the_transactions_of_another_ledger)
{
	const struct cell_bytes bytes = sign(BOLT, 1, PUT("a"));

	charter.time_s++;
	reopen();
	ck_assert(!is_admitted(bytes));
}

TEST(commits_rows_height_and_hash_together)
{
	const struct cell_bytes bytes = sign(BOLT, 1, PAY("acme", 5, "a"));
	const char *before = hash_now(), *after;

	after = base64_text(&memory, finalize(&bytes, 1)->app_hash, HASH_SIZE);
	ck_assert_str_ne(before, after);
	ck_assert_str_eq(hash_now(), before);
	reopen();
	ck_assert_str_eq(hash_now(), before);
	finalize(&bytes, 1);
	finalize(&bytes, 1);
	ASK(.commit = &nothing);
	finalize(NULL, 0);
	ASK(.commit = &nothing);
	reopen();
	ck_assert_str_eq(hash_now(), after);
	ck_assert_uint_eq(bft.ledger->head.height, 2);
	ck_assert_uint_eq(credits_of(ACME), 105);
}

TEST(replaces_a_validator_only_by_a_new_key_of_its_member)
{
	struct bft_card card = cards[BOLT];
	const struct bft_operation takeover = { .takeover = &card };
	const struct abci_finalized *finalized;
	struct cell_bytes txs[2];

	for (uint8_t i = 0; i < 2; i++) {
		identity_from_seed(&keys[BOLT].validator,
				   (uint8_t[IDENTITY_KEY_SIZE]){ i, 9 });
		card_sign(&card, &keys[BOLT], &memory, NULL);
		txs[i] = sign(BOLT, 1u + i, takeover);
	}
	ck_assert_int_eq(apply(ACME, takeover).refusal, REFUSAL_CARD);
	finalized = finalize(txs, 2);
	ck_assert_uint_eq(finalized->n_validator_updates, 2);
	ck_assert_mem_eq(finalized->validator_updates[0].pub_key->ed25519,
			 cards[BOLT].validator, 32);
	ck_assert_mem_eq(finalized->validator_updates[1].pub_key->ed25519, card.validator,
			 32);
	ASK(.commit = &nothing);
	card = cards[BOLT];
	ck_assert_int_eq(apply(BOLT, takeover).refusal, REFUSAL_CARD);
	card_sign(&card, &keys[COGS], &memory, NULL);
	ck_assert_int_eq(apply(BOLT, takeover).refusal, REFUSAL_CARD);
}

TEST(admits_only_members_as_peers, .times = 2)
{
	const uint8_t *key = _i ? keys[BOLT].member.key : keys[BOLT].peer.key;
	const struct abci_query query = {
		.path = cell_arena_printf(&memory, "/p2p/filter/id/%s", key_id_of(key).hex)
	};

	ck_assert_int_eq(ASK(.query = &query).query->code, _i);
}

TEST(refuses_a_charter_with_a_changed_card_or_too_many_credits)
{
	credits[BOLT] = INT64_MAX - 199;
	ck_assert_int_lt(charter_check(&charter, NULL), 0);
	credits[BOLT]--;
	ck_assert_int_eq(charter_check(&charter, NULL), 0);
	cards[BOLT].address = "192.0.2.9:1";
	ck_assert_int_lt(charter_check(&charter, NULL), 0);
}

static char *format_get(const char *name, size_t *ret_len)
{
	return file_get(cell_arena_printf(&memory, "%s/tests/formats/%s",
					  getenv("CELL_TOP") ?: ".", name),
			ret_len);
}

TEST(computes_the_released_hash)
{
	struct cell_bytes bytes;

	ck_assert_int_eq(armor_decode(&charter_armor, format_get("bft-charter-1", NULL),
				      &memory, &charter, NULL),
			 0);
	reopen();
	bytes.at = (const uint8_t *)format_get("bft-transaction-1", &bytes.len);
	finalize(&bytes, 1);
	ASK(.commit = &nothing);
	ck_assert_uint_eq(credits_of(ACME), 105);
	ck_assert_str_eq(hash_now(), "/Zvo+o69u/DXd6+Z/ge+c9l4D2nDrmytzHKm7OH1OVM=");
}
