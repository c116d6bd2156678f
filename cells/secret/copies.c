/*
 * Copies for other nodes. A secret belongs to the node where it was set, and only that node
 * changes its copies. So nobody has to agree on anything. Secrets that the servers share are
 * the exception (shared.c); they travel the same way.
 *
 * Each node has a courier, with the names that it has yet to deliver there.
 * It always sends what the record says now, so the last change wins.
 */
#include "secret.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>

#define DELIVERY_MS 4000

struct parcel {
	struct list node;
	char name[CELL_NAME_MAX + 1];
	bool is_due; /* not tried in this round */
	bool is_new; /* no try has ended since the change */
	struct cell_error failure;
};

struct courier {
	struct member to;
	struct list parcels; /* only its task frees them */
	bool must_ask;       /* the node to send us all again */
};

static struct courier *courier_of(struct member *member)
{
	return (struct courier *)member;
}

/* ---- sending ---- */

static struct parcel *parcel_find(const struct courier *courier, const char *name)
{
	struct parcel *parcel;

	list_walk(parcel, &courier->parcels, struct parcel, node)
		if (name ? strcmp(parcel->name, name) == 0 : parcel->is_due)
			return parcel;
	return NULL;
}

static bool is_shared(const struct secrets *secrets, const struct entry *entry,
		      const char *node)
{
	return entry->record.is_shared && membership_find(&secrets->membership, node);
}

static bool is_concerned(const struct secrets *secrets, const struct entry *entry,
			 const char *node)
{
	return entry && (is_shared(secrets, entry, node) ||
			 strings_have(entry->record.nodes, entry->record.n_nodes, node) ||
			 strings_have(entry->record.leaving, entry->record.n_leaving, node));
}

static struct cell_call *copies_call(struct cell_call *call, const char *node)
{
	return member_call(call, "secret", node, DELIVERY_MS);
}

static int box_close(struct cell_call *call, const struct secret_record *copy,
		     const struct secret_key *key, struct secret_sealed *ret_sealed)
{
	struct cell_bytes plain = message_encode(cell_arena(call), &secret_record_type, copy);
	uint8_t *box = cell_arena_alloc(cell_arena(call), plain.len + crypto_box_SEALBYTES);
	bool ok = plain.at && box && key->n_key == SEAL_KEY_BYTES &&
		  crypto_box_seal(box, plain.at, plain.len, key->key) == 0;

	seal_wipe(plain);
	*ret_sealed = (struct secret_sealed){ .n_box = plain.len + crypto_box_SEALBYTES,
					      .box = box };
	return ok ? 0 : cell_refuse(call, CELL_INTERNAL, "cannot seal a copy for its key");
}

/* NODE has deleted its copy of NAME. */
static int leaving_end(struct cell_call *call, struct secrets *secrets, const char *name,
		       const char *node)
{
	const struct entry *entry = store_find(secrets, name);
	struct secret_record record;

	if (!entry)
		return 0;
	record = entry->record;
	if (!names_change(&record.leaving, &record.n_leaving, node, false, cell_arena(call)))
		return no_memory(cell_error_slot(call), "grants");
	return store_put(secrets, call, &record);
}

static int share(struct cell_call *there, const struct entry *entry,
		 const struct secret_key *key)
{
	struct secret_record copy = entry->record;
	struct secret_sealed sealed;

	copy.value = entry->value;
	copy.n_value = entry->len;
	copy.n_nodes = copy.n_leaving = 0;
	return box_close(there, &copy, key, &sealed) ?: secret_share(there, &sealed);
}

static int deliver(struct cell_call *call, struct secrets *secrets, const char *node,
		   struct parcel *parcel)
{
	struct cell_call *there = copies_call(call, node);
	struct secret_record copy = { .name = parcel->name };
	struct secret_sealed sealed;
	const struct entry *entry;
	struct secret_key key;
	int err;

	if (!is_concerned(secrets, store_find(secrets, parcel->name), node))
		return 0;
	err = secret_get_key(there, &key);
	entry = store_find(secrets, parcel->name);
	if (err || !is_concerned(secrets, entry, node))
		return err;
	if (is_shared(secrets, entry, node))
		return share(there, entry, &key);
	copy.is_removed = !strings_have(entry->record.nodes, entry->record.n_nodes, node);
	if (!copy.is_removed) {
		copy.value = entry->value;
		copy.n_value = entry->len;
		copy.changed_ms = entry->record.changed_ms;
		copy.cells = entry->record.cells;
		copy.n_cells = entry->record.n_cells;
	}
	err = box_close(call, &copy, &key, &sealed) ?: secret_put(there, &sealed);
	if (err || !copy.is_removed || parcel->is_due)
		return err;
	return leaving_end(call, secrets, parcel->name, node);
}

static void parcel_try(struct cell_call *call, struct courier *courier, struct parcel *parcel)
{
	struct secrets *secrets = courier->to.membership->userdata;
	int err;

	parcel->is_due = false;
	err = deliver(call, secrets, courier->to.name, parcel);
	if (err && !parcel->failure.code && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "secret", "copy_failed", "name=%s node=%s status=%s",
			 parcel->name, courier->to.name, cell_status_name(err));
	parcel->failure = (struct cell_error){ 0 };
	if (err)
		(void)cell_fail(&parcel->failure, err, "%s", cell_error(call)->text);
	/* It may have changed again meanwhile. */
	parcel->is_new = parcel->is_due;
	if (!err && !parcel->is_due) {
		list_unlink(&parcel->node);
		free(parcel);
	}
	watchers_wake(&secrets->watchers);
}

/* Try each parcel. Those that fail stay. */
static void parcels_deliver(struct cell_call *call, struct courier *courier)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct parcel *parcel;

	list_walk(parcel, &courier->parcels, struct parcel, node)
		parcel->is_due = true;
	while (!cell_call_is_cancelled(call) && (parcel = parcel_find(courier, NULL))) {
		parcel_try(call, courier, parcel);
		cell_rewind(call, mark);
	}
}

static void parcel_add(struct secrets *secrets, const char *node, const char *name)
{
	struct member *member = membership_get(&secrets->membership, node);
	struct parcel *parcel = NULL;

	if (member)
		parcel = parcel_find(courier_of(member), name) ?: calloc(1, sizeof *parcel);
	if (!parcel) {
		cell_log(CELL_LOG_ERR, "secret", "copy_dropped", "name=%s node=%s", name,
			 node);
		return;
	}
	(void)snprintf(parcel->name, sizeof parcel->name, "%s", name);
	parcel->is_due = parcel->is_new = true;
	list_move(&courier_of(member)->parcels, &parcel->node);
	member_wake(member);
}

/* Bring NODE up to date with all that it may have. */
static void copies_send_all(struct secrets *secrets, const char *node)
{
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (is_concerned(secrets, entry, node))
			parcel_add(secrets, node, entry->record.name);
}

void copies_send(struct secrets *secrets, const struct secret_record *record)
{
	const struct member *member;

	list_walk(member, &secrets->membership.members, struct member, node)
		if (record->is_shared && member->is_listed)
			parcel_add(secrets, member->name, record->name);
	for (size_t i = 0; i < record->n_nodes; i++)
		parcel_add(secrets, record->nodes[i], record->name);
	for (size_t i = 0; i < record->n_leaving; i++)
		parcel_add(secrets, record->leaving[i], record->name);
}

bool copies_are_under_way(const struct secrets *secrets, const char *name)
{
	const struct courier *courier;
	const struct parcel *parcel;

	list_walk(courier, &secrets->membership.members, struct courier, to.node)
		if ((parcel = parcel_find(courier, name)) && parcel->is_new)
			return true;
	return false;
}

const char *copies_trouble(const struct secrets *secrets, const char *name,
			   struct cell_arena *arena)
{
	const struct entry *entry = store_find(secrets, name);
	const struct courier *courier;

	list_walk(courier, &secrets->membership.members, struct courier, to.node) {
		const struct parcel *parcel = parcel_find(courier, name);
		const char *node = courier->to.name;

		if (!parcel || !parcel->failure.code || !is_concerned(secrets, entry, node))
			continue;
		if (is_shared(secrets, entry, node) ||
		    strings_have(entry->record.nodes, entry->record.n_nodes, node))
			return cell_arena_printf(arena, "%s has not reached node %s: %s",
						 name, node, parcel->failure.text);
		return cell_arena_printf(arena,
					 "node %s still has %s; if it is gone for good, run: "
					 "cell secret revoke %s --node %s --force",
					 node, name, name, node);
	}
	return NULL;
}

/* ---- receiving ---- */

/* A caller from another mesh has a longer name. */
static int fellow_check(struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_outside && !*peer->principal && strcmp(peer->cell, "secret") == 0)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "this method is for the cell secret of another node");
}

/* A deployer may run any program here, so its secrets need no further consent. */
static int sender_check(struct cell_call *call, const struct secrets *secrets,
			const char *node)
{
	struct core_deployers deployers;
	int err;

	if (strings_have(secrets->settings.senders, secrets->settings.n_senders, node))
		return 0;
	err = core_get_deployers(call, &deployers);
	if (err || strings_have(deployers.nodes, deployers.n_nodes, node) ||
	    strings_have(deployers.nodes, deployers.n_nodes, "*"))
		return err;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "on that node, run: cell secret accept %s", node);
}

int copies_get_key(struct cell_call *call, void *self, struct secret_key *out)
{
	const struct secrets *secrets = self;

	*out = (struct secret_key){ .n_key = SEAL_KEY_BYTES,
				    .key = secrets->keys.box_public };
	return fellow_check(call);
}

static int box_open(struct cell_call *call, const struct keys *keys,
		    const struct secret_sealed *in, struct secret_record *ret_copy)
{
	uint8_t *bytes = in->n_box <= 2 * VALUE_MAX_BYTES
				 ? cell_arena_alloc(cell_arena(call), in->n_box + 1)
				 : NULL;
	struct cell_bytes plain = { .at = bytes, .len = in->n_box - crypto_box_SEALBYTES };
	int err;

	if (!bytes || in->n_box < crypto_box_SEALBYTES ||
	    crypto_box_seal_open(bytes, in->box, in->n_box, keys->box_public,
				 keys->box_secret) != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the copy is not sealed for this node");
	err = message_decode(cell_arena(call), &secret_record_type, plain, ret_copy,
			     cell_error_slot(call));
	seal_wipe(plain);
	return err;
}

int copies_open(struct cell_call *call, const struct secrets *secrets,
		const struct secret_sealed *in, struct secret_record *ret_copy)
{
	return fellow_check(call) ?: box_open(call, &secrets->keys, in, ret_copy);
}

static int copy_take(struct cell_call *call, struct secrets *secrets,
		     const struct secret_record *copy)
{
	int err = record_check(copy, cell_error_slot(call));
	const struct entry *old;
	bool is_theirs;

	/* A node may always take its copy back. */
	if (!err && !copy->is_removed)
		err = sender_check(call, secrets, copy->place);
	if (err)
		return err;
	old = store_find(secrets, copy->name);
	if (old && old->record.is_removed && !old->record.n_leaving)
		old = NULL;
	is_theirs = old && old->record.source == SECRET_SOURCE_NODE &&
		    strcmp(old->record.place, copy->place) == 0;
	if (copy->is_removed && !is_theirs)
		return 0;
	if (old && !is_theirs)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"it has another of that name; there, run: cell secret remove %s",
			copy->name);
	err = store_put(secrets, call, copy);
	if (!err)
		cell_log(CELL_LOG_INFO, "secret",
			 copy->is_removed ? "copy_removed" : "copy_taken", "name=%s node=%s",
			 copy->name, copy->place);
	return err;
}

int copies_put(struct cell_call *call, void *self, const struct secret_sealed *in)
{
	struct secrets *secrets = self;
	struct secret_record copy = { 0 };
	int err = copies_open(call, secrets, in, &copy);

	if (err)
		return err;
	/* cellcore says where it comes from. A copy is never passed on. */
	copy.source = SECRET_SOURCE_NODE;
	copy.place = cell_call_peer(call)->node;
	copy.n_nodes = copy.n_leaving = 0;
	copy.is_shared = copy.is_kept = false;
	err = copy_take(call, secrets, &copy);
	seal_wipe((struct cell_bytes){ .at = copy.value, .len = copy.n_value });
	if (!err)
		(void)access_flush(call, secrets, copy.name);
	return err;
}

int copies_resend(struct cell_call *call, void *self)
{
	struct secrets *secrets = self;
	int err = fellow_check(call) ?: membership_update(call, &secrets->membership);

	if (!err)
		copies_send_all(secrets, cell_call_peer(call)->node);
	return err;
}

/* ---- catching up ---- */

static bool has_copy_from(const struct secrets *secrets, const char *node)
{
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (entry->record.source == SECRET_SOURCE_NODE &&
		    strcmp(entry->record.place, node) == 0)
			return true;
	return false;
}

static int resend_ask(struct cell_call *call, const struct member *member)
{
	int err;

	if (member->is_listed)
		return secret_resend(copies_call(call, member->name));
	err = sender_check(call, member->membership->userdata, member->name)
		      ?: secret_resend(copies_call(call, member->name));
	/* No later try would do better. */
	return err == CELL_PERMISSION_DENIED || err == CELL_UNIMPLEMENTED ? 0 : err;
}

static int catch_up(struct cell_call *call, struct member *member)
{
	struct courier *courier = courier_of(member);
	const struct parcel *parcel;

	parcels_deliver(call, courier);
	if (courier->must_ask) {
		const int err = resend_ask(call, member);

		if (err)
			return err;
		courier->must_ask = false;
	}
	list_walk(parcel, &courier->parcels, struct parcel, node)
		if (parcel->failure.code)
			return cell_refuse(call, parcel->failure.code, "%s",
					   parcel->failure.text);
	return 0;
}

static void on_change(struct member *member, enum member_change change)
{
	struct secrets *secrets = member->membership->userdata;

	if (change == MEMBER_JOINED)
		courier_of(member)->must_ask = true;
	if (change == MEMBER_LEFT)
		courier_of(member)->must_ask &= has_copy_from(secrets, member->name);
	/* A server that has lost its secrets does not start this cell by itself. */
	if (change == MEMBER_JOINED || change == MEMBER_UP)
		copies_send_all(secrets, member->name);
}

static void courier_init(struct member *member)
{
	list_init(&courier_of(member)->parcels);
}

static void courier_deinit(struct member *member)
{
	struct parcel *parcel;

	list_walk(parcel, &courier_of(member)->parcels, struct parcel, node)
		free(parcel);
}

int copies_start(struct secrets *secrets, struct cell_call *call)
{
	static const struct membership_rules rules = {
		.cell = "secret",
		.member_size = sizeof(struct courier),
		.catch_up = catch_up,
		.member_init = courier_init,
		.member_deinit = courier_deinit,
		.on_change = on_change,
	};
	struct membership *membership = &secrets->membership;
	const struct entry *entry;
	int err = membership_init(membership, call, &rules, secrets);

	if (err)
		return err;
	/* We do not remember which nodes are up to date. */
	list_walk(entry, &secrets->entries, struct entry, node) {
		struct member *sender;

		copies_send(secrets, &entry->record);
		if (entry->record.source != SECRET_SOURCE_NODE)
			continue;
		sender = membership_get(membership, entry->record.place);
		if (!sender)
			return no_memory(cell_error_slot(call), "a node");
		courier_of(sender)->must_ask = true;
		member_wake(sender);
	}
	return membership_update(call, membership) ?: membership_start(membership);
}
