#include "keys.h"

#include "federation/federation.h"
#include "nat/nat.h"
#include "peer_link.h"
#include "server.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>

#define PROOF_FILE "key.proof"
#define DURABLY    (PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER | PUT_SECRET)
/* So long the members have to link, and to send their digest. */
#define LINKS_MS 5000
#define LOOK_MS  50

static int owner_only(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may end a key");
}

/* ---- lost servers ---- */

static int lost_check(struct cell_call *call, struct gateway *gateway, const char *node)
{
	const struct peer *peer = peer_named(gateway, node, cell_error_slot(call));

	if (!peer)
		return cell_error(call)->code;
	if (peer->best)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s is not lost: it has a link to this node", node);
	return 0;
}

static int give_up(struct cell_call *call, void *self, const struct gateway_keys_lost *in)
{
	struct gateway *gateway = self;
	int err = owner_only(call);

	for (size_t i = 0; !err && i < in->n_nodes; i++)
		err = lost_check(call, gateway, in->nodes[i]);
	if (!err)
		err = roster_give_up(gateway->roster, in->nodes, in->n_nodes,
				     clock_ms(CLOCK_REALTIME), cell_error_slot(call));
	gateway_roster_changed(gateway);
	if (err)
		return err;
	peers_reach(gateway);
	return store_write_roster(gateway->store, call, gateway->roster,
				  cell_error_slot(call))
		       ?: server_tell(gateway, call);
}

void keys_tell_lost(struct trunk *trunk)
{
	const struct roster *roster = trunk->gateway->roster;
	const struct roster_member *member = roster_find(roster, trunk->key);
	uint8_t record[ROSTER_RECORD_MAX];

	if (roster_is_given_up(member))
		trunk_tell(trunk, record,
			   roster_dismissal(roster, member, clock_ms(CLOCK_REALTIME),
					    record));
}

/* ---- this node's key ---- */

void keys_load_proof(struct gateway *gateway, const char *folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct succession proof;
	char path[PATH_MAX], *bytes;
	size_t len;

	(void)snprintf(path, sizeof path, "%s/" PROOF_FILE, folder);
	if (path_read(path, sizeof proof, &arena, &bytes, &len, NULL) < 0 ||
	    len != sizeof proof)
		return;
	memcpy(&proof, bytes, sizeof proof);
	/* Else the rotation was cut short, and the key is still the old one. */
	if (!succession_verify(&proof, gateway->identity.key))
		return;
	gateway->proof = proof;
	gateway->has_proof = true;
	roster_set_former(gateway->roster, proof.former);
	link_show_succession(&proof);
}

void keys_take_over(struct gateway *gateway)
{
	if (gateway->has_proof)
		(void)roster_succeed(gateway->roster, gateway->proof.former,
				     gateway->identity.key, clock_ms(CLOCK_REALTIME));
}

/* A member that misses the change would go on trusting the old key. */
static int followers_check(struct cell_call *call, const struct gateway *gateway)
{
	const struct roster *roster = gateway->roster;
	const struct roster_member *self = roster_self(roster);

	if (self->statement.is_removed || roster_signed(self))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a member has signed the removal of this node; see: cell "
				   "gateway trust pending");
	for (size_t i = 0; i < roster_count(roster); i++) {
		const struct roster_member *member = roster_at(roster, i);
		const struct peer *peer = peer_find(gateway, member->key);

		if (member == self || member->statement.is_removed)
			continue;
		if (!peer || !peer->best)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s has no link, and would still trust the old key: "
				"start or remove it",
				member->name);
		if (!peer->best->takes_successions)
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "%s cannot follow a new key: upgrade Cell there",
					   member->name);
	}
	return 0;
}

static int followers_await(struct cell_call *call, struct gateway *gateway)
{
	for (unsigned ms = 0; ms < LINKS_MS; ms += LOOK_MS) {
		peers_reach(gateway);
		if (followers_check(call, gateway) == 0)
			return 0;
		if (cell_sleep_ms(call, LOOK_MS) < 0)
			break;
	}
	return followers_check(call, gateway);
}

static int file_put(struct cell_call *call, const char *name, const void *bytes, size_t len)
{
	char path[PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, "%s/%s", cell_state_folder(), name);
	r = path_put(path, bytes, len, 0600, DURABLY);
	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

/* A second proof would replace the first before the gateway has shown it. */
static int key_replace(struct cell_call *call, struct gateway *gateway)
{
	cell_cleanup(identity_wipe) struct identity next;
	uint8_t seed[IDENTITY_KEY_SIZE];
	struct succession proof;
	int err;

	if (gateway->has_next_key)
		return 0;
	randombytes_buf(seed, sizeof seed);
	identity_from_seed(&next, seed);
	sodium_memzero(seed, sizeof seed);
	proof = succession_sign(&gateway->identity, next.key);
	err = file_put(call, PROOF_FILE, &proof, sizeof proof)
		      ?: file_put(call, "key", next.seed, sizeof next.seed);
	if (err)
		return err;
	memcpy(gateway->next_key, next.key, sizeof gateway->next_key);
	gateway->has_next_key = true;
	return 0;
}

static int rotate(struct cell_call *call, void *self, struct gateway_keys_new_key *out)
{
	struct gateway *gateway = self;
	int err = owner_only(call) ?: followers_await(call, gateway);

	/* The next start must find the present key in the list. */
	if (!err)
		err = store_write_roster(gateway->store, call, gateway->roster,
					 cell_error_slot(call));
	if (!err)
		err = key_replace(call, gateway);
	if (err)
		return err;
	*out = (struct gateway_keys_new_key){ .key = gateway->next_key,
					      .n_key = sizeof gateway->next_key };
	return 0;
}

/* ---- the keys of members ---- */

static void settings_task(struct cell_call *call, void *userdata)
{
	const struct gateway *gateway = userdata;
	struct cell_error err = { 0 };

	if (!cell_call_is_cancelled(call) &&
	    store_write_settings(gateway->store, call, &gateway->settings, &err) < 0)
		cell_log(CELL_LOG_ERR, "keys", "not_stored", "reason=\"%s\"", err.text);
}

static void rendezvous_follow(struct gateway *gateway, const uint8_t *former,
			      const uint8_t *key)
{
	struct nat_settings *settings = &gateway->settings.nat;

	for (size_t i = 0; i < settings->n_rendezvous; i++) {
		if (memcmp(settings->rendezvous[i].key, former, IDENTITY_KEY_SIZE) != 0)
			continue;
		memcpy(settings->rendezvous[i].key, key, IDENTITY_KEY_SIZE);
		nat_update(gateway->nat);
		(void)cell_spawn_task(gateway->call, settings_task, gateway);
	}
}

void keys_follow(struct gateway *gateway, const struct link *link,
		 const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct succession *proof = link_succession(link);
	char text[IDENTITY_TEXT_SIZE];

	if (!proof || roster_find(gateway->roster, key) ||
	    !roster_find(gateway->roster, proof->former) || !succession_verify(proof, key))
		return;
	if (!roster_succeed(gateway->roster, proof->former, key, clock_ms(CLOCK_REALTIME)))
		return;
	identity_print(text, key);
	cell_log(CELL_LOG_WARN, "keys", "new_key", "node=%s key=%s address=%s",
		 roster_find(gateway->roster, key)->name, text, link_address(link));
	rendezvous_follow(gateway, proof->former, key);
	federation_key_follow(gateway->federation, proof->former, key);
	gateway_roster_changed(gateway);
}

const struct gateway_keys_handlers keys_handlers = { .give_up = give_up, .rotate = rotate };
