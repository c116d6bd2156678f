#include "store.h"

#include "kv.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/kv_swap.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 3000

/* Where CELL is in the list, or belongs. */
static size_t position(const struct store *store, const char *cell)
{
	size_t low = 0, high = store->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(store->all[middle]->wanted.cell, cell) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct deployment *store_find(const struct store *store, const char *cell)
{
	size_t i = position(store, cell);

	return i < store->n && strcmp(store->all[i]->wanted.cell, cell) == 0 ? store->all[i]
									     : NULL;
}

static struct deployment *add(struct store *store, const char *cell)
{
	struct deployment **all = reallocarray(store->all, store->n + 1, sizeof(void *));
	struct deployment *deployment = all ? calloc(1, sizeof *deployment) : NULL;
	size_t i;

	if (all)
		store->all = all;
	if (!deployment)
		return NULL;
	i = position(store, cell);
	memmove(&all[i + 1], &all[i], (store->n++ - i) * sizeof(void *));
	return all[i] = deployment;
}

/* Make BYTES the deployment in memory. */
static int remember(struct store *store, struct cell_bytes bytes, uint64_t modified,
		    struct cell_error *err)
{
	struct deployment fresh = { .bytes.len = bytes.len }, *deployment = NULL;
	int r = deployment_decode(&fresh.arena, bytes, &fresh.wanted, err);

	if (r == 0 && goals_restore(&fresh.wanted, &fresh.arena) == 0)
		fresh.bytes.at = (const uint8_t *)cell_arena_strndup(&fresh.arena,
								     (const char *)bytes.at,
								     bytes.len);
	if (fresh.bytes.at)
		deployment =
			store_find(store, fresh.wanted.cell) ?: add(store, fresh.wanted.cell);
	if (!deployment) {
		cell_arena_deinit(&fresh.arena);
		return r ? r : no_memory(err, "a deployment");
	}
	cell_arena_deinit(&deployment->arena);
	deployment->arena = fresh.arena;
	deployment->bytes = fresh.bytes;
	deployment->wanted = fresh.wanted;
	deployment->modified = modified;
	return 0;
}

static int cluster_failed(struct store *store, struct cell_call *call)
{
	store->is_loaded = false;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
			 "the autoscaler cannot use the consensus cluster");
}

static int load_page(struct store *store, struct cell_call *call,
		     struct kv_range_request *request, bool *ret_has_more)
{
	struct kv_range_reply reply;
	const struct kv_pair *last;

	if (kv_key_value_range(cell_within_ms(call, TIMEOUT_MS), request, &reply))
		return cluster_failed(store, call);
	for (const struct kv_pair *pair = reply.pairs; pair < reply.pairs + reply.n_pairs;
	     pair++)
		if (remember(store, (struct cell_bytes){ pair->n_value, pair->value },
			     pair->modified, cell_error_slot(call)))
			return cell_wrap(
				cell_error_slot(call), CELL_DATA_LOSS,
				"delete the key '%.*s' of consensus, which is damaged",
				(int)pair->n_key, (const char *)pair->key);
	*ret_has_more = reply.more && reply.n_pairs;
	if (!*ret_has_more)
		return 0;
	last = &reply.pairs[reply.n_pairs - 1];
	request->n_key = last->n_key + 1;
	request->key =
		(const uint8_t *)cell_arena_strndup(cell_arena(call), (const char *)last->key,
						    last->n_key);
	return request->key ? 0 : no_memory(cell_error_slot(call), "a key");
}

int store_open(struct store *store, struct cell_call *call, enum store_kind kind)
{
	char end[] = DEPLOYMENT_PREFIX;
	struct kv_range_request request = { .n_key = sizeof end - 1,
					    .key = (const uint8_t *)DEPLOYMENT_PREFIX,
					    .n_end = sizeof end - 1,
					    .end = (const uint8_t *)end };
	bool has_more = true;
	int err = 0;

	store->is_loaded &= store->kind == kind;
	store->kind = kind;
	if (store->is_loaded || kind != STORE_CONSENSUS)
		return 0;
	/* One that the cluster lacks stays in memory, and its next store_put() imports it. */
	for (size_t i = 0; i < store->n; i++)
		store->all[i]->modified = 0;
	end[sizeof end - 2]++;
	while (!err && has_more)
		err = load_page(store, call, &request, &has_more);
	store->is_loaded = !err;
	return err;
}

/* It fails if the key is not as we last saw it: then another autoscaler has written. */
static int commit(struct store *store, struct cell_call *call, const char *cell,
		  struct cell_bytes bytes, uint64_t *modified)
{
	const char *key = cell_arena_printf(cell_arena(call), DEPLOYMENT_PREFIX "%s", cell);
	struct kv_swap swap = { .value = bytes, .modified = *modified };
	struct kv_outcome outcome;

	if (!key)
		return no_memory(cell_error_slot(call), "a key");
	swap.key = (struct cell_bytes){ .at = (const uint8_t *)key, .len = strlen(key) };
	if (kv_swap_commit(cell_within_ms(call, TIMEOUT_MS), swap, &outcome))
		return cluster_failed(store, call);
	store->is_loaded = outcome.held;
	*modified = outcome.revision;
	return outcome.held ? 0
			    : cell_refuse(call, CELL_ABORTED,
					  "%s has just changed; try again", cell);
}

int store_put(struct store *store, struct cell_call *call,
	      const struct deploy_deployment *wanted)
{
	const struct deployment *old = store_find(store, wanted->cell);
	struct cell_bytes bytes =
		message_encode(cell_arena(call), &deploy_deployment_type, wanted);
	uint64_t modified = old ? old->modified : 0, wall_ms = clock_ms(CLOCK_REALTIME);
	struct deploy_deployment next = *wanted;
	int err = 0;

	if (old && bytes.at && (modified || store->kind != STORE_CONSENSUS) &&
	    old->bytes.len == bytes.len && memcmp(old->bytes.at, bytes.at, bytes.len) == 0)
		return 0;
	if (deployment_check(wanted, cell_error_slot(call)))
		return cell_error(call)->code;
	if (store->kind == STORE_NONE)
		return deployment_needs_cluster(cell_error_slot(call));
	/* By the clock, so that two lone nodes that join never have the same one. */
	next.generation = wall_ms > next.generation ? wall_ms : next.generation + 1;
	bytes = message_encode(cell_arena(call), &deploy_deployment_type, &next);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "the deployment of %s", next.cell);
	if (store->kind == STORE_CONSENSUS)
		err = commit(store, call, next.cell, bytes, &modified);
	if (!err && (err = remember(store, bytes, modified, cell_error_slot(call))))
		store->is_loaded = false;
	return err;
}

void store_deinit(struct store *store)
{
	for (size_t i = 0; i < store->n; i++) {
		cell_arena_deinit(&store->all[i]->arena);
		cell_arena_deinit(&store->all[i]->located);
		free(store->all[i]);
	}
	free(store->all);
}
