/* The service Admin, and the end of a removed program's test payments. */
#include "alert.h"
#include "ledger.h"
#include "state.h"

#include <cell/internal/erase.h>
#include <cell/internal/owner.h>

static int list(struct cell_call *call, void *self, const struct payment_query *in,
		struct payment_listing *out)
{
	struct payments *all = self;
	const int err = owner_check(call) ?: sweep_open_existing(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: store_list(&all->store, call, in, out);
}

/* A refund that has failed keeps its key, so the owner's gets a new one. */
static int rest_refund(struct cell_call *call, struct payment_record *record)
{
	const char *key =
		cell_arena_printf(cell_arena(call), "owner-%" PRIu64, record->version);

	if (!key)
		return no_memory(cell_error_slot(call), "a refund");
	alert_end_other(record);
	return record_order_refund(record, 0, key, cell_arena(call), cell_error_slot(call));
}

static int order_apply(struct cell_call *call, struct payment_record *record,
		       const void *userdata)
{
	const struct payment_order *in = userdata;

	switch (in->action) {
	case PAYMENT_ACTION_CHECK: return settle_mark_stale(call, record, NULL);
	case PAYMENT_ACTION_REFUND: return rest_refund(call, record);
	case PAYMENT_ACTION_DISMISS: alert_dismiss(record); return 0;
	case PAYMENT_ACTION_ABANDON: return record_abandon(record, cell_error_slot(call));
	case PAYMENT_ACTION_APPROVE:
	case PAYMENT_ACTION_DECLINE:
		return ledger_answer(record, in->action == PAYMENT_ACTION_APPROVE,
				     due_clock_now(), cell_arena(call),
				     cell_error_slot(call));
	default: return cell_refuse(call, CELL_INVALID_ARGUMENT, "there is no such action");
	}
}

static int change(struct cell_call *call, void *self, const struct payment_order *in,
		  struct payment_record *out)
{
	const struct change change = { .id = in->id, .edit = order_apply, .userdata = in };
	struct payments *all = self;
	int err = owner_check(call) ?: sweep_open_existing(all, call);

	if (!err)
		err = store_get(&all->store, call, in->id, out);
	if (err)
		return err;
	/* The owner may look before abandoning a charge. That must not make it. */
	if (in->action == PAYMENT_ACTION_CHECK && record_has_work(out))
		return settle_read(all, call, in->id, out);
	return settle(all, call, &change, out);
}

static int list_accounts(struct cell_call *call, void *self, struct payment_accounts *out)
{
	struct payments *all = self;
	const int err = owner_check(call) ?: sweep_open_existing(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: store_get_accounts(&all->store, call, out);
}

static int set_account(struct cell_call *call, void *all, const struct payment_account *in)
{
	return owner_check(call) ?: account_set(all, call, in);
}

static int grant(struct cell_call *call, void *all, const struct payment_account *in,
		 struct payment_account *out)
{
	return owner_check(call) ?: account_grant(all, call, in, out);
}

/* A reconciliation stands still during a hold, so nobody should wait for one. */
static int follow_open(struct payments *all, struct cell_call *call)
{
	bool is_held = false;
	int err = owner_check(call) ?: sweep_open_existing(all, call);

	if (!err)
		err = due_queue_is_held(&all->queue, call, "", &is_held);
	if (!err && is_held)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the queue is held; run: cell payment release");
	return err;
}

static int reconcile(struct cell_call *call, void *all,
		     const struct payment_reconciliation *in)
{
	const int err = follow_open(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: follow_reconcile(all, call, in->recovers, false);
}

static int dismiss_gap(struct cell_call *call, void *all, const struct payment_order *in)
{
	const int err = owner_check(call) ?: sweep_open_existing(all, call);

	return err ?: follow_dismiss_gap(all, call, in->id);
}

static int list_positions(struct cell_call *call, void *all, struct payment_positions *out)
{
	const int err = follow_open(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: follow_list(all, call, out);
}

const struct payment_admin_handlers payments_admin = {
	.list = list,
	.change = change,
	.list_accounts = list_accounts,
	.set_account = set_account,
	.grant = grant,
	.reconcile = reconcile,
	.dismiss_gap = dismiss_gap,
	.list_positions = list_positions,
};

/* ---- cell app remove --data ---- */

static int program_erase(struct payments *all, struct cell_call *call, const char *program,
			 bool only_lists, struct ops_erased *out)
{
	struct cell_arena *arena = cell_arena(call);
	struct erased erased = { 0 };
	int err = store_erase(&all->store, call, program, only_lists, &erased);

	if (!err && erased.n_test)
		err = erased_add(call, out,
				 cell_arena_printf(arena, "test payments of %s", program),
				 NULL);
	if (err || !erased.n_kept)
		return err;
	return erased_add(call, out, cell_arena_printf(arena, "payments of %s", program),
			  "they are the record of charges at Stripe");
}

static int erase(struct cell_call *call, void *all, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	int err = erasure_check(call) ?: sweep_open_existing(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	for (size_t i = 0; !err && i < in->n_programs; i++)
		err = program_erase(all, call, in->programs[i], in->only_lists, out);
	return err;
}

const struct ops_eraser_handlers payments_eraser = { .erase = erase };
