#include "stripe.h"

#include "position.h"

#include <cell/internal/fetch.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>

#define REQUEST_MS 20000
#define INTENTS    "/v1/payment_intents"
#define PAGES_MAX  20
/* For a path or a form with two ids. */
#define LINE_BYTES 640
#define BLANKS     " \t\r\n"

struct request {
	const char *path;
	const char *form, *key; /* of a POST */
};

int stripe_secret(struct cell_call *call, const char *name, const char **ret_text)
{
	struct secret_value secret;
	const char *text;

	if (secret_get(call, &(struct secret_name){ .name = name }, &secret) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no key");
	text = cell_arena_printf(cell_arena(call), "%.*s", (int)secret.n_value,
				 secret.n_value ? (const char *)secret.value : "");
	if (text) {
		text = text_after(text, "\ufeff") ?: text;
		text += strspn(text, BLANKS);
		text = cell_arena_strndup(cell_arena(call), text, strcspn(text, BLANKS));
	}
	if (!text)
		return no_memory(cell_error_slot(call), "a secret");
	if (!*text || memchr(secret.value, 0, secret.n_value))
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the secret %s is empty or not UTF-8; run: cell secret set %s", name,
			name);
	*ret_text = text;
	return 0;
}

int stripe_key_is_live(struct cell_call *call, const char *account, bool *ret_is_live)
{
	const char *key = "";
	const int err = stripe_secret(call, account, &key);

	if (!err)
		*ret_is_live = strstr(key, "_live_") != NULL;
	return err;
}

/* Stripe gives these codes the type of a wrong request, but they are about the account. */
static bool is_error_of_account(const json_t *error)
{
	static const char *const codes[] = {
		"account_invalid",          "api_key_expired",
		"balance_insufficient",     "lock_timeout",
		"platform_api_key_expired", "rate_limit",
		"secret_key_required",      "testmode_charges_only",
		"capability_not_active",    "payment_method_unactivated",
	};

	return strings_have(codes, sizeof codes / sizeof *codes,
			    protocol_text(error, "code")) ||
	       starts_with(protocol_text(error, "param"), "payment_method_types");
}

static bool is_error_of_charge(const json_t *error)
{
	static const char *const params[] = { "amount", "currency", "customer",
					      "payment_method" };

	return strcmp(protocol_text(error, "type"), "card_error") == 0 ||
	       strings_have(params, sizeof params / sizeof *params,
			    protocol_text(error, "param"));
}

static int failure_read(struct stripe *stripe, unsigned status, const json_t *body)
{
	const json_t *error = json_object_get(body, "error");
	const char *type = protocol_text(error, "type");
	struct cell_call *call = stripe->call;
	int code = CELL_UNAVAILABLE;

	/* Its text shows a part of the key. */
	if (status == 401)
		return cell_refuse(call, code,
				   "Stripe refuses the key with 401; run: cell secret set %s",
				   stripe->account->name);
	if (status == 403)
		return cell_refuse(
			call, code,
			"Stripe refuses the key with 403; give it the permissions of cell-payment(1), or run: cell secret set %s",
			stripe->account->name);
	stripe->blames_charge = is_error_of_charge(error);
	stripe->code = protocol_error_code(error, cell_arena(call));
	stripe->lacks_card = strcmp(stripe->code, STRIPE_MISSING) == 0 &&
			     strcmp(protocol_text(error, "param"), "payment_method") == 0;
	stripe->message = protocol_copy(error, "message", cell_arena(call));
	if ((status == 400 || status == 402 || status == 404) &&
	    !is_error_of_account(error) &&
	    (strcmp(type, "card_error") == 0 || strcmp(type, "invalid_request_error") == 0))
		code = STRIPE_REFUSED;
	return cell_refuse(call, code, "Stripe answers %u: %s", status,
			   *stripe->message ? stripe->message : "no reason given");
}

/* The caller frees *BODY, also after an error. */
static int request_send(struct stripe *stripe, struct request request, json_t **body)
{
	struct cell_call *call = stripe->call;
	struct egress_header headers[] = {
		{ .name = "Authorization" },
		{ .name = "Stripe-Version", .value = STRIPE_VERSION },
		{ .name = "Content-Type", .value = "application/x-www-form-urlencoded" },
		{ .name = "Idempotency-Key", .value = request.key },
	};
	struct egress_request http = { .url = stripe->account->url,
				       .path = request.path,
				       .n_headers = 2,
				       .headers = headers };
	struct egress_hidden_reply hidden;
	const char *secret = "";
	int err;

	if (request.form && stripe->only_reads)
		return cell_refuse(call, STRIPE_NOT_SENT, "a read changes nothing at Stripe");
	err = stripe_secret(call, stripe->account->name, &secret);
	if (err)
		return err;
	headers[0].value = cell_arena_printf(cell_arena(call), "Bearer %s", secret);
	if (!headers[0].value)
		return no_memory(cell_error_slot(call), "a request to Stripe");
	if (request.form) {
		http.method = "POST";
		http.n_headers = sizeof headers / sizeof *headers;
		http.n_body = strlen(request.form);
		http.body = (const uint8_t *)request.form;
	}
	err = egress_fetch_hidden(cell_within_ms(call, REQUEST_MS),
				  &(struct egress_hidden_request){ .request = &http },
				  &hidden);
	if (err)
		return fetch_fail(call, err, &http, "run there: cell payment allow");
	*body = protocol_parse(
		(struct cell_bytes){ .at = hidden.reply->body, .len = hidden.reply->n_body });
	if (hidden.reply->status != 200)
		return failure_read(stripe, hidden.reply->status, *body);
	return 0;
}

/* An answer that is no list must not count as an empty one. */
static int list_get(struct stripe *stripe, const char *path, json_t **list)
{
	const int err = request_send(stripe, (struct request){ .path = path }, list);

	if (!err && !json_is_array(json_object_get(*list, "data")))
		return cell_refuse(stripe->call, CELL_UNAVAILABLE,
				   "Stripe's answer is no list");
	return err;
}

/* As stripe_page_at(). PATH may have a query, and the page begins AFTER this id, or at the
 * top. */
static int page_get(struct stripe *stripe, const char *path, const char *after,
		    json_t **ret_items, const char **ret_next)
{
	struct cell_call *call = stripe->call;
	json_auto_t *list = NULL;
	const char *next = "";
	json_t *items;
	int err;

	path = cell_arena_printf(cell_arena(call), "%s%climit=100%s%s", path,
				 strchr(path, '?') ? '&' : '?',
				 *after ? "&starting_after=" : "", after);
	if (!path)
		return no_memory(cell_error_slot(call), "a request to Stripe");
	err = list_get(stripe, path, &list);
	if (err)
		return err;
	items = json_object_get(list, "data");
	if (json_is_true(json_object_get(list, "has_more"))) {
		next = protocol_copy(json_array_get(items, json_array_size(items) - 1), "id",
				     cell_arena(call));
		if (!cell_payment_is_id(next, "") || strcmp(next, after) == 0)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "Stripe's list has no end");
	}
	*ret_items = json_incref(items);
	*ret_next = next;
	return 0;
}

int stripe_page_at(struct stripe *stripe, struct payment_position *position,
		   json_t **ret_items, const char **ret_next)
{
	const char *path = position_path(position, cell_arena(stripe->call));
	int err;

	if (!path)
		return no_memory(cell_error_slot(stripe->call), "a request to Stripe");
	err = page_get(stripe, path, position->after, ret_items, ret_next);
	if (err != STRIPE_REFUSED || !*position->after)
		return err;
	/* That item has expired, or the key is one of another account now. */
	position->after = "";
	return page_get(stripe, path, "", ret_items, ret_next);
}

int stripe_list_newest(struct stripe *stripe, json_t **ret_items)
{
	json_auto_t *list = NULL;
	const int err = list_get(stripe, INTENTS "?limit=10", &list);

	if (!err)
		*ret_items = json_incref(json_object_get(list, "data"));
	return err;
}

/* A disabled account may be refused without a code. Its test mode works all the same. */
int stripe_check_decline(struct stripe *stripe)
{
	const char *name = stripe->account->name;
	json_auto_t *account = NULL;
	bool is_live = false;
	int err;

	if (stripe->blames_charge)
		return 0;
	err = stripe_key_is_live(stripe->call, name, &is_live);
	if (err || !is_live)
		return err;
	if (request_send(stripe, (struct request){ .path = "/v1/account" }, &account) < 0)
		return cell_wrap(cell_error_slot(stripe->call), CELL_UNAVAILABLE,
				 "a charge was refused, and the account cannot be read");
	if (json_is_false(json_object_get(account, "charges_enabled")))
		return cell_refuse(stripe->call, CELL_UNAVAILABLE,
				   "Stripe has disabled the charges of %s; see its dashboard",
				   name);
	return 0;
}

/* ---- intents ---- */

static int intent_request(struct stripe *stripe, struct request request,
			  struct intent *ret_intent)
{
	json_auto_t *body = NULL;
	const int err = request_send(stripe, request, &body);

	if (err)
		return err;
	return protocol_read_intent(body, cell_arena(stripe->call), ret_intent,
				    cell_error_slot(stripe->call));
}

int stripe_search(struct stripe *stripe, const char *key, const char **ret_id)
{
	json_auto_t *list = NULL;
	char path[LINE_BYTES];
	const char *id = "";
	const json_t *item;
	size_t i;
	int err;

	(void)snprintf(path, sizeof path,
		       INTENTS "/search?limit=100&query=metadata%%5B%%27" STRIPE_MARK
			       "%%27%%5D%%3A%%27%s%%27",
		       key);
	err = list_get(stripe, path, &list);
	if (err)
		return err;
	json_array_foreach(json_object_get(list, "data"), i, item) {
		struct intent intent;

		if (strcmp(protocol_text(json_object_get(item, "metadata"), STRIPE_MARK),
			   key) != 0)
			continue;
		err = protocol_read_intent(item, cell_arena(stripe->call), &intent,
					   cell_error_slot(stripe->call));
		if (err)
			return err;
		/* Lost replies may have left others, which nobody has confirmed. */
		if (!*id || (intent.status != INTENT_UNCONFIRMED &&
			     intent.status != INTENT_CANCELLED))
			id = intent.id;
	}
	*ret_id = id;
	return 0;
}

int stripe_probe(struct stripe *stripe)
{
	json_auto_t *list = NULL;
	const char *id;
	int err = list_get(stripe, INTENTS "?limit=1", &list);

	if (err || stripe->account->no_search)
		return err;
	err = stripe_search(stripe, "probe", &id);
	if (err == STRIPE_REFUSED)
		return cell_wrap(
			cell_error_slot(stripe->call), err,
			"the account cannot search; see --no-search in cell-payment(1)");
	return err;
}

int stripe_create(struct stripe *stripe, const struct payment_record *record,
		  const char **ret_id)
{
	const struct request request = {
		.path = INTENTS,
		.form = protocol_intent_form(record, cell_arena(stripe->call)),
		.key = record->idempotency_key
	};
	struct intent intent = { 0 };
	int err;

	if (!request.form)
		return no_memory(cell_error_slot(stripe->call), "a request to Stripe");
	err = intent_request(stripe, request, &intent);
	if (!err)
		*ret_id = intent.id;
	return err;
}

int stripe_get(struct stripe *stripe, const struct payment_record *record,
	       struct intent *ret_intent)
{
	char path[LINE_BYTES];

	(void)snprintf(path, sizeof path, INTENTS "/%s", record->provider_id);
	return intent_request(stripe, (struct request){ .path = path }, ret_intent);
}

int stripe_send(struct stripe *stripe, const struct payment_record *record, enum verb verb,
		struct intent *ret_intent)
{
	static const char *const names[] = { [VERB_CONFIRM] = "confirm",
					     [VERB_CAPTURE] = "capture",
					     [VERB_CANCEL] = "cancel" };
	char path[LINE_BYTES], key[LINE_BYTES], form[LINE_BYTES] = "";

	(void)snprintf(path, sizeof path, INTENTS "/%s/%s", record->provider_id, names[verb]);
	/* Stripe repeats a key's answer, also a 500. The intent's status allows each verb
	 * once. */
	(void)snprintf(key, sizeof key, "%s-%s-%" PRIu64, record->provider_id, names[verb],
		       record->version);
	if (verb == VERB_CAPTURE)
		(void)snprintf(form, sizeof form, "amount_to_capture=%" PRId64,
			       record->to_capture);
	if (verb == VERB_CONFIRM && record->off_session)
		(void)snprintf(form, sizeof form, "off_session=true");
	return intent_request(stripe,
			      (struct request){ .path = path, .form = form, .key = key },
			      ret_intent);
}

/* ---- refunds and disputes ---- */

/* Add all that the list NAME has of RECORD's intent to the array ALL. */
static int items_collect(struct stripe *stripe, const char *name,
			 const struct payment_record *record, json_t *all)
{
	char path[LINE_BYTES];
	const char *after = "";

	(void)snprintf(path, sizeof path, "/v1/%s?payment_intent=%s", name,
		       record->provider_id);
	for (int page = 0; page < PAGES_MAX; page++) {
		json_auto_t *items = NULL;
		const int err = page_get(stripe, path, after, &items, &after);

		if (err)
			return err;
		if (json_array_extend(all, items) < 0)
			return no_memory(cell_error_slot(stripe->call), "a list of %s", name);
		if (!*after)
			return 0;
	}
	return cell_refuse(stripe->call, CELL_UNAVAILABLE, "Stripe's list of %s has no end",
			   name);
}

int stripe_list_disputes(struct stripe *stripe, struct payment_record *record)
{
	json_auto_t *items = json_array();
	struct cell_arena *arena = cell_arena(stripe->call);
	int err = items_collect(stripe, "disputes", record, items);
	struct dispute_sums sums = { 0 };

	for (size_t i = 0; !err && i < json_array_size(items); i++) {
		const json_t *item = json_array_get(items, i);
		const struct payment_open_dispute dispute = {
			.id = protocol_copy(item, "id", arena),
			.status = protocol_copy(item, "status", arena),
		};

		if (protocol_read_dispute(item, &sums))
			err = cell_append(stripe->call, sums.n_open, sums.open, dispute);
	}
	if (!err)
		record_observe_disputes(record, sums);
	return err;
}

int stripe_list_refunds(struct stripe *stripe, struct payment_record *record)
{
	json_auto_t *items = json_array();
	int err = items_collect(stripe, "refunds", record, items);
	struct refund_sums sums = { 0 };

	if (err)
		return err;
	record->lost_refunds = NULL;
	record->n_lost_refunds = 0;
	for (size_t i = 0; !err && i < json_array_size(items); i++) {
		const json_t *item = json_array_get(items, i);
		const char *key = protocol_copy(json_object_get(item, "metadata"),
						STRIPE_MARK, cell_arena(stripe->call));

		if (!protocol_read_refund(item, record, &sums) && *key)
			err = cell_append(stripe->call, record->n_lost_refunds,
					  record->lost_refunds, key);
	}
	if (!err)
		record_observe_refunds(record, sums);
	return err;
}

int stripe_refund(struct stripe *stripe, struct payment_record *record,
		  const struct payment_refund_order *refund, int64_t amount)
{
	struct refund_sums sums = { .made = record->refunded,
				    .pending = record->refund_pending,
				    .failed = record->refund_failed };
	char key[HASH_LEN + 1], form[LINE_BYTES];
	json_auto_t *body = NULL;
	int err;

	(void)snprintf(form, sizeof form,
		       "payment_intent=%s&amount=%" PRId64 "&metadata[" STRIPE_MARK "]=%s",
		       record->provider_id, amount,
		       record_refund_key(key, record, refund->key));
	err = request_send(stripe,
			   (struct request){
				   .path = "/v1/refunds", .form = form, .key = key },
			   &body);
	if (err)
		return err;
	(void)protocol_read_refund(body, record, &sums);
	if (refund->progress == PAYMENT_PROGRESS_WAITING)
		return cell_refuse(stripe->call, CELL_UNAVAILABLE,
				   "Stripe's answer is not the refund");
	record_observe_refunds(record, sums);
	return 0;
}

/* ---- events ---- */

int stripe_event_is_pending(struct stripe *stripe, const char *id, bool *ret_is_pending)
{
	json_auto_t *event = NULL;
	char path[LINE_BYTES];
	int err;

	(void)snprintf(path, sizeof path, "/v1/events/%s", id);
	err = request_send(stripe, (struct request){ .path = path }, &event);
	if (err && err != STRIPE_REFUSED)
		return err;
	*ret_is_pending = protocol_number(event, "pending_webhooks") > 0;
	return 0;
}
