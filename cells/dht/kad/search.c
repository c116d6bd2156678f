#include "search.h"

#include "node.h"
#include "storage.h"

#include <cell/cell.h>
#include <stdlib.h>

/*
 * A request's tag is its candidate's number. These mark what an earlier reply has left
 * out.
 */
#define TAG_CONTACTS KAD_CANDIDATES
#define TAG_RECORDS  (2 * KAD_CANDIDATES)
/* A page has two announcements at least. */
#define PAGES_MAX (KAD_SLOTS_MAX / 2)
/*
 * Liars can keep a search busy. After so long it asks for no further page, and no further
 * node.
 */
#define PAGING_US (5 * KAD_SECOND_US)
#define ASKING_US (15 * KAD_SECOND_US)

static bool is_quick(const struct kad_search *search)
{
	return search->mode == KAD_SEARCH_QUICK || search->mode == KAD_SEARCH_QUICK_UNCACHED;
}

static bool wants_records(const struct kad_search *search)
{
	return is_quick(search) || search->mode == KAD_SEARCH_FULL;
}

static bool is_self(const struct kad_search *search, const struct kad_contact *contact)
{
	return kad_id_equals(&contact->id, &search->node->routing.self);
}

/* The lookups around a crowded key leave the crowd out. */
static bool is_in_crowd(const struct kad_search *search, const struct kad_contact *contact)
{
	return search->n_lookups > 1 &&
	       kad_distance(&contact->id, &search->key) <
		       kad_distance(&search->lookup.target, &search->key) / 4;
}

/* Next to a crowd, the last writer may have missed the nodes that have voted. */
static bool has_quorum(const struct kad_search *search)
{
	return search->has_immutable ||
	       (search->n_votes >= KAD_QUORUM && search->n_lookups == 1 &&
		!kad_lookup_may_be_crowded(&search->lookup));
}

/* ---- records ---- */

bool kad_search_record(const struct kad_search *search, size_t i,
		       struct kad_record *ret_record)
{
	const struct kad_entry *entry;

	if (i >= search->records.n)
		return false;
	entry = kad_memtable_at(&search->records, i);
	return kad_record_parse(ret_record, entry->bytes, entry->len);
}

/*
 * Keep RECORD if it is the best of its slot so far. The entry's stored_ms counts the nodes
 * that have shown the slot. False if it is forged, or of another key.
 */
static bool record_take(struct kad_search *search, const struct kad_record *record,
			bool is_verified)
{
	struct kad_entry entry = { kad_record_slot(record), 1, record->bytes, record->len },
			 old;
	struct kad_map *map = &search->records.map;
	struct kad_record best;

	if (!kad_id_equals(&entry.slot.key, &search->key))
		return false;
	if (map->seek(map, &entry.slot, &old) &&
	    memcmp(&old.slot, &entry.slot, sizeof old.slot) == 0 &&
	    kad_record_parse(&best, old.bytes, old.len)) {
		entry.stored_ms += old.stored_ms;
		if (kad_record_compare(record, &best) <= 0) {
			entry.bytes = old.bytes;
			entry.len = old.len;
			is_verified = true;
		}
	}
	if (!is_verified && !kad_record_is_authentic(record))
		return false;
	(void)map->put(map, &entry);
	return true;
}

unsigned kad_search_witnesses(const struct kad_search *search, size_t i)
{
	return (unsigned)kad_memtable_at(&search->records, i)->stored_ms;
}

/*
 * A path has one vote, and so has an id. A node far from the key has none: anybody can leave
 * an old version there, where no writer will ever replace it.
 */
static void vote(struct kad_search *search, struct kad_candidate *candidate,
		 const struct kad_record *record, unsigned flags)
{
	struct kad_lookup *lookup = &search->lookup;
	bool may_vote = is_quick(search) && record->kind != KAD_ANNOUNCEMENT &&
			!kad_lookup_has_record_of(lookup, &candidate->contact.id);
	bool is_near =
		kad_distance(&candidate->contact.id, &search->key) <= lookup->options.radius;

	if (!search->hops)
		search->hops = candidate->hops;
	candidate->has_record = true;
	candidate->sequence = record->sequence;
	if (may_vote && record->kind == KAD_IMMUTABLE)
		search->has_immutable = true;
	else if (may_vote && (is_near || (flags & KAD_CACHED)) &&
		 kad_lookup_end_path(lookup, candidate))
		search->n_votes++;
	else
		return;
	search->n_hot += (flags & KAD_HOT) != 0;
	lookup->width =
		search->n_votes < KAD_QUORUM ? KAD_QUORUM - search->n_votes : KAD_CANDIDATES;
}

/* Announcements come in the order of their owners, so a node shows each only once. */
static bool is_in_order(struct kad_candidate *candidate, const struct kad_record *record)
{
	struct kad_id start;

	if (record->kind != KAD_ANNOUNCEMENT)
		return !candidate->has_record;
	memcpy(start.bytes, record->owner, sizeof start.bytes);
	if (candidate->has_record && kad_id_prefix(&start) <= candidate->last_owner)
		return false;
	candidate->last_owner = kad_id_prefix(&start);
	return true;
}

/* Returns how many were taken, or -1 if one is forged. */
static int records_take(struct kad_search *search, struct kad_candidate *candidate,
			const struct kad_packet *reply)
{
	int n = 0;

	for (unsigned i = 0; wants_records(search) && i < reply->n_records; i++) {
		const struct kad_record *record = &reply->records[i];

		/* The clocks of honest nodes may disagree on what is current. */
		if (!kad_record_is_current(record, search->node->wall_ms) ||
		    !endpoint_shares(&candidate->contact.at, record->scope) ||
		    !is_in_order(candidate, record))
			continue;
		if (!record_take(search, record, false)) {
			search->node->counters.rejected++;
			return -1;
		}
		if (!candidate->has_record)
			vote(search, candidate, record, reply->flags);
		n++;
	}
	return n;
}

/* ---- requests ---- */

/* FROM: only records from this slot on. NULL: all. */
static bool ask(struct kad_search *search, struct kad_candidate *candidate, unsigned tag,
		unsigned flags, const struct kad_slot *from)
{
	struct kad_packet request;

	kad_packet_init(&request, KAD_FIND,
			flags | (search->mode == KAD_SEARCH_QUICK ? 0 : KAD_NO_CACHE));
	request.target = search->lookup.target;
	request.from = from ? *from : (struct kad_slot){ .key = search->key };
	search->n_requests++;
	return kad_request_send(search->node, &search->asker,
				tag | (unsigned)(candidate - search->lookup.candidates),
				&candidate->contact, &request);
}

static void ask_first(struct kad_search *search, struct kad_candidate *candidate)
{
	unsigned flags = (search->is_direct ? 0 : search->node->config.families) |
			 (wants_records(search) ? KAD_WANTS_RECORDS : 0);

	if (search->node->now_us - search->began_us > ASKING_US ||
	    !ask(search, candidate, 0, flags, NULL))
		kad_lookup_failed(&search->lookup, candidate);
}

static void ask_contacts(struct kad_search *search, struct kad_candidate *candidate)
{
	if (!has_quorum(search) && !search->is_direct)
		search->n_pages += ask(search, candidate, TAG_CONTACTS,
				       search->node->config.families, NULL);
}

static void ask_records(struct kad_search *search, struct kad_candidate *candidate,
			const struct kad_record *last)
{
	struct kad_slot from = kad_record_slot(last);

	if (last->kind != KAD_ANNOUNCEMENT || ++candidate->pages > PAGES_MAX ||
	    search->node->now_us - search->began_us > PAGING_US)
		return;
	(void)kad_slot_next(&from);
	search->n_pages += ask(search, candidate, TAG_RECORDS, KAD_WANTS_RECORDS, &from);
}

/* Whether contact number I repeats an address of REPLY, or is one too many of its network. */
static bool is_surplus(const struct kad_packet *reply, const uint64_t *networks, unsigned i)
{
	unsigned n_alike = 0;

	for (unsigned j = 0; j < i; j++) {
		if (networks[j] != networks[i])
			continue;
		if (endpoint_is_equal(&reply->contacts[j].at, &reply->contacts[i].at))
			return true;
		n_alike++;
	}
	return networks[i] && n_alike >= KAD_PER_NETWORK;
}

/* A node cannot make us send to a narrower network than its own, nor much to any one. */
static void contacts_take(struct kad_search *search, const struct kad_candidate *from,
			  const struct kad_packet *reply)
{
	enum endpoint_scope scope = endpoint_scope(&from->contact.at);
	uint64_t networks[KAD_K];

	for (unsigned i = 0; i < reply->n_contacts && !search->is_direct; i++) {
		const struct kad_contact *contact = &reply->contacts[i];

		networks[i] = endpoint_network(&contact->at);
		if (endpoint_is_usable(&contact->at) &&
		    endpoint_scope(&contact->at) <= scope &&
		    (endpoint_family(&contact->at) & search->node->config.families) &&
		    kad_id_prefix(&contact->id) && !is_self(search, contact) &&
		    !is_in_crowd(search, contact) && !is_surplus(reply, networks, i))
			kad_lookup_learn(&search->lookup, from, contact);
	}
}

static void on_outcome(struct kad_asker *asker, unsigned tag, enum kad_outcome outcome,
		       const struct kad_contact *from, const struct kad_packet *reply)
{
	struct kad_search *search = cell_container_of(asker, struct kad_search, asker);
	struct kad_candidate *candidate = &search->lookup.candidates[tag % KAD_CANDIDATES];
	int n_records = reply ? records_take(search, candidate, reply) : -1;
	bool is_good = n_records >= 0;

	if (tag >= KAD_CANDIDATES) {
		search->n_pages -= outcome != KAD_IS_SLOW;
	} else if (outcome == KAD_IS_SLOW) {
		kad_lookup_slow(&search->lookup, candidate);
	} else if (is_good) {
		candidate->contact.rtt_us = from->rtt_us;
		candidate->token = reply->token;
		kad_lookup_answered(&search->lookup, candidate);
	} else {
		kad_lookup_failed(&search->lookup, candidate);
	}
	if (is_good && !(tag & TAG_RECORDS))
		contacts_take(search, candidate, reply);
	if (is_good && tag < KAD_CANDIDATES && (reply->flags & KAD_MORE_CONTACTS))
		ask_contacts(search, candidate);
	if (n_records > 0 && !(tag & TAG_CONTACTS) && (reply->flags & KAD_MORE_RECORDS))
		ask_records(search, candidate, &reply->records[reply->n_records - 1]);
	list_move(&search->node->ready, &search->in_ready);
}

/* ---- lookups ---- */

/* This node answers from its own map. */
static void self_add(struct kad_search *search)
{
	struct kad_node *node = search->node;
	struct kad_slot from = { .key = search->key };
	struct kad_candidate *self =
		kad_lookup_start_at(&search->lookup,
				    &(struct kad_contact){ .id = node->routing.self });
	struct kad_record record;

	kad_lookup_answered(&search->lookup, self);
	while (wants_records(search) &&
	       kad_storage_next(node->map, &from, node->wall_ms, &record))
		if (record_take(search, &record, true) && !self->has_record)
			vote(search, self, &record, 0);
}

static void lookup_init(struct kad_search *search, const struct kad_id *target)
{
	struct kad_node *node = search->node;
	const struct kad_lookup_options options = {
		.radius = kad_routing_radius(&node->routing),
		.paths = node->config.paths,
		.prefers_near = node->config.prefers_near && is_quick(search),
		.goes_deep = is_quick(search),
		.only_paths = search->mode == KAD_SEARCH_SCOUT,
	};

	kad_lookup_init(&search->lookup, target, &options);
	search->n_lookups++;
	search->n_pages = 0;
	node->counters.lookups += !search->is_direct;
}

static void lookup_begin(struct kad_search *search, const struct kad_id *target)
{
	struct kad_node *node = search->node;
	struct kad_contact starts[KAD_STARTS];
	unsigned n = kad_node_closest(node, target, starts, KAD_STARTS);

	lookup_init(search, target);
	for (unsigned i = 0; i < n; i++)
		if (!is_in_crowd(search, &starts[i]))
			(void)kad_lookup_start_at(&search->lookup, &starts[i]);
	if (!node->config.is_client || n == 0)
		self_add(search);
}

static bool is_holder(const struct kad_search *search, const struct kad_id *id)
{
	for (unsigned i = 0; i < search->n_holders; i++)
		if (kad_id_equals(&search->holders[i].contact.id, id))
			return true;
	return false;
}

static void lookup_end(struct kad_search *search)
{
	struct kad_candidate *closest[KAD_K];
	unsigned n = kad_lookup_closest(&search->lookup, closest);

	kad_asker_stop(&search->asker);
	for (unsigned i = 0; i < n; i++)
		if (search->n_lookups == 1 || !is_holder(search, &closest[i]->contact.id))
			search->holders[search->n_holders++] = (struct kad_holder){
				.contact = closest[i]->contact,
				.token = closest[i]->token,
				.sequence = closest[i]->sequence,
				.has_record = closest[i]->has_record,
				.is_self = is_self(search, &closest[i]->contact),
			};
}

/*
 * A random point of the key's region: first in its outer half, then ever nearer.
 * The nodes around it are the key's honest neighbours, and no crowd can wait for it there.
 */
static struct kad_id region_point(struct kad_search *search)
{
	uint64_t bit = UINT64_C(1) << (63 - __builtin_clzll(search->lookup.options.radius));

	bit >>= search->n_lookups - 1;
	return kad_id_at(&search->key, bit | (kad_node_random(search->node) & (bit - 1)));
}

static bool needs_region(struct kad_search *search)
{
	if (has_quorum(search) || !wants_records(search))
		return false;
	return search->n_lookups == 1 ? kad_lookup_is_crowded(&search->lookup)
				      : search->n_lookups <= KAD_REGION_LOOKUPS;
}

/* ---- the whole ---- */

/* Readers mend what they see: a node with an old version gets the best one. */
static void repair(struct kad_search *search, const struct kad_record *best)
{
	struct kad_slot slot = kad_record_slot(best);
	struct kad_offer offer = { .record = best, .slot = &slot, .is_verified = true };
	struct kad_node *node = search->node;
	struct kad_packet request;
	struct kad_record winner;

	for (unsigned i = 0; i < search->n_holders; i++) {
		const struct kad_holder *holder = &search->holders[i];

		if (!holder->has_record || holder->sequence >= best->sequence)
			continue;
		if (holder->is_self) {
			(void)kad_storage_offer(node->map, &offer, node->wall_ms, &winner);
		} else if (endpoint_shares(&holder->contact.at, best->scope)) {
			kad_packet_init(&request, KAD_STORE, 0);
			request.token = holder->token;
			request.records[0] = *best;
			(void)kad_request_send(node, NULL, 0, &holder->contact, &request);
		}
	}
}

static void finish(struct kad_search *search)
{
	struct kad_record best;

	if (is_quick(search) && kad_search_record(search, 0, &best)) {
		if (best.kind == KAD_MUTABLE)
			repair(search, &best);
		/* One liar must not make us keep a value that may change. */
		search->was_cached = search->n_hot > (best.kind == KAD_MUTABLE);
		if (search->was_cached)
			kad_cache_put(search->node, &search->key, &best);
	}
	search->on_done(search, search->userdata);
}

static bool lookup_go_on(struct kad_search *search)
{
	struct kad_candidate *closest[KAD_K];
	/* A reader need not wait for the last few of many. */
	bool waits_for_slow =
		!is_quick(search) ||
		(!search->records.n && kad_lookup_closest(&search->lookup, closest) < KAD_K);
	struct kad_candidate *candidate;

	if (has_quorum(search))
		return false;
	while ((candidate = kad_lookup_next(&search->lookup)))
		ask_first(search, candidate);
	return search->n_pages || !kad_lookup_is_done(&search->lookup, waits_for_slow);
}

static void step(struct kad_search *search)
{
	while (search->n_lookups && !lookup_go_on(search)) {
		struct kad_id point;

		lookup_end(search);
		if (!needs_region(search)) {
			finish(search);
			return;
		}
		point = region_point(search);
		lookup_begin(search, &point);
	}
	/* The cache has answered. */
	if (!search->n_lookups)
		search->on_done(search, search->userdata);
}

void kad_searches_run(struct kad_node *node)
{
	struct kad_search *search;

	while ((search = list_first(&node->ready, struct kad_search, in_ready))) {
		list_unlink(&search->in_ready);
		step(search);
	}
}

static struct kad_search *search_new(struct kad_node *node, const struct kad_id *key,
				     enum kad_search_mode mode, kad_search_fn *on_done,
				     void *userdata)
{
	struct kad_search *search = malloc(sizeof *search);

	if (!search)
		return NULL;
	memset(search, 0, offsetof(struct kad_search, lookup));
	search->node = node;
	search->key = *key;
	search->mode = mode;
	search->began_us = node->now_us;
	search->on_done = on_done;
	search->userdata = userdata;
	kad_memtable_init(&search->records);
	kad_asker_init(&search->asker, on_outcome);
	list_append(&node->ready, &search->in_ready);
	return search;
}

struct kad_search *kad_search_start(struct kad_node *node, const struct kad_id *key,
				    enum kad_search_mode mode, kad_search_fn *on_done,
				    void *userdata)
{
	struct kad_search *search = search_new(node, key, mode, on_done, userdata);
	struct kad_record cached;

	if (!search)
		return NULL;
	if (mode == KAD_SEARCH_QUICK && kad_cache_get(node, key, false, &cached))
		(void)record_take(search, &cached, true);
	else
		lookup_begin(search, key);
	return search;
}

struct kad_search *kad_search_start_at(struct kad_node *node, const struct kad_id *key,
				       const struct kad_contact *at, kad_search_fn *on_done,
				       void *userdata)
{
	struct kad_search *search = search_new(node, key, KAD_SEARCH_FULL, on_done, userdata);

	if (!search)
		return NULL;
	search->is_direct = true;
	lookup_init(search, key);
	(void)kad_lookup_start_at(&search->lookup, at);
	return search;
}

void kad_search_free(struct kad_search *search)
{
	if (!search)
		return;
	kad_asker_stop(&search->asker);
	list_unlink(&search->in_ready);
	kad_memtable_clear(&search->records);
	free(search);
}
