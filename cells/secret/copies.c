/*
 * Copies for other nodes. A secret belongs to the node where it was set, and only that node
 * changes its copies. So nobody has to agree on anything. Secrets that the servers share are
 * the exception (shared.c); they travel the same way.
 *
 * Each node that is behind has a courier: a task with the names that it has yet to deliver.
 * It always sends what the record says now, so the last change wins.
 */
#include "secret.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>

#define DELIVERY_MS    4000
#define PAUSE_FIRST_MS 250
#define PAUSE_MAX_MS   10000

struct parcel {
	struct list node;
	char name[CELL_NAME_MAX + 1];
	bool is_due; /* not tried in this round */
	bool is_new; /* no try has ended since the change */
	struct cell_error failure;
};

struct courier {
	struct list node;
	struct secrets *secrets;
	char to[CELL_NAME_MAX + 1];
	struct list parcels; /* only its task frees them */
	struct cell_event news;
};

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
	return entry->record.is_shared && shared_with(secrets, node);
}

static bool is_concerned(const struct secrets *secrets, const struct entry *entry,
			 const char *node)
{
	return entry && (is_shared(secrets, entry, node) ||
			 strings_have(entry->record.nodes, entry->record.n_nodes, node) ||
			 strings_have(entry->record.leaving, entry->record.n_leaving, node));
}

struct cell_call *copies_call(struct cell_call *call, const char *node)
{
	const char *place = cell_arena_printf(cell_arena(call), "secret@%s", node);

	return cell_within_ms(cell_to(call, place ?: "@", 0), DELIVERY_MS);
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

static int deliver(struct cell_call *call, struct courier *courier, struct parcel *parcel)
{
	struct cell_call *there = copies_call(call, courier->to);
	struct secret_record copy = { .name = parcel->name };
	struct secret_sealed sealed;
	const struct entry *entry;
	struct secret_key key;
	int err;

	if (!is_concerned(courier->secrets, store_find(courier->secrets, parcel->name),
			  courier->to))
		return 0;
	err = secret_get_key(there, &key);
	entry = store_find(courier->secrets, parcel->name);
	if (err || !is_concerned(courier->secrets, entry, courier->to))
		return err;
	if (is_shared(courier->secrets, entry, courier->to))
		return share(there, entry, &key);
	copy.is_removed =
		!strings_have(entry->record.nodes, entry->record.n_nodes, courier->to);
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
	return leaving_end(call, courier->secrets, parcel->name, courier->to);
}

static void parcel_try(struct cell_call *call, struct courier *courier, struct parcel *parcel)
{
	int err;

	parcel->is_due = false;
	err = deliver(call, courier, parcel);
	if (err && !parcel->failure.code && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "secret", "copy_failed", "name=%s node=%s status=%s",
			 parcel->name, courier->to, cell_status_name(err));
	parcel->failure = (struct cell_error){ 0 };
	if (err)
		(void)cell_fail(&parcel->failure, err, "%s", cell_error(call)->text);
	/* It may have changed again meanwhile. */
	parcel->is_new = parcel->is_due;
	if (!err && !parcel->is_due) {
		list_unlink(&parcel->node);
		free(parcel);
	}
	watchers_wake(&courier->secrets->watchers);
}

static void courier_run(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct courier *courier = userdata;
	struct parcel *parcel;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!list_is_empty(&courier->parcels) && !cell_call_is_cancelled(call)) {
		cell_rewind(call, mark);
		parcel = parcel_find(courier, NULL);
		if (parcel) {
			parcel_try(call, courier, parcel);
			continue;
		}
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
		(void)cell_event_wait(cell_within_ms(call, pause_ms), &courier->news);
		list_walk(parcel, &courier->parcels, struct parcel, node)
			parcel->is_due = true;
	}
	cell_idle_end(call);
	list_walk(parcel, &courier->parcels, struct parcel, node)
		free(parcel);
	list_unlink(&courier->node);
	free(courier);
}

static struct courier *courier_get(struct secrets *secrets, const char *node)
{
	struct courier *courier;

	list_walk(courier, &secrets->couriers, struct courier, node)
		if (strcmp(courier->to, node) == 0)
			return courier;
	courier = calloc(1, sizeof *courier);
	if (!courier)
		return NULL;
	courier->secrets = secrets;
	(void)snprintf(courier->to, sizeof courier->to, "%s", node);
	list_init(&courier->parcels);
	if (cell_spawn_task(secrets->root, courier_run, courier) < 0) {
		free(courier);
		return NULL;
	}
	list_append(&secrets->couriers, &courier->node);
	return courier;
}

static void parcel_add(struct secrets *secrets, const char *node, const char *name)
{
	struct courier *courier = courier_get(secrets, node);
	struct parcel *parcel =
		courier ? parcel_find(courier, name) ?: calloc(1, sizeof *parcel) : NULL;

	if (!parcel) {
		cell_log(CELL_LOG_ERR, "secret", "copy_dropped", "name=%s node=%s", name,
			 node);
		return;
	}
	(void)snprintf(parcel->name, sizeof parcel->name, "%s", name);
	parcel->is_due = parcel->is_new = true;
	list_move(&courier->parcels, &parcel->node);
	cell_event_set(&courier->news);
}

void copies_send_all(struct secrets *secrets, const char *node)
{
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (is_concerned(secrets, entry, node))
			parcel_add(secrets, node, entry->record.name);
}

void copies_send(struct secrets *secrets, const struct secret_record *record)
{
	for (size_t i = 0; record->is_shared && i < secrets->n_servers; i++)
		parcel_add(secrets, secrets->servers[i].name, record->name);
	for (size_t i = 0; i < record->n_nodes; i++)
		parcel_add(secrets, record->nodes[i], record->name);
	for (size_t i = 0; i < record->n_leaving; i++)
		parcel_add(secrets, record->leaving[i], record->name);
}

bool copies_are_under_way(const struct secrets *secrets, const char *name)
{
	const struct courier *courier;
	const struct parcel *parcel;

	list_walk(courier, &secrets->couriers, struct courier, node)
		if ((parcel = parcel_find(courier, name)) && parcel->is_new)
			return true;
	return false;
}

const char *copies_trouble(const struct secrets *secrets, const char *name,
			   struct cell_arena *arena)
{
	const struct entry *entry = store_find(secrets, name);
	const struct courier *courier;

	list_walk(courier, &secrets->couriers, struct courier, node) {
		const struct parcel *parcel = parcel_find(courier, name);

		if (!parcel || !parcel->failure.code ||
		    !is_concerned(secrets, entry, courier->to))
			continue;
		if (is_shared(secrets, entry, courier->to) ||
		    strings_have(entry->record.nodes, entry->record.n_nodes, courier->to))
			return cell_arena_printf(arena, "%s has not reached node %s: %s",
						 name, courier->to, parcel->failure.text);
		return cell_arena_printf(arena,
					 "node %s still has %s; if it is gone for good, run: "
					 "cell secret revoke %s --node %s --force",
					 courier->to, name, name, courier->to);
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

/* ---- after a start ---- */

int copies_resend(struct cell_call *call, void *self)
{
	int err = fellow_check(call) ?: shared_refresh(self, call);

	if (!err)
		copies_send_all(self, cell_call_peer(call)->node);
	return err;
}

/* The first sender after AFTER that we have yet to ask, in CALL; or NULL. */
static const char *sender_after(struct cell_call *call, const struct secrets *secrets,
				const char *after)
{
	const struct entry *entry;
	const char *first = NULL;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (entry->is_in_doubt && strcmp(entry->record.place, after) > 0 &&
		    (!first || strcmp(entry->record.place, first) < 0))
			first = entry->record.place;
	return first ? cell_arena_strdup(cell_arena(call), first) : NULL;
}

static void sender_ask(struct cell_call *call, struct secrets *secrets, const char *node)
{
	int err = sender_check(call, secrets, node) ?: secret_resend(copies_call(call, node));
	struct entry *entry;

	if (err && err != CELL_PERMISSION_DENIED && err != CELL_UNIMPLEMENTED)
		return;
	list_walk(entry, &secrets->entries, struct entry, node)
		if (strcmp(entry->record.place, node) == 0)
			entry->is_in_doubt = false;
}

static void senders_ask(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct secrets *secrets = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	for (const char *node;
	     !cell_call_is_cancelled(call) && (node = sender_after(call, secrets, ""));) {
		for (; node; node = sender_after(call, secrets, node))
			sender_ask(call, secrets, node);
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
		(void)cell_sleep_ms(call, pause_ms);
	}
	cell_idle_end(call);
}

void copies_ask(struct secrets *secrets)
{
	bool has_copies = false;
	struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node) {
		entry->is_in_doubt = entry->record.source == SECRET_SOURCE_NODE;
		has_copies |= entry->is_in_doubt;
	}
	if (has_copies && cell_spawn_task(secrets->root, senders_ask, secrets) < 0)
		cell_log(CELL_LOG_ERR, "secret", "copies_unchecked", "reason=\"no task\"");
}
