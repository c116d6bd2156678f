#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the list ------------------------------------------------------------------- */

bool roster_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len < ROSTER_NAME_SIZE && name[0] != '.' &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			    "0123456789._-") == len;
}

/* Whether they can be connected to is found out by who tries: here, that they are text. */
bool roster_addresses_are_valid(const struct roster_addresses *addresses)
{
	if (addresses->n > ROSTER_ADDRESSES_MAX)
		return false;
	for (size_t i = 0; i < addresses->n; i++) {
		const char *at = addresses->at[i];
		size_t len = strnlen(at, ROSTER_ADDRESS_SIZE);

		if (len == 0 || len == ROSTER_ADDRESS_SIZE ||
		    strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			       "0123456789._-:[]%") != len)
			return false;
	}
	return true;
}

/* Where KEY is, or would be. */
static size_t place_of(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t from = 0, to = roster->n;

	while (from < to) {
		size_t middle = from + (to - from) / 2;

		if (memcmp(roster->members[middle]->key, key, IDENTITY_KEY_SIZE) < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

struct roster_member *roster_entry(const struct roster *roster,
				   const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t i = place_of(roster, key);

	return i < roster->n && memcmp(roster->members[i]->key, key, IDENTITY_KEY_SIZE) == 0
		       ? roster->members[i]
		       : NULL;
}

struct roster_member *roster_get(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
				 struct cell_error *err)
{
	size_t i = place_of(roster, key);
	struct roster_member *member = roster_entry(roster, key);

	if (member)
		return member;
	if (roster->n == ROSTER_MAX) {
		(void)cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the mesh has reached its limit of %d nodes, removed ones included; "
			"run `cell gateway leave` on one node, and let the others join its "
			"new mesh",
			ROSTER_MAX);
		return NULL;
	}
	member = calloc(1, sizeof *member);
	if (!member || !array_reserve(roster->members, roster->capacity, roster->n + 1)) {
		free(member);
		(void)no_memory(err, "another node");
		return NULL;
	}
	memcpy(member->key, key, sizeof member->key);
	member->statement.is_removed = true;
	memmove(roster->members + i + 1, roster->members + i,
		(roster->n - i) * sizeof(struct roster_member *));
	roster->members[i] = member;
	roster->n++;
	return member;
}

void roster_changed(struct roster *roster, enum roster_change change,
		    const struct roster_member *member)
{
	roster->revision++;
	if (change == ROSTER_REMOVED)
		servers_end(roster, member->key);
	if (roster->on_change)
		roster->on_change(roster->userdata, change, member);
}

void roster_state(struct roster *roster, struct roster_member *member, uint32_t version,
		  bool is_removed, uint64_t changed_ms)
{
	bool was_active = member_is_active(member);

	member->statement.version = version;
	member->statement.is_removed = is_removed;
	member->statement.changed_ms = changed_ms;
	statement_sign(member, roster->identity);
	if (was_active == is_removed)
		roster_changed(roster, is_removed ? ROSTER_REMOVED : ROSTER_ADDED, member);
	else
		roster->revision++;
}

/* ---- making one ----------------------------------------------------------------- */

int roster_new(struct roster **ret_roster, const struct identity *identity, const char *name,
	       uint64_t now_ms, roster_change_fn *on_change, void *userdata,
	       struct cell_error *err)
{
	struct roster *roster;
	struct roster_member *self;

	if (!roster_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not a valid node name", name);
	roster = calloc(1, sizeof *roster);
	if (!roster)
		return no_memory(err, "the roster");
	roster->identity = identity;
	self = roster_get(roster, identity->key, err);
	if (!self) {
		roster_free(roster);
		return -ENOMEM;
	}
	(void)snprintf(self->name, sizeof self->name, "%s", name);
	roster_state(roster, self, 1, false, now_ms);
	roster->on_change = on_change;
	roster->userdata = userdata;
	*ret_roster = roster;
	return 0;
}

void roster_free(struct roster *roster)
{
	if (!roster)
		return;
	for (size_t i = 0; i < roster->n; i++) {
		votes_free(roster, roster->members[i]);
		free(roster->members[i]);
	}
	free(roster->members);
	free(roster->appointments);
	free(roster);
}

/* ---- looking -------------------------------------------------------------------- */

size_t roster_count(const struct roster *roster)
{
	return roster->n;
}

const struct roster_member *roster_at(const struct roster *roster, size_t i)
{
	return roster->members[i];
}

const struct roster_member *roster_self(const struct roster *roster)
{
	return roster_entry(roster, roster->identity->key);
}

const struct roster_member *roster_find(const struct roster *roster,
					const uint8_t key[IDENTITY_KEY_SIZE])
{
	return roster_entry(roster, key);
}

struct roster_member *roster_named(const struct roster *roster, const char *name)
{
	for (size_t i = 0; i < roster->n; i++)
		if (member_is_active(roster->members[i]) &&
		    strcmp(roster->members[i]->name, name) == 0)
			return roster->members[i];
	return NULL;
}

const struct roster_member *roster_find_name(const struct roster *roster, const char *name)
{
	return roster_named(roster, name);
}

bool roster_trusts(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct roster_member *member = roster_entry(roster, key);

	return member_is_active(member) && !member->is_blocked &&
	       !keys_are_equal(key, roster->identity->key) &&
	       !roster_is_given_up(roster_self(roster));
}

size_t roster_others(const struct roster *roster)
{
	size_t n = 0;

	for (size_t i = 0; i < roster->n; i++)
		n += member_is_active(roster->members[i]);
	return n - member_is_active(roster_self(roster));
}

uint64_t roster_revision(const struct roster *roster)
{
	return roster->revision;
}

/* ---- the owner's word ----------------------------------------------------------- */

static bool addresses_are_equal(const struct roster_addresses *a,
				const struct roster_addresses *b)
{
	bool are_equal = a->n == b->n;

	for (size_t i = 0; are_equal && i < a->n; i++)
		are_equal = strcmp(a->at[i], b->at[i]) == 0;
	return are_equal;
}

static int check_added(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
		       const char *name, const struct roster_addresses *addresses,
		       struct cell_error *err)
{
	const struct roster_member *same_name = roster_named(roster, name);
	const struct roster_member *same_key = roster_entry(roster, key);

	if (!roster_name_is_valid(name))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%.80s' is not a valid node name: letters, digits, '.', '_' and '-'",
			name);
	if (!roster_addresses_are_valid(addresses))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: no more than %d addresses, each as in 10.0.0.5:7411",
				 name, ROSTER_ADDRESSES_MAX);
	if (same_name && same_name != same_key)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the mesh has a node '%s' with another key: if it is gone for good, "
			"run `cell gateway trust remove %s`",
			name, name);
	if (member_is_active(same_key) && strcmp(same_key->name, name) != 0)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "this key belongs to the mesh already, as '%s'",
				 same_key->name);
	return 0;
}

int roster_add(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE], const char *name,
	       const struct roster_addresses *addresses, uint64_t now_ms,
	       const struct roster_member **ret_member, struct cell_error *err)
{
	struct roster_member *member;
	int r = check_added(roster, key, name, addresses, err);

	if (r < 0)
		return r;
	member = roster_get(roster, key, err);
	if (!member)
		return roster->n == ROSTER_MAX ? CELL_RESOURCE_EXHAUSTED : -ENOMEM;
	if (!member_is_active(member) && member->statement.version == ROSTER_VERSION_MAX)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the key of %s was removed for good; stop that node, move its state "
			"directory away, and invite it again",
			name);
	r = vote_withdraw(roster, member, err);
	if (r < 0)
		return r;
	if (addresses->n && member != roster_self(roster) &&
	    !addresses_are_equal(&member->card.addresses, addresses)) {
		member->card = (struct roster_card){ .addresses = *addresses };
		roster->revision++;
	}
	if (!member_is_active(member)) {
		(void)snprintf(member->name, sizeof member->name, "%s", name);
		roster_state(roster, member, version_next(member), false, now_ms);
	}
	if (ret_member)
		*ret_member = member;
	return 0;
}

int roster_move(struct roster *roster, const struct roster_addresses *addresses,
		uint64_t now_ms, struct cell_error *err)
{
	struct roster_member *self = roster_entry(roster, roster->identity->key);
	uint64_t next = self->card.version + 1;

	if (!roster_addresses_are_valid(addresses))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "at most %d addresses, each as in 10.0.0.5:7411",
				 ROSTER_ADDRESSES_MAX);
	if (self->card.version && addresses_are_equal(&self->card.addresses, addresses))
		return 0;
	self->card.addresses = *addresses;
	self->card.version = now_ms > next ? now_ms : next;
	card_sign(self, roster->identity);
	roster_changed(roster, ROSTER_MOVED, self);
	return 0;
}

/* ---- joining -------------------------------------------------------------------- */

void roster_forget_others(struct roster *roster)
{
	struct roster_member *self = roster_entry(roster, roster->identity->key);

	roster->n_appointments = 0;
	for (size_t i = 0; i < roster->n; i++)
		if (roster->members[i] != self && member_is_active(roster->members[i])) {
			roster->members[i]->statement.is_removed = true;
			roster_changed(roster, ROSTER_REMOVED, roster->members[i]);
		}
	for (size_t i = 0; i < roster->n; i++) {
		votes_free(roster, roster->members[i]);
		if (roster->members[i] != self)
			free(roster->members[i]);
	}
	roster->members[0] = self;
	roster->n = 1;
}

int roster_begin_anew(struct roster *roster, const struct roster_member *inviter,
		      const struct roster_member *self, struct cell_error *err)
{
	struct roster_member *host;

	roster_forget_others(roster);
	roster->is_joining = true;
	roster->members[0]->statement = self->statement;
	host = roster_get(roster, inviter->key, err);
	if (!host)
		return -ENOMEM;
	memcpy(host->name, inviter->name, sizeof host->name);
	host->card = inviter->card;
	/* The owner's word: the token says whom to trust. */
	roster_state(roster, host, inviter->statement.version, false,
		     inviter->statement.changed_ms);
	return 0;
}

/* ---- keeping -------------------------------------------------------------------- */

bool roster_is_joining(const struct roster *roster)
{
	return roster->is_joining;
}

void roster_set_joining(struct roster *roster, bool is_joining)
{
	roster->is_joining = is_joining;
}

static int check_stored(const struct roster_member *member, struct cell_error *err)
{
	if (!roster_name_is_valid(member->name) || !member->statement.version ||
	    member->statement.version > ROSTER_VERSION_MAX ||
	    !roster_addresses_are_valid(&member->card.addresses))
		return cell_fail(err, CELL_DATA_LOSS, "no node");
	if (!statement_verify(member))
		return cell_fail(err, CELL_DATA_LOSS, "%s: the signature is wrong",
				 member->name);
	if (member->card.version && !card_verify(member))
		return cell_fail(err, CELL_DATA_LOSS,
				 "%s: the signature of its addresses is wrong", member->name);
	return 0;
}

/* Others know a node by its name; one that is alone may take another. */
static int check_renamed(const struct roster *roster, struct cell_error *err)
{
	if (!*roster->old_name || !roster_others(roster))
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "the mesh knows this node as '%s', but it is called '%s' now: "
			 "`cell init --name %s` restores the name",
			 roster->old_name, roster_self(roster)->name, roster->old_name);
}

/* What is stored of ourselves may come later, and say that our name is free. */
static bool name_is_stored(const struct roster *roster, const struct roster_member *member)
{
	if (keys_are_equal(member->key, roster->former))
		return false;
	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_member *other = roster->members[i];

		if (member_is_active(other) && strcmp(other->name, member->name) == 0 &&
		    memcmp(other->key, member->key, sizeof other->key) != 0 &&
		    (roster->has_stored_self || other != roster_self(roster)))
			return true;
	}
	return false;
}

int roster_restore(struct roster *roster, const struct roster_member *member,
		   struct cell_error *err)
{
	struct roster_member *entry = roster_entry(roster, member->key);
	int r = check_stored(member, err);

	if (r < 0)
		return r;
	if (entry && entry == roster_self(roster) && strcmp(entry->name, member->name) != 0) {
		memcpy(roster->old_name, member->name, sizeof roster->old_name);
		return check_renamed(roster, err);
	}
	if (member_is_active(member) && name_is_stored(roster, member))
		return cell_fail(err, CELL_DATA_LOSS, "%s: a second node of that name; if this node has a new key, remove this file, and join the mesh again",
				 member->name);
	entry = roster_get(roster, member->key, err);
	if (!entry)
		return roster->n == ROSTER_MAX ? CELL_RESOURCE_EXHAUSTED : -ENOMEM;
	votes_free(roster, entry);
	*entry = *member;
	entry->votes = NULL;
	roster->has_stored_self = roster->has_stored_self || entry == roster_self(roster);
	roster->revision++;
	return check_renamed(roster, err);
}

int roster_restore_vote(struct roster *roster, const struct roster_member *said,
			bool is_proof, struct cell_error *err)
{
	struct roster_member *member = roster_entry(roster, said->key);
	struct roster_vote *vote;
	int r = check_stored(said, err);

	/* Without MEMBER, the owner has taken its line out. */
	if (r < 0 || !member)
		return r;
	vote = vote_put(roster, member, said);
	if (!vote)
		return no_memory(err, "a signature");
	vote->is_proof = is_proof;
	return 0;
}
