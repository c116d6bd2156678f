/* The calls of the cell chain. Visitors see none of these errors: they name balances. */
#include "abi.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/jobs.h>
#include <cell/origin.h>
#include <cell/outbox.h>
#include <string.h>

/* Only a program with a workflow links it. */
#pragma weak cell_jobs_pending_add

/* The bound of proto/chain.proto. */
#define REFERENCE_MAX 200

#define refuse(call, ...)       cell_refuse_as(call, CELL_ORIGIN_OTHER, __VA_ARGS__)
#define server_fault(call, ...) cell_refuse_as(call, CELL_ORIGIN_SERVER, __VA_ARGS__)

/* ---- reverts ---- */

static const struct cell_slot revert_slot = { .size = sizeof(struct cell_bytes) };

struct cell_bytes cell_chain_revert(const struct cell_call *call)
{
	const struct cell_bytes *kept = cell_slot_find(call, &revert_slot);

	return kept ? *kept : (struct cell_bytes){ 0 };
}

/* Forget the last outcome. RECEIPT may be NULL. */
static void outcome_clear(struct cell_call *call, struct chain_receipt *receipt)
{
	struct cell_bytes *kept = cell_slot_find(call, &revert_slot);

	if (kept)
		*kept = (struct cell_bytes){ 0 };
	if (receipt)
		*receipt = (struct chain_receipt){ .reference = "", .reason = "" };
}

static int reverted(struct cell_call *call, const struct cell_chain_contract *contract,
		    struct cell_bytes data)
{
	struct cell_bytes *kept = cell_slot_get(call, &revert_slot);
	char text[CELL_ERROR_TEXT_MAX];

	if (!kept)
		return cell_error(call)->code;
	*kept = data;
	return refuse(call, CELL_FAILED_PRECONDITION, "%s reverted: %s",
		      *contract->name ? contract->name : "the receiver",
		      cell_abi_revert_text(contract->errors, data, text));
}

/* ---- reading ---- */

static struct chain_request request_of(const struct cell_chain_contract *contract,
				       struct cell_bytes data, const struct cell_uint256 *wei)
{
	struct chain_request request = { .account = contract->account,
					 .contract = contract->name,
					 .n_data = data.len,
					 .data = data.at };

	if (wei) {
		request.n_value = sizeof wei->bytes;
		request.value = wei->bytes;
	}
	return request;
}

int cell_chain_encode(struct cell_call *call, const struct cell_abi_entry *function,
		      const void *inputs, struct cell_bytes *ret_data)
{
	struct cell_error why;

	if (cell_abi_encode(cell_arena(call), function, inputs, ret_data, &why) < 0)
		return refuse(call, why.code, "%s: %s", function->name, why.text);
	return 0;
}

static int decode(struct cell_call *call, const char *name, const struct cell_abi_type *tuple,
		  const uint8_t *topics, struct cell_bytes data, void *ret_value)
{
	struct cell_error why;
	const void *value;

	if (cell_abi_decode(cell_arena(call), tuple, topics, data, &value, &why) < 0)
		return server_fault(call, why.code, "%s does not fit the ABI: %s", name,
				    why.text);
	if (ret_value)
		memcpy(ret_value, value, tuple->size);
	return 0;
}

int cell_chain_read(struct cell_call *call, const struct cell_chain_contract *contract,
		    const struct cell_abi_entry *function, const void *inputs,
		    const struct cell_uint256 *wei, void *ret_outputs)
{
	struct chain_request request;
	struct chain_result result;
	struct cell_bytes data;
	int err;

	outcome_clear(call, NULL);
	err = cell_chain_encode(call, function, inputs, &data);
	if (err)
		return err;
	request = request_of(contract, data, wei);
	err = chain_api_read(cell_to_default(call), &request, &result);
	if (err)
		return err;
	data = (struct cell_bytes){ .len = result.n_data, .at = result.data };
	if (result.is_reverted)
		return reverted(call, contract, data);
	if (!function->outputs)
		return 0;
	if (!data.len)
		return server_fault(
			call, CELL_DATA_LOSS,
			"%s returned nothing; check the address and the ABI of %s",
			function->name, contract->name);
	return decode(call, function->name, function->outputs, NULL, data, ret_outputs);
}

int cell_chain_contract_describe(struct cell_call *call,
				 const struct cell_chain_contract *contract,
				 struct cell_chain_setup *ret_setup)
{
	const struct chain_request request = { .account = contract->account,
					       .contract = contract->name };
	const size_t size = sizeof(struct cell_chain_address);
	struct chain_addresses reply;
	const int err = chain_api_describe(cell_to_default(call), &request, &reply);

	if (err)
		return err;
	if (reply.n_account != size || reply.n_contract != size)
		return server_fault(call, CELL_INTERNAL,
				    "the cell chain has sent no addresses");
	ret_setup->chain_id = reply.chain_id;
	memcpy(&ret_setup->account, reply.account, size);
	memcpy(&ret_setup->contract, reply.contract, size);
	return 0;
}

/* ---- transactions ---- */

/* 0 if the transaction has come as far as UNTIL asks, and has not failed. */
static int outcome_of(struct cell_call *call, const struct cell_chain_contract *contract,
		      enum chain_until until, const struct chain_receipt *receipt)
{
	const struct cell_bytes revert = { .len = receipt->n_revert, .at = receipt->revert };

	switch (receipt->state) {
	case CHAIN_STATE_CONFIRMED: return 0;
	case CHAIN_STATE_OVER_LIMIT:
		return refuse(call, CELL_RESOURCE_EXHAUSTED, "%s", receipt->reason);
	case CHAIN_STATE_CANCELLED:
		return refuse(call, CELL_FAILED_PRECONDITION,
			      "the transaction was cancelled");
	case CHAIN_STATE_REVERTED:
	case CHAIN_STATE_REFUSED:
		if (revert.len || !*receipt->reason)
			return reverted(call, contract, revert);
		return refuse(call, CELL_FAILED_PRECONDITION, "%s", receipt->reason);
	default: break;
	}
	if (receipt->state == CHAIN_STATE_PENDING && until == CHAIN_UNTIL_SIGNED)
		return 0;
	return refuse(call, CELL_UNAVAILABLE,
		      "the outcome of the transaction is not known yet");
}

static int send_now(struct cell_call *call, const struct chain_request *request,
		    struct chain_receipt *reply)
{
	const struct chain_request names = { .account = request->account,
					     .contract = request->contract,
					     .reference = request->reference };
	const struct cell_jobs_withdrawal withdrawal = { .cell = "chain",
							 .method =
								 "cell.chain.v1.Api/Withdraw",
							 .type = &chain_request_type,
							 .message = &names };
	const char *step = NULL;

	if (cell_jobs_pending_add) {
		const int err = cell_jobs_pending_add(call, &withdrawal, &step);

		if (err)
			return err;
	}
	return chain_api_send(cell_with_value(call, CELL_JOBS_VALUE_STEP, step), request,
			      reply);
}

static int request_send(struct cell_call *call, const struct cell_chain_contract *contract,
			struct chain_request *request, struct chain_receipt *receipt)
{
	const size_t len = strlen(request->reference ?: "");
	struct chain_receipt reply;
	int err;

	/* The outbox would report this only after the commit. */
	if (!len || len > REFERENCE_MAX ||
	    !cell_text_is_valid((const uint8_t *)request->reference, len))
		return refuse(call, CELL_INVALID_ARGUMENT,
			      "a transaction needs a reference: 1 to %d bytes of UTF-8",
			      REFERENCE_MAX);
	if (cell_txn_depth(call))
		return chain_api_send(cell_after_commit(cell_to_default(call)), request,
				      &reply);
	request->until = CHAIN_UNTIL_SIGNED;
	err = send_now(cell_to_default(call), request, &reply);
	if (err)
		return err;
	if (receipt)
		*receipt = reply;
	return outcome_of(call, contract, request->until, &reply);
}

int cell_chain_send(struct cell_call *call, const struct cell_chain_contract *contract,
		    const struct cell_abi_entry *function, const void *inputs,
		    const struct cell_uint256 *wei, const char *reference,
		    struct chain_receipt *receipt)
{
	struct chain_request request;
	struct cell_bytes data;
	int err;

	outcome_clear(call, receipt);
	err = cell_chain_encode(call, function, inputs, &data);
	if (err)
		return err;
	request = request_of(contract, data, wei);
	request.reference = reference;
	return request_send(call, contract, &request, receipt);
}

int cell_chain_contract_find(struct cell_call *call,
			     const struct cell_chain_contract *contract,
			     const char *reference, struct chain_receipt *receipt)
{
	const struct chain_request request = { .account = contract->account,
					       .contract = contract->name,
					       .reference = reference };
	struct chain_receipt unwanted;

	return chain_api_find(cell_to_default(call), &request, receipt ?: &unwanted);
}

int cell_chain_contract_wait(struct cell_call *call,
			     const struct cell_chain_contract *contract,
			     const char *reference, struct chain_receipt *receipt)
{
	const struct chain_request request = { .account = contract->account,
					       .contract = contract->name,
					       .reference = reference,
					       .until = CHAIN_UNTIL_FINAL };
	struct chain_receipt reply;
	int err;

	outcome_clear(call, receipt);
	if (cell_txn_depth(call))
		return server_fault(call, CELL_FAILED_PRECONDITION,
				    "wait for confirmations outside of db::atomic");
	err = chain_api_find(cell_to_default(call), &request, &reply);
	if (err)
		return err;
	if (receipt)
		*receipt = reply;
	return outcome_of(call, contract, request.until, &reply);
}

int cell_chain_pay(struct cell_call *call, const char *account, const char *reference,
		   struct cell_chain_address to, struct cell_uint256 wei,
		   struct chain_receipt *receipt)
{
	const struct cell_chain_contract none = { .name = "", .account = account };
	struct chain_request request = request_of(&none, (struct cell_bytes){ 0 }, &wei);

	request.n_to = sizeof to.bytes;
	request.to = to.bytes;
	request.reference = reference;
	outcome_clear(call, receipt);
	return request_send(call, &none, &request, receipt);
}

int cell_chain_wait(struct cell_call *call, const char *account, const char *reference,
		    struct chain_receipt *receipt)
{
	const struct cell_chain_contract none = { .name = "", .account = account };

	return cell_chain_contract_wait(call, &none, reference, receipt);
}

/* ---- events and errors ---- */

static bool has_selector(const struct cell_abi_entry *event, struct cell_bytes topics)
{
	return event->selector && topics.len >= ABI_WORD &&
	       memcmp(topics.at, event->selector, ABI_WORD) == 0;
}

static size_t topics_len(const struct cell_abi_entry *event)
{
	size_t n = event->selector != NULL;

	for (struct abi_parts part = abi_parts(event->inputs, event->inputs->length);
	     part.i < part.n; abi_parts_next(&part))
		n += part.type->is_indexed;
	return n * ABI_WORD;
}

/* Events may share a selector: ERC-721 indexes one more value of Transfer than ERC-20. */
static const struct cell_abi_entry *event_find(const struct cell_chain_contract *contract,
					       struct cell_bytes topics)
{
	for (const struct cell_abi_entry *const *event = contract->events; *event; event++)
		if (has_selector(*event, topics) && topics.len == topics_len(*event))
			return *event;
	return NULL;
}

/* Only its values tell an anonymous event from another. */
static int anonymous_decode(struct cell_call *call, const struct cell_abi_entry *event,
			    struct cell_chain_log log, void *ret_event)
{
	const void *value;

	if (log.topics.len != topics_len(event) ||
	    cell_abi_decode(cell_arena(call), event->inputs, log.topics.at, log.data, &value,
			    NULL) == CELL_DATA_LOSS)
		return CELL_NOT_FOUND;
	return decode(call, event->name, event->inputs, log.topics.at, log.data, ret_event);
}

int cell_chain_decode_event(struct cell_call *call,
			    const struct cell_chain_contract *contract,
			    const struct cell_abi_entry *event, struct cell_chain_log log,
			    void *ret_event)
{
	const struct cell_abi_entry *found = event_find(contract, log.topics);

	if (strcmp(log.contract ?: "", contract->name) != 0 || (found && found != event))
		return CELL_NOT_FOUND;
	if (found)
		return decode(call, event->name, event->inputs, log.topics.at + ABI_WORD,
			      log.data, ret_event);
	if (!event->selector)
		return anonymous_decode(call, event, log, ret_event);
	if (!has_selector(event, log.topics))
		return CELL_NOT_FOUND;
	/* With a wrong ABI, a subscriber must not skip every event in silence. */
	return server_fault(call, CELL_DATA_LOSS,
			    "%s does not fit the ABI: the log has %zu indexed values",
			    event->name, log.topics.len / ABI_WORD - 1);
}

int cell_chain_decode_error(struct cell_call *call, const struct cell_abi_entry *error,
			    struct cell_bytes data, void *ret_error)
{
	const void *value;
	/* CALL keeps the text of the revert. */
	const int err = cell_abi_decode_error(cell_arena(call), error, data, &value, NULL);

	if (!err && ret_error)
		memcpy(ret_error, value, error->inputs->size);
	return err;
}
