/* The methods of proto/mesh.proto, in its order. */
#include "foreign_link.h"
#include "federation.h"
#include "grant.h"
#include "partner.h"
#include "search.h"
#include "sign.h"
#include "state.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <sodium.h>

/* ---- the state ------------------------------------------------------------- */

static const char *key_text(struct cell_arena *arena, const uint8_t key[IDENTITY_KEY_SIZE])
{
	char text[IDENTITY_TEXT_SIZE];

	identity_print(text, key);
	return cell_arena_strdup(arena, text);
}

static const char *holder_name(const struct federation *federation)
{
	const struct roster_member *holder =
		roster_find(federation->gateway->roster, federation->policy.holder);

	if (federation->policy.role == POLICY_HOLDER)
		return federation->gateway->node;
	return holder ? holder->name : "";
}

/* False without memory. */
static bool describe_partner(struct mesh_partner *out, const struct federation *federation,
			     const struct policy_mesh *mesh, struct cell_arena *arena)
{
	const struct partner *partner = partner_named(federation, mesh->name);
	const char *problem = partner && partner->why.code ? partner->why.text : "";

	*out = (struct mesh_partner){ .name = cell_arena_strdup(arena, mesh->name),
				      .key = key_text(arena, mesh->key) };
	for (size_t i = 0; partner && i < LISTING_NODES_MAX; i++) {
		out->nodes += partner->nodes[i].partner != NULL;
		if (partner->nodes[i].failed_ns)
			problem = partner->nodes[i].why.text;
	}
	if (partner) {
		out->links_out = foreign_links_count(partner, true);
		out->links_in = foreign_links_count(partner, false);
	}
	out->problem = cell_arena_strdup(arena, problem);
	return out->name && out->key && out->problem;
}

static const char *publication_problem(const struct publisher *publisher)
{
	if (publisher->problem.code)
		return publisher->problem.text;
	if (!publisher->stored_ms)
		return "it is being stored";
	if (!publisher->had_peers)
		return "this node has no peer in a DHT; `cell dht bootstrap ADDRESS` joins one";
	if (!publisher->listing.n_nodes)
		return "no node has an address in the DHT's network; see `cell gateway listen`";
	return "";
}

/* NULL without memory. */
static const struct mesh_publication *describe_publication(
	const struct federation *federation, struct cell_arena *arena)
{
	const struct publisher *publisher = &federation->publisher;
	const struct roster *roster = federation->gateway->roster;
	struct mesh_publication *out = cell_arena_alloc(arena, sizeof *out);
	const char **nodes = cell_arena_calloc(arena, LISTING_NODES_MAX, sizeof *nodes);

	if (!out || !nodes)
		return NULL;
	*out = (struct mesh_publication){
		.nodes = nodes,
		.members = (uint32_t)roster_others(roster) + 1,
		.copies = publisher->copies,
		.problem = cell_arena_strdup(arena, publication_problem(publisher)),
	};
	for (size_t i = 0; i < publisher->listing.n_nodes; i++) {
		const struct roster_member *member =
			roster_find(roster, publisher->listing.nodes[i].key);

		if (!member)
			continue;
		nodes[out->n_nodes] = cell_arena_strdup(arena, member->name);
		if (!nodes[out->n_nodes++])
			return NULL;
	}
	return out->problem ? out : NULL;
}

static int show(struct cell_call *call, void *self, struct mesh_state *out)
{
	const struct federation *federation = self;
	const struct policy *policy = &federation->policy;
	struct cell_arena *arena = cell_arena(call);
	struct mesh_partner *partners =
		cell_arena_calloc(arena, policy->n_accepted + 1, sizeof *partners);
	bool is_whole;

	*out = (struct mesh_state){
		.key = policy->role == POLICY_NO_KEY
			       ? ""
			       : key_text(arena, policy->certificate.mesh),
		.holder = cell_arena_strdup(arena, holder_name(federation)),
		.expires_ms = policy->certificate.expires_ms,
		.n_partners = policy->n_accepted,
		.partners = partners,
	};
	is_whole = partners && out->key && out->holder;
	for (size_t i = 0; is_whole && i < policy->n_accepted; i++)
		is_whole = describe_partner(&partners[i], federation, &policy->accepted[i],
					    arena);
	if (is_whole && policy->role == POLICY_HOLDER) {
		out->publication = describe_publication(federation, arena);
		is_whole = out->publication;
	}
	return is_whole ? 0 : no_memory(cell_error_slot(call), "the mesh's state");
}

/* ---- the owner's changes --------------------------------------------------- */

static int owner_only(struct cell_call *call)
{
	return cell_call_peer(call)->is_owner
		       ? 0
		       : cell_refuse(
				 call, CELL_PERMISSION_DENIED,
				 "only the node's owner may change which meshes are accepted");
}

static int holder_only(struct cell_call *call, const struct federation *federation)
{
	int r = owner_only(call);

	if (r < 0 || federation->policy.role == POLICY_HOLDER)
		return r;
	if (federation->policy.role == POLICY_NO_KEY)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this mesh has no key; `cell mesh create` makes one");
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "node %s holds the mesh's key; run this there",
			   holder_name(federation));
}

/* R is the outcome of a change to the policy. */
static int commit(struct cell_call *call, struct federation *federation, int r,
		  struct mesh_state *out)
{
	if (r < 0)
		return r;
	federation_changed(federation);
	r = federation_await_stored(federation, call);
	return r < 0 ? r : show(call, federation, out);
}

static int create_key(struct cell_call *call, void *self,
		      const struct mesh_create_request *in, struct mesh_state *out)
{
	struct federation *federation = self;
	uint8_t seed[IDENTITY_KEY_SIZE];
	int r = owner_only(call);

	if (r < 0)
		return r;
	if (federation->policy.role != POLICY_NO_KEY)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"this mesh has a key, which node %s holds; `cell mesh key` shows it",
			holder_name(federation));
	randombytes_buf(seed, sizeof seed);
	r = policy_hold(&federation->policy, seed,
			in->valid_ms ? in->valid_ms : CERTIFICATE_VALID_MAX_MS,
			cell_error_slot(call));
	sodium_memzero(seed, sizeof seed);
	return commit(call, federation, r, out);
}

static int delete_key(struct cell_call *call, void *self, struct mesh_state *out)
{
	struct federation *federation = self;
	int r = holder_only(call, federation);

	if (r == 0) {
		policy_wipe(&federation->policy);
		grants_send(federation);
	}
	return commit(call, federation, r, out);
}

static int accept_mesh(struct cell_call *call, void *self, const struct mesh_accepted *in,
		       struct mesh_state *out)
{
	struct federation *federation = self;
	int r = holder_only(call, federation);

	if (r == 0)
		r = policy_accept(&federation->policy, in->name, in->key,
				  cell_error_slot(call));
	return commit(call, federation, r, out);
}

static int revoke_mesh(struct cell_call *call, void *self,
		       const struct mesh_revoke_request *in, struct mesh_state *out)
{
	struct federation *federation = self;
	int r = holder_only(call, federation);

	if (r == 0)
		r = policy_revoke(&federation->policy, in->name, cell_error_slot(call));
	return commit(call, federation, r, out);
}

static int rename_mesh(struct cell_call *call, void *self,
		       const struct mesh_rename_request *in, struct mesh_state *out)
{
	struct federation *federation = self;
	int r = holder_only(call, federation);

	if (r == 0)
		r = policy_rename(&federation->policy, in->name, in->new_name,
				  cell_error_slot(call));
	return commit(call, federation, r, out);
}

static int publish(struct cell_call *call, void *self, const struct mesh_publish_request *in,
		   struct mesh_state *out)
{
	struct federation *federation = self;
	struct policy next = federation->policy;
	int r = holder_only(call, federation);

	next.n_published = 0;
	for (size_t i = 0; r == 0 && i < in->n_nodes; i++) {
		const struct roster_member *member =
			roster_find_name(federation->gateway->roster, in->nodes[i]);

		r = member ? policy_publish(&next, member->key, cell_error_slot(call))
			   : cell_refuse(
				     call, CELL_NOT_FOUND,
				     "the mesh has no node '%.63s' (cell topology lists them)",
				     in->nodes[i]);
	}
	if (r == 0)
		federation->policy = next;
	policy_wipe(&next);
	return commit(call, federation, r, out);
}

static int find(struct cell_call *call, void *self, const struct mesh_find_request *in,
		struct mesh_offers *out)
{
	return search_offers(call, self, in, out);
}

/* Chosen nodes may be gone. An empty choice would publish all, so this node stands in. */
static void published_prune(struct policy *policy, const struct gateway *gateway)
{
	const size_t n = policy->n_published;

	policy->n_published = 0;
	for (size_t i = 0; i < n; i++)
		if (roster_trusts(gateway->roster, policy->published[i]))
			memmove(policy->published[policy->n_published++],
				policy->published[i], IDENTITY_KEY_SIZE);
	if (n && !policy->n_published)
		(void)policy_publish(policy, gateway->identity.key, NULL);
}

static int restore_key(struct cell_call *call, void *self, const struct mesh_saved_key *in,
		       struct mesh_state *out)
{
	struct federation *federation = self;
	struct policy *policy = &federation->policy;
	cell_cleanup(policy_wipe) struct policy saved = { 0 };
	const int r =
		owner_only(call)
			?: policy_parse(&saved, in->text, federation->gateway->identity.key,
					cell_error_slot(call));

	if (r < 0)
		return r;
	if (saved.role != POLICY_HOLDER)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the text has no mesh key");
	if (policy->role == POLICY_NO_KEY) {
		published_prune(&saved, federation->gateway);
		*policy = saved;
	}
	if (memcmp(policy->certificate.mesh, saved.certificate.mesh, IDENTITY_KEY_SIZE) != 0)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"this mesh has another key; to give that up, run `cell mesh delete` on %s",
			holder_name(federation));
	if (policy->role == POLICY_MEMBER)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"node %s holds this key; run this there, or if it is lost, first run `cell gateway trust remove %s`",
			holder_name(federation), holder_name(federation));
	return commit(call, federation, 0, out);
}

static int rotate_key(struct cell_call *call, void *self, struct mesh_state *out)
{
	struct federation *federation = self;
	struct policy *policy = &federation->policy;
	uint8_t seed[IDENTITY_KEY_SIZE];
	int r = holder_only(call, federation);

	if (r < 0)
		return r;
	randombytes_buf(seed, sizeof seed);
	r = policy_hold(policy, seed, policy->valid_ms, cell_error_slot(call));
	sodium_memzero(seed, sizeof seed);
	policy_renew(policy, federation->gateway->identity.key, clock_ms(CLOCK_REALTIME));
	return commit(call, federation, r, out);
}

const struct mesh_handlers federation_handlers = {
	.show = show,
	.create_key = create_key,
	.delete_key = delete_key,
	.accept = accept_mesh,
	.revoke = revoke_mesh,
	.rename = rename_mesh,
	.publish = publish,
	.find = find,
	.sign = federation_sign,
	.verify = federation_verify,
	.restore_key = restore_key,
	.rotate_key = rotate_key,
};
