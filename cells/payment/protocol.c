#include "protocol.h"

#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <inttypes.h>

#define TEXT_BYTES_MAX 1000
/* Far above any amount or time. Sums of such numbers do not overflow. */
#define NUMBER_MAX (INT64_C(1) << 42)

json_t *protocol_parse(struct cell_bytes bytes)
{
	return json_loadb((const char *)bytes.at, bytes.len, JSON_ALLOW_NUL, NULL);
}

const char *protocol_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

int64_t protocol_number(const json_t *object, const char *key)
{
	const int64_t number = json_integer_value(json_object_get(object, key));

	return number > 0 && number < NUMBER_MAX ? number : 0;
}

const char *protocol_copy(const json_t *object, const char *key, struct cell_arena *arena)
{
	const char *text = protocol_text(object, key);

	if (strlen(text) > TEXT_BYTES_MAX)
		return "";
	return cell_arena_strdup(arena, text) ?: "";
}

const char *protocol_error_code(const json_t *error, struct cell_arena *arena)
{
	const char *code = protocol_copy(error, "decline_code", arena);

	return *code ? code : protocol_copy(error, "code", arena);
}

/* Stripe refuses a known key with another form. So each value here is a part of the key. */
const char *protocol_intent_form(const struct payment_record *record,
				 struct cell_arena *arena)
{
	struct strbuf form = strbuf_new(arena);

	strbuf_put(&form, "amount=%" PRId64 "&currency=%s", record->amount, record->currency);
	strbuf_put(&form, "&payment_method=%s&payment_method_types[]=card", record->method);
	strbuf_put(&form, "&capture_method=%s", record->hold ? "manual" : "automatic");
	if (*record->customer)
		strbuf_put(&form, "&customer=%s", record->customer);
	strbuf_put(&form, "&metadata[" STRIPE_MARK "]=%s&metadata[reference]=",
		   record->idempotency_key);
	url_escape(&form, record->reference, "");
	return strbuf_text(&form);
}

int protocol_read_intent(const json_t *object, struct cell_arena *arena,
			 struct intent *ret_intent, struct cell_error *err)
{
	static const char *const names[] = {
		[INTENT_UNCONFIRMED] = "requires_confirmation",
		[INTENT_NEEDS_ACTION] = "requires_action",
		[INTENT_PROCESSING] = "processing",
		[INTENT_HELD] = "requires_capture",
		[INTENT_SUCCEEDED] = "succeeded",
		[INTENT_FAILED] = "requires_payment_method",
		[INTENT_CANCELLED] = "canceled",
	};
	const json_t *failure = json_object_get(object, "last_payment_error");
	struct intent intent = {
		.id = protocol_copy(object, "id", arena),
		.client_secret = protocol_copy(object, "client_secret", arena),
		.code = protocol_error_code(failure, arena),
		.message = protocol_copy(failure, "message", arena),
		.received = protocol_number(object, "amount_received"),
		.is_live = json_is_true(json_object_get(object, "livemode")),
	};

	if (!cell_payment_is_id(intent.id, "pi_"))
		return cell_fail(err, CELL_UNAVAILABLE,
				 "Stripe's answer is no PaymentIntent");
	for (; intent.status <= INTENT_CANCELLED; intent.status++)
		if (strcmp(protocol_text(object, "status"), names[intent.status]) == 0) {
			*ret_intent = intent;
			return 0;
		}
	return cell_fail(err, CELL_UNAVAILABLE, "%s has a status that Cell does not know",
			 intent.id);
}

int protocol_read_lost(const json_t *object, const char *account, struct cell_arena *arena,
		       struct payment_record *ret_record, struct cell_error *err)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const struct payment_record record = {
		.account = account,
		.reference = protocol_copy(metadata, "reference", arena),
		.state = PAYMENT_STATE_UNKNOWN,
		.amount = protocol_number(object, "amount"),
		.currency = protocol_copy(object, "currency", arena),
		.provider_id = protocol_copy(object, "id", arena),
		.idempotency_key = protocol_copy(metadata, STRIPE_MARK, arena),
		.created_us = protocol_number(object, "created") * CELL_TIME_SECOND,
		.has_no_order = true,
	};

	return message_copy(arena, &payment_record_type, &record, ret_record, err);
}

bool protocol_read_refund(const json_t *object, struct payment_record *record,
			  struct refund_sums *sums)
{
	const char *mark = protocol_text(json_object_get(object, "metadata"), STRIPE_MARK);
	const char *status = protocol_text(object, "status");
	const int64_t amount = protocol_number(object, "amount");
	const bool has_failed =
		strcmp(status, "failed") == 0 || strcmp(status, "canceled") == 0;

	if (has_failed)
		sums->failed += amount;
	else
		sums->made += amount;
	if (!has_failed && strcmp(status, "succeeded") != 0)
		sums->pending += amount;
	for (size_t i = 0; i < record->n_refunds; i++) {
		struct payment_refund_order *refund;
		char key[HASH_LEN + 1];

		if (strcmp(mark, record_refund_key(key, record, record->refunds[i].key)) != 0)
			continue;
		refund = record_refund(record, record->refunds[i].key);
		refund->progress =
			has_failed ? PAYMENT_PROGRESS_FAILED : PAYMENT_PROGRESS_DONE;
		return true;
	}
	return false;
}

/* A status that this version does not know counts as open, so the owner looks at it. */
bool protocol_read_dispute(const json_t *object, struct dispute_sums *sums)
{
	static const char *const harmless[] = { "won", "warning_closed", "prevented" };
	const char *status = protocol_text(object, "status");
	enum payment_dispute outcome = PAYMENT_DISPUTE_OPEN;

	if (strings_have(harmless, sizeof harmless / sizeof *harmless, status))
		outcome = PAYMENT_DISPUTE_WON;
	if (strcmp(status, "lost") == 0) {
		outcome = PAYMENT_DISPUTE_LOST;
		sums->lost += protocol_number(object, "amount");
	}
	if (outcome > sums->outcome)
		sums->outcome = outcome;
	return outcome == PAYMENT_DISPUTE_OPEN;
}
