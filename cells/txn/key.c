#include "key.h"

#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define COMMIT "commit"
#define ABORT  "abort"

static size_t key_of(char out[static KEY_SIZE], const uint8_t *id, uint64_t lease)
{
	size_t len = (size_t)snprintf(out, KEY_SIZE, KEY_DECISIONS "%016" PRIx64 "/", lease);

	for (size_t i = 0; i < DECIDE_ID_BYTES; i++)
		len += (size_t)snprintf(out + len, KEY_SIZE - len, "%02x", id[i]);
	return len;
}

/* Put VALUE under LEASE if the key's creation stands in RELATION to 0; else read it. */
static void change_init(struct key_change *change, const uint8_t *id, uint64_t lease,
			enum kv_relation relation, const char *value)
{
	size_t len = key_of(change->key, id, lease);
	const uint8_t *key = (const uint8_t *)change->key;

	change->comparison = (struct kv_comparison){
		.n_key = len, .key = key, .field = KV_FIELD_CREATED, .relation = relation
	};
	change->then[0] = (struct kv_operation){ .action = KV_ACTION_PUT,
						 .n_key = len,
						 .key = key,
						 .n_value = strlen(value),
						 .value = (const uint8_t *)value,
						 .lease = lease };
	change->otherwise =
		(struct kv_operation){ .action = KV_ACTION_GET, .n_key = len, .key = key };
	change->request = (struct kv_transaction){ .n_comparisons = 1,
						   .comparisons = &change->comparison,
						   .n_then = 1,
						   .then = change->then,
						   .n_otherwise = 1,
						   .otherwise = &change->otherwise };
}

void key_commit(struct key_change *ret, const struct decide_view *view)
{
	char *end = stpcpy(ret->value, COMMIT);

	for (size_t i = 0; i < view->n_parts; i++)
		end = stpcpy(stpcpy(end, " "), view->parts[i].participant);
	change_init(ret, view->id, view->lease, KV_RELATION_EQUAL, ret->value);
	/* The decision outlives the lease, so another key proves that the lease is there. */
	ret->then[0].lease = 0;
	(void)snprintf(ret->lease_key, KEY_SIZE, "txn/lease/%016" PRIx64, view->lease);
	ret->then[ret->request.n_then++] =
		(struct kv_operation){ .action = KV_ACTION_PUT,
				       .n_key = strlen(ret->lease_key),
				       .key = (const uint8_t *)ret->lease_key,
				       .lease = view->lease };
}

void key_abort(struct key_change *ret, const uint8_t *id, uint64_t lease)
{
	change_init(ret, id, lease, KV_RELATION_EQUAL, ABORT);
}

static bool is_commit(const uint8_t *value, size_t len)
{
	return len >= strlen(COMMIT) && memcmp(value, COMMIT, strlen(COMMIT)) == 0;
}

bool key_says_commit(const struct key_change *change, const struct kv_outcome *outcome)
{
	const struct kv_result *found = outcome->results;

	if (outcome->held)
		return is_commit(change->then[0].value, change->then[0].n_value);
	return outcome->n_results && found->n_pairs &&
	       is_commit(found->pairs[0].value, found->pairs[0].n_value);
}

void key_release(struct key_change *ret, const uint8_t *id, uint64_t lease, bool has_ended)
{
	change_init(ret, id, lease, KV_RELATION_NOT_EQUAL, COMMIT);
	if (has_ended) {
		ret->then[0] = ret->otherwise;
		ret->then[0].action = KV_ACTION_DELETE;
	}
}

uint64_t key_lease(uint64_t now_s, uint32_t random)
{
	return now_s << 32 | random | 1;
}

size_t key_end(char out[static KEY_SIZE], uint64_t before_s)
{
	return (size_t)snprintf(out, KEY_SIZE, KEY_DECISIONS "%016" PRIx64, before_s << 32);
}

/* Read the digits whatever they are, and see whether they give the same key. */
static bool key_read(const struct kv_pair *pair, struct key_orphan *ret)
{
	const char *at = (const char *)pair->key + strlen(KEY_DECISIONS);
	char again[KEY_SIZE];

	if (pair->n_key != KEY_SIZE - 1)
		return false;
	ret->lease = 0;
	for (size_t i = 0; i < 16; i++)
		ret->lease = ret->lease << 4 | (hex_digit(*at++) & 15);
	at++;
	for (size_t i = 0; i < DECIDE_ID_BYTES; i++, at += 2)
		ret->id[i] =
			(uint8_t)((hex_digit(at[0]) & 15) << 4 | (hex_digit(at[1]) & 15));
	(void)key_of(again, ret->id, ret->lease);
	return ret->lease && memcmp(again, pair->key, pair->n_key) == 0;
}

bool key_read_orphan(const struct kv_pair *pair, struct key_orphan *ret)
{
	char *rest = ret->names, *name;

	if (pair->lease || !key_read(pair, ret) || !is_commit(pair->value, pair->n_value) ||
	    pair->n_value >= sizeof ret->names)
		return false;
	memcpy(ret->names, pair->value, pair->n_value);
	ret->names[pair->n_value] = '\0';
	(void)strsep(&rest, " ");
	for (ret->n_participants = 0; (name = strsep(&rest, " "));) {
		if (!decide_database_of(name) || ret->n_participants == DECIDE_PARTS_MAX ||
		    strings_have(ret->participants, ret->n_participants, name))
			return false;
		ret->participants[ret->n_participants++] = name;
	}
	return ret->n_participants > 0;
}
