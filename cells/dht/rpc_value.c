/* Put, Get, Delete and Watch. */
#include "rpc.h"

#include "warning.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <sodium.h>

#define TTL_DEFAULT_S    3600
#define WATCH_DEFAULT_MS 2000
#define WATCH_MIN_MS     100

#define invalid(call, ...) cell_refuse(call, CELL_INVALID_ARGUMENT, __VA_ARGS__)

/* A key of a request, resolved. */
struct target {
	struct kad_id key, salt;
	uint8_t owner[KAD_KEY_SIZE], secret[KAD_SECRET_SIZE];
	bool can_sign;
};

static void target_wipe(struct target *target)
{
	sodium_memzero(target->secret, sizeof target->secret);
}

const uint8_t *rpc_copy(struct cell_call *call, const void *bytes, size_t len)
{
	uint8_t *copy = cell_arena_alloc(cell_arena(call), len + 1);

	return copy && len ? memcpy(copy, bytes, len) : copy;
}

int rpc_salt(struct cell_call *call, const char *name, struct kad_id *ret_salt)
{
	size_t len = strlen(name);

	if (len < 1 || len > RPC_NAME_MAX)
		return invalid(call, "a name has 1 to %d bytes, not %zu", RPC_NAME_MAX, len);
	*ret_salt = kad_hash(name, len);
	return 0;
}

int rpc_ttl_ms(struct cell_call *call, uint32_t ttl_s, uint64_t *ret_ms)
{
	if (ttl_s > KAD_TTL_MAX_MS / 1000)
		return invalid(call, "the TTL is at most 7 days (%" PRIu64 " s), not %u s",
			       KAD_TTL_MAX_MS / 1000, ttl_s);
	*ret_ms = (ttl_s ? ttl_s : TTL_DEFAULT_S) * UINT64_C(1000);
	return 0;
}

static int target_of(const struct dht *dht, struct cell_call *call, const struct dht_key *key,
		     struct target *target)
{
	int err;

	if (!key)
		return invalid(call, "the request has no key");
	if (key->n_hash) {
		if (key->n_hash != KAD_ID_SIZE || *key->name || key->n_owner || key->mine)
			return invalid(call,
				       "a hash must have %d bytes, and cannot be combined "
				       "with a name or an owner",
				       KAD_ID_SIZE);
		memcpy(target->key.bytes, key->hash, KAD_ID_SIZE);
		return 0;
	}
	if (key->n_owner && (key->n_owner != KAD_KEY_SIZE || key->mine))
		return invalid(
			call,
			"an owner must have %d bytes, and cannot be combined with `mine`",
			KAD_KEY_SIZE);
	err = rpc_salt(call, key->name, &target->salt);
	if (err)
		return err;
	target->can_sign = true;
	if (key->mine ||
	    (key->n_owner && memcmp(key->owner, dht->kad.config.key, KAD_KEY_SIZE) == 0)) {
		memcpy(target->owner, dht->kad.config.key, KAD_KEY_SIZE);
		memcpy(target->secret, dht->secret, KAD_SECRET_SIZE);
	} else if (key->n_owner) {
		memcpy(target->owner, key->owner, KAD_KEY_SIZE);
		target->can_sign = false;
	} else {
		kad_shared_keys(key->name, target->owner, target->secret);
	}
	target->key = kad_key_of_mutable(target->owner, target->salt.bytes);
	return 0;
}

/* ---- writing ---- */

static int conflict_tell(struct cell_call *call, const struct kad_put *put)
{
	if (put->options.compares && put->found != put->options.expected)
		return cell_refuse(call, CELL_ABORTED,
				   "the sequence number is %" PRIu64 ", not %" PRIu64 "%s",
				   put->found, put->options.expected,
				   put->found ? "" : ": there is no value");
	return cell_refuse(call, CELL_ABORTED, "another version has won");
}

static int result_tell(struct cell_call *call, const struct kad_put *put)
{
	char text[WARNING_SIZE];

	switch (put->result) {
	case KAD_PUT_DONE: return 0;
	case KAD_PUT_ABSENT: return cell_refuse(call, CELL_NOT_FOUND, "not found");
	case KAD_PUT_CONFLICT: return conflict_tell(call, put);
	case KAD_PUT_UNKNOWN:
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"only %u of %u nodes have confirmed it; get the value to see "
			"which version has won%s",
			put->copies, put->search->n_holders,
			put->n_refused ? "; is this machine's clock right?" : "");
	case KAD_PUT_FULL:
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no node has room for it");
	default: return cell_refuse(call, CELL_UNAVAILABLE, "%s", warning_of_put(text, put));
	}
}

int rpc_store(struct dht *dht, struct cell_call *call, const struct kad_put_options *options,
	      struct dht_stored *out)
{
	cell_cleanup(kad_put_freep) struct kad_put *put = NULL;
	int err = dht_put_run(dht, call, options, &put);

	err = err ? err : result_tell(call, put);
	if (err)
		return err;
	*out = (struct dht_stored){ .copies = put->copies,
				    .sequence = put->record.sequence,
				    .expires_ms = put->record.expires_ms };
	if (put->record.kind == KAD_IMMUTABLE) {
		out->n_hash = KAD_ID_SIZE;
		out->hash = rpc_copy(call, put->slot.key.bytes, KAD_ID_SIZE);
	} else {
		out->n_owner = KAD_KEY_SIZE;
		out->owner = rpc_copy(call, put->record.owner, KAD_KEY_SIZE);
	}
	return out->hash || out->owner ? 0 : no_memory(cell_error_slot(call), "the reply");
}

static int refuse_foreign(struct cell_call *call)
{
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"only the owner's key can sign this value, and this node does not have it");
}

/* Complete RECORD with what the caller has signed. */
static int signature_take(struct dht *dht, struct cell_call *call,
			  const struct dht_signed *in, struct kad_record *record)
{
	uint8_t bytes[KAD_RECORD_MAX];
	struct kad_record whole;

	if (in->n_signature != KAD_SIGNATURE_SIZE || in->sequence == 0)
		return invalid(call,
			       "a signature must have %d bytes, and needs a sequence number "
			       "of 1 or more",
			       KAD_SIGNATURE_SIZE);
	record->sequence = in->sequence;
	record->nonce = in->nonce;
	record->expires_ms = record->forget_ms = in->expires_ms;
	record->signature = in->signature;
	whole = kad_record_make(bytes, record, NULL);
	if (!kad_record_is_current(&whole, dht_enter(dht)->wall_ms))
		return invalid(call, "expires_ms must lie within the next 7 days");
	return kad_record_is_authentic(&whole) ? 0 : invalid(call, "the signature is wrong");
}

int rpc_put(struct cell_call *call, void *self, const struct dht_put_request *in,
	    struct dht_stored *out)
{
	cell_cleanup(target_wipe) struct target target = { 0 };
	struct kad_record record = { .kind = in->key ? KAD_MUTABLE : KAD_IMMUTABLE,
				     .scope = (enum endpoint_scope)in->scope,
				     .owner = target.owner,
				     .salt = target.salt.bytes,
				     .value = in->value,
				     .value_len = in->n_value };
	struct kad_put_options options = { .record = &record,
					   .compares = in->compare,
					   .expected = in->expected };
	uint64_t ttl_ms = 0;
	int err = rpc_ttl_ms(call, in->ttl_s, &ttl_ms);

	if (err)
		return err;
	if (in->n_value > KAD_VALUE_MAX)
		return invalid(call, "a value has at most %d bytes, not %zu", KAD_VALUE_MAX,
			       in->n_value);
	if ((unsigned)in->scope > DHT_SCOPE_LOOPBACK)
		return invalid(call, "there is no scope %d", in->scope);
	record.expires_ms = dht_enter(self)->wall_ms + ttl_ms;
	if (!in->key)
		return in->compare || in->scope || in->signed_by_owner
			       ? invalid(call,
					 "an immutable value has no comparison, scope or signature")
			       : rpc_store(self, call, &options, out);
	if (in->key->n_hash)
		return invalid(call, "leave the key out to put an immutable value");
	err = target_of(self, call, in->key, &target);
	if (!err && in->signed_by_owner)
		err = signature_take(self, call, in->signed_by_owner, &record);
	else if (!err && !target.can_sign)
		err = refuse_foreign(call);
	else
		options.secret = target.secret;
	return err ? err : rpc_store(self, call, &options, out);
}

int rpc_delete(struct cell_call *call, void *self, const struct dht_delete_request *in,
	       struct dht_stored *out)
{
	cell_cleanup(target_wipe) struct target target = { 0 };
	const struct kad_record record = { .kind = KAD_MUTABLE,
					   .owner = target.owner,
					   .salt = target.salt.bytes };
	const struct kad_put_options options = { .record = &record,
						 .secret = target.secret,
						 .compares = in->compare,
						 .expected = in->expected };
	int err = target_of(self, call, in->key, &target);

	if (err)
		return err;
	if (in->key->n_hash)
		return invalid(call, "an immutable value cannot be deleted; it expires");
	return target.can_sign ? rpc_store(self, call, &options, out) : refuse_foreign(call);
}

/* ---- reading ---- */

/* A value that is absent still has the sequence number of its last record. */
static int value_get(struct dht *dht, struct cell_call *call, const struct target *target,
		     enum kad_search_mode mode, struct dht_value *out)
{
	cell_cleanup(kad_search_freep) struct kad_search *search = NULL;
	struct kad_record record = { 0 };
	int err = dht_search_run(dht, call, &target->key, mode, &search);

	if (err)
		return err;
	if (!kad_search_record(search, 0, &record) || record.kind == KAD_ANNOUNCEMENT ||
	    !kad_record_is_visible(&record, dht_enter(dht)->wall_ms)) {
		*out = (struct dht_value){ .sequence = record.sequence, .absent = true };
		return 0;
	}
	*out = (struct dht_value){ .n_value = record.value_len,
				   .value = rpc_copy(call, record.value, record.value_len),
				   .sequence = record.sequence,
				   .expires_ms = record.expires_ms,
				   .n_owner = record.owner ? KAD_KEY_SIZE : 0 };
	out->owner = rpc_copy(call, record.owner, out->n_owner);
	return out->value && out->owner ? 0 : no_memory(cell_error_slot(call), "the value");
}

int rpc_get(struct cell_call *call, void *self, const struct dht_get_request *in,
	    struct dht_value *out)
{
	cell_cleanup(target_wipe) struct target target = { 0 };
	const struct dht *dht = self;
	int err = target_of(dht, call, in->key, &target);

	err = err ? err
		  : value_get(self, call, &target,
			      in->fresh ? KAD_SEARCH_FULL : KAD_SEARCH_QUICK, out);
	if (err || !out->absent)
		return err;
	return cell_refuse(call, CELL_NOT_FOUND, "not found%s",
			   !dht->udp                      ? " (this node has joined no DHT)"
			   : dht->kad.routing.n_good == 0 ? " (this node has no peers)"
							  : "");
}

/* The last item that a watcher got. */
struct seen {
	bool has_begun, is_absent;
	uint64_t sequence, expires_ms;
	struct kad_id hash;
};

/* A poll that misses the holders, or meets an old version, is no change. */
static bool is_news(const struct seen *seen, const struct dht_value *value, uint64_t now_ms)
{
	struct kad_id hash = kad_hash(value->value, value->n_value);

	if (!seen->has_begun)
		return true;
	if (value->sequence < seen->sequence && now_ms < seen->expires_ms)
		return false;
	if (value->absent)
		return !seen->is_absent &&
		       (value->sequence > seen->sequence || now_ms >= seen->expires_ms);
	return seen->is_absent || value->sequence != seen->sequence ||
	       !kad_id_equals(&hash, &seen->hash);
}

static int watch_poll(struct dht *dht, struct cell_call *call, const struct target *target,
		      struct seen *seen, struct dht_value_sink *out)
{
	struct dht_value value;
	int err = value_get(dht, call, target, KAD_SEARCH_QUICK_UNCACHED, &value);

	if (err || !is_news(seen, &value, dht->kad.wall_ms))
		return err;
	*seen = (struct seen){ .has_begun = true,
			       .is_absent = value.absent,
			       .sequence = value.sequence,
			       .expires_ms =
				       value.absent ? seen->expires_ms : value.expires_ms,
			       .hash = kad_hash(value.value, value.n_value) };
	return dht_value_send(out, &value);
}

int rpc_watch(struct cell_call *call, void *self, const struct dht_watch_request *in,
	      struct dht_value_sink *out)
{
	cell_cleanup(target_wipe) struct target target = { 0 };
	uint32_t interval_ms = in->interval_ms ? in->interval_ms : WATCH_DEFAULT_MS;
	struct cell_arena_mark mark = cell_mark(call);
	struct seen seen = { 0 };
	int err = target_of(self, call, in->key, &target);

	if (!err && interval_ms < WATCH_MIN_MS)
		return invalid(call, "the interval is at least %d ms, not %u", WATCH_MIN_MS,
			       interval_ms);
	cell_idle_begin(call);
	while (!err) {
		err = watch_poll(self, call, &target, &seen, out);
		cell_rewind(call, mark);
		err = err ? err : cell_sleep_ms(call, interval_ms);
	}
	cell_idle_end(call);
	return err;
}
