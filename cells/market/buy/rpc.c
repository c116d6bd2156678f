/* The service Market, for the programs of this mesh. */
#include "../purchase.h"
#include "../quotes.h"
#include "../services.h"
#include "../storage/lease.h"
#include "buy.h"

#include <cell/internal/encode.h>
#include <cell/personal_message.h>
#include <sodium.h>

/* For one node of the seller. */
#define LOAD_WAIT_MS 60000

static int caller_admit(struct market *market, struct cell_call *call)
{
	return market_check_local(call) ?: market_open(market, call);
}

static int size_check(struct cell_call *call, size_t len)
{
	if (len <= DATA_MAX_BYTES)
		return 0;
	return cell_refuse(call, CELL_OUT_OF_RANGE,
			   "a purchase sends at most %u bytes, not %zu", DATA_MAX_BYTES, len);
}

static int messages_check(struct cell_call *call, const struct market_buy_request *in,
			  struct demand *demand)
{
	if (cell_personal_message_is_sealed(demand->input))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the input has sealed personal data");
	if (!*in->input_type || !*in->output_type)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a purchase needs schema, input_type and output_type; see market-macros(7)");
	return fields_read(descriptor_of(in->schema, in->n_schema), in->input_type,
			   in->output_type, cell_arena(call), &demand->fields,
			   cell_error_slot(call));
}

static int on_buy(struct cell_call *call, void *market, const struct market_buy_request *in,
		  struct market_buy_reply *out)
{
	struct demand demand = { .policy = in->policy,
				 .method = in->method,
				 .input = { .at = in->input, .len = in->n_input },
				 .units = 1,
				 .agree = in->agree ?: 1 };
	struct bought bought;
	int err = caller_admit(market, call) ?: size_check(call, in->n_input);

	if (err)
		return err;
	if (!strchr(in->method, '/'))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "name a method: PACKAGE.SERVICE/METHOD");
	err = messages_check(call, in, &demand) ?: buy(market, call, &demand, &bought);
	if (err)
		return err;
	*out = (struct market_buy_reply){ .output = bought.output.at,
					  .n_output = bought.output.len };
	return 0;
}

static int on_store(struct cell_call *call, void *market,
		    const struct market_store_request *in, struct market_lease_text *out)
{
	const struct cell_bytes data = { .at = in->data, .len = in->n_data };
	struct demand demand = { .policy = in->policy, .method = STORAGE_PUT, .agree = 1 };
	struct bought bought;
	struct lease lease;
	int err = caller_admit(market, call) ?: size_check(call, data.len);

	if (err)
		return err;
	if (!in->seconds || in->seconds > LEASE_MAX_S)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "a lease lasts from 1 second to 366 days");
	lease.last_s = (uint64_t)cell_time_seconds(cell_time_now()) + in->seconds;
	randombytes_buf(lease.key, sizeof lease.key);
	demand.units = lease_units(data.len, in->seconds);
	demand.input = lease_request(&lease, &data, cell_arena(call));
	if (!demand.input.at)
		return no_memory(cell_error_slot(call), "an object");
	err = buy(market, call, &demand, &bought)
		      ?: identity_parse(lease.seller, bought.seller, cell_error_slot(call));
	if (err)
		return err;
	out->lease = lease_format(&lease, cell_arena(call));
	return out->lease ? 0 : no_memory(cell_error_slot(call), "a lease");
}

static int lease_check(struct cell_call *call, const struct lease *lease)
{
	if ((uint64_t)cell_time_seconds(cell_time_now()) > lease->last_s)
		return cell_refuse(call, CELL_NOT_FOUND, "the lease has ended");
	return 0;
}

static int load_from(struct market *market, struct cell_call *call, const struct lease *lease,
		     const struct market_candidate *seller, struct cell_bytes *ret_data)
{
	struct purchase purchase = { .candidate = seller,
				     .timeout_ms = LOAD_WAIT_MS,
				     .input = lease_request(lease, NULL, cell_arena(call)) };
	int err;

	if (!purchase.input.at)
		return no_memory(cell_error_slot(call), "a request");
	err = purchase_prepare(market, call, &purchase) ?: purchase_run(call, &purchase);
	if (err && purchase.failure != PURCHASE_REFUSED)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "reading the object");
	if (!err) {
		err = lease_open(lease, purchase.output, cell_arena(call), ret_data);
		if (err != CELL_DATA_LOSS)
			return err;
	}
	if (lease_check(call, lease) < 0)
		return CELL_NOT_FOUND;
	/* Near the end of the lease, the seller's clock may be the reason. */
	if (err == CELL_DATA_LOSS ||
	    (uint64_t)cell_time_seconds(cell_time_now()) + SKEW_MAX_MS / 1000 < lease->last_s)
		(void)buy_note_wrong(market, call, seller);
	return cell_refuse(call, CELL_DATA_LOSS, "mesh %s has lost or changed the object",
			   seller->mesh);
}

/* Try each of the seller's nodes in LIST. */
static int load(struct market *market, struct cell_call *call, const struct lease *lease,
		const struct market_candidate_list *list, struct cell_bytes *ret_data)
{
	char key[IDENTITY_TEXT_SIZE];
	int err;

	identity_print(key, lease->seller);
	err = cell_refuse(
		call, CELL_UNAVAILABLE,
		"the seller %s does not answer, or has no storage; see `cell market find storage`",
		key);
	for (size_t i = 0; err == CELL_UNAVAILABLE && i < list->n_candidates; i++)
		if (strcmp(list->candidates[i].quote->seller, key) == 0)
			err = load_from(market, call, lease, &list->candidates[i], ret_data);
	return err;
}

static int on_load(struct cell_call *call, void *market, const struct market_lease_text *in,
		   struct market_data *out)
{
	const struct market_want want = { .capability = "", .method = STORAGE_GET };
	struct market_candidate_list list;
	struct cell_bytes data = { 0 };
	struct lease lease;
	int err = caller_admit(market, call)
			  ?: lease_parse(in->lease, &lease, cell_error_slot(call));

	if (err)
		return err;
	err = lease_check(call, &lease) ?: buy_quotes(market, call, &want, &list);
	if (err)
		return err;
	err = load(market, call, &lease, &list, &data);
	if (err == CELL_UNAVAILABLE)
		err = quotes_get(market, call, &want, 0, &list)
			      ?: load(market, call, &lease, &list, &data);
	*out = (struct market_data){ .data = data.at, .n_data = data.len };
	return err;
}

const struct market_handlers market_for_programs = { .buy = on_buy,
						     .store = on_store,
						     .load = on_load };
