#include "join.h"

#include "dial.h"
#include "federation/federation.h"
#include "peer_link.h"
#include "server.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <stdio.h>
#include <string.h>

/* From the link to the answer, and what an address gets before. */
#define ANSWER_MS  5000
#define ADDRESS_MS (uint64_t)((DIAL_HEAD_START_S + DIAL_ADDRESS_S) * 1000)

struct join {
	struct gateway *gateway;
	struct token token;
	struct roster_addresses addresses; /* where the inviter may be */
	struct dial *dial;       /* NULL: it is over */
	struct trunk *trunk;     /* NULL: not yet, or lost */
	struct cell_event event; /* something of this has happened */
	bool as_server;
	bool is_in;              /* the inviter let us in, and tells who else is there */
	bool is_over;            /* it has told, or never will */
	struct cell_error why;   /* code 0: we are in */
};

/* The node was removed while its link was being made, or its admission stored. */
static void refuse_removed(struct trunk *trunk)
{
	const struct cell_error why = { CELL_UNAVAILABLE, "removed from the mesh" };
	struct peer *peer = peer_find(trunk->gateway, trunk->key);

	link_close(trunk->link, why.text);
	/* Clients may have waited for this link. */
	if (peer)
		peer_joining(peer, false, &why);
}

void join_link_member(struct trunk *trunk)
{
	const struct roster_member *member = roster_find(trunk->gateway->roster, trunk->key);
	uint8_t digest[ROSTER_RECORD_MAX];

	if (trunk->peer)
		return;
	if (!roster_trusts(trunk->gateway->roster, trunk->key)) {
		refuse_removed(trunk);
		return;
	}
	trunk->is_guest = false;
	trunk->peer = peer_of(trunk->gateway, member);
	if (!trunk->peer) {
		link_close(trunk->link, "no memory for one more node");
		return;
	}
	twin_check(trunk);
	marks_ask(trunk);
	trunk_tell(trunk, digest, roster_digest(trunk->gateway->roster, digest));
	federation_member_linked(trunk);
	peer_up(trunk->peer, trunk);
}

/* ---- the guest's side ------------------------------------------------------ */

static void over(struct join *join, int code, const char *text)
{
	if (code)
		(void)cell_fail(&join->why, code, "%s", text);
	if (join->trunk)
		join->trunk->join = NULL;
	join->trunk = NULL;
	join->is_over = true;
	cell_event_set(&join->event);
}

void join_lost(struct join *join, const struct cell_error *why)
{
	over(join, join->is_in ? 0 : CELL_UNAVAILABLE, why->text);
}

void join_heard(struct join *join)
{
	if (join->is_in && !roster_is_joining(join->gateway->roster))
		over(join, 0, NULL);
}

static int welcome_take(const struct join *join, const struct token_answer *answer,
			struct cell_error *err)
{
	struct roster *roster = join->gateway->roster;

	if (join->as_server)
		return roster_join_as_server(roster, join->token.inviter, answer->welcome,
					     answer->welcome_len, err);
	return roster_join(roster, join->token.inviter, answer->welcome, answer->welcome_len,
			   err);
}

void join_answer(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct gateway *gateway = trunk->gateway;
	struct join *join = trunk->join;
	struct token_answer answer;
	struct cell_error err = { 0 };

	if (token_answer_decode(&answer, bytes, len, &err) < 0)
		over(join, CELL_INTERNAL, err.text);
	else if (answer.status)
		over(join, answer.status, answer.text);
	else if (welcome_take(join, &answer, &err) < 0)
		over(join, err.code, err.text);
	else
		join->is_in = true;
	if (!join->is_in) {
		link_close(trunk->link, "did not join");
		return;
	}
	/* Links to a mesh that was left are links to strangers. */
	trunks_cut(gateway);
	join_link_member(trunk);
	gateway_roster_changed(gateway);
	/* A member that has become a server has nothing to wait for. */
	join_heard(join);
}

static void ask(struct join *join)
{
	struct gateway *gateway = join->gateway;
	struct token_join message = { .addresses =
					      roster_self(gateway->roster)->card.addresses,
				      .as_server = join->as_server };
	uint8_t bytes[TOKEN_MESSAGE_MAX];

	memcpy(message.secret, join->token.secret, sizeof message.secret);
	(void)snprintf(message.name, sizeof message.name, "%s", gateway->node);
	(void)mux_send_mesh(join->trunk->mux, bytes, token_join_encode(&message, bytes));
}

static void on_dialled(void *userdata, struct trunk *trunk, const struct cell_error *why)
{
	struct join *join = userdata;

	join->dial = NULL;
	if (!trunk) {
		struct cell_error all = *why;

		if (join->addresses.n > 1)
			(void)cell_wrap(&all, why->code, "none of the %zu addresses works",
					join->addresses.n);
		over(join, why->code == CELL_UNAUTHENTICATED ? why->code : CELL_UNAVAILABLE,
		     all.text);
		return;
	}
	join->trunk = trunk;
	trunk->join = join;
	ask(join);
}

static int add_address(struct roster_addresses *addresses, const char *address,
		       struct cell_error *err)
{
	if (addresses->n == ROSTER_ADDRESSES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a node has at most %d addresses", ROSTER_ADDRESSES_MAX);
	if (strlen(address) >= sizeof addresses->at[0])
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%.40s…' is not an address",
				 address);
	(void)snprintf(addresses->at[addresses->n++], sizeof addresses->at[0], "%s", address);
	return 0;
}

static int read_addresses(struct roster_addresses *ret_addresses,
			  const struct gateway_join_request *in, struct cell_error *err)
{
	int r = add_address(ret_addresses, in->address, err);

	for (size_t i = 0; r == 0 && i < in->n_others; i++)
		r = add_address(ret_addresses, in->others[i], err);
	return r;
}

/* A server has a consensus cluster, which must not come along into another mesh. */
static int check_role(struct cell_call *call, const struct join *join)
{
	const struct gateway *gateway = join->gateway;

	if (gateway_is_server(gateway) && !roster_find(gateway->roster, join->token.inviter))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this node is a server of another mesh; is the inviter the wrong node, "
			"such as an emptied one? Only to give up this node's mesh and "
			"data, run `cell gateway leave`, this command, and "
			"`cell consensus reset --force`");
	if (gateway_is_server(gateway) && !join->as_server)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this node is a server: use the line of `cell gateway invite "
			"--server`, or first run: cell gateway leave");
	return join->as_server ? server_check_consent(call) : 0;
}

int join_mesh(struct cell_call *call, struct gateway *gateway,
	      const struct gateway_join_request *in, struct gateway_joined *out)
{
	struct join join = { .gateway = gateway, .as_server = in->server };
	const struct roster_member *inviter;
	int err = token_parse(&join.token, in->token, cell_error_slot(call));

	err = err ? err : read_addresses(&join.addresses, in, cell_error_slot(call));
	if (err)
		return err;
	if (memcmp(join.token.inviter, gateway->identity.key, IDENTITY_KEY_SIZE) == 0)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"this node made the token: run the command on the node that should "
			"join");
	err = check_role(call, &join);
	if (err)
		return err;
	join.dial = dial_start(gateway, &join.addresses, join.token.inviter, false,
			       on_dialled, &join);
	if (!join.dial)
		return cell_refuse(call, -ENOMEM, "a link to %s", in->address);
	while (!err && !join.is_over)
		err = cell_event_wait(cell_within_ms(call, ANSWER_MS + join.addresses.n *
									       ADDRESS_MS),
				      &join.event);
	if (!join.is_over) {
		dial_stop(join.dial);
		if (join.trunk) {
			join.trunk->join = NULL;
			link_close(join.trunk->link, "the joining node did not wait");
		}
		return cell_refuse(call,
				   err == CELL_DEADLINE_EXCEEDED ? CELL_UNAVAILABLE : err,
				   "%s does not answer", in->address);
	}
	if (join.why.code)
		return cell_refuse(call, join.why.code, "%s", join.why.text);
	/* A node that has joined must still be a member after a crash. */
	err = store_write_roster(gateway->store, call, gateway->roster,
				 cell_error_slot(call));
	if (err)
		return cell_wrap(cell_error_slot(call), err, "joined, but not stored");
	err = in->server ? server_tell(gateway, call) : 0;
	if (err)
		return cell_wrap(cell_error_slot(call), err, "joined, but without rights");
	inviter = roster_find(gateway->roster, join.token.inviter);
	if (!inviter)
		return cell_refuse(call, CELL_ABORTED,
				   "it has joined another mesh meanwhile");
	*out = (struct gateway_joined){
		.node = cell_arena_strdup(cell_arena(call), inviter->name),
		.members = (uint32_t)roster_others(gateway->roster) + 1,
	};
	return 0;
}

/* ---- the inviter's side ---------------------------------------------------- */

static int check_server_token(struct gateway *gateway, const struct token_join *join,
			      uint64_t now_ms, struct cell_error *err)
{
	if (!tokens_has_for_server(&gateway->tokens, join->secret, now_ms))
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"this token is for a plain member; on a server, `cell gateway "
			"invite --server` makes one for a server");
	return roster_may_appoint(gateway->roster, err);
}

static int admit(struct trunk *trunk, const struct token_join *join, struct cell_error *err)
{
	struct gateway *gateway = trunk->gateway;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const struct roster_member *other;
	int r;

	/* Any stranger gets this far while another mesh is accepted: it is told no name. */
	if (trunk->is_guest && !trunk->may_join)
		return cell_fail(
			err, CELL_UNAUTHENTICATED,
			"that node has no open invitation; `cell gateway invite` there "
			"makes one");
	if (!tokens_has(&gateway->tokens, join->secret, now_ms))
		return cell_fail(
			err, CELL_UNAUTHENTICATED,
			"node %s does not take this token: it was used, has expired, or is "
			"another node's; `cell gateway invite` there makes a new one",
			gateway->node);
	r = join->as_server ? check_server_token(gateway, join, now_ms, err) : 0;
	if (r < 0)
		return r;
	/* A name that is taken does not cost the token. Machines made of one image have one. */
	other = roster_find_name(gateway->roster, join->name);
	if (other && memcmp(other->key, trunk->key, sizeof other->key) != 0)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the mesh has another node '%s': if it is lost, run "
			"`cell gateway trust remove` on the members; or rename this "
			"one with `cell init --name NAME`, and in CELL_NODE_NAME if set",
			join->name);
	r = roster_add(gateway->roster, trunk->key, join->name, &join->addresses,
		       clock_ms(CLOCK_REALTIME), NULL, err);
	if (r == 0 && join->as_server)
		r = roster_appoint(gateway->roster, trunk->key, err);
	if (r == 0)
		(void)tokens_use(&gateway->tokens, join->secret, now_ms);
	return r;
}

static void answer(struct trunk *trunk, int status, const char *text)
{
	uint8_t welcome[ROSTER_RECORD_MAX], message[TOKEN_MESSAGE_MAX];
	struct token_answer answer = { .status = status };

	(void)snprintf(answer.text, sizeof answer.text, "%s", text);
	if (!status) {
		answer.welcome_len =
			roster_welcome(trunk->gateway->roster, trunk->key, welcome);
		answer.welcome = welcome;
	}
	(void)mux_send_mesh(trunk->mux, message, token_answer_encode(&answer, message));
}

static void guest_joining(struct trunk *trunk, bool is_joining, const struct cell_error *why)
{
	const struct roster_member *member = roster_find(trunk->gateway->roster, trunk->key);
	struct peer *peer = member ? peer_of(trunk->gateway, member)
				   : peer_find(trunk->gateway, trunk->key);

	trunk->is_admitted = is_joining;
	if (peer)
		peer_joining(peer, is_joining, why);
}

void joins_welcome(struct gateway *gateway)
{
	const struct cell_error gone = { CELL_UNAVAILABLE, "it was removed again" };

	for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next) {
		if (!trunk->is_admitted)
			continue;
		if (roster_trusts(gateway->roster, trunk->key))
			answer(trunk, 0, "");
		else
			answer(trunk, gone.code, gone.text);
		join_link_member(trunk);
		guest_joining(trunk, false, &gone);
	}
}

void join_guest_lost(struct trunk *trunk, const struct cell_error *why)
{
	guest_joining(trunk, false, why);
}

void join_guest(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct gateway *gateway = trunk->gateway;
	struct cell_error err = { 0 };
	struct token_join join;
	char name[2 * ROSTER_NAME_SIZE];
	int r = token_join_decode(&join, bytes, len, &err);

	if (r == 0)
		r = admit(trunk, &join, &err);
	cell_log(r ? CELL_LOG_WARN : CELL_LOG_INFO, "join", r ? "refused" : "joined",
		 "node=%s address=%s reason=\"%s\"",
		 r == -EPROTO ? "" : cell_log_quote(name, sizeof name, join.name),
		 link_address(trunk->link), err.text);
	if (r < 0) {
		gateway->refused++;
		answer(trunk, r, err.text);
		/* One try a link: the next one costs a handshake. */
		link_close(trunk->link, "did not join");
		return;
	}
	link_set_guest(trunk->link, false);
	guest_joining(trunk, true, NULL);
	gateway_roster_changed(gateway);
	/* It was a member before. */
	if (gateway->stored_revision == roster_revision(gateway->roster))
		joins_welcome(gateway);
}
