/* The owner's methods of proto/secret.proto. and Keep. Other files have the rest. */
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>

/* A little longer than one delivery. */
#define COPIES_WAIT_MS 5000
#define EVERY_MIN_MS   100
#define EVERY_MAX_MS   (24 * 3600 * 1000)

static int owner_check(struct cell_call *call)
{
	return cell_call_peer(call)->is_owner
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only the node's owner may manage secrets");
}

/* A copy, because the entry may change while the reply is sent. */
static int info_of(struct cell_call *call, const struct secrets *secrets,
		   const struct entry *entry, struct secret_info *ret_info)
{
	const struct secret_record *record = &entry->record;
	const struct secret_info info = {
		.name = record->name,
		.source = record->source,
		.place = record->place,
		.changed_ms = record->changed_ms,
		.n_cells = record->n_cells,
		.cells = record->cells,
		.n_nodes = record->n_nodes,
		.nodes = record->nodes,
		.shared = record->is_shared,
		.trouble = health_of(secrets, entry, cell_arena(call)),
	};

	return message_copy(cell_arena(call), &secret_info_type, &info, ret_info,
			    cell_error_slot(call));
}

static int list(struct cell_call *call, void *self, struct secret_listing *out)
{
	const struct secrets *secrets = self;
	const struct secret_settings *settings = &secrets->settings;
	const struct secret_listing head = { .vault = settings->vault
							      ? settings->vault->address
							      : "",
					     .n_senders = settings->n_senders,
					     .senders = settings->senders };
	const struct entry *entry;
	struct secret_info info;
	int err = owner_check(call)
			  ?: message_copy(cell_arena(call), &secret_listing_type, &head, out,
					  cell_error_slot(call));

	list_walk(entry, &secrets->entries, struct entry, node)
		if (!err && !entry->record.is_removed)
			err = info_of(call, secrets, entry, &info)
				      ?: cell_append(call, out->n_secrets, out->secrets,
						     info);
	return err ?: health_list(call, secrets, out);
}

/* A server needs no copy of a shared secret. */
static int servers_leave_out(struct cell_call *call, const struct secrets *secrets,
			     struct secret_record *record)
{
	const struct member *member;

	list_walk(member, &secrets->membership.members, struct member, node) {
		const char *node = member->name;

		if (!member->is_listed)
			continue;
		if (!names_change(&record->nodes, &record->n_nodes, node, false,
				  cell_arena(call)) ||
		    !names_change(&record->leaving, &record->n_leaving, node, false,
				  cell_arena(call)))
			return no_memory(cell_error_slot(call), "grants");
	}
	return 0;
}

/* A new secret is shared if it is set on a server. Others are only when the owner says so. */
static int edit_apply(struct cell_call *call, const struct secrets *secrets,
		      const struct secret_edit *edit, bool is_new,
		      struct secret_record *record)
{
	const struct secret_record before = *record;
	uint64_t now_ms = clock_ms(CLOCK_REALTIME);
	int err;

	if (edit->shares && !secrets->membership.is_server)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "only servers share secrets, and this node is none; see "
				   "cell-servers(7)");
	if (edit->sets && is_new)
		record->is_shared = secrets->membership.is_server && !edit->is_local &&
				    edit->source == SECRET_SOURCE_FILE;
	if (edit->sets)
		record->changed_ms = now_ms;
	err = record_edit(record, edit, cell_arena(call), cell_error_slot(call));
	if (err || !record->is_shared)
		return err;
	err = record_stamp(record, &before, edit, now_ms, cell_arena(call),
			   cell_error_slot(call));
	return err ?: servers_leave_out(call, secrets, record);
}

/* The record that EDIT makes, as things are now. */
static int edited(struct cell_call *call, const struct secrets *secrets,
		  const struct secret_edit *edit, struct secret_record *ret_record)
{
	const struct entry *entry = store_find(secrets, edit->name);
	struct trouble trouble;

	if (!edit->sets && !(entry && (edit->removes || edit->forces)) &&
	    access_judge(secrets, NULL, edit->name, &trouble) < 0)
		return edit->removes || edit->revokes
			       ? cell_refuse(call, CELL_NOT_FOUND,
					     "this node has no secret %s", edit->name)
			       : trouble_return(call, &trouble);
	*ret_record = entry ? entry->record
			    : (struct secret_record){ .name = edit->name, .place = "" };
	if (entry && entry->record.source == SECRET_SOURCE_FILE) {
		ret_record->value = entry->value;
		ret_record->n_value = entry->len;
	}
	return edit_apply(call, secrets, edit, !entry || entry->record.is_removed,
			  ret_record);
}

/* A wrong place in Vault or systemd must not replace a secret that works. */
static int source_try(struct cell_call *call, const struct secrets *secrets,
		      const struct secret_edit *edit, struct cell_bytes *ret_value)
{
	struct trouble trouble = { 0 };

	if (edit->source == SECRET_SOURCE_VAULT &&
	    vault_read(call, secrets, edit->place, ret_value, &trouble) < 0)
		return trouble_return(call, &trouble);
	if (edit->source == SECRET_SOURCE_SYSTEMD &&
	    !credentials_find(secrets->credentials, edit->place, cell_arena(call)).len)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the node has no credential %s; add LoadCredential=%s:FILE to "
			"cellcore.service, and restart it",
			edit->place, edit->place);
	return 0;
}

static void copies_await(struct cell_call *call, struct secrets *secrets, const char *name)
{
	struct cell_call *soon = cell_within_ms(call, COPIES_WAIT_MS);
	struct watcher watcher = { 0 };

	watchers_add(&secrets->watchers, &watcher);
	while (copies_are_under_way(secrets, name) &&
	       cell_event_wait(soon, &watcher.event) == 0)
		continue;
	watchers_remove(&secrets->watchers, &watcher);
}

static int change(struct cell_call *call, void *self, const struct secret_edit *in,
		  struct secret_info *out)
{
	struct secrets *secrets = self;
	struct cell_bytes fetched = { 0 };
	struct secret_record record;
	const struct entry *entry;
	bool is_flushed;
	int err = owner_check(call) ?: record_check_name(in->name, cell_error_slot(call));

	err = err ?: membership_update(call, &secrets->membership);
	if (!err && in->sets)
		err = edited(call, secrets, in, &record)
			      ?: source_try(call, secrets, in, &fetched);
	err = err ?: edited(call, secrets, in, &record);
	if (!err && fetched.len) {
		record.value = fetched.at;
		record.n_value = fetched.len;
	}
	err = err ?: store_put(secrets, call, &record);
	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "secret",
		 in->removes   ? "removed"
		 : in->sets    ? "set"
		 : in->shares  ? "shared"
		 : in->revokes ? "revoked"
			       : "granted",
		 "name=%s", in->name);
	if ((entry = store_find(secrets, in->name)))
		copies_send(secrets, &entry->record);
	is_flushed = access_flush(call, secrets, in->name);
	copies_await(call, secrets, in->name);
	entry = store_find(secrets, in->name);
	out->name = in->name;
	err = entry ? info_of(call, secrets, entry, out) : 0;
	if (!err && entry && !*out->trouble && copies_are_under_way(secrets, in->name))
		out->trouble = "a node has not answered yet";
	if (!err && !is_flushed)
		out->trouble = "a cell of this node has not got the change yet";
	return err;
}

static int keep(struct cell_call *call, void *self, const struct secret_kept *in)
{
	struct secrets *secrets = self;
	const char *cell = cell_call_peer(call)->cell;
	struct secret_edit edit = { .name = in->name,
				    .sets = in->n_value > 0,
				    .removes = in->n_value == 0,
				    .value = in->value,
				    .n_value = in->n_value,
				    .cells = &cell,
				    .n_cells = 1 };
	struct secret_record record;
	const struct entry *entry;
	int err;

	if (!access_may_keep(call, in->name))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only the cell http keeps secrets, and their names begin with http-");
	err = record_check_name(in->name, cell_error_slot(call))
		      ?: membership_update(call, &secrets->membership);
	entry = store_find_live(secrets, in->name);
	if (err || (!entry && edit.removes))
		return err;
	if (entry && !entry->record.is_kept)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "the owner has a secret %s; run: cell secret remove %s",
				   in->name, in->name);
	edit.shares = secrets->membership.is_server;
	err = edited(call, secrets, &edit, &record);
	if (err)
		return err;
	record.is_kept = true;
	err = store_put(secrets, call, &record);
	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "secret", "kept", "name=%s", in->name);
	if ((entry = store_find(secrets, in->name)))
		copies_send(secrets, &entry->record);
	copies_await(call, secrets, in->name);
	return 0;
}

static int vault_drop_check(struct cell_call *call, const struct secrets *secrets)
{
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (entry->record.source == SECRET_SOURCE_VAULT)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s comes from Vault; set it anew, or run: cell secret remove %s",
				entry->record.name, entry->record.name);
	return 0;
}

static int set_vault(struct cell_call *call, void *self, const struct secret_vault *in)
{
	struct secrets *secrets = self;
	struct secret_settings settings;
	int err = owner_check(call);

	if (!err && in->every_ms &&
	    (in->every_ms < EVERY_MIN_MS || in->every_ms > EVERY_MAX_MS))
		err = cell_refuse(call, CELL_INVALID_ARGUMENT,
				  "--every is from 100ms to 24h");
	if (!err &&
	    strlen(in->token) + strlen(in->space) + strlen(in->address) > VALUE_MAX_BYTES / 4)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "the token is too long");
	err = err ?: *in->address ? vault_try(call, in) : vault_drop_check(call, secrets);
	if (err)
		return err;
	settings = secrets->settings;
	settings.vault = *in->address ? in : NULL;
	err = store_put_settings(secrets, call, &settings);
	vault_start(secrets);
	return err;
}

static int sender_accept(struct cell_call *call, void *self, const struct secret_sender *in)
{
	struct secrets *secrets = self;
	struct secret_settings settings = secrets->settings;
	int err = owner_check(call);

	if (err)
		return err;
	if (!record_is_node(in->node))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is not a node's name");
	if (in->stops && !strings_have(settings.senders, settings.n_senders, in->node))
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"node %s was not accepted; if it is among the `deployers` of "
			"node.conf, take it out there",
			in->node);
	if (!in->stops && settings.n_senders >= GRANTS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a node accepts at most %d others", GRANTS_MAX);
	if (!names_change(&settings.senders, &settings.n_senders, in->node, !in->stops,
			  cell_arena(call)))
		return no_memory(cell_error_slot(call), "the settings");
	return store_put_settings(secrets, call, &settings);
}

static int rotate_key(struct cell_call *call, void *self)
{
	return owner_check(call) ?: rotation_run(self, call);
}

const struct secret_handlers secret_handlers = {
	.get = access_get,
	.watch = access_watch,
	.hold = holders_hold,
	.check = access_check,
	.list = list,
	.change = change,
	.set_vault = set_vault,
	.accept = sender_accept,
	.get_key = copies_get_key,
	.put = copies_put,
	.resend = copies_resend,
	.share = shared_put,
	.keep = keep,
	.rotate_key = rotate_key,
};
