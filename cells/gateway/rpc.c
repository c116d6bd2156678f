/* The methods of proto/gateway.proto, in its order. */
#include "subscriber.h"
#include "health.h"
#include "join.h"
#include "listen.h"
#include "nat/rpc.h"
#include "nearby.h"
#include "peer_link.h"
#include "server.h"
#include "signature.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <cell/internal/foreign.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

static int owner_only(struct cell_call *call, const char *what)
{
	return cell_call_peer(call)->is_owner
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "%s is for the node's owner", what);
}

/* What an owner has changed is so, though the disk may be full. */
static int kept(struct cell_call *call, int r)
{
	return r < 0 ? cell_wrap(cell_error_slot(call), r,
				 "the change was made, but could not be stored")
		     : 0;
}

static int keep_roster(struct cell_call *call, const struct gateway *gateway)
{
	return kept(call, store_write_roster(gateway->store, call, gateway->roster,
					     cell_error_slot(call)));
}

static int keep_settings(struct cell_call *call, const struct gateway *gateway)
{
	return kept(call, store_write_settings(gateway->store, call, &gateway->settings,
					       cell_error_slot(call)));
}

/* ---- subscribers ----------------------------------------------------------- */

static int cells_only(struct cell_call *call)
{
	return cell_call_peer(call)->cell[0]
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only cells have fellows on other nodes");
}

static int attend(struct cell_call *call, void *self, struct gateway_notice_sink *out)
{
	int err = cells_only(call);

	return err ? err : subscriber_attend(call, self, out);
}

static int send_parcel(struct cell_call *call, void *self, const struct gateway_parcel *in)
{
	struct peer *peer;
	int err = cells_only(call);

	if (err)
		return err;
	if (in->n_data > MUX_CHUNK_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a parcel of %zu bytes, limit %u", in->n_data,
				   MUX_CHUNK_MAX);
	peer = peer_named(self, in->node, cell_error_slot(call));
	if (!peer)
		return cell_error(call)->code;
	peer_send(peer, cell_call_peer(call)->cell, in->data, in->n_data);
	return 0;
}

/* ---- this node ------------------------------------------------------------- */

/* The links to members and to accepted meshes, but not those of guests. */
static bool link_is_shown(const struct trunk *trunk)
{
	return trunk->peer || trunk->foreign.is_verified;
}

static void link_status(const struct trunk *trunk, uint64_t now_ns,
			struct gateway_link_status *out)
{
	const struct mux_stats *stats = mux_stats(trunk->mux);

	*out = (struct gateway_link_status){
		.transport = (enum gateway_transport)link_transport(trunk->link),
		.address = link_address(trunk->link),
		.outgoing = link_is_outgoing(trunk->link),
		.since_ms = (now_ns - trunk->up_ns) / 1000000,
		.rtt_us = (uint32_t)(mux_rtt_ns(trunk->mux) / 1000),
		.sessions = stats->sessions,
		.frames_in = stats->records_in,
		.frames_out = stats->records_out,
		.path = (enum gateway_path)link_path(trunk->link),
	};
	link_traffic(trunk->link, &out->bytes_in, &out->bytes_out);
}

/* The text goes away with the link, and the reply may wait. */
static int link_keep(struct cell_call *call, const struct trunk *trunk,
		     struct gateway_link_status *status)
{
	char node[sizeof FOREIGN_PREFIX + ROSTER_NAME_SIZE];

	(void)snprintf(node, sizeof node, "%s%s", trunk->peer ? "" : FOREIGN_PREFIX,
		       trunk->peer ? trunk->peer->name
				   : trunk->foreign.payer->name + strlen(FOREIGN_PREFIX));
	status->node = cell_arena_strdup(cell_arena(call), node);
	status->address = cell_arena_strdup(cell_arena(call), status->address);
	return status->node && status->address ? 0 : cell_refuse(call, -ENOMEM, "the links");
}

static int addresses_of(struct cell_call *call, const struct roster_addresses *addresses,
			const char *const **ret, size_t *ret_n)
{
	const char **all = cell_arena_calloc(cell_arena(call), addresses->n + 1, sizeof *all);

	for (size_t i = 0; all && i < addresses->n; i++)
		all[i] = cell_arena_strdup(cell_arena(call), addresses->at[i]);
	*ret = all;
	*ret_n = all ? addresses->n : 0;
	return all ? 0 : cell_refuse(call, -ENOMEM, "the addresses");
}

static int unreached_of(struct cell_call *call, const struct gateway *gateway,
			struct gateway_gateway_status *out)
{
	struct cell_arena *arena = cell_arena(call);
	struct gateway_unreached *all =
		cell_arena_calloc(arena, roster_others(gateway->roster) + 1, sizeof *all);
	size_t n = 0;

	for (const struct peer *peer = gateway->peers; all && peer; peer = peer->next) {
		if (peer->best || !peer->why.code ||
		    !roster_trusts(gateway->roster, peer->key))
			continue;
		all[n].node = cell_arena_strdup(arena, peer->name);
		all[n].reason = cell_arena_strdup(arena, peer->why.text);
		if (!all[n].node || !all[n].reason)
			all = NULL;
		n++;
	}
	out->unreached = all;
	out->n_unreached = n;
	return all ? 0 : cell_refuse(call, -ENOMEM, "the nodes without a link");
}

static int status(struct cell_call *call, void *self, struct gateway_gateway_status *out)
{
	struct gateway *gateway = self;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	struct gateway_nat_status *nat = cell_arena_alloc(cell_arena(call), sizeof *nat);
	struct gateway_link_status *links;
	size_t n = 0;
	int err = 0;

	for (const struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
		n += link_is_shown(trunk);
	links = cell_arena_calloc(cell_arena(call), n + 1, sizeof *links);
	if (!links || !nat)
		return cell_refuse(call, -ENOMEM, "%zu links", n);
	*out = (struct gateway_gateway_status){
		.node = gateway->node,
		.n_key = IDENTITY_KEY_SIZE,
		.key = gateway->identity.key,
		.links = links,
		.members = (uint32_t)roster_others(gateway->roster),
		.invitations = (uint32_t)tokens_count(&gateway->tokens, now_ns / 1000000),
		.refused = gateway->refused,
		.discoverable = gateway->settings.is_discoverable,
		.ignored = nearby_ignored(gateway->nearby),
		.not_listening = gateway->deaf.text,
		.nat = nat,
		.server = gateway_is_server(gateway),
	};
	for (const struct trunk *trunk = gateway->trunks; trunk && !err;
	     trunk = trunk->next) {
		if (!link_is_shown(trunk))
			continue;
		link_status(trunk, now_ns, &links[out->n_links]);
		err = link_keep(call, trunk, &links[out->n_links++]);
	}
	err = err ? err : unreached_of(call, gateway, out);
	err = err ? err : nat_rpc_status(call, gateway, nat);
	return err ? err
		   : addresses_of(call, &roster_self(gateway->roster)->card.addresses,
				  &out->addresses, &out->n_addresses);
}

static int listen_at(struct cell_call *call, void *self,
		     const struct gateway_listen_request *in,
		     struct gateway_gateway_status *out)
{
	struct gateway *gateway = self;
	int err = owner_only(call, "where to listen");

	if (!err)
		err = listen_change(gateway, call, in->address);
	if (err == -EADDRINUSE || err == -EADDRNOTAVAIL)
		err = cell_error_slot(call)->code = CELL_UNAVAILABLE;
	if (err)
		return err;
	gateway->settings.is_discoverable = in->discoverable;
	nearby_changed(gateway->nearby);
	err = keep_settings(call, gateway);
	return err ? err : status(call, self, out);
}

static int neighbour_of(struct cell_call *call, const struct announcement *from,
			struct gateway_neighbour *out)
{
	struct announcement *copy = cell_arena_alloc(cell_arena(call), sizeof *copy);

	if (!copy)
		return cell_refuse(call, -ENOMEM, "the nodes nearby");
	*copy = *from;
	*out = (struct gateway_neighbour){
		.node = copy->name,
		.n_key = sizeof copy->key,
		.key = copy->key,
		.n_mesh = sizeof copy->mesh,
		.mesh = copy->mesh,
	};
	return addresses_of(call, &copy->addresses, &out->addresses, &out->n_addresses);
}

static int discover(struct cell_call *call, void *self, struct gateway_neighbour_list *out)
{
	const struct announcement *nodes[ANNOUNCE_OTHERS_MAX];
	struct gateway *gateway = self;
	struct gateway_neighbour *neighbours;
	size_t n;
	int err = owner_only(call, "looking around");

	if (!err)
		err = nearby_ask(gateway->nearby, cell_error_slot(call));
	if (!err)
		err = cell_sleep_ms(call, NEARBY_ANSWER_MS + 100);
	if (err)
		return err;
	n = heard_others(gateway->heard, clock_ms(CLOCK_MONOTONIC), nodes);
	neighbours = cell_arena_calloc(cell_arena(call), n + 1, sizeof *neighbours);
	if (!neighbours)
		return cell_refuse(call, -ENOMEM, "%zu nodes nearby", n);
	for (size_t i = 0; i < n && !err; i++)
		err = neighbour_of(call, nodes[i], &neighbours[i]);
	out->neighbours = neighbours;
	out->n_neighbours = n;
	return err;
}

/* ---- members --------------------------------------------------------------- */

static int invitation_open(struct gateway *gateway, const struct gateway_invite_request *in,
			   const struct token *token, struct cell_error *err)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!in->server)
		return tokens_open(&gateway->tokens, token->secret, in->valid_ms, now_ms,
				   err);
	return roster_may_appoint(gateway->roster, err)
		       ?: tokens_open_for_server(&gateway->tokens, token->secret,
						 in->valid_ms, now_ms, err);
}

static int invite(struct cell_call *call, void *self, const struct gateway_invite_request *in,
		  struct gateway_invitation *out)
{
	struct gateway *gateway = self;
	struct token token;
	char *text = cell_arena_alloc(cell_arena(call), TOKEN_TEXT_SIZE);
	int err = owner_only(call, "inviting");

	if (err)
		return err;
	if (!text)
		return cell_refuse(call, -ENOMEM, "an invitation");
	memcpy(token.inviter, gateway->identity.key, sizeof token.inviter);
	randombytes_buf(token.secret, sizeof token.secret);
	err = invitation_open(gateway, in, &token, cell_error_slot(call));
	if (err)
		return err;
	token_print(text, &token);
	sodium_memzero(&token, sizeof token);
	out->token = text;
	out->valid_ms = in->valid_ms ? in->valid_ms : TOKEN_VALID_DEFAULT_MS;
	return addresses_of(call, &roster_self(gateway->roster)->card.addresses,
			    &out->addresses, &out->n_addresses);
}

static int join(struct cell_call *call, void *self, const struct gateway_join_request *in,
		struct gateway_joined *out)
{
	int err = owner_only(call, "joining a mesh");

	if (!err)
		err = join_mesh(call, self, in, out);
	if (!err)
		health_note_join(self);
	return err;
}

static int signers_of(struct cell_call *call, const struct roster *roster,
		      const struct roster_member *member, struct gateway_member *out)
{
	size_t n = roster_signed(member), needed = roster_majority(roster);
	const char **names = cell_arena_calloc(cell_arena(call), n + 1, sizeof *names);

	if (!names)
		return cell_refuse(call, -ENOMEM, "the signatures");
	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next) {
		const struct roster_member *by = roster_find(roster, vote->statement.by);

		if (vote->is_proof || !by)
			continue;
		names[out->n_signers] = cell_arena_strdup(cell_arena(call), by->name);
		if (!names[out->n_signers++])
			return cell_refuse(call, -ENOMEM, "the signatures");
	}
	out->signers = names;
	out->missing = n && n < needed ? (uint32_t)(needed - n) : 0;
	return 0;
}

static int member_of(struct cell_call *call, const struct gateway *gateway,
		     const struct roster_member *from, struct gateway_member *out)
{
	const struct roster_member *by = roster_find(gateway->roster, from->statement.by);
	const struct roster_appointment *appointment =
		roster_appointment(gateway->roster, from->key);
	struct roster_member *copy = cell_arena_alloc(cell_arena(call), sizeof *copy);
	int err;

	if (!copy)
		return cell_refuse(call, -ENOMEM, "the members");
	*copy = *from;
	*out = (struct gateway_member){
		.node = copy->name,
		.n_key = IDENTITY_KEY_SIZE,
		.key = copy->key,
		.added_by = by ? cell_arena_strdup(cell_arena(call), by->name) : "",
		.removed = from->statement.is_removed,
		.blocked = from->is_blocked,
		.changed_ms = from->statement.changed_ms,
		.server = roster_is_server(gateway->roster, from->key),
		.was_server = appointment && appointment->has_ended,
		.is_blocked_server = from->is_blocked && !from->statement.is_removed &&
				     appointment && !appointment->has_ended,
	};
	for (const struct peer *peer = gateway->peers; peer; peer = peer->next)
		out->linked |=
			peer->best && memcmp(peer->key, from->key, sizeof peer->key) == 0;
	err = signers_of(call, gateway->roster, from, out);
	return err ? err
		   : addresses_of(call, &from->card.addresses, &out->addresses,
				  &out->n_addresses);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct gateway_member *)a)->node,
		      ((const struct gateway_member *)b)->node);
}

static int list_members(struct cell_call *call, void *self, struct gateway_member_list *out)
{
	struct gateway *gateway = self;
	size_t n = roster_count(gateway->roster);
	struct gateway_member *members =
		cell_arena_calloc(cell_arena(call), n, sizeof *members);
	int err = 0;

	if (!members)
		return cell_refuse(call, -ENOMEM, "%zu members", n);
	for (size_t i = 0; i < n && !err; i++)
		err = member_of(call, gateway, roster_at(gateway->roster, i), &members[i]);
	if (!err)
		qsort(members, n, sizeof *members, by_name);
	out->members = members;
	out->n_members = n;
	return err;
}

/* Answer with MEMBER once the change is stored: it must hold after a crash. */
static int member_changed(struct cell_call *call, struct gateway *gateway,
			  const struct roster_member *member, struct gateway_member *out)
{
	int err;

	gateway_roster_changed(gateway);
	err = member_of(call, gateway, member, out);
	return err ? err : keep_roster(call, gateway);
}

static int add_member(struct cell_call *call, void *self, const struct gateway_member *in,
		      struct gateway_member *out)
{
	struct gateway *gateway = self;
	const struct roster_member *member;
	struct roster_addresses addresses = { 0 };
	struct peer *peer;
	int err = owner_only(call, "trusting a node");

	if (!err &&
	    (in->n_key != IDENTITY_KEY_SIZE || in->n_addresses > ROSTER_ADDRESSES_MAX))
		err = cell_refuse(call, CELL_INVALID_ARGUMENT,
				  "a key has %d bytes, a node at most %d addresses",
				  IDENTITY_KEY_SIZE, ROSTER_ADDRESSES_MAX);
	for (size_t i = 0; !err && i < in->n_addresses; i++) {
		if (strlen(in->addresses[i]) >= sizeof addresses.at[0])
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "'%.40s…' is not an address", in->addresses[i]);
		strcpy(addresses.at[addresses.n++], in->addresses[i]);
	}
	if (!err)
		err = roster_add(gateway->roster, in->key, in->node, &addresses,
				 clock_ms(CLOCK_REALTIME), &member, cell_error_slot(call));
	if (err)
		return err;
	/* Other members may tell the old addresses again, before this one links. */
	peer = peer_find(gateway, member->key);
	if (peer && addresses.n) {
		peer->given = addresses;
		peer_look_again(peer);
	}
	return member_changed(call, gateway, member, out);
}

static int remove_member(struct cell_call *call, void *self,
			 const struct gateway_member_name *in, struct gateway_member *out)
{
	struct gateway *gateway = self;
	const struct roster_member *member;
	int err = owner_only(call, "removing a node");

	if (!err)
		err = roster_remove(gateway->roster, in->node, clock_ms(CLOCK_REALTIME),
				    &member, cell_error_slot(call));
	if (!err)
		peers_reach(gateway);
	return err ? err : member_changed(call, gateway, member, out);
}

static int block_member(struct cell_call *call, void *self,
			const struct gateway_member_name *in, struct gateway_member *out)
{
	struct gateway *gateway = self;
	const struct roster_member *member;
	int err = owner_only(call, "blocking a node");

	if (!err)
		err = roster_block(gateway->roster, in->node, &member, cell_error_slot(call));
	return err ? err : member_changed(call, gateway, member, out);
}

static int keep_member(struct cell_call *call, void *self,
		       const struct gateway_member_name *in, struct gateway_member *out)
{
	struct gateway *gateway = self;
	const struct roster_member *member;
	struct peer *peer;
	int err = owner_only(call, "keeping a node");

	if (!err)
		err = roster_keep(gateway->roster, in->node, &member, cell_error_slot(call));
	if (err)
		return err;
	/* It was refused here, so it waits long before its next attempt. */
	peer = peer_of(gateway, member);
	if (peer)
		peer_look_again(peer);
	return member_changed(call, gateway, member, out);
}

static int leave(struct cell_call *call, void *self, struct gateway_member *out)
{
	struct gateway *gateway = self;
	uint8_t farewell[ROSTER_RECORD_MAX];
	int err = owner_only(call, "leaving the mesh");

	if (err)
		return err;
	trunks_tell(gateway, farewell,
		    roster_leave(gateway->roster, clock_ms(CLOCK_REALTIME), farewell));
	/* They were invited to what this node has left. */
	gateway->tokens = (struct tokens){ 0 };
	gateway_roster_changed(gateway);
	err = member_of(call, gateway, roster_self(gateway->roster), out);
	return err ? err : keep_roster(call, gateway);
}

/* ---- NAT traversal --------------------------------------------------------- */

static int add_rendezvous(struct cell_call *call, void *self,
			  const struct gateway_rendezvous_request *in,
			  struct gateway_nat_status *out)
{
	int err = owner_only(call, "choosing a rendezvous");

	err = err ? err : nat_rpc_add_rendezvous(call, self, in);
	err = err ? err : keep_settings(call, self);
	err = err ? err : nat_rpc_await_answers(call, self);
	return err ? err : nat_rpc_status(call, self, out);
}

static int remove_rendezvous(struct cell_call *call, void *self,
			     const struct gateway_rendezvous_request *in,
			     struct gateway_nat_status *out)
{
	int err = owner_only(call, "choosing a rendezvous");

	err = err ? err : nat_rpc_remove_rendezvous(call, self, in);
	err = err ? err : keep_settings(call, self);
	return err ? err : nat_rpc_status(call, self, out);
}

static int set_nat_options(struct cell_call *call, void *self,
			   const struct gateway_nat_options *in,
			   struct gateway_nat_status *out)
{
	int err = owner_only(call, "setting up NAT traversal");

	err = err ? err : nat_rpc_set_options(call, self, in);
	err = err ? err : keep_settings(call, self);
	return err ? err : nat_rpc_status(call, self, out);
}

static int sign(struct cell_call *call, void *self, const struct gateway_signed *in,
		struct gateway_signed *out)
{
	int err = owner_only(call, "signing");

	return err ? err : signature_make(call, self, in, out);
}

static int verify(struct cell_call *call, void *self, const struct gateway_signed *in,
		  struct gateway_member_name *out)
{
	return signature_check(call, self, in, &out->node);
}

static int become_server(struct cell_call *call, void *self,
			 const struct gateway_listen_request *in,
			 struct gateway_gateway_status *out)
{
	struct gateway *gateway = self;
	const struct gateway_listen_request where = {
		.address = in->address,
		.discoverable = gateway->settings.is_discoverable,
	};
	int err = owner_only(call, "becoming a server");

	if (!err)
		err = server_check_consent(call);
	if (!err)
		err = roster_may_be_first(gateway->roster, cell_error_slot(call));
	if (!err)
		err = listen_at(call, self, &where, out);
	if (!err)
		err = roster_be_first(gateway->roster, cell_error_slot(call));
	if (err)
		return err;
	health_note_founding(gateway);
	out->server = true;
	gateway_roster_changed(gateway);
	return keep_roster(call, gateway) ?: server_tell(gateway, call);
}

const struct gateway_handlers gateway_handlers = {
	.attend = attend,
	.send = send_parcel,
	.status = status,
	.listen = listen_at,
	.discover = discover,
	.invite = invite,
	.join = join,
	.leave = leave,
	.list_members = list_members,
	.add_member = add_member,
	.remove_member = remove_member,
	.block_member = block_member,
	.keep_member = keep_member,
	.add_rendezvous = add_rendezvous,
	.remove_rendezvous = remove_rendezvous,
	.set_nat_options = set_nat_options,
	.sign = sign,
	.verify = verify,
	.become_server = become_server,
};
