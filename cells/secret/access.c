/* Who may read a secret, and the methods that do. */
#include "secret.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* Of one secret. The oldest is forgotten first. */
#define READERS_MAX 1024
/* Less than another node waits for the delivery of a copy. */
#define FLUSH_MS 2000

struct watch {
	struct list node;
	struct cell_call *call;
	const char *name;
	uint64_t generation; /* of the value that it has sent; 0: none yet */
};

int trouble_set(struct trouble *trouble, enum secret_reason reason, int code,
		const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)cell_failv(&trouble->error, code, format, args);
	va_end(args);
	trouble->reason = reason;
	return code;
}

int trouble_return(struct cell_call *call, const struct trouble *trouble)
{
	int code = cell_refuse(call, trouble->error.code, "%s", trouble->error.text);

	(void)cell_error_add_detail(call, &secret_failure_type,
				    &(struct secret_failure){ trouble->reason });
	return code;
}

/* ---- rights ---- */

int access_judge(const struct secrets *secrets, const char *cell, const char *name,
		 struct trouble *ret_trouble)
{
	const struct entry *entry = store_find_live(secrets, name);
	const struct secret_record *record = entry ? &entry->record : NULL;
	bool is_copy = record && record->source == SECRET_SOURCE_NODE;

	if (!entry)
		return trouble_set(ret_trouble, SECRET_REASON_MISSING, CELL_NOT_FOUND,
				   "this node has no secret %s; run: cell secret set %s%s%s",
				   name, name, cell ? " --cell " : "", cell ?: "");
	/* Its grants are lost, too. */
	if (entry->trouble.reason == SECRET_REASON_DAMAGED) {
		*ret_trouble = entry->trouble;
		return ret_trouble->error.code;
	}
	if (!cell || strings_have(record->cells, record->n_cells, cell))
		return 0;
	return trouble_set(ret_trouble, SECRET_REASON_NOT_GRANTED, CELL_PERMISSION_DENIED,
			   "%s may not read secret %s; %s%s%srun: cell secret grant %s %s",
			   cell, name, is_copy ? "on node " : "",
			   is_copy ? record->place : "", is_copy ? ", " : "", name, cell);
}

int access_unnamed(const char *cell, const char *name, struct trouble *ret_trouble)
{
	return trouble_set(ret_trouble, SECRET_REASON_NOT_NAMED, CELL_PERMISSION_DENIED,
			   "%s reads a secret that its manifest does not list; add "
			   "\"secrets = %s\" under [sandbox] of %s.cell",
			   cell, name, cell);
}

/* The slot of CELL and NAME; else a free one, or the oldest. */
static struct refusal *refusal_of(struct secrets *secrets, const char *cell, const char *name,
				  bool *ret_is_known)
{
	struct refusal *oldest = secrets->refusals;

	*ret_is_known = true;
	for (struct refusal *at = oldest; at < secrets->refusals + REFUSALS_MAX; at++) {
		if (at->at_ms && strcmp(at->cell, cell) == 0 && strcmp(at->name, name) == 0)
			return at;
		if (at->at_ms < oldest->at_ms)
			oldest = at;
	}
	*ret_is_known = false;
	return oldest;
}

/* Remember for `cell health` how CELL's read of NAME went. */
static void refusal_note(struct secrets *secrets, const char *cell, const char *name,
			 const struct trouble *trouble)
{
	bool is_known;
	struct refusal *refusal = refusal_of(secrets, cell, name, &is_known);

	if (!trouble->error.code || trouble->reason == SECRET_REASON_DAMAGED) {
		if (is_known)
			refusal->at_ms = 0;
		return;
	}
	if (!is_known)
		cell_log(CELL_LOG_WARN, "secret", "read_refused",
			 "reader=%s name=%s status=%s", cell, name,
			 cell_status_name(trouble->error.code));
	(void)snprintf(refusal->cell, sizeof refusal->cell, "%s", cell);
	(void)snprintf(refusal->name, sizeof refusal->name, "%s", name);
	refusal->is_unnamed = trouble->reason == SECRET_REASON_NOT_NAMED;
	refusal->at_ms = clock_ms(CLOCK_MONOTONIC);
}

/* A cell of another node is "outside", whatever its name. */
static int caller_check(struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (*peer->principal || (peer->is_outside && !peer->is_owner))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"secret serves only the cells and the owner of its own node");
	return 0;
}

/* cellcore is asked each time, so a changed manifest counts at once. */
static int names_ask(struct cell_call *call, struct core_secret_names *ret_names)
{
	const struct cell_peer *peer = cell_call_peer(call);
	int err = core_get_secrets(call,
				   &(struct core_hosts_request){ peer->cell, peer->instance },
				   ret_names);

	return err ? cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
			       "asking cellcore for the manifest's secrets")
		   : 0;
}

int access_check_named(struct cell_call *call, const char *name)
{
	struct core_secret_names named = { 0 };
	int err = caller_check(call);

	if (!err && !cell_call_peer(call)->is_outside)
		err = names_ask(call, &named);
	if (!err && !strings_have(named.names, named.n_names, name))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "the caller's manifest does not list this secret");
	return err;
}

bool access_may_keep(struct cell_call *call, const char *name)
{
	const struct cell_peer *peer = cell_call_peer(call);
	size_t len = strlen(peer->cell);

	return !peer->is_outside && !*peer->principal &&
	       facts_have_role(facts_of_caller(call), ROLE_FRONT_DOOR) &&
	       strncmp(name, peer->cell, len) == 0 && name[len] == '-';
}

static int admit(struct cell_call *call, struct secrets *secrets, const char *name)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const char *cell = peer->is_outside ? NULL : peer->cell;
	struct trouble trouble = { 0 };
	struct core_secret_names named;
	int err = caller_check(call) ?: record_check_name(name, cell_error_slot(call));

	if (err)
		return err;
	/* That the front door has not kept one yet is no fault. */
	if (access_may_keep(call, name))
		return access_judge(secrets, cell, name, &trouble)
			       ? trouble_return(call, &trouble)
			       : 0;
	if (cell && !facts_have(facts_of_caller(call), "secrets", "named-in", "settings")) {
		err = names_ask(call, &named);
		if (err)
			return err;
		if (!strings_have(named.names, named.n_names, name))
			err = access_unnamed(cell, name, &trouble);
	}
	err = err ?: access_judge(secrets, cell, name, &trouble);
	if (cell)
		refusal_note(secrets, cell, name, &trouble);
	return err ? trouble_return(call, &trouble) : 0;
}

/* ---- reading ---- */

static bool has_read(const struct entry *entry, uint64_t instance)
{
	for (size_t i = 0; i < entry->n_readers && i < READERS_MAX; i++)
		if (entry->readers[i] == instance)
			return true;
	return false;
}

static void reader_add(struct entry *entry, uint64_t instance)
{
	if (!instance || entry->record.source != SECRET_SOURCE_VAULT ||
	    has_read(entry, instance))
		return;
	entry->readers = entry->readers ?: calloc(READERS_MAX, sizeof *entry->readers);
	if (entry->readers)
		entry->readers[entry->n_readers++ % READERS_MAX] = instance;
}

/* The value is copied, because sending it may wait. */
static int value_read(struct cell_call *call, struct secrets *secrets, const char *name,
		      struct secret_value *ret_value, uint64_t *ret_generation)
{
	uint64_t instance = cell_call_peer(call)->instance;
	struct entry *entry;
	int err = admit(call, secrets, name);

	if (err)
		return err;
	entry = store_find(secrets, name);
	if (entry->record.source == SECRET_SOURCE_VAULT && !has_read(entry, instance)) {
		vault_refresh(call, secrets, name);
		err = admit(call, secrets, name);
		if (err)
			return err;
		entry = store_find(secrets, name);
	}
	if (entry->trouble.error.code && !has_read(entry, instance))
		return trouble_return(call, &entry->trouble);
	if (!entry->value)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the value of %s has not arrived yet", name);
	reader_add(entry, instance);
	ret_value->value = (const uint8_t *)cell_arena_alloc(cell_arena(call), entry->len);
	if (!ret_value->value)
		return no_memory(cell_error_slot(call), "a value");
	memcpy((void *)(uintptr_t)ret_value->value, entry->value, entry->len);
	ret_value->n_value = entry->len;
	*ret_generation = entry->generation;
	return 0;
}

int access_get(struct cell_call *call, void *self, const struct secret_name *in,
	       struct secret_value *out)
{
	return value_read(call, self, in->name, out, &(uint64_t){ 0 });
}

/* Whether WATCH has nothing to send. */
static bool is_current(const struct secrets *secrets, const struct watch *watch)
{
	const struct cell_peer *peer = cell_call_peer(watch->call);

	return access_judge(secrets, peer->is_outside ? NULL : peer->cell, watch->name,
			    &(struct trouble){ 0 }) == 0 &&
	       store_find(secrets, watch->name)->generation == watch->generation;
}

int access_watch(struct cell_call *call, void *self, const struct secret_name *in,
		 struct secret_value_sink *out)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct secrets *secrets = self;
	struct watch watch = { .call = call, .name = in->name };
	struct watcher watcher = { 0 };
	int err;

	list_append(&secrets->watches, &watch.node);
	watchers_add(&secrets->watchers, &watcher);
	cell_idle_begin(call);
	do {
		struct secret_value value = { 0 };
		uint64_t generation = 0;

		cell_rewind(call, mark);
		err = value_read(call, secrets, in->name, &value, &generation)
			      ?: secret_value_send(out, &value);
		watch.generation = generation;
		while (!err && is_current(secrets, &watch)) {
			condition_wake(&secrets->sent);
			err = cell_event_wait(call, &watcher.event);
		}
	} while (!err);
	cell_idle_end(call);
	watchers_remove(&secrets->watchers, &watcher);
	list_unlink(&watch.node);
	condition_wake(&secrets->sent);
	return err;
}

static bool is_flushed(const struct secrets *secrets, const char *name)
{
	const struct watch *watch;

	list_walk(watch, &secrets->watches, struct watch, node)
		if (watch->generation && strcmp(watch->name, name) == 0 &&
		    !is_current(secrets, watch))
			return false;
	return true;
}

bool access_flush(struct cell_call *call, struct secrets *secrets, const char *name)
{
	struct cell_call *soon = cell_within_ms(call, FLUSH_MS);

	while (!is_flushed(secrets, name))
		if (condition_wait(&secrets->sent, soon) < 0)
			return false;
	return true;
}

int access_check(struct cell_call *call, void *self)
{
	struct core_secret_names named = { 0 };
	int err = caller_check(call);

	if (!err && !cell_call_peer(call)->is_outside)
		err = names_ask(call, &named);
	for (size_t i = 0; !err && i < named.n_names; i++)
		err = access_get(call, self, &(struct secret_name){ named.names[i] },
				 &(struct secret_value){ 0 });
	return err;
}
