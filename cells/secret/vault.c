/* Vault's KV version 2, through the cell egress. One task polls the values and renews the
 * token. */
#include "secret.h"

#include "egress.cell.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <jansson.h>
#include <stdio.h>

#define REQUEST_MS      5000
#define EVERY_MS        10000
#define REPLY_MAX_BYTES (1 << 20)
/* Somebody may revoke even a token that has no end. */
#define TOKEN_EVERY_MS  (3600 * 1000)
#define TOKEN_LONGEST_S (100 * 365 * 24 * INT64_C(3600))

/* ---- requests ---- */

static int egress_failed(struct cell_call *call, const char *address, struct trouble *trouble)
{
	struct egress_failure failure = { 0 };

	if (cell_error(call)->code == CELL_NOT_FOUND)
		return trouble_set(
			trouble, SECRET_REASON_VAULT_DOWN, CELL_UNAVAILABLE,
			"Vault needs the cell egress; install the package cell-egress");
	if (cell_error_detail(call, &egress_failure_type, &failure) &&
	    failure.reason == EGRESS_REASON_HOST)
		return trouble_set(
			trouble, SECRET_REASON_VAULT_DOWN, CELL_UNAVAILABLE,
			"secret.cell does not list Vault's host; run: cell secret vault %s",
			address);
	return trouble_set(trouble, SECRET_REASON_VAULT_DOWN, CELL_UNAVAILABLE,
			   "cannot reach Vault: %s", cell_error(call)->text);
}

/* No text of Vault's goes into an error: we cannot know what it quotes. */
static int status_judge(const struct egress_reply *reply, const char *address,
			struct trouble *trouble)
{
	if (reply->status == 200)
		return 0;
	if (reply->status == 503 && memmem(reply->body, reply->n_body, "sealed", 6))
		return trouble_set(trouble, SECRET_REASON_VAULT_SEALED, CELL_UNAVAILABLE,
				   "Vault is sealed; run: vault operator unseal -address=%s",
				   address);
	if (reply->status == 401 || reply->status == 403)
		return trouble_set(
			trouble, SECRET_REASON_VAULT_DENIED, CELL_FAILED_PRECONDITION,
			"Vault refuses the token: it has expired, or its policy forbids "
			"this; for a new one, run: cell secret vault %s",
			address);
	if (reply->status == 404)
		return trouble_set(
			trouble, SECRET_REASON_ABSENT, CELL_FAILED_PRECONDITION,
			"Vault has nothing there, or the mount is not KV version 2");
	return trouble_set(trouble, SECRET_REASON_VAULT_DOWN, CELL_UNAVAILABLE,
			   "Vault at %s answers with HTTP status %" PRIu32, address,
			   reply->status);
}

/* *RET_JSON is the caller's. VAULT may change while this waits. */
static int ask(struct cell_call *call, const struct secret_vault *vault, const char *method,
	       const char *path, json_t **ret_json, struct trouble *trouble)
{
	struct egress_hidden_reply out;
	struct egress_header headers[2];
	struct egress_request request = { .method = method,
					  .path = path,
					  .headers = headers,
					  .limit_bytes = REPLY_MAX_BYTES };
	int err;

	if (!vault)
		return trouble_set(
			trouble, SECRET_REASON_ABSENT, CELL_FAILED_PRECONDITION,
			"this node has no Vault; name one with `cell secret vault URL`");
	vault = message_clone(cell_arena(call), &secret_vault_type, vault);
	if (!vault || !path)
		return no_memory(&trouble->error, "a request");
	request.url = vault->address;
	headers[request.n_headers++] =
		(struct egress_header){ "X-Vault-Token", vault->token };
	if (*vault->space)
		headers[request.n_headers++] =
			(struct egress_header){ "X-Vault-Namespace", vault->space };
	err = egress_fetch_hidden(cell_within_ms(call, REQUEST_MS),
				  &(struct egress_hidden_request){ &request }, &out);
	if (err || !out.reply)
		return egress_failed(call, vault->address, trouble);
	err = status_judge(out.reply, vault->address, trouble);
	if (err)
		return err;
	*ret_json = json_loadb((const char *)out.reply->body, out.reply->n_body,
			       JSON_ALLOW_NUL, NULL);
	return *ret_json ? 0
			 : trouble_set(trouble, SECRET_REASON_VAULT_DOWN, CELL_UNAVAILABLE,
				       "%s does not answer like Vault", vault->address);
}

/* ---- values ---- */

int vault_read(struct cell_call *call, const struct secrets *secrets, const char *place,
	       struct cell_bytes *ret_value, struct trouble *ret_trouble)
{
	int len = (int)strcspn(place, "#");
	/* Two slashes end a mount that has a slash in it. */
	const char *gap = memmem(place, (size_t)len, "//", 2);
	int mount_len = gap ? (int)(gap - place) : (int)strcspn(place, "/");
	int rest = mount_len + !!gap;
	const char *path = cell_arena_printf(cell_arena(call), "/v1/%.*s/data%.*s", mount_len,
					     place, len - rest, place + rest);
	json_auto_t *json = NULL;
	const json_t *field;
	size_t n;
	uint8_t *copy;
	int err = ask(call, secrets->settings.vault, "GET", path, &json, ret_trouble);

	if (err == CELL_FAILED_PRECONDITION && starts_with(place + rest, "/data/"))
		return cell_wrap(&ret_trouble->error, err, "%s (try it without /data)",
				 place);
	if (err == CELL_FAILED_PRECONDITION)
		return cell_wrap(&ret_trouble->error, err, "%s", place);
	if (err)
		return err;
	field = json_object_get(json_object_get(json_object_get(json, "data"), "data"),
				place + len + 1);
	n = json_string_length(field);
	if (!n || n > VALUE_MAX_BYTES)
		return trouble_set(
			ret_trouble, SECRET_REASON_ABSENT, CELL_FAILED_PRECONDITION,
			"%s: Vault has no such field with a string of 1 byte to 64 KiB",
			place);
	copy = cell_arena_alloc(cell_arena(call), n);
	if (!copy)
		return no_memory(&ret_trouble->error, "a value");
	*ret_value = (struct cell_bytes){ .at = memcpy(copy, json_string_value(field), n),
					  .len = n };
	return 0;
}

void vault_refresh(struct cell_call *call, struct secrets *secrets, const char *name)
{
	struct entry *entry = store_find(secrets, name);
	uint64_t generation = entry->generation;
	struct cell_bytes value = { 0 };
	struct trouble trouble = { 0 };
	char place[PLACE_MAX + 1];
	int err;

	(void)snprintf(place, sizeof place, "%s", entry->record.place);
	err = vault_read(call, secrets, place, &value, &trouble);
	entry = store_find(secrets, name);
	/* Somebody else may know better by now. */
	if (!entry || entry->generation != generation ||
	    strcmp(entry->record.place, place) != 0 || (err && cell_call_is_cancelled(call)))
		return;
	if (err && (!entry->trouble.error.code || entry->trouble.reason != trouble.reason))
		cell_log(CELL_LOG_WARN, "secret", "vault_failed", "name=%s status=%s", name,
			 cell_status_name(err));
	if (err) {
		entry->trouble = trouble;
	} else if (store_hold(secrets, entry, value)) {
		if (generation)
			entry->record.changed_ms = clock_ms(CLOCK_REALTIME);
		cell_log(CELL_LOG_INFO, "secret", "vault_read", "name=%s", name);
		copies_send(secrets, &entry->record);
	}
	seal_wipe(value);
}

/* The first secret from Vault whose name follows AFTER, or NULL. */
static const struct entry *entry_after(const struct secrets *secrets, const char *after)
{
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (entry->record.source == SECRET_SOURCE_VAULT &&
		    strcmp(entry->record.name, after) > 0)
			return entry;
	return NULL;
}

/* ---- the token ---- */

static uint64_t seconds_ms(const json_t *object, const char *key)
{
	json_int_t seconds = json_integer_value(json_object_get(object, key));

	return seconds > 0 && seconds < TOKEN_LONGEST_S ? (uint64_t)seconds * 1000 : 0;
}

int vault_try(struct cell_call *call, const struct secret_vault *vault)
{
	struct trouble trouble = { 0 };
	json_auto_t *json = NULL;

	if (ask(call, vault, "GET", "/v1/auth/token/lookup-self", &json, &trouble) == 0)
		return 0;
	if (trouble.reason == SECRET_REASON_VAULT_DENIED)
		(void)cell_fail(
			&trouble.error, trouble.error.code,
			"Vault refuses this token; it must be valid, and have the policy `default`");
	return trouble_return(call, &trouble);
}

static void token_tend(struct cell_call *call, struct secrets *secrets)
{
	struct vault_state *state = &secrets->vault;
	json_auto_t *found = NULL, *renewed = NULL;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC), left_ms, full_ms;
	struct trouble trouble = { 0 };
	const json_t *data;
	bool lasts = false;

	(void)ask(call, secrets->settings.vault, "GET", "/v1/auth/token/lookup-self", &found,
		  &trouble);
	data = json_object_get(found, "data");
	left_ms = seconds_ms(data, "ttl");
	full_ms = seconds_ms(data, "period") ?: seconds_ms(data, "creation_ttl");
	if (json_is_true(json_object_get(data, "renewable")) &&
	    ask(call, secrets->settings.vault, "POST", "/v1/auth/token/renew-self", &renewed,
		&trouble) == 0) {
		left_ms = seconds_ms(json_object_get(renewed, "auth"), "lease_duration");
		/* Near its maximum life, a token gets less than it had at first. */
		lasts = left_ms >= full_ms;
	}
	state->trouble = trouble;
	if (trouble.error.code)
		return;
	state->token_ends_ms = lasts || !full_ms ? 0 : now_ms + left_ms;
	state->token_due_ms =
		now_ms + (full_ms && left_ms / 3 < TOKEN_EVERY_MS ? (left_ms ?: 1000) / 3
								  : TOKEN_EVERY_MS);
}

static void tend(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct secrets *secrets = userdata;
	struct vault_state *state = &secrets->vault;

	cell_idle_begin(call);
	while (secrets->settings.vault && !cell_call_is_cancelled(call)) {
		uint64_t pause_ms = secrets->settings.vault->every_ms ?: EVERY_MS, now_ms;
		char name[CELL_NAME_MAX + 1] = "";
		const struct entry *entry;

		if (clock_ms(CLOCK_MONOTONIC) >= state->token_due_ms)
			token_tend(call, secrets);
		while ((entry = entry_after(secrets, name))) {
			(void)snprintf(name, sizeof name, "%s", entry->record.name);
			vault_refresh(call, secrets, name);
			cell_rewind(call, mark);
		}
		now_ms = clock_ms(CLOCK_MONOTONIC);
		if (state->trouble.error.code)
			pause_ms = pause_ms < EVERY_MS ? pause_ms : EVERY_MS;
		else if (state->token_due_ms < now_ms + pause_ms)
			pause_ms = state->token_due_ms > now_ms ? state->token_due_ms - now_ms
								: 1;
		if (cell_event_wait(cell_within_ms(call, pause_ms), &state->news) == 0)
			state->token_due_ms = 0;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	*state = (struct vault_state){ 0 };
}

void vault_start(struct secrets *secrets)
{
	struct vault_state *state = &secrets->vault;

	state->token_due_ms = state->token_ends_ms = 0;
	state->trouble = (struct trouble){ 0 };
	if (state->has_task)
		cell_event_set(&state->news);
	else if (secrets->settings.vault && cell_spawn_task(secrets->root, tend, secrets) < 0)
		(void)no_memory(&state->trouble.error, "watching Vault");
	else
		state->has_task = secrets->settings.vault != NULL;
}
