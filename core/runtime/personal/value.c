/*
 * Seals, opens and hashes single values, with keys from the cell `security`.
 *
 * The cache has a short lease. The first use after its end asks that cell, whose reply names
 * the subjects that were forgotten meanwhile. So nobody has to reach or wake a program.
 */
#include "key_cache.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_ids.h>
#include <cell/internal/trail.h>
#include <cell/origin.h>
#include <sodium.h>

#define QUERIES_MAX 1024
/* A program that uses no key for so long wipes them all. */
#define IDLE_NS (60 * UINT64_C(1000000000))
/* It also counts while the machine is suspended. */
#define LEASE_CLOCK CLOCK_BOOTTIME

struct keyring {
	struct key_cache cache;
	struct cell_timer *idle;
	uint8_t nonce_key[ENVELOPE_KEY_BYTES]; /* random; it counts up */
};

static void on_idle(void *userdata)
{
	cell_key_cache_clear(userdata);
}

static void on_end(void *state)
{
	struct keyring *ring = state;

	if (ring->idle)
		cell_key_cache_clear(&ring->cache);
	cell_timer_free(ring->idle);
}

/* NULL: the error is in CALL. */
static struct keyring *keyring_get(struct cell_call *call)
{
	static const struct cell_slot slot = { .size = sizeof(struct keyring),
					       .is_shared = true,
					       .on_end = on_end };
	struct keyring *ring = cell_slot_get(call, &slot);

	if (!ring || ring->idle)
		return ring;
	if (sodium_init() < 0) {
		(void)cell_fail(cell_error_slot(call), CELL_INTERNAL,
				"libsodium does not start");
		return NULL;
	}
	randombytes_buf(ring->nonce_key, sizeof ring->nonce_key);
	cell_key_cache_init(&ring->cache, randombytes_random());
	ring->idle = cell_timer_new(call, on_idle, &ring->cache);
	return ring->idle ? ring : NULL;
}

/* Answer N queries into the cache. RET_FIRST may be NULL. */
static int fetch(struct cell_call *call, struct keyring *ring,
		 const struct personal_query *queries, size_t n, struct data_key *ret_first)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct personal_cursor cursor = ring->cache.cursor;
	const struct personal_request request = {
		.queries = queries, .n_queries = n, .cursor = &cursor, .notes_births = true
	};
	const uint64_t sent_ms = clock_ms(LEASE_CLOCK);
	struct personal_reply reply;
	int err = personal_keys_fetch(cell_to_default(call), &request, &reply);

	if (err)
		return personal_keys_fail(call, err);
	if (reply.n_keys != n || !reply.cursor)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INTERNAL,
				      "keys of personal data: the reply is incomplete");
	cell_key_cache_take(&ring->cache, &request, &reply, sent_ms);
	cell_timer_set(ring->idle, cell_now_ns() + IDLE_NS);
	if (ret_first)
		cell_data_key_read(&reply.keys[0], ret_first);
	for (size_t i = 0; i < n; i++)
		if (reply.keys[i].n_secret)
			sodium_memzero((void *)(uintptr_t)reply.keys[i].secret,
				       reply.keys[i].n_secret);
	cell_rewind(call, mark);
	return 0;
}

/* The caller wipes *RET_KEY. It is live or forgotten. */
static int key_get(struct cell_call *call, const struct personal_query *query,
		   struct data_key *ret_key)
{
	struct keyring *ring = keyring_get(call);
	const struct data_key *key;
	int err;

	if (!ring)
		return cell_error(call)->code;
	key = cell_key_cache_find(&ring->cache, query);
	if (key && clock_ms(LEASE_CLOCK) < ring->cache.lease_ends_ms) {
		*ret_key = *key;
		return 0;
	}
	err = fetch(call, ring, query, 1, ret_key);
	if (err || ret_key->state != KEY_UNKNOWN)
		return err;
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
			      "a key of %s is missing; if the data is from a backup, run: "
			      "cell security restore FILE",
			      query->name);
}

static struct personal_query seal_query(const char *subject, unsigned flags)
{
	struct personal_query query = { .purpose = PERSONAL_PURPOSE_SEAL, .name = subject };

	if (flags & CELL_PERSONAL_NEW)
		query.purpose = PERSONAL_PURPOSE_SEAL_NEW;
	return query;
}

static struct personal_query open_query(const struct envelope *envelope)
{
	return (struct personal_query){ .purpose = PERSONAL_PURPOSE_OPEN,
					.name = envelope->label.subject,
					.generation = envelope->generation,
					.id = envelope->id };
}

int cell_personal_seal(struct cell_call *call, const char *subject, unsigned flags,
		       struct cell_bytes text, struct cell_bytes *ret_sealed)
{
	const struct personal_query query = seal_query(subject, flags);
	struct envelope envelope = { .label.is_audited = flags & CELL_PERSONAL_AUDITED };
	struct keyring *ring = keyring_get(call);
	struct data_key key = { 0 };
	int err;

	if (!ring)
		return cell_error(call)->code;
	if (!cell_personal_is_subject(subject))
		return cell_refuse_as(
			call, CELL_ORIGIN_OTHER, CELL_INVALID_ARGUMENT,
			"a subject must be STORE/KIND:ID, with at most %d bytes "
			"of UTF-8 and no control character",
			CELL_PERSONAL_SUBJECT_MAX);
	err = key_get(call, &query, &key);
	if (err)
		return err;
	if (key.state == KEY_FORGOTTEN)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, CELL_FAILED_PRECONDITION,
				      "%s is forgotten, and takes no personal data", subject);

	memcpy(envelope.label.subject, subject, strlen(subject));
	envelope.generation = key.generation;
	envelope.id = key.id;
	cell_envelope_choose_nonce(&envelope, text, ring->nonce_key);
	err = cell_envelope_seal(&envelope, key.secret, text, cell_arena(call), ret_sealed);
	sodium_memzero(&key, sizeof key);
	return err ? no_memory(cell_error_slot(call), "a sealed value") : 0;
}

int cell_personal_open(struct cell_call *call, struct cell_bytes sealed,
		       struct cell_bytes *ret_text)
{
	struct personal_query query;
	struct envelope envelope;
	struct data_key key = { 0 };
	int err;

	if (!cell_envelope_parse(sealed, &envelope))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
				      "a personal value is not sealed");
	query = open_query(&envelope);
	err = key_get(call, &query, &key);
	if (err)
		return err;
	if (key.state == KEY_FORGOTTEN) {
		*ret_text = (struct cell_bytes){ 0 };
		return 0;
	}
	err = cell_envelope_open(&envelope, key.secret, cell_arena(call), ret_text);
	sodium_memzero(&key, sizeof key);
	if (err == CELL_DATA_LOSS)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, err,
				      "a sealed value of %s is damaged", query.name);
	if (err)
		return no_memory(cell_error_slot(call), "a personal value");
	if (envelope.label.is_audited)
		err = trail_log_read(call, envelope.label.subject);
	if (err)
		*ret_text = (struct cell_bytes){ 0 };
	return err;
}

int cell_personal_hash(struct cell_call *call, const char *store, const char *domain,
		       struct cell_bytes text, uint8_t ret_hash[CELL_PERSONAL_HASH_BYTES])
{
	const struct personal_query query = { .purpose = PERSONAL_PURPOSE_HASH,
					      .name = store };
	crypto_generichash_state state;
	struct data_key key = { 0 };
	int err;

	if (strchr(store, ':'))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INVALID_ARGUMENT,
				      "'%s' is not the name of a store", store);
	err = key_get(call, &query, &key);
	if (err)
		return err;
	(void)crypto_generichash_init(&state, key.secret, sizeof key.secret,
				      CELL_PERSONAL_HASH_BYTES);
	(void)crypto_generichash_update(&state, (const uint8_t *)domain, strlen(domain) + 1);
	(void)crypto_generichash_update(&state, text.at, text.len);
	(void)crypto_generichash_final(&state, ret_hash, CELL_PERSONAL_HASH_BYTES);
	sodium_memzero(&key, sizeof key);
	return 0;
}

/* ---- many keys ---- */

struct batch {
	struct cell_call *call;
	struct cell_arena_mark mark;
	struct keyring *ring;
	struct personal_query *queries;
	size_t n;
};

static int batch_init(struct batch *batch, struct cell_call *call)
{
	*batch = (struct batch){ .call = call, .ring = keyring_get(call) };
	batch->mark = cell_mark(call);
	return batch->ring ? 0 : cell_error(call)->code;
}

static int batch_flush(struct batch *batch)
{
	int err = batch->n ? fetch(batch->call, batch->ring, batch->queries, batch->n, NULL)
			   : 0;

	if (err)
		return err;
	cell_rewind(batch->call, batch->mark);
	batch->queries = NULL;
	batch->n = 0;
	return 0;
}

static int batch_add(struct batch *batch, struct personal_query query)
{
	if (cell_key_cache_find(&batch->ring->cache, &query))
		return 0;
	query.name = cell_arena_strdup(cell_arena(batch->call), query.name);
	if (!query.name || cell_append(batch->call, batch->n, batch->queries, query) < 0)
		return no_memory(cell_error_slot(batch->call), "a list of subjects");
	return batch->n == QUERIES_MAX ? batch_flush(batch) : 0;
}

int cell_personal_prepare_seal(struct cell_call *call, const char *const *subjects, size_t n,
			       unsigned flags)
{
	struct batch batch;
	int err = batch_init(&batch, call);

	for (size_t i = 0; !err && i < n; i++)
		if (cell_personal_is_subject(subjects[i]))
			err = batch_add(&batch, seal_query(subjects[i], flags));
	return err ?: batch_flush(&batch);
}

int cell_personal_prepare_open(struct cell_call *call, const struct cell_bytes *sealed,
			       size_t n)
{
	struct envelope envelope;
	struct batch batch;
	int err = batch_init(&batch, call);

	for (size_t i = 0; !err && i < n; i++)
		if (cell_envelope_parse(sealed[i], &envelope))
			err = batch_add(&batch, open_query(&envelope));
	return err ?: batch_flush(&batch);
}
