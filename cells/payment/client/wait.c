/* Waiting for a payment. It needs no webhook: it asks again, with pauses that grow. */
#include "charge.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/jobs.h>
#include <cell/origin.h>
#include <stdio.h>

#define STEP           "cell_payment_wait"
#define PAUSE_FIRST_MS 500
#define PAUSE_MAX_MS   600000

/* In a workflow this is a step, so a replay sees the same states. */
static int look(struct cell_call *call, const struct payment_call *in,
		struct payment_receipt *receipt)
{
	bool is_done = false;
	int err = cell_jobs_step_begin(call, &is_done, STEP, "", &payment_call_type, in,
				       &payment_receipt_type, receipt, NULL);

	if (err || is_done)
		return err;
	err = cell_payment_resume(call, in, receipt);
	receipt->client_secret = "";
	return cell_jobs_step_end(call, err);
}

static int pause_for(struct cell_call *call, unsigned ms)
{
	char duration[16];

	if (!cell_jobs_may_sleep(call))
		return cell_sleep_ms(call, ms);
	(void)snprintf(duration, sizeof duration, "%ums", ms);
	return jobs_sleep(call, STEP, duration);
}

int cell_payment_wait(struct cell_call *call, const char *account, const char *reference,
		      struct payment_receipt *receipt)
{
	const struct payment_call in = { .account = account, .reference = reference };
	unsigned pause_ms = PAUSE_FIRST_MS;
	struct payment_receipt unwanted;

	if (!receipt)
		receipt = &unwanted;
	*receipt = (struct payment_receipt){ 0 };
	if (cell_txn_depth(call))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "a payment cannot be waited for inside a transaction");
	for (;;) {
		int err = look(call, &in, receipt);

		if (err)
			return err;
		if (!state_is_open(receipt->state))
			return cell_payment_outcome(call, receipt);
		err = pause_for(call, pause_ms);
		if (err)
			return err;
		if (pause_ms < PAUSE_MAX_MS)
			pause_ms += pause_ms / 10;
	}
}
