/* The service Api of proto/chain.proto. */
#include "ethereum.h"
#include "hex.h"
#include "limit.h"
#include "record.h"
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/jobs.h>
#include <stdio.h>

#define DATA_BYTES_MAX      65536
#define REFERENCE_BYTES_MAX 200
/* A waiting call also looks after this time, as a watch may have ended. */
#define LOOK_MS 2000

struct work {
	struct chains *all;
	struct chain_account account;
	const struct chain_contract *contract; /* NULL for a plain transfer */
	struct chain_record asked;
};

/* ---- the request ---- */

static bool account_matches(const struct chain_account *account,
			    const struct chain_request *in)
{
	return (!*in->account || strcmp(account->name, in->account) == 0) &&
	       (!*in->contract || contract_find(account, in->contract));
}

static int account_choose(struct cell_call *call, struct work *work,
			  const struct chain_accounts *known, const struct chain_request *in)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const char *denied = NULL;

	for (size_t i = 0; i < known->n_accounts; i++) {
		const struct chain_account *it = &known->accounts[i];

		if (!account_matches(it, in))
			continue;
		if (!peer->is_owner && !strings_have(it->cells, it->n_cells, peer->cell))
			denied = it->name;
		else if (work->account.name)
			return cell_refuse(
				call, CELL_PERMISSION_DENIED,
				"both %s and %s fit; the program must name its account",
				work->account.name, it->name);
		else
			work->account = *it;
	}
	work->contract = contract_find(&work->account, in->contract);
	if (work->account.name)
		return 0;
	if (denied)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"%s may not use the account %s; run: cell chain grant %s %s",
			peer->cell, denied, denied, peer->cell);
	if (!known->n_accounts || !*in->contract)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"the account is not set up; see: cell chain account --help");
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"the contract is not set up; run: cell chain contract %s %s ADDRESS",
		*in->account ? in->account : "ACCOUNT", in->contract);
}

/* Health shows a denial, as the owner may have mistyped a name. */
static void denial_update(struct chains *all, struct cell_call *call,
			  const struct chain_request *in, int err)
{
	char use[sizeof all->denial.use];

	(void)snprintf(use, sizeof use, "%.63s %.63s %.63s", cell_call_peer(call)->cell,
		       in->account, in->contract);
	if (err) {
		memcpy(all->denial.use, use, strlen(use) + 1);
		all->denial.error = *cell_error(call);
		all->denial.time = cell_time_now();
	} else if (strcmp(use, all->denial.use) == 0) {
		all->denial.time = 0;
	}
}

static int work_open(struct cell_call *call, struct work *work,
		     const struct chain_request *in)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct chain_accounts known = { 0 };
	int err;

	if (*peer->principal || (peer->is_outside && !peer->is_owner))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"chain serves only the cells and the owner of its own node");
	err = watch_open_existing(work->all, call)
		      ?: store_get_accounts(&work->all->store, call, &known);
	if (err && err != CELL_NOT_FOUND)
		return err;
	err = account_choose(call, work, &known, in);
	if (!peer->is_owner)
		denial_update(work->all, call, in, err);
	work->asked = record_new(&work->account, NULL, due_clock_now());
	return err;
}

static int reference_take(struct cell_call *call, struct work *work,
			  const struct chain_request *in)
{
	if (!*in->reference || strlen(in->reference) > REFERENCE_BYTES_MAX)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a transaction needs a reference of 1 to %d bytes, such as \"payout-17\"",
			REFERENCE_BYTES_MAX);
	work->asked.reference = in->reference;
	work->asked.id = record_id(&work->account, in->reference, cell_arena(call));
	return work->asked.id ? 0 : no_memory(cell_error_slot(call), "an id");
}

static int call_take(struct cell_call *call, struct work *work,
		     const struct chain_request *in)
{
	struct chain_record *asked = &work->asked;
	struct cell_arena *arena = cell_arena(call);
	const char *value;

	if (in->n_data > DATA_BYTES_MAX || in->n_value > HASH_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "`data` has at most 64 KiB, and `value` 32 bytes");
	if (work->contract && in->n_to)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "give `contract` or `to`, and not both");
	if (!work->contract &&
	    (in->n_to != ADDRESS_BYTES || in->n_data || sodium_is_zero(in->to, in->n_to)))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a plain transfer has no data, and an address of 20 bytes that is not 0");
	value = hex_encode(in->value, in->n_value, arena);
	asked->to = work->contract ? work->contract->address
				   : hex_encode(in->to, in->n_to, arena);
	asked->data = hex_encode(in->data, in->n_data, arena);
	asked->value = value ? amount_text(amount_of(value), arena) : NULL;
	if (!asked->to || !asked->data || !asked->value)
		return no_memory(cell_error_slot(call), "a call");
	/* On the chain, that means a cancellation. */
	if (strcmp(asked->to, work->account.address) == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an account cannot send to itself");
	return 0;
}

static int bytes_fill(struct cell_call *call, const char *hex, size_t *ret_len,
		      const uint8_t **ret_bytes)
{
	const struct cell_bytes bytes = hex_decode(hex, cell_arena(call));

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a reply");
	*ret_len = bytes.len;
	*ret_bytes = bytes.at;
	return 0;
}

/* The worker finds the same fault, and tells health. */
static int server_check(struct work *work, struct server *server)
{
	const int err = ethereum_check_chain(server);

	if (err)
		worker_wake(work->all, work->account.name, true);
	return err;
}

/* ---- reading ---- */

static int on_read(struct cell_call *call, void *all, const struct chain_request *in,
		   struct chain_result *out)
{
	struct work work = { .all = all };
	struct server server = { .call = call, .account = &work.account };
	const char *data = "";
	int err = work_open(call, &work, in) ?: call_take(call, &work, in);

	if (err)
		return err;
	err = server_check(&work, &server)
		      ?: ethereum_call(&server, &work.asked, BLOCK_LATEST, &data);
	if (err && !server.revert)
		return err;
	out->is_reverted = server.revert != NULL;
	return bytes_fill(call, server.revert ?: data, &out->n_data, &out->data);
}

static int on_describe(struct cell_call *call, void *all, const struct chain_request *in,
		       struct chain_addresses *out)
{
	struct work work = { .all = all };
	const int err = work_open(call, &work, in)
				?: bytes_fill(call, work.account.address, &out->n_account,
					      &out->account);

	out->chain_id = work.account.chain_id;
	if (err || !work.contract)
		return err;
	return bytes_fill(call, work.contract->address, &out->n_contract, &out->contract);
}

/* ---- transactions ---- */

static bool must_wait(const struct chain_record *record, enum chain_until until)
{
	return (record->state == CHAIN_STATE_QUEUED && until >= CHAIN_UNTIL_SIGNED) ||
	       (record->state == CHAIN_STATE_PENDING && until >= CHAIN_UNTIL_FINAL);
}

static int claim_store(struct cell_call *call, void *userdata)
{
	const struct work *work = userdata;
	const struct store *store = &work->all->store;
	struct chain_record record;
	const int err = store_get(store, call, work->account.name, work->asked.id, &record);

	if (err)
		return err;
	record_claim(&record);
	return store_put(store, call, &record);
}

/* A caller that has waited for RECORD claims it. One that only reads does not. */
static int claim(struct cell_call *call, struct work *work, enum chain_until until,
		 struct chain_record *record)
{
	if (!record->is_unclaimed || until == CHAIN_UNTIL_STORED)
		return 0;
	record_claim(record);
	return cell_atomically(call, claim_store, work);
}

static int record_await(struct cell_call *call, struct work *work, enum chain_until until,
			struct chain_record *ret_record)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct waiter waiter = { .id = work->asked.id };
	int err;

	list_append(&work->all->waiters, &waiter.node);
	do {
		cell_rewind(call, mark);
		err = store_get(&work->all->store, call, work->account.name, waiter.id,
				ret_record);
		if (err || !must_wait(ret_record, until))
			break;
		cell_idle_begin(call);
		err = cell_event_wait(cell_within_ms(call, LOOK_MS), &waiter.changed);
		cell_idle_end(call);
	} while (!err || (err == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call)));
	list_unlink(&waiter.node);
	if (err == CELL_CANCELLED)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the transaction is stored, but its outcome is not known yet");
	return err;
}

static int receipt_fill(struct cell_call *call, const struct work *work,
			const struct chain_record *record, struct chain_receipt *out)
{
	*out = (struct chain_receipt){ .reference = work->asked.reference,
				       .state = record->state,
				       .nonce = record->nonce,
				       .block = record->block,
				       .gas_used = record->gas_used,
				       .reason = record->reason };
	if (record->state == CHAIN_STATE_CANCELLED)
		out->reason = record->is_withdrawn ? "its run has given it up"
						   : "the node's owner has cancelled it";
	return bytes_fill(call, record->hash, &out->n_hash, &out->hash)
		       ?: bytes_fill(call, record->revert, &out->n_revert, &out->revert);
}

static int repeat_check(struct cell_call *call, const struct work *work,
			const struct chain_record *record)
{
	if (record->state == CHAIN_STATE_CANCELLED ||
	    record_is_same_call(record, &work->asked))
		return 0;
	return cell_refuse(
		call, CELL_ALREADY_EXISTS,
		"a transaction has this reference, with other values; a new one needs a new reference");
}

static int send_store(struct cell_call *call, void *userdata)
{
	const struct work *work = userdata;
	const struct store *store = &work->all->store;
	struct chain_record record = work->asked;
	const int err = store_get(store, call, record.account, record.id, &record)
				?: repeat_check(call, work, &record);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (err || record.state == CHAIN_STATE_REFUSED ||
	    record.state == CHAIN_STATE_OVER_LIMIT) {
		record = work->asked;
		return limit_permit(&work->account, &record, cell_error_slot(call))
			       ?: store_put(store, call, &record);
	}
	if (*record.step && strcmp(record.step, work->asked.step) != 0) {
		record.step = ""; /* a second caller relies on it */
		record.is_withdrawn = false;
		return store_put(store, call, &record);
	}
	if (*record.reference)
		return 0;
	record.reference = work->asked.reference;
	record.program = work->asked.program;
	return store_put(store, call, &record);
}

/* A caller that would wait in vain hears of a wrong chain at once. An outage only delays it.
 */
static int wrong_chain_check(struct cell_call *call, struct work *work)
{
	struct server server = { .call = cell_within_ms(call, LOOK_MS),
				 .account = &work->account };
	const int err = store_get(&work->all->store, call, work->account.name, work->asked.id,
				  &(struct chain_record){ 0 });

	if (err != CELL_NOT_FOUND)
		return err;
	if (server_check(work, &server) == CELL_FAILED_PRECONDITION)
		return CELL_FAILED_PRECONDITION;
	return 0;
}

static int on_send(struct cell_call *call, void *all, const struct chain_request *in,
		   struct chain_receipt *out)
{
	struct work work = { .all = all };
	struct chain_record record;
	int err = work_open(call, &work, in);

	if (!err)
		err = reference_take(call, &work, in) ?: call_take(call, &work, in);
	if (!err && in->until != CHAIN_UNTIL_STORED)
		err = wrong_chain_check(call, &work);
	if (err)
		return err;
	work.asked.state = CHAIN_STATE_QUEUED;
	work.asked.program = cell_call_peer(call)->cell;
	work.asked.is_unattended = in->until == CHAIN_UNTIL_STORED;
	if (!work.asked.is_unattended)
		work.asked.step = cell_call_value(call, CELL_JOBS_VALUE_STEP) ?: cell_call_value(call, CELL_JOBS_VALUE_RUN) ?: "";
	work.asked.is_unclaimed = *work.asked.step;
	err = cell_atomically(call, send_store, &work)
		      ?: record_await(call, &work, in->until, &record);
	if (err)
		return err;
	err = repeat_check(call, &work, &record) ?: claim(call, &work, in->until, &record);
	return err ?: receipt_fill(call, &work, &record, out);
}

/* After a restore, the chain may have a reference that the table lacks. */
static int absence_check(struct cell_call *call, struct work *work)
{
	struct server server = { .call = call, .account = &work->account };
	uint64_t n_known = 0;
	const int err = server_check(work, &server)
				?: ethereum_count_nonces(&server, BLOCK_PENDING, &n_known);

	if (err)
		return err;
	if (n_known <= work->account.next_nonce)
		return cell_refuse(call, CELL_NOT_FOUND, "no transaction has this reference");
	worker_wake(work->all, work->account.name, true);
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the account has transactions that are not read yet; try again");
}

static int on_find(struct cell_call *call, void *all, const struct chain_request *in,
		   struct chain_receipt *out)
{
	struct work work = { .all = all };
	struct chain_record record;
	int err = work_open(call, &work, in) ?: reference_take(call, &work, in);

	if (err)
		return err;
	err = record_await(call, &work, in->until, &record);
	if (err == CELL_NOT_FOUND)
		return absence_check(call, &work);
	if (err)
		return err;
	return claim(call, &work, in->until, &record)
		       ?: receipt_fill(call, &work, &record, out);
}

static int withdrawal_store(struct cell_call *call, void *userdata)
{
	const struct work *work = userdata;
	const struct store *store = &work->all->store;
	struct chain_record record;
	const int err = store_get(store, call, work->account.name, work->asked.id, &record);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (record.is_withdrawn || strcmp(record.step, work->asked.step) != 0)
		return 0;
	record_withdraw(&record);
	return store_put(store, call, &record);
}

static int on_withdraw(struct cell_call *call, void *all, const struct chain_request *in,
		       struct chain_result *)
{
	const char *step = cell_call_value(call, CELL_JOBS_VALUE_STEP) ?: "";
	struct work work = { .all = all };
	int err;

	if (!*step || !cell_call_value(call, CELL_JOBS_VALUE_IN_DOUBT))
		return 0;
	err = work_open(call, &work, in) ?: reference_take(call, &work, in);
	if (err)
		return err;
	work.asked.step = step;
	return cell_atomically(call, withdrawal_store, &work);
}

const struct chain_api_handlers chains_api = {
	.read = on_read,
	.send = on_send,
	.find = on_find,
	.describe = on_describe,
	.withdraw = on_withdraw,
};
