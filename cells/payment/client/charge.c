#include "charge.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/jobs.h>
#include <cell/origin.h>
#include <cell/outbox.h>

/* Only a program with a workflow links it, and with it the tables of jobs. */
#pragma weak cell_jobs_pending_add

typedef int change_fn(struct cell_call *, const struct payment_call *,
		      struct payment_reply *);

int (*cell_payment_on_events)(struct cell_call *call, const struct payment_reply *reply);

static int reply_take(struct cell_call *call, const struct payment_reply *reply,
		      struct payment_receipt *receipt)
{
	if (!reply->receipt)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INTERNAL,
				      "the cell payment has sent no receipt");
	if (receipt)
		*receipt = *reply->receipt;
	return cell_payment_on_events ? cell_payment_on_events(call, reply) : 0;
}

int cell_payment_outcome(struct cell_call *call, const struct payment_receipt *receipt)
{
	if (state_is_paid(receipt->state))
		return 0;
	if (receipt->state == PAYMENT_STATE_DECLINED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", receipt->message);
	if (receipt->state == PAYMENT_STATE_CANCELLED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "The payment was cancelled.");
	if (receipt->state == PAYMENT_STATE_REFUNDED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "The payment was refunded.");
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the outcome of payment %s is not known yet", receipt->id);
}

/* In a workflow's step, store how to take the payment back, and set *STEP to the step's key.
 */
static int withdrawal_add(struct cell_call *call, const char *account, const char *reference,
			  const char **step)
{
	const struct payment_call payment = { .account = account, .reference = reference };
	const struct cell_jobs_withdrawal withdrawal = {
		.cell = "payment",
		.method = "cell.payment.v1.Api/Withdraw",
		.type = &payment_call_type,
		.message = &payment
	};

	if (!cell_jobs_pending_add)
		return 0;
	return cell_jobs_pending_add(call, &withdrawal, step);
}

static int charge_send(struct cell_call *call, const struct payment_charge_call *in,
		       struct payment_reply *reply)
{
	const char *step = NULL;
	int err = withdrawal_add(call, in->account, in->request->reference, &step);

	if (err)
		return err;
	call = cell_with_value(call, CELL_JOBS_VALUE_STEP, step);
	if (!in->request->off_session)
		return payment_api_charge(call, in, reply);
	err = payment_api_charge_off_session(call, in, reply);
	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the cell payment would ignore off_session; upgrade Cell, and run: cell retire payment");
	return err;
}

int cell_payment_charge(struct cell_call *call, const char *account,
			const struct payment_request *request,
			struct payment_receipt *receipt)
{
	const struct payment_charge_call in = { .account = account, .request = request };
	struct payment_reply reply;
	struct cell_error why;
	int64_t wait_us = 0;
	int err;

	if (receipt)
		*receipt = (struct payment_receipt){ 0 };
	if (cell_txn_depth(call))
		return cell_refuse_as(
			call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			"a transaction cannot roll a charge back; charge outside "
			"of db::atomic, such as in a step of a workflow");
	/* A card's number does not leave the program. */
	if (cell_payment_check(request, &wait_us, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	err = charge_send(cell_to_default(call), &in, &reply)
		      ?: reply_take(call, &reply, receipt);
	if (err || (wait_us && state_is_open(reply.receipt->state)))
		return err;
	return cell_payment_outcome(call, reply.receipt);
}

int cell_payment_find(struct cell_call *call, const char *account, const char *reference,
		      struct payment_receipt *receipt)
{
	const struct payment_call in = { .account = account,
					 .reference = reference,
					 .when = PAYMENT_WHEN_NEVER };
	struct payment_reply reply;

	return payment_api_find(cell_to_default(call), &in, &reply)
		       ?: reply_take(call, &reply, receipt);
}

int cell_payment_resume(struct cell_call *call, const struct payment_call *in,
			struct payment_receipt *receipt)
{
	struct payment_reply reply;
	int err = payment_api_resume(cell_to_default(call), in, &reply);

	/* The cell of an earlier release does this in Find. */
	if (err == CELL_UNIMPLEMENTED)
		err = payment_api_find(cell_to_default(call), in, &reply);
	return err ?: reply_take(call, &reply, receipt);
}

/* In a transaction, the cell checks the change now, and gets it from the outbox. */
static int change(struct cell_call *call, change_fn *send, struct payment_call in)
{
	struct payment_reply reply;
	int err;

	call = cell_to_default(call);
	if (cell_txn_depth(call))
		in.when = PAYMENT_WHEN_NEVER;
	err = send(call, &in, &reply) ?: reply_take(call, &reply, NULL);
	if (err || in.when == PAYMENT_WHEN_NOW)
		return err;
	in.when = PAYMENT_WHEN_LATER;
	return send(cell_after_commit(call), &in, &reply);
}

int cell_payment_capture(struct cell_call *call, const char *account, const char *reference,
			 int64_t amount)
{
	const struct payment_call in = { .account = account,
					 .reference = reference,
					 .amount = amount };
	const char *step = NULL;
	struct cell_error why;
	int err;

	/* The cell would refuse its withdrawal, too. */
	if (cell_payment_check_name("reference", reference, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	if (cell_txn_depth(call))
		return change(call, payment_api_capture, in);
	err = withdrawal_add(cell_to_default(call), account, reference, &step);
	if (err)
		return err;
	return change(cell_with_value(call, CELL_JOBS_VALUE_STEP, step), payment_api_capture,
		      in);
}

int cell_payment_refund(struct cell_call *call, const char *account, const char *reference,
			int64_t amount, const char *key)
{
	const struct payment_call in = {
		.account = account, .reference = reference, .amount = amount, .key = key
	};

	return change(call, payment_api_refund, in);
}
