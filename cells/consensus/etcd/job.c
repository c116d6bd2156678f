#include "job.h"

#include <stdio.h>
#include <string.h>

/* ---- Keys ---- */

void job_name(const struct job *job, struct etcd_key *ret_key, const char *format, ...)
{
	char *text = (char *)ret_key->at;
	size_t len = (size_t)(stpcpy(text, job->etcd->client.conf->prefix) - text);
	va_list args;

	va_start(args, format);
	ret_key->len =
		len + (size_t)vsnprintf(text + len, sizeof ret_key->at - len, format, args);
	va_end(args);
}

void job_key(const struct job *job, enum etcd_area area, const void *name, size_t len,
	     struct etcd_key *ret_key)
{
	cell_assert(len <= KV_KEY_MAX);
	job_name(job, ret_key, "data/%" PRIu64 "/%c/", job->base.generation, area);
	if (len)
		memcpy(ret_key->at + ret_key->len, name, len);
	ret_key->len += len;
	ret_key->at[ret_key->len] = 0;
}

/* Up to the first key that does not begin with the span's key. That has a '/' to stop at. */
static void span_widen(struct etcd_span *span)
{
	span->end = span->key;
	while (span->end.at[span->end.len - 1] == UINT8_MAX)
		span->end.len--;
	span->end.at[span->end.len - 1]++;
}

void job_span(const struct job *job, const struct kv_span *span, struct etcd_span *ret_span)
{
	job_key(job, ETCD_KEYS, span->key.at, span->key.len, &ret_span->key);
	ret_span->end.len = 0;
	if (span->is_prefix)
		span_widen(ret_span);
	else if (span->end.len && kv_bytes_order(span->key, span->end) < 0)
		job_key(job, ETCD_KEYS, span->end.at, span->end.len, &ret_span->end);
	else if (span->end.len) /* etcd refuses some empty ranges; the empty key is never
				   there */
		job_key(job, ETCD_KEYS, NULL, 0, &ret_span->key);
}

void job_area(const struct job *job, enum etcd_area area, struct etcd_span *ret_span)
{
	job_key(job, area, NULL, 0, &ret_span->key);
	span_widen(ret_span);
}

static int foreign(const struct job *job)
{
	(void)base_foreign(job->etcd->client.conf->prefix, cell_error_slot(job->call));
	return CELL_DATA_LOSS;
}

int job_pair(const struct job *job, const struct etcd_pair *pair, struct kv_pair *ret_pair)
{
	struct etcd_key area;

	job_key(job, ETCD_KEYS, NULL, 0, &area);
	if (!pair || pair->n_key <= area.len || pair->n_key > area.len + KV_KEY_MAX ||
	    pair->n_value > KV_VALUE_MAX)
		return foreign(job);
	*ret_pair = (struct kv_pair){
		.n_key = pair->n_key - area.len,
		.key = pair->key + area.len,
		.n_value = pair->n_value,
		.value = pair->value,
		.created = pair->created ? pair->created + job->base.offset : 0,
		.modified = pair->modified + job->base.offset,
		.version = pair->version,
		.lease = pair->lease,
	};
	return 0;
}

int job_numbers(const struct job *job, const uint8_t *value, size_t len,
		uint64_t *ret_numbers, size_t n)
{
	return base_numbers(value, len, ret_numbers, n) ? 0 : foreign(job);
}

/* ---- Asking ---- */

int job_ask(struct job *job, const struct etcd_request *request)
{
	struct etcd_request own = *request;

	own.mends = job->mends;
	return etcd_client_ask(job->call, &job->etcd->client, &own, &job->in_doubt);
}

static bool reply_fits(const struct etcd_txn *txn, const struct etcd_txn_reply *reply)
{
	const struct etcd_op *ops = reply->held ? txn->then : txn->otherwise;

	if (reply->n_replies != (reply->held ? txn->n_then : txn->n_otherwise))
		return false;
	for (size_t i = 0; i < reply->n_replies; i++) {
		const struct etcd_op_reply *got = &reply->replies[i];

		if (!ops[i].range != !got->range || !ops[i].put != !got->put ||
		    !ops[i].erase != !got->erase)
			return false;
		if (ops[i].txn && !(got->txn && reply_fits(ops[i].txn, got->txn)))
			return false;
	}
	return true;
}

static int misfit(const struct job *job)
{
	(void)cell_refuse(job->call, CELL_UNAVAILABLE,
			  "etcd's answer does not fit the request");
	return CELL_UNAVAILABLE;
}

int job_txn(struct job *job, const struct etcd_txn *txn, struct etcd_request how,
	    struct etcd_txn_reply *ret_reply)
{
	struct etcd_request request = {
		ETCD_METHOD("KV/Txn", txn, txn, txn_reply, ret_reply),
		.arena = how.arena,
		.is_local = how.is_local,
		.is_change = how.is_change,
		.is_once = how.is_once,
	};
	int r = job_ask(job, &request);

	if (r < 0)
		return r;
	return ret_reply->header && reply_fits(txn, ret_reply) ? 0 : misfit(job);
}

static struct etcd_compare value_is(const struct etcd_key *key, bool exists,
				    const char *value)
{
	if (!exists)
		return (struct etcd_compare){ ETCD_KEY(key), .field = ETCD_FIELD_VERSION };
	return (struct etcd_compare){ ETCD_KEY(key), .field = ETCD_FIELD_VALUE,
				      .n_value = strlen(value),
				      .value = (const uint8_t *)value };
}

/* It compares values: after a wipe, etcd gives out the same revisions again. */
void job_guard(const struct job *job, struct base_guard *ret_guard)
{
	struct base_guard *guard = ret_guard;

	job_name(job, &guard->key, BASE_KEY);
	job_name(job, &guard->id_key, BASE_ID_KEY);
	job_name(job, &guard->end, BASE_END);
	(void)snprintf(guard->value, sizeof guard->value, "%" PRIu64 " %" PRIu64,
		       job->base.generation, job->base.offset);
	(void)snprintf(guard->id, sizeof guard->id, "%" PRIu64, job->id);
	guard->is_same[0] = value_is(&guard->key, job->base.modified, guard->value);
	guard->is_same[1] = value_is(&guard->id_key, job->id, guard->id);
	guard->read = (struct etcd_range){ ETCD_SPAN(guard) };
	guard->stamp =
		(struct etcd_put){ ETCD_KEY(&guard->id_key), .n_value = strlen(guard->id),
				   .value = (const uint8_t *)guard->id };
}

/* Only a probe may accept another id. */
static int id_renew(struct job *job)
{
	struct etcd_client *client = &job->etcd->client;
	int r = job->id == client->witness.seen.id ? etcd_client_verify(job->call, client)
						   : 0;

	job->id = client->witness.seen.id;
	return r ? r : cell_refuse(job->call, -ESTALE, "etcd holds another store now");
}

int job_base_check(struct job *job, const struct etcd_range_reply *reply)
{
	struct etcd_base base;
	struct sighting now;

	if (!base_parse(job->etcd->client.conf->prefix, reply, 0, &base, &now))
		return foreign(job);
	if (memcmp(&base, &job->base, sizeof base) != 0) {
		job->base = job->etcd->base = base;
		return cell_refuse(job->call, -ESTALE, "a backup was restored meanwhile");
	}
	return job->mends || (now.id == job->id && (now.id || !now.changed)) ? 0
									     : id_renew(job);
}

void job_witness(const struct job *job, uint64_t revision, bool is_stamped)
{
	const struct sighting now = { .id = job->id,
				      .revision = revision + job->base.offset,
				      .changed =
					      is_stamped ? revision + job->base.offset : 0 };

	witness_advance(&job->etcd->client.witness, &now);
}

static int guarded(struct job *job, struct etcd_op op, struct etcd_request how,
		   struct etcd_txn_reply *ret_reply)
{
	/* A member that lags may not have the id yet. */
	bool checks_id = !how.is_local && !job->mends;
	struct base_guard guard;
	const struct etcd_txn txn = {
		.n_compares = checks_id ? BASE_GUARDS : 1,
		.compares = guard.is_same,
		.n_then = 1,
		.then = &op,
		.n_otherwise = 1,
		.otherwise = &(struct etcd_op){ .range = &guard.read },
	};
	int r;

	job_guard(job, &guard);
	guard.read.stale = how.is_local;
	r = job_txn(job, &txn, how, ret_reply);
	if (r == 0 && ret_reply->held && checks_id)
		job_witness(job, ret_reply->header->revision, false);
	if (r < 0 || ret_reply->held)
		return r;
	r = job_base_check(job, ret_reply->replies[0].range);
	return r < 0 ? r : misfit(job);
}

int job_read(struct job *job, const struct etcd_range *range, struct cell_arena *arena,
	     struct etcd_range_reply *ret_reply)
{
	const struct etcd_request how = { .arena = arena, .is_local = range->stale };
	struct etcd_txn_reply reply;
	int r = guarded(job, (struct etcd_op){ .range = range }, how, &reply);

	if (r < 0)
		return r;
	*ret_reply = *reply.replies[0].range;
	ret_reply->header = reply.header;
	return 0;
}

int job_put(struct job *job, const struct etcd_put *put, uint64_t *ret_revision)
{
	const struct etcd_request how = { .is_change = true };
	struct etcd_txn_reply reply;
	int r = guarded(job, (struct etcd_op){ .put = put }, how, &reply);

	if (r == 0)
		*ret_revision = reply.header->revision;
	return r;
}

void job_stamp(struct job *job)
{
	struct base_guard guard;
	uint64_t revision = 0;

	job_guard(job, &guard);
	if (job->id && job_put(job, &guard.stamp, &revision) == 0)
		job_witness(job, revision, true);
}

int job_revision(struct job *job, bool stale, uint64_t *ret_revision)
{
	struct base_guard guard;
	struct etcd_range_reply reply;
	int r;

	job_guard(job, &guard);
	guard.read.stale = stale;
	r = job_read(job, &guard.read, NULL, &reply);
	if (r == 0)
		*ret_revision = reply.header->revision;
	return r;
}
