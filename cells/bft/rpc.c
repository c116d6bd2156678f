/* The methods for programs. */
#include "grants.h"
#include "health.h"
#include "route.h"

#include <cell/facts.h>
#include <cell/internal/facts.h>

/* The manifest admits the cell bft of other nodes, and a user's cell may have that name. */
static int caller_check(struct cell_call *call)
{
	if (strcmp(cell_call_peer(call)->cell, BFT_CELL) == 0 &&
	    cell_caller_is_namesake(call))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "a user's cell named bft cannot use the ledger");
	return 0;
}

static int check_grant(struct cell_call *call, void *self, const struct bft_grant *in)
{
	const int r = caller_check(call);

	if (r < 0)
		return r;
	if (route_is_remote(self, call))
		return route_forward(self, call, "CheckGrant", in,
				     &(struct common_empty){ 0 });
	return grant_require(call, in);
}

/* A node checks before it forwards. The market pays only when the node's owner tells it to.
 */
static int right_check(struct bft *bft, struct cell_call *call, const char *right)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_owner || facts_caller_is(call, BFT_CELL) ||
	    facts_caller_is(call, "market"))
		return 0;
	return check_grant(call, bft,
			   &(struct bft_grant){ .right = right, .cell = peer->cell });
}

static int change(struct bft *bft, struct cell_call *call, const char *method, const void *in,
		  struct bft_operation operation, struct bft_receipt *out)
{
	const int r =
		operation_check(&operation, cell_error_slot(call))
			?: right_check(bft, call, operation.transfer ? "transfer" : "put");

	if (r < 0)
		return r;
	if (route_is_remote(bft, call))
		return route_forward(bft, call, method, in, out);
	return writer_submit(bft, call, &operation, out);
}

static int put(struct cell_call *call, void *self, const struct bft_put_request *in,
	       struct bft_receipt *out)
{
	return change(self, call, "Put", in, (struct bft_operation){ .put = in }, out);
}

static int compare_and_set(struct cell_call *call, void *self,
			   const struct bft_swap_request *in, struct bft_receipt *out)
{
	return change(self, call, "CompareAndSet", in, (struct bft_operation){ .swap = in },
		      out);
}

static int transfer(struct cell_call *call, void *self, const struct bft_transfer_request *in,
		    struct bft_receipt *out)
{
	return change(self, call, "Transfer", in, (struct bft_operation){ .transfer = in },
		      out);
}

static bool reads_here(const struct bft *bft, struct cell_call *call, bool stale)
{
	return (stale && bft->ledger) || !route_is_remote(bft, call);
}

/* Once an empty operation is committed, this copy has all earlier writes. */
static int read_begin(struct bft *bft, struct cell_call *call, bool stale,
		      struct cell_store_txn *txn, struct machine *ret_machine)
{
	struct bft_receipt receipt;
	int r = 0;

	if (!stale)
		r = writer_submit(bft, call, &(struct bft_operation){ 0 }, &receipt);
	return r ?: ledger_read(bft->ledger, call, txn, ret_machine);
}

static int get(struct cell_call *call, void *self, const struct bft_get_request *in,
	       struct bft_row *out)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	int r = caller_check(call) ?: key_check(in->key, "key", cell_error_slot(call));
	struct machine machine;

	if (r < 0)
		return r;
	if (!reads_here(self, call, in->stale))
		return route_forward(self, call, "Get", in, out);
	r = read_begin(self, call, in->stale, &txn, &machine)
		    ?: machine_get_row(&machine, in->key, out);
	if (r == MACHINE_ABSENT)
		return cell_refuse(call, CELL_NOT_FOUND, "the ledger has no row '%s'",
				   in->key);
	return r;
}

static int list(struct cell_call *call, void *self, const struct bft_list_request *in,
		struct bft_listing *out)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	const int r = caller_check(call);
	struct machine machine;

	if (r < 0)
		return r;
	if (strlen(in->prefix) > KEY_MAX || strlen(in->start) > KEY_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a key has at most %d bytes",
				   KEY_MAX);
	if (!reads_here(self, call, in->stale))
		return route_forward(self, call, "List", in, out);
	return read_begin(self, call, in->stale, &txn, &machine)
		       ?: ledger_list(&txn, call, in, out);
}

static int get_payment(struct cell_call *call, void *self,
		       const struct bft_payment_request *in, struct bft_payment *out)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	struct cell_error *err = cell_error_slot(call);
	int r = caller_check(call) ?: name_check(in->payer, err) ?: key_check(in->reference, "reference", err);
	struct machine machine;

	if (r < 0)
		return r;
	if (!reads_here(self, call, in->stale))
		return route_forward(self, call, "GetPayment", in, out);
	r = read_begin(self, call, in->stale, &txn, &machine)
		    ?: machine_get_payment(&machine, in->payer, in->reference, out);
	if (r == MACHINE_ABSENT)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "%s has paid nothing with the reference '%s'", in->payer,
				   in->reference);
	return r;
}

static int status(struct cell_call *call, void *self, struct bft_overview *out)
{
	struct bft *bft = self;
	const int r = caller_check(call);

	if (r < 0)
		return r;
	if (!bft->ledger)
		return route_forward(bft, call, "Status", &(struct common_empty){ 0 }, out);
	return health_overview(bft, call, out);
}

const struct bft_handlers program_handlers = {
	.put = put,
	.compare_and_set = compare_and_set,
	.transfer = transfer,
	.get = get,
	.get_payment = get_payment,
	.list = list,
	.check_grant = check_grant,
	.status = status,
};
