/* Announce and Find. A node has one record for a name, however many callers announce it. */
#include "rpc.h"

#include "kad/storage.h"
#include "provider.h"

#include "gateway.cell.h"

#include <cell/internal/address.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>

/* Between two looks at whether it must be published again. */
#define CHECK_MS 2000

struct announcement {
	struct list in_dht;
	struct dht *dht;
	struct kad_id salt;
	uint64_t ttl_ms;
	bool is_listed; /* set when its first put begins */
	/* Of the last publication. */
	struct kad_id value_hash;
	uint64_t renew_us, expires_ms;
	bool was_alone;
};

static struct kad_record record_of(struct announcement *announcement)
{
	struct dht *dht = announcement->dht;
	uint64_t now_ms = dht_enter(dht)->wall_ms;

	/* The clock orders versions over a restart, too. */
	dht->announced = now_ms > dht->announced ? now_ms : dht->announced + 1;
	return (struct kad_record){ .kind = KAD_ANNOUNCEMENT,
				    .sequence = dht->announced,
				    .forget_ms = announcement->expires_ms,
				    .owner = dht->kad.config.key,
				    .salt = announcement->salt.bytes };
}

static int record_store(struct dht *dht, struct cell_call *call,
			const struct kad_record *fields, struct dht_stored *out)
{
	uint8_t bytes[KAD_RECORD_MAX];
	struct kad_record record = kad_record_make(bytes, fields, dht->secret);

	return rpc_store(dht, call, &(struct kad_put_options){ .record = &record }, out);
}

/* ---- withdrawing ---- */

/* Another caller that keeps the name listed, or NULL. */
static struct announcement *heir_of(const struct announcement *announcement)
{
	struct announcement *other;

	list_walk(other, &announcement->dht->announcements, struct announcement, in_dht)
		if (other->is_listed && kad_id_equals(&other->salt, &announcement->salt))
			return other;
	return NULL;
}

/* A task, as the caller's own call has been cancelled. It frees the announcement. */
static void withdraw(struct cell_call *call, void *userdata)
{
	struct announcement *announcement = userdata, *heir = heir_of(announcement);
	struct kad_record record = record_of(announcement);
	struct dht_stored stored;

	if (heir) {
		heir->renew_us = 0;
		if (heir->expires_ms < announcement->expires_ms)
			heir->expires_ms = announcement->expires_ms;
	} else {
		/* If this fails, it stays listed until its TTL is over. */
		(void)record_store(announcement->dht, call, &record, &stored);
	}
	free(announcement);
}

/* ---- publishing ---- */

/* False if the gateway does not answer. */
static bool addresses_add(struct dht *dht, struct cell_call *call, struct provider *provider)
{
	struct gateway_gateway_status status;
	struct endpoint at;

	if (!dht->has_gateway)
		return true;
	if (gateway_status(cell_within_ms(call, CHECK_MS), &status) < 0)
		return false;
	for (size_t i = 0; i < status.n_addresses; i++) {
		const char *via = address_via(status.addresses[i]);

		if (endpoint_parse(&at, via ? via : status.addresses[i], NULL) == 0)
			provider_add(provider, &at, via, dht_scope(dht));
	}
	return true;
}

/* Publish it if that is due, or if it has changed. */
static int publish(struct announcement *announcement, struct cell_call *call,
		   const struct dht_announce_request *in, struct dht_stored_sink *out)
{
	struct provider provider = { .data = in->data, .data_len = in->n_data };
	struct dht *dht = announcement->dht;
	bool is_whole = addresses_add(dht, call, &provider);
	struct kad_record record = record_of(announcement);
	uint8_t value[KAD_ANNOUNCEMENT_MAX];
	struct dht_stored stored;
	struct kad_id hash;

	(void)snprintf(provider.node, sizeof provider.node, "%s", dht->node);
	record.value = value;
	record.value_len = provider_encode(value, &provider);
	hash = kad_hash(value, record.value_len);
	if (announcement->is_listed && dht->kad.now_us < announcement->renew_us &&
	    (!is_whole || kad_id_equals(&hash, &announcement->value_hash)) &&
	    !(announcement->was_alone && dht->kad.routing.n_good))
		return 0;
	record.scope = provider_scope(&provider);
	record.expires_ms = dht->kad.wall_ms + announcement->ttl_ms;
	if (record.forget_ms < record.expires_ms)
		announcement->expires_ms = record.forget_ms = record.expires_ms;
	announcement->is_listed = true;
	announcement->renew_us = 0;
	announcement->value_hash = hash;
	announcement->was_alone = dht->kad.routing.n_good == 0;
	/* The next check tries again. */
	if (record_store(dht, call, &record, &stored) < 0)
		return dht_stored_send(out, &(struct dht_stored){ 0 });
	announcement->renew_us = dht->kad.now_us + announcement->ttl_ms * 1000 / 2;
	return dht_stored_send(out, &stored);
}

static int keep(struct announcement *announcement, struct cell_call *call,
		const struct dht_announce_request *in, struct dht_stored_sink *out)
{
	uint64_t pause_ms =
		announcement->ttl_ms / 4 < CHECK_MS ? announcement->ttl_ms / 4 : CHECK_MS;
	struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	while (!err) {
		err = publish(announcement, call, in, out);
		cell_rewind(call, mark);
		err = err ? err : cell_sleep_ms(call, pause_ms);
	}
	return err;
}

static int request_check(struct cell_call *call, const struct dht_announce_request *in,
			 struct announcement *announcement)
{
	const char *name = *in->name ? in->name : cell_call_peer(call)->cell;
	int err = rpc_salt(call, name, &announcement->salt);

	if (!err && in->n_data > PROVIDER_DATA_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the data has at most %d bytes, not %zu",
				   PROVIDER_DATA_MAX, in->n_data);
	if (!err && in->ttl_s && in->ttl_s < CELL_ANNOUNCE_TTL_MIN_S)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the TTL of an announcement is at least %d s",
				   CELL_ANNOUNCE_TTL_MIN_S);
	return err ? err : rpc_ttl_ms(call, in->ttl_s, &announcement->ttl_ms);
}

int rpc_announce(struct cell_call *call, void *self, const struct dht_announce_request *in,
		 struct dht_stored_sink *out)
{
	struct announcement *announcement = calloc(1, sizeof *announcement);
	struct dht *dht = self;
	int err;

	if (!announcement)
		return no_memory(cell_error_slot(call), "an announcement");
	announcement->dht = dht;
	err = request_check(call, in, announcement);
	if (!err) {
		list_append(&dht->announcements, &announcement->in_dht);
		cell_idle_begin(call);
		err = keep(announcement, call, in, out);
		cell_idle_end(call);
		list_unlink(&announcement->in_dht);
	}
	if (!announcement->is_listed ||
	    cell_spawn_task(dht->call, withdraw, announcement) < 0)
		free(announcement);
	return err;
}

/* ---- finding ---- */

static bool provider_copy(struct cell_call *call, const struct kad_record *record,
			  const struct provider *provider, struct dht_provider *out)
{
	struct cell_arena *arena = cell_arena(call);
	const char **addresses =
		cell_arena_calloc(arena, PROVIDER_ADDRESSES_MAX, sizeof *addresses);
	char text[sizeof ADDRESS_VIA + ADDRESS_TEXT_SIZE] = ADDRESS_VIA;
	bool has_memory = addresses;

	for (unsigned i = 0; has_memory && i < provider->n_addresses; i++) {
		(void)endpoint_print(text + strlen(ADDRESS_VIA), &provider->addresses[i]);
		addresses[i] = cell_arena_strdup(arena, provider->is_via[i]
								? text
								: text + strlen(ADDRESS_VIA));
		has_memory = addresses[i];
	}
	*out = (struct dht_provider){ .n_owner = KAD_KEY_SIZE,
				      .owner = rpc_copy(call, record->owner, KAD_KEY_SIZE),
				      .node = cell_arena_strdup(arena, provider->node),
				      .n_addresses = provider->n_addresses,
				      .addresses = addresses,
				      .n_data = provider->data_len,
				      .data = rpc_copy(call, provider->data,
						       provider->data_len),
				      .expires_ms = record->expires_ms };
	return has_memory && out->owner && out->node && out->data;
}

/* Add the providers that WITNESSES nodes have shown; for KAD_K, also those that more have. */
static int providers_add(struct cell_call *call, const struct kad_search *search,
			 unsigned witnesses, struct dht_provider *providers, size_t *n)
{
	struct kad_record record;
	struct provider provider;

	for (size_t i = 0; *n < KAD_PROVIDERS_MAX && kad_search_record(search, i, &record);
	     i++) {
		unsigned shown = kad_search_witnesses(search, i);

		if ((shown < KAD_K ? shown : KAD_K) == witnesses &&
		    kad_record_is_visible(&record, search->node->wall_ms) &&
		    provider_decode(&provider, &record) &&
		    !provider_copy(call, &record, &provider, &providers[(*n)++]))
			return no_memory(cell_error_slot(call), "the providers");
	}
	return 0;
}

int rpc_find(struct cell_call *call, void *self, const struct dht_find_request *in,
	     struct dht_providers *out)
{
	struct dht_provider *providers =
		cell_arena_calloc(cell_arena(call), KAD_PROVIDERS_MAX, sizeof *providers);
	cell_cleanup(kad_search_freep) struct kad_search *search = NULL;
	struct kad_id salt, key;
	int err = providers ? rpc_salt(call, in->name, &salt)
			    : no_memory(cell_error_slot(call), "the providers");

	if (err)
		return err;
	key = kad_key_of_announcement(salt.bytes);
	err = dht_search_run(self, call, &key, KAD_SEARCH_FULL, &search);
	out->providers = providers;
	/*
	 * One holder can make up any number of them. So those that most holders show come
	 * first.
	 */
	for (unsigned witnesses = KAD_K; !err && witnesses > 0; witnesses--)
		err = providers_add(call, search, witnesses, providers, &out->n_providers);
	return err;
}
