#include "rendezvous.h"

#include <cell/bytes.h>
#include <cell/internal/bucket.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define ENTRIES_MAX (ROSTER_MAX + RENDEZVOUS_STRANGERS_MAX)
/* Sites share these by a keyed hash. */
#define SITE_BUCKETS 256

/* A registration. */
struct entry {
	struct relay_end end;
	struct endpoint_list locals;
	uint64_t id;
	uint64_t cookie_ns; /* when the cookie of its last request was issued */
	uint64_t renewed_ns;
};

struct rendezvous {
	const struct identity *identity;
	uint8_t secret[RENDEZVOUS_SECRET_SIZE];
	struct relay relay;    /* it has the options, the members and the sender */
	struct entry *entries; /* NULL before the first one */
	size_t n_entries;      /* expired ones included */
	uint64_t bucket_ns;
	uint64_t site_buckets_ns[SITE_BUCKETS];
};

/* A datagram that is being answered. */
struct request {
	const struct endpoint_pair *pair;
	const struct datagram *datagram;
	uint64_t now_ns;
};

struct rendezvous *rendezvous_new(const struct identity *identity,
				  const struct nat_options *options,
				  const uint8_t secret[RENDEZVOUS_SECRET_SIZE],
				  struct membership members, struct datagram_sender sender)
{
	struct rendezvous *rendezvous = calloc(1, sizeof *rendezvous);

	if (!rendezvous)
		return NULL;
	rendezvous->identity = identity;
	memcpy(rendezvous->secret, secret, sizeof rendezvous->secret);
	rendezvous->relay =
		(struct relay){ .options = options, .members = members, .sender = sender };
	return rendezvous;
}

void rendezvous_free(struct rendezvous *rendezvous)
{
	if (!rendezvous)
		return;
	relay_deinit(&rendezvous->relay);
	sodium_memzero(rendezvous->secret, sizeof rendezvous->secret);
	free(rendezvous->entries);
	free(rendezvous);
}

static void answer(const struct rendezvous *rendezvous, const struct request *request,
		   struct datagram reply)
{
	reply.id = request->datagram->id;
	datagram_send(&rendezvous->relay.sender, request->pair, &reply, rendezvous->identity);
}

static void refuse(const struct rendezvous *rendezvous, const struct request *request,
		   enum datagram_refusal why)
{
	answer(rendezvous, request,
	       (struct datagram){ .type = DATAGRAM_REFUSED, .refusal = (uint8_t)why });
}

/* ---- registrations ----------------------------------------------------------------- */

static bool is_member(const struct rendezvous *rendezvous,
		      const uint8_t key[IDENTITY_KEY_SIZE])
{
	return rendezvous->relay.members.has(rendezvous->relay.members.userdata, key);
}

static bool is_served(const struct rendezvous *rendezvous,
		      const uint8_t key[IDENTITY_KEY_SIZE])
{
	enum nat_audience audience = rendezvous->relay.options->introduce;

	return audience == NAT_ANYONE ||
	       (audience == NAT_MEMBERS && is_member(rendezvous, key));
}

static bool is_live(const struct rendezvous *rendezvous, const struct entry *entry,
		    uint64_t now_ns)
{
	return now_ns - entry->renewed_ns < RENDEZVOUS_LIFETIME_NS &&
	       is_served(rendezvous, entry->end.key);
}

static struct entry *entry_find(const struct rendezvous *rendezvous,
				const uint8_t key[IDENTITY_KEY_SIZE], uint64_t now_ns)
{
	for (size_t i = 0; i < rendezvous->n_entries; i++) {
		struct entry *entry = &rendezvous->entries[i];

		if (memcmp(entry->end.key, key, IDENTITY_KEY_SIZE) == 0)
			return is_live(rendezvous, entry, now_ns) ? entry : NULL;
	}
	return NULL;
}

static void entries_sweep(struct rendezvous *rendezvous, uint64_t now_ns)
{
	size_t n = 0;

	for (size_t i = 0; i < rendezvous->n_entries; i++)
		if (is_live(rendezvous, &rendezvous->entries[i], now_ns))
			rendezvous->entries[n++] = rendezvous->entries[i];
	rendezvous->n_entries = n;
}

static bool has_room_for_stranger(const struct rendezvous *rendezvous,
				  const struct endpoint *from)
{
	const struct endpoint site = endpoint_site(from);
	size_t n_strangers = 0, n_of_site = 0;

	for (size_t i = 0; i < rendezvous->n_entries; i++) {
		const struct relay_end *other = &rendezvous->entries[i].end;
		const struct endpoint other_site = endpoint_site(&other->pair.remote);

		if (is_member(rendezvous, other->key))
			continue;
		n_strangers++;
		n_of_site += endpoint_is_equal(&site, &other_site);
	}
	return n_strangers < RENDEZVOUS_STRANGERS_MAX && n_of_site < RENDEZVOUS_SITE_MAX;
}

/* NULL if there is no room. */
static struct entry *entry_new(struct rendezvous *rendezvous, const struct request *request)
{
	entries_sweep(rendezvous, request->now_ns);
	if (!rendezvous->entries)
		rendezvous->entries = calloc(ENTRIES_MAX, sizeof *rendezvous->entries);
	if (!rendezvous->entries || rendezvous->n_entries == ENTRIES_MAX)
		return NULL;
	if (!is_member(rendezvous, request->datagram->key) &&
	    !has_room_for_stranger(rendezvous, &request->pair->remote))
		return NULL;
	return &rendezvous->entries[rendezvous->n_entries++];
}

/* ---- who is asking ----------------------------------------------------------------- */

static void mac_make(const struct rendezvous *rendezvous, uint8_t ret_mac[DATAGRAM_MAC_SIZE],
		     const uint8_t *bytes, size_t len)
{
	(void)crypto_generichash(ret_mac, DATAGRAM_MAC_SIZE, bytes, len, rendezvous->secret,
				 sizeof rendezvous->secret);
}

static struct datagram_cookie cookie_make(const struct rendezvous *rendezvous,
					  const struct request *request, uint64_t issued_ns)
{
	const struct endpoint *from = &request->pair->remote;
	struct datagram_cookie cookie = { .issued_ns = issued_ns };
	uint8_t text[8 + 2 + sizeof from->ip + IDENTITY_KEY_SIZE];

	cell_store_u64(text, issued_ns);
	cell_store_u16(text + 8, from->port);
	memcpy(text + 10, from->ip, sizeof from->ip);
	memcpy(text + 10 + sizeof from->ip, request->datagram->key, IDENTITY_KEY_SIZE);
	mac_make(rendezvous, cookie.mac, text, sizeof text);
	return cookie;
}

static bool has_cookie(const struct rendezvous *rendezvous, const struct request *request)
{
	const struct datagram_cookie *given = &request->datagram->cookie;
	struct datagram_cookie right = cookie_make(rendezvous, request, given->issued_ns);

	return request->now_ns - given->issued_ns < RENDEZVOUS_LIFETIME_NS &&
	       sodium_memcmp(given->mac, right.mac, sizeof right.mac) == 0;
}

static void retry(const struct rendezvous *rendezvous, const struct request *request)
{
	answer(rendezvous, request,
	       (struct datagram){
		       .type = DATAGRAM_RETRY,
		       .cookie = cookie_make(rendezvous, request, request->now_ns) });
}

/*
 * Checks the signature if the budget allows. A member's keep-alive (OWN is its registration)
 * is charged to its site only, so that a flood from elsewhere does not unregister it.
 */
static bool is_authentic(struct rendezvous *rendezvous, const struct request *request,
			 const struct entry *own)
{
	const struct endpoint *from = &request->pair->remote, site = endpoint_site(from);
	bool is_exempt = own && endpoint_is_equal(&own->end.pair.remote, from) &&
			 is_member(rendezvous, own->end.key);
	uint8_t hash[DATAGRAM_MAC_SIZE];

	mac_make(rendezvous, hash, site.ip, sizeof site.ip);
	if (!bucket_take(&rendezvous->site_buckets_ns[hash[0] % SITE_BUCKETS],
			 NAT_S / RENDEZVOUS_SITE_PER_S, NAT_S, request->now_ns))
		return false;
	if (!is_exempt && !bucket_take(&rendezvous->bucket_ns, NAT_S / RENDEZVOUS_ALL_PER_S,
				       NAT_S, request->now_ns))
		return false;
	return datagram_is_signed_by(request->datagram, request->datagram->key);
}

/* ---- requests ---------------------------------------------------------------------- */

static struct relay_end end_of(const struct request *request)
{
	struct relay_end end = { .pair = *request->pair };

	memcpy(end.key, request->datagram->key, sizeof end.key);
	return end;
}

/* ENTRY is the key's registration, or NULL. */
static enum datagram_refusal enrol(struct rendezvous *rendezvous,
				   const struct request *request, struct entry *entry)
{
	const struct datagram *datagram = request->datagram;

	/* Else another rendezvous of that node could pass its requests on, and take its
	 * place. */
	if (memcmp(datagram->target, rendezvous->identity->key, IDENTITY_KEY_SIZE) != 0)
		return REFUSAL_OTHER_KEY;
	if (!is_served(rendezvous, datagram->key))
		return REFUSAL_NOT_SERVED;
	if (!entry)
		entry = entry_new(rendezvous, request);
	if (!entry)
		return REFUSAL_FULL;
	*entry = (struct entry){
		.end = end_of(request),
		.locals = datagram->locals,
		.id = datagram->id,
		.cookie_ns = datagram->cookie.issued_ns,
		.renewed_ns = request->now_ns,
	};
	return REFUSAL_NONE;
}

static void register_take(struct rendezvous *rendezvous, const struct request *request)
{
	struct entry *entry = entry_find(rendezvous, request->datagram->key, request->now_ns);
	enum datagram_refusal why;

	/* Each cookie counts once, and in order: a replay cannot move a node back. */
	if (entry && request->datagram->cookie.issued_ns <= entry->cookie_ns) {
		retry(rendezvous, request);
		return;
	}
	if (!is_authentic(rendezvous, request, entry))
		return;
	why = enrol(rendezvous, request, entry);
	if (why)
		refuse(rendezvous, request, why);
	else
		answer(rendezvous, request,
		       (struct datagram){
			       .type = DATAGRAM_REGISTERED,
			       .cookie = cookie_make(rendezvous, request, request->now_ns),
			       .observed = request->pair->remote,
		       });
}

static void introduce(const struct rendezvous *rendezvous, const struct request *request,
		      const struct entry *node)
{
	const struct datagram introduction = {
		.type = DATAGRAM_INTRODUCTION,
		.id = node->id,
		.call_id = request->datagram->id,
		.observed = request->pair->remote,
	};
	struct datagram candidates = { .type = DATAGRAM_CANDIDATES,
				       .observed = node->end.pair.remote };

	/* Local addresses are of use only behind the same NAT, and nobody else's business. */
	if (endpoint_is_same_ip(&candidates.observed, &introduction.observed))
		candidates.locals = node->locals;
	datagram_send(&rendezvous->relay.sender, &node->end.pair, &introduction, NULL);
	answer(rendezvous, request, candidates);
}

static void circuit_open(struct rendezvous *rendezvous, const struct request *request,
			 const struct entry *node)
{
	const struct relay_end caller = end_of(request);
	enum datagram_refusal why = relay_open(&rendezvous->relay, request->datagram->id,
					       &caller, &node->end, request->now_ns);

	if (why)
		refuse(rendezvous, request, why);
	else
		answer(rendezvous, request, (struct datagram){ .type = DATAGRAM_CIRCUIT });
}

static void call_take(struct rendezvous *rendezvous, const struct request *request)
{
	const struct entry *node =
		entry_find(rendezvous, request->datagram->target, request->now_ns);

	if (!is_authentic(rendezvous, request, NULL))
		return;
	if (!node)
		refuse(rendezvous, request, REFUSAL_NOT_REGISTERED);
	else if (request->datagram->wants_relay)
		circuit_open(rendezvous, request, node);
	else
		introduce(rendezvous, request, node);
}

bool rendezvous_take(struct rendezvous *rendezvous, const struct endpoint_pair *pair,
		     const struct datagram *datagram, uint64_t now_ns)
{
	const struct request request = { pair, datagram, now_ns };

	if (datagram->type == DATAGRAM_RELAYED)
		return relay_take(&rendezvous->relay, &pair->remote, datagram, now_ns);
	if (datagram->type != DATAGRAM_REGISTER && datagram->type != DATAGRAM_CALL)
		return false;
	if (!has_cookie(rendezvous, &request))
		retry(rendezvous, &request);
	else if (datagram->type == DATAGRAM_REGISTER)
		register_take(rendezvous, &request);
	else
		call_take(rendezvous, &request);
	return true;
}

struct rendezvous_stats rendezvous_sweep(struct rendezvous *rendezvous, uint64_t now_ns)
{
	entries_sweep(rendezvous, now_ns);
	return (struct rendezvous_stats){
		.registered = rendezvous->n_entries,
		.circuits = relay_sweep(&rendezvous->relay, now_ns),
		.forwarded_bytes = rendezvous->relay.forwarded_bytes,
		.dropped_bytes = rendezvous->relay.dropped_bytes,
	};
}
