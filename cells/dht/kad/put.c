#include "put.h"

#include "node.h"
#include "storage.h"

#include <cell/cell.h>
#include <sodium.h>
#include <stdlib.h>

/* A request's tag is the number of its holder; plus this, if it is a test of expiry. */
#define TAG_TEST 0x10000

static void finish(struct kad_put *put, enum kad_put_result result)
{
	put->result = result;
	kad_asker_stop(&put->asker);
	kad_cache_drop(put->node, &put->slot.key);
	put->on_done(put, put->userdata);
}

/* Make FIELDS the put's record. They may point into the old one. */
static void record_set(struct kad_put *put, const struct kad_record *fields,
		       const uint8_t *secret)
{
	uint8_t bytes[KAD_RECORD_MAX];
	size_t len = kad_record_make(bytes, fields, secret).len;

	memcpy(put->bytes, bytes, len);
	cell_assert(kad_record_parse(&put->record, put->bytes, len));
}

/* ---- storing ---- */

static void count(struct kad_put *put, enum kad_verdict verdict)
{
	put->copies += verdict == KAD_STORED;
	put->n_conflicts += verdict == KAD_STALE;
	put->n_full += verdict == KAD_FULL;
	put->is_decided |= verdict == KAD_STORED;
}

static void store_here(struct kad_put *put, const struct kad_record *record)
{
	struct kad_node *node = put->node;
	struct kad_offer offer = { .record = record,
				   .slot = &put->slot,
				   .is_verified = true,
				   .is_exclusive = put->options.compares,
				   .is_only_copy = node->routing.n_good == 0 };
	struct kad_record winner;
	enum kad_verdict verdict =
		kad_storage_offer(node->map, &offer, node->wall_ms, &winner);

	put->is_kept_here = true;
	count(put, verdict);
}

static void store_at(struct kad_put *put, const struct kad_holder *holder)
{
	struct kad_packet request;

	if (holder->is_self) {
		store_here(put, &put->record);
		return;
	}
	if (!endpoint_shares(&holder->contact.at, put->record.scope))
		return;
	kad_packet_init(&request, KAD_STORE, put->options.compares ? KAD_EXCLUSIVE : 0);
	request.token = holder->token;
	request.records[0] = put->record;
	put->n_waiting += kad_request_send(put->node, &put->asker,
					   (unsigned)(holder - put->search->holders),
					   &holder->contact, &request);
}

static enum kad_put_result result_of(const struct kad_put *put)
{
	if (put->n_expired && !put->n_elsewhere)
		return KAD_PUT_REFUSED;
	if (put->options.compares && (put->copies || put->is_in_doubt))
		return 2 * put->copies > put->search->n_holders ? KAD_PUT_DONE
								: KAD_PUT_UNKNOWN;
	/* A copy that only this node has is of no use to readers. */
	if (put->n_refused && !put->n_elsewhere && !put->n_conflicts)
		return KAD_PUT_REFUSED;
	if (put->copies)
		return KAD_PUT_DONE;
	if (put->n_conflicts)
		return KAD_PUT_CONFLICT;
	return put->n_full ? KAD_PUT_FULL : KAD_PUT_REFUSED;
}

/* With a comparison, one holder at a time is asked until one has decided. */
static void go_on(struct kad_put *put)
{
	const struct kad_search *search = put->search;

	while (put->next < search->n_holders) {
		if (put->options.compares && !put->is_decided &&
		    (put->n_waiting || put->n_conflicts))
			break;
		store_at(put, &search->holders[put->next++]);
	}
	if (put->n_waiting == 0)
		finish(put, result_of(put));
}

/* A holder must prove a conflict. Else one liar could fail every comparison. */
static bool proves_conflict(const struct kad_put *put, const struct kad_packet *reply)
{
	const struct kad_record *theirs = &reply->records[0];
	struct kad_slot slot;

	if (reply->n_records != 1)
		return false;
	slot = kad_record_slot(theirs);
	return memcmp(&slot, &put->slot, sizeof slot) == 0 &&
	       theirs->sequence >= put->record.sequence &&
	       kad_record_compare(theirs, &put->record) != 0 &&
	       kad_record_is_current(theirs, put->node->wall_ms) &&
	       kad_record_is_authentic(theirs);
}

/* Honest holders do that only if their clock differs from ours. */
static void count_refusal(struct kad_put *put, const struct kad_contact *from,
			  const struct kad_packet *reply)
{
	struct kad_node *node = put->node;

	put->n_refused++;
	if (reply->wall_ms)
		put->ahead_s = kad_skew_of(node, reply);
	else if (put->record.expires_ms >= node->wall_ms + KAD_SKEW_MAX_S * 1000)
		kad_skew_doubt(node, from);
}

/*
 * Ask a holder that does not tell its time whether the value has expired there. It gets the
 * record with the earliest forget_ms. It refuses that if so, and else calls it stale.
 */
static bool expiry_test(struct kad_put *put, unsigned number)
{
	const struct kad_holder *holder = &put->search->holders[number];
	struct kad_record fields = put->record;
	uint8_t bytes[KAD_RECORD_MAX];
	struct kad_packet request;

	fields.forget_ms = fields.expires_ms;
	kad_packet_init(&request, KAD_STORE, 0);
	request.token = holder->token;
	request.records[0] = kad_record_make(bytes, &fields, put->secret);
	return kad_request_send(put->node, &put->asker, TAG_TEST + number, &holder->contact,
				&request);
}

static void count_expired(struct kad_put *put, const struct kad_contact *from,
			  const struct kad_packet *reply)
{
	put->n_expired++;
	count_refusal(put, from, reply);
}

/* A holder takes even an expired value, if its record must outlive an earlier version. */
static void count_stored(struct kad_put *put, unsigned number, const struct kad_contact *from,
			 const struct kad_packet *reply)
{
	const struct kad_record *record = &put->record;
	bool may_be_expired = put->options.secret && record->expires_ms &&
			      record->expires_ms < record->forget_ms;

	count(put, KAD_STORED);
	if (may_be_expired && reply->wall_ms >= record->expires_ms)
		count_expired(put, from, reply);
	else if (may_be_expired && !reply->wall_ms && expiry_test(put, number))
		put->n_waiting++;
	else
		put->n_elsewhere++;
}

static void on_outcome(struct kad_asker *asker, unsigned tag, enum kad_outcome outcome,
		       const struct kad_contact *from, const struct kad_packet *reply)
{
	struct kad_put *put = cell_container_of(asker, struct kad_put, asker);

	if (outcome == KAD_IS_SLOW)
		return;
	put->n_waiting--;
	if (tag >= TAG_TEST && reply && reply->verdict == KAD_REFUSED)
		count_expired(put, from, reply);
	else if (tag >= TAG_TEST)
		put->n_elsewhere++;
	else if (!reply)
		put->is_in_doubt = true;
	else if (reply->verdict == KAD_STORED)
		count_stored(put, tag, from, reply);
	else if (reply->verdict == KAD_REFUSED ||
		 (reply->verdict == KAD_STALE && !proves_conflict(put, reply)))
		count_refusal(put, from, reply);
	else
		count(put, reply->verdict);
	go_on(put);
}

/* ---- deciding what to store ---- */

/* OLD is the best version that the search has found, or NULL. */
static enum kad_put_result sign(struct kad_put *put, const struct kad_record *old)
{
	const struct kad_node *node = put->node;
	struct kad_record fields = put->record;

	/* A value that has expired for most peers would only delete the current one. */
	if (fields.expires_ms && node->skew.is_wrong && node->skew.ahead_s > 0 &&
	    fields.expires_ms <= node->wall_ms + (uint64_t)node->skew.ahead_s * 1000) {
		put->ahead_s = node->skew.ahead_s;
		return KAD_PUT_REFUSED;
	}
	if (fields.expires_ms == 0 && !put->found)
		return KAD_PUT_ABSENT;
	if (old && old->sequence == UINT64_MAX)
		return KAD_PUT_CONFLICT;
	fields.sequence = old ? old->sequence + 1 : 1;
	fields.nonce = (uint32_t)kad_node_random(put->node);
	if (old && old->forget_ms > fields.forget_ms)
		fields.forget_ms = old->forget_ms;
	record_set(put, &fields, put->secret);
	return KAD_PUT_DONE;
}

/* KAD_PUT_DONE: the record is ready to be stored. */
static enum kad_put_result prepare(struct kad_put *put, const struct kad_record *old)
{
	if (old && kad_record_is_visible(old, put->node->wall_ms))
		put->found = old->sequence;
	if (put->options.compares && put->found != put->options.expected)
		return KAD_PUT_CONFLICT;
	if (put->options.secret)
		return sign(put, old);
	if (!old || kad_record_compare(&put->record, old) >= 0)
		return KAD_PUT_DONE;
	if (!put->options.is_republished && old->kind != KAD_IMMUTABLE)
		return KAD_PUT_CONFLICT;
	record_set(put, old, NULL);
	return KAD_PUT_DONE;
}

static void on_searched(struct kad_search *search, void *userdata)
{
	struct kad_put *put = userdata;
	struct kad_record old;
	bool has_old =
		kad_storage_get(&search->records.map, &put->slot, put->node->wall_ms, &old);
	enum kad_put_result result = prepare(put, has_old ? &old : NULL);

	if (result != KAD_PUT_DONE)
		finish(put, result);
	else if (search->is_direct && has_old && kad_record_compare(&put->record, &old) == 0)
		finish(put, KAD_PUT_DONE);
	else
		go_on(put);
}

struct kad_put *kad_put_start(struct kad_node *node, const struct kad_put_options *options,
			      kad_put_fn *on_done, void *userdata)
{
	static const uint8_t no_signature[KAD_SIGNATURE_SIZE];
	struct kad_put *put = calloc(1, sizeof *put);
	struct kad_record fields = *options->record;

	if (!put)
		return NULL;
	put->node = node;
	put->options = (struct kad_put_options){ .compares = options->compares,
						 .expected = options->expected,
						 .is_republished = options->is_republished };
	put->on_done = on_done;
	put->userdata = userdata;
	kad_asker_init(&put->asker, on_outcome);
	if (options->secret) {
		put->options.secret =
			memcpy(put->secret, options->secret, sizeof put->secret);
		fields.sequence = 1;
		fields.forget_ms = fields.expires_ms;
		fields.signature = no_signature;
	}
	record_set(put, &fields, NULL);
	put->slot = kad_record_slot(&put->record);
	put->search = options->to ? kad_search_start_at(node, &put->slot.key, options->to,
							on_searched, put)
				  : kad_search_start(node, &put->slot.key, KAD_SEARCH_FULL,
						     on_searched, put);
	if (put->search)
		return put;
	kad_put_free(put);
	return NULL;
}

void kad_put_free(struct kad_put *put)
{
	if (!put)
		return;
	kad_asker_stop(&put->asker);
	kad_search_free(put->search);
	sodium_memzero(put->secret, sizeof put->secret);
	free(put);
}
