/* The input as a webhook's header and body, and as an answer of Stripe. */
#include "payment/webhook.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes bytes = { .at = data, .len = size };
	struct payment_refund_order refund = { .key = "" };
	struct payment_record record = { .provider_id = "pi_a",
					 .n_refunds = 1,
					 .refunds = &refund };
	json_auto_t *object = protocol_parse(bytes);
	struct dispute_sums disputes = { 0 };
	struct refund_sums refunds = { 0 };
	struct payment_event event;
	struct cell_arena arena;
	struct intent intent;
	const char *header;

	cell_arena_init(&arena, 0);
	header = cell_arena_strndup(&arena, (const char *)data, size);
	cell_assert(webhook_verify(header ?: "", bytes, "whsec_fuzz", 0, NULL) < 0);
	if (webhook_read(bytes, &arena, &event, NULL) == 0)
		cell_assert(*event.id && event.amount >= 0);
	if (protocol_read_intent(object, &arena, &intent, NULL) == 0)
		cell_assert(intent.status <= INTENT_CANCELLED);
	protocol_read_refund(object, &record, &refunds);
	cell_assert(refunds.made >= refunds.pending && refunds.failed >= 0);
	protocol_read_dispute(object, &disputes);
	cell_assert(disputes.outcome != PAYMENT_DISPUTE_NONE && disputes.lost >= 0);
	cell_arena_deinit(&arena);
	return 0;
}
