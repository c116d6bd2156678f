#include "webhook.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <sodium.h>

#define TOLERANCE_S     300
#define TIME_DIGITS_MAX 12
#define SIGNATURE_LEN   (2 * (size_t)crypto_auth_hmacsha256_BYTES)

static const struct kind {
	const char *theirs, *ours;
	const char *intent, *amount; /* the members that have these */
	bool happens_once;           /* to one object */
} kinds[] = {
	{ "payment_intent.succeeded", "succeeded", "id", "amount_received", true },
	{ "payment_intent.payment_failed", "declined", "id", "amount", false },
	{ "payment_intent.requires_action", "needs_action", "id", "amount", false },
	{ "payment_intent.amount_capturable_updated", "authorized", "id", "amount", false },
	{ "payment_intent.canceled", "cancelled", "id", "amount", true },
	{ "charge.refunded", "refunded", "payment_intent", "amount_refunded", false },
	{ "refund.failed", "refund_failed", "payment_intent", "amount", true },
	{ "charge.dispute.created", "disputed", "payment_intent", "amount", true },
	{ "charge.dispute.closed", "dispute_closed", "payment_intent", "amount", false },
	/* No program hears of these, apart from `changes`. Stripe's filter takes 20 types. */
	{ "charge.dispute.funds_withdrawn", NULL, "payment_intent", "amount", false },
	{ "charge.dispute.funds_reinstated", NULL, "payment_intent", "amount", false },
	{ "charge.dispute.updated", NULL, "payment_intent", "amount", false },
	{ "charge.refund.updated", NULL, "payment_intent", "amount", false },
	{ "refund.created", NULL, "payment_intent", "amount", false },
	{ "refund.updated", NULL, "payment_intent", "amount", false },
	{ NULL, NULL, "id", "amount", false },
};

/* Stripe has no event of their own for these. Each happens once to an object. */
static const struct change {
	const char *theirs, *status, *ours;
	const char *suffix; /* of the event's id */
} changes[] = {
	{ "refund.updated", "canceled", "refund_failed", "refund_failed" },
	{ "charge.refund.updated", "canceled", "refund_failed", "refund_failed" },
	/* An inquiry has become a chargeback. */
	{ "charge.dispute.updated", "needs_response", "disputed", "escalated" },
};

/* The change that EVENT tells of, or NULL. */
static const struct change *change_of(const json_t *event)
{
	const json_t *data = json_object_get(event, "data");
	const json_t *before = json_object_get(data, "previous_attributes");
	const char *status = protocol_text(json_object_get(data, "object"), "status");

	if (json_is_object(before) && !json_object_get(before, "status"))
		return NULL;
	for (size_t i = 0; i < sizeof changes / sizeof *changes; i++)
		if (strcmp(changes[i].theirs, protocol_text(event, "type")) == 0 &&
		    strcmp(changes[i].status, status) == 0)
			return &changes[i];
	return NULL;
}

const char *webhook_type(size_t i)
{
	return kinds[i].theirs;
}

/* The value of the next item of a list with commas that begins with NAME; or NULL. */
static const char *item_find(const char *list, const char *name)
{
	while (*list && !starts_with(list, name)) {
		list += strcspn(list, ",");
		list += strspn(list, ",");
	}
	return text_after(list, name);
}

/* A header has several signatures while a secret is being replaced. */
static bool has_signature(const char *header, const char *wanted)
{
	while ((header = item_find(header, "v1="))) {
		const size_t len = strcspn(header, ",");

		if (len == SIGNATURE_LEN && sodium_memcmp(header, wanted, len) == 0)
			return true;
		header += len;
	}
	return false;
}

int webhook_verify(const char *header, struct cell_bytes body, const char *secret,
		   cell_time now, struct cell_error *err)
{
	const char *signed_at = item_find(header, "t=") ?: "";
	const size_t n_digits = strspn(signed_at, "0123456789");
	uint8_t mac[crypto_auth_hmacsha256_BYTES];
	crypto_auth_hmacsha256_state state;
	char wanted[SIGNATURE_LEN + 1];
	int64_t age_s;

	if (!n_digits || n_digits > TIME_DIGITS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the header Stripe-Signature is missing, or has no time");
	(void)crypto_auth_hmacsha256_init(&state, (const uint8_t *)secret, strlen(secret));
	(void)crypto_auth_hmacsha256_update(&state, (const uint8_t *)signed_at, n_digits);
	(void)crypto_auth_hmacsha256_update(&state, (const uint8_t *)".", 1);
	(void)crypto_auth_hmacsha256_update(&state, body.at, body.len);
	(void)crypto_auth_hmacsha256_final(&state, mac);
	if (!*secret ||
	    !has_signature(header, sodium_bin2hex(wanted, sizeof wanted, mac, sizeof mac)))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the signature does not fit the body and the webhook secret");
	age_s = now / CELL_TIME_SECOND - strtoll(signed_at, NULL, 10);
	if (age_s > TOLERANCE_S || age_s < -TOLERANCE_S)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the signature is %" PRId64 " s old, limit %d", age_s,
				 TOLERANCE_S);
	return 0;
}

int webhook_read(struct cell_bytes body, struct cell_arena *arena,
		 struct payment_event *ret_event, struct cell_error *err)
{
	json_auto_t *event = protocol_parse(body);

	return webhook_read_event(event, arena, ret_event, err);
}

int webhook_read_event(const json_t *event, struct cell_arena *arena,
		       struct payment_event *ret_event, struct cell_error *err)
{
	const json_t *object = json_object_get(json_object_get(event, "data"), "object");
	const char *id = protocol_copy(event, "id", arena);
	const struct change *change = change_of(event);
	const struct kind *kind = kinds;

	while (kind->theirs && strcmp(kind->theirs, protocol_text(event, "type")) != 0)
		kind++;
	if (!*id || (kind->ours && !json_is_object(object)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the body is no event of Stripe");
	/* Stripe may send one change as two events, with different ids. */
	if ((change || kind->happens_once) &&
	    cell_payment_is_id(protocol_text(object, "id"), ""))
		id = cell_arena_printf(arena, "%s_%s", protocol_text(object, "id"),
				       change ? change->suffix : kind->ours);
	if (!id)
		return no_memory(err, "an event");
	*ret_event = (struct payment_event){
		.id = id,
		.type = change ? change->ours : kind->ours,
		.provider_id = protocol_copy(object, kind->intent, arena),
		.amount = protocol_number(object, kind->amount)
				  ?: protocol_number(object, "amount"),
		.currency = protocol_copy(object, "currency", arena),
		.is_test = !json_is_true(json_object_get(event, "livemode")),
		.created_us = protocol_number(event, "created") * CELL_TIME_SECOND,
	};
	return 0;
}
