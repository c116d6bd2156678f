#include "abci.h"

#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <sodium.h>

/* Blocks contain these numbers. */
enum code { CODE_OK = 0, CODE_INVALID = 1, CODE_NONCE = 2, CODE_SHARE = 3 };

/* A response, and the parts to which it points. */
struct answer {
	struct abci_response response;
	struct abci_info info;
	struct abci_started started;
	struct abci_result result;
	struct abci_proposal proposal;
	struct abci_verdict verdict;
	struct abci_finalized finalized;
	struct abci_update updates[2 * MEMBERS_MAX];
	struct abci_key keys[2 * MEMBERS_MAX];
};

/* CometBFT asks at its start, when its mempool is empty. */
static void info(struct ledger *ledger, struct answer *answer)
{
	const struct head *head = &ledger->head;

	memset(ledger->shares, 0, sizeof ledger->shares);
	answer->response.info = &answer->info;
	answer->info = (struct abci_info){
		.last_block_height = (int64_t)head->height,
		.last_block_app_hash = head->hash,
		.n_last_block_app_hash = HASH_SIZE,
	};
}

static int init_chain(const struct ledger *ledger, struct cell_call *call,
		      const struct abci_genesis *genesis, struct answer *answer)
{
	if (strcmp(genesis->chain_id, ledger->id.hex) != 0)
		return cell_refuse(call, CELL_DATA_LOSS,
				   "CometBFT has the blocks of another ledger");
	answer->response.init_chain = &answer->started;
	answer->started = (struct abci_started){ .app_hash = ledger->head.hash,
						 .n_app_hash = HASH_SIZE };
	return 0;
}

/* CometBFT asks about each peer's address, and then about its key. Only members get in. */
static void query(const struct bft_charter *charter, const char *path, struct answer *answer)
{
	const char *id = text_after(path, "/p2p/filter/id/");
	bool is_admitted = starts_with(path, "/p2p/filter/addr/");

	for (size_t i = 0; id && i < charter->n_cards; i++)
		if (strcmp(id, key_id_of(charter->cards[i].peer).hex) == 0)
			is_admitted = true;
	answer->response.query = &answer->result;
	answer->result.code = is_admitted ? CODE_OK : CODE_INVALID;
}

static bool share_take(struct share *share, size_t bytes)
{
	if (share->n_transactions == SHARE_TRANSACTIONS || share->bytes + bytes > SHARE_BYTES)
		return false;
	share->n_transactions++;
	share->bytes += bytes;
	return true;
}

/* A nonce may be too high here, because this node may be behind. */
static int check_tx(struct ledger *ledger, struct cell_call *call,
		    const struct abci_check *in, struct answer *answer)
{
	const struct cell_bytes bytes = { .at = in->tx, .len = in->n_tx };
	const struct cell_arena_mark mark = cell_mark(call);
	struct transaction transaction;
	const int r = transaction_open(&ledger->verifier, bytes, cell_arena(call),
				       &transaction, cell_error_slot(call));

	if (r < 0)
		return r;
	answer->response.check_tx = &answer->result;
	if (r == TRANSACTION_INVALID)
		answer->result.code = CODE_INVALID;
	else if (transaction.body.nonce <= ledger->head.members[transaction.signer].nonce)
		answer->result.code = CODE_NONCE;
	else if (!share_take(&ledger->shares[transaction.signer], bytes.len))
		answer->result.code = CODE_SHARE;
	cell_rewind(call, mark);
	return 0;
}

/* The genesis limits a block's size, so CometBFT offers no more than fits. */
static void prepare_proposal(const struct abci_candidates *in, struct answer *answer)
{
	answer->response.prepare_proposal = &answer->proposal;
	answer->proposal = (struct abci_proposal){ .txs = in->txs, .n_txs = in->n_txs };
}

/* An honest proposer may have a used nonce in its mempool, but nothing invalid. */
static int process_proposal(struct ledger *ledger, struct cell_call *call,
			    const struct abci_block *block, struct answer *answer)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct transaction transaction;
	int r = 0;

	for (size_t i = 0; i < block->n_txs && r == 0; i++) {
		r = transaction_open(&ledger->verifier, block->txs[i], cell_arena(call),
				     &transaction, cell_error_slot(call));
		if (r < 0)
			return r;
		cell_rewind(call, mark);
	}
	ledger->proposed_height = (uint64_t)block->height;
	answer->response.process_proposal = &answer->verdict;
	answer->verdict.status =
		r == TRANSACTION_INVALID ? ABCI_STATUS_REJECT : ABCI_STATUS_ACCEPT;
	return 0;
}

static int execute(struct bft *bft, struct machine *machine, struct cell_bytes bytes,
		   uint32_t *ret_code)
{
	static struct outcome outcomes[OPERATIONS_MAX];
	struct transaction transaction;
	int r = transaction_open(&bft->ledger->verifier, bytes, machine->arena, &transaction,
				 machine->err);

	if (r < 0)
		return r;
	if (r == TRANSACTION_INVALID) {
		*ret_code = CODE_INVALID;
		return 0;
	}
	r = machine_apply(machine, &transaction, outcomes);
	if (r < 0)
		return r;
	if (r == 0 && transaction.signer == bft->ledger->self)
		writer_on_applied(&bft->writer, &transaction.body, outcomes);
	*ret_code = r == MACHINE_WRONG_NONCE ? CODE_NONCE : CODE_OK;
	return 0;
}

static int transactions_execute(struct bft *bft, struct machine *machine,
				const struct abci_block *block, struct abci_finalized *out)
{
	struct abci_result *results =
		cell_arena_calloc(machine->arena, block->n_txs + 1, sizeof *results);
	const struct cell_arena_mark mark = cell_arena_mark(machine->arena);

	if (!results)
		return no_memory(machine->err, "a block");
	for (size_t i = 0; i < block->n_txs; i++) {
		const int r = execute(bft, machine, block->txs[i], &results[i].code);

		if (r < 0)
			return r;
		cell_arena_rewind(machine->arena, mark);
	}
	out->tx_results = results;
	out->n_tx_results = block->n_txs;
	return 0;
}

static struct key_id validator_id(const struct abci_validator *validator)
{
	struct key_id id = { 0 };

	if (validator && validator->n_address == KEY_ID_SIZE)
		sodium_bin2hex(id.hex, sizeof id.hex, validator->address, KEY_ID_SIZE);
	return id;
}

static int evidence_record(struct machine *machine, const struct abci_block *block)
{
	for (size_t i = 0; i < block->n_misbehavior; i++) {
		const struct abci_misbehavior *evidence = &block->misbehavior[i];
		const int r = machine_accuse(machine, validator_id(evidence->validator),
					     (uint64_t)evidence->height);

		if (r < 0)
			return r;
	}
	return 0;
}

static void votes_note(struct ledger *ledger, struct machine *machine,
		       const struct abci_block *block)
{
	const struct abci_validator proposer = { .address = block->proposer_address,
						 .n_address = block->n_proposer_address };
	size_t index;

	if (machine_find_validator(machine, validator_id(&proposer), &index) == 0)
		ledger->voted[index] = ledger->next.height;
	for (size_t i = 0; block->last_commit && i < block->last_commit->n_votes; i++) {
		const struct abci_vote *vote = &block->last_commit->votes[i];

		if (vote->block_id_flag != ABCI_FLAG_ABSENT &&
		    machine_find_validator(machine, validator_id(vote->validator), &index) ==
			    0)
			ledger->voted[index] = ledger->next.height;
	}
}

static void update_add(struct answer *answer, const uint8_t *key, int64_t power)
{
	const size_t i = answer->finalized.n_validator_updates++;

	answer->keys[i] = (struct abci_key){ .ed25519 = key, .n_ed25519 = IDENTITY_KEY_SIZE };
	answer->updates[i] =
		(struct abci_update){ .pub_key = &answer->keys[i], .power = power };
}

static int finalize_block(struct bft *bft, struct cell_call *call,
			  const struct abci_block *block, struct answer *answer)
{
	struct ledger *ledger = bft->ledger;
	struct machine machine;
	int r;

	if ((uint64_t)block->height != ledger->head.height + 1)
		return cell_refuse(call, CELL_DATA_LOSS,
				   "block %" PRId64 " cannot follow %" PRIu64, block->height,
				   ledger->head.height);
	answer->response.finalize_block = &answer->finalized;
	answer->finalized = (struct abci_finalized){
		.validator_updates = answer->updates,
		.app_hash = ledger->next.hash,
		.n_app_hash = HASH_SIZE,
	};
	r = ledger_begin(ledger, call, &machine);
	if (r < 0)
		return r;
	r = evidence_record(&machine, block)
		    ?: transactions_execute(bft, &machine, block, &answer->finalized);
	if (r < 0)
		return r;
	for (size_t i = 0; i < ledger->head.n_members; i++) {
		if (ledger->next.members[i].taken_over != ledger->next.height)
			continue;
		update_add(answer, ledger->head.members[i].validator, 0);
		update_add(answer, ledger->next.members[i].validator, 1);
	}
	votes_note(ledger, &machine, block);
	return machine_save(&machine);
}

static int commit(struct bft *bft, struct cell_call *call)
{
	const int r = ledger_commit(bft->ledger, cell_error_slot(call));

	if (r < 0)
		return r;
	/* CometBFT now shows the rest of its mempool to check_tx() again. */
	memset(bft->ledger->shares, 0, sizeof bft->ledger->shares);
	bft->comet.n_failures = 0;
	writer_on_commit(&bft->writer, ledger_self(bft->ledger)->nonce);
	return 0;
}

int abci_answer(struct bft *bft, struct cell_call *call, const struct abci_request *request,
		struct cell_bytes *ret_response)
{
	struct ledger *ledger = bft->ledger;
	/* These responses equal their requests. There are no snapshots. */
	struct answer answer = {
		.response.echo = request->echo,
		.response.flush = request->flush,
		.response.commit = request->commit,
		.response.list_snapshots = request->list_snapshots,
		.response.load_snapshot_chunk = request->load_snapshot_chunk,
	};
	int r = 0;

	if (request->info)
		info(ledger, &answer);
	else if (request->init_chain)
		r = init_chain(ledger, call, request->init_chain, &answer);
	else if (request->query)
		query(&ledger->charter, request->query->path, &answer);
	else if (request->check_tx)
		r = check_tx(ledger, call, request->check_tx, &answer);
	else if (request->prepare_proposal)
		prepare_proposal(request->prepare_proposal, &answer);
	else if (request->process_proposal)
		r = process_proposal(ledger, call, request->process_proposal, &answer);
	else if (request->finalize_block)
		r = finalize_block(bft, call, request->finalize_block, &answer);
	else if (request->commit)
		r = commit(bft, call);
	if (r < 0)
		return r;
	*ret_response =
		message_encode(cell_arena(call), &abci_response_type, &answer.response);
	if (!ret_response->at)
		return no_memory(cell_error_slot(call), "a response");
	if (ret_response->len == 0)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "CometBFT sent an unknown request; install " COMET_MODULE);
	return 0;
}
