/* The master key, the sealed files, and their entries in memory. */
#include "files.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#define KEY_CREDENTIAL "cell-secret-key"
#define NOT_OPENED     "the master key does not open"
/* No secret has such a name. */
#define SETTINGS       "_settings"
#define DURABLY        (PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER | PUT_SECRET)

/* ---- files ---- */

const char *store_path(const struct secrets *secrets, struct cell_call *call,
		       const char *name, const char *suffix)
{
	return cell_arena_printf(cell_arena(call), "%s/%s%s", secrets->folder, name, suffix)
		       ?: "";
}

int store_write_file(struct cell_call *call, const char *path, struct cell_bytes bytes)
{
	int r = bytes.at ? path_put(path, bytes.at, bytes.len, 0600, DURABLY) : -ENOMEM;

	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

static int sealed_write(const struct secrets *secrets, struct cell_call *call,
			const char *name, const struct cell_message_type *type,
			const void *message)
{
	struct cell_bytes plain = message_encode(cell_arena(call), type, message), sealed;
	uint8_t nonce[SEAL_NONCE_BYTES];

	randombytes_buf(nonce, sizeof nonce);
	sealed = seal_encrypt(&secrets->keys, name, nonce, plain, cell_arena(call));
	seal_wipe(plain);
	if (sealed.len > FILE_MAX_BYTES)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"%s and its grants need over %d KiB; remove it, and set it again",
			name, FILE_MAX_BYTES >> 10);
	return store_write_file(call, store_path(secrets, call, name, SUFFIX), sealed);
}

static int sealed_read(const struct secrets *secrets, struct cell_call *call,
		       const char *name, const struct cell_message_type *type,
		       void *ret_message)
{
	struct cell_error *err = cell_error_slot(call);
	struct cell_bytes plain;
	char *bytes;
	size_t len;
	int r = path_read(store_path(secrets, call, name, SUFFIX), FILE_MAX_BYTES,
			  cell_arena(call), &bytes, &len, err);

	if (r < 0)
		return r;
	plain = seal_decrypt(&secrets->keys, name,
			     (struct cell_bytes){ .at = (const uint8_t *)bytes, .len = len },
			     cell_arena(call));
	if (!plain.at)
		return cell_fail(err, CELL_DATA_LOSS, NOT_OPENED " %s" SUFFIX, name);
	r = message_decode(cell_arena(call), type, plain, ret_message, err);
	seal_wipe(plain);
	return r;
}

/* Vault and other nodes need us although no cell calls. */
static int boot_mark(const struct secrets *secrets, struct cell_call *call)
{
	const char *path = store_path(secrets, call, CELL_DEPLOYED_FILE, "");

	return path_exists(path)
		       ? 0
		       : store_write_file(call, path,
					  (struct cell_bytes){ .at = (const uint8_t *)"" });
}

/* ---- entries ---- */

struct entry *store_find(const struct secrets *secrets, const char *name)
{
	struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		if (strcmp(entry->record.name, name) == 0)
			return entry;
	return NULL;
}

struct entry *store_find_live(const struct secrets *secrets, const char *name)
{
	struct entry *entry = store_find(secrets, name);

	return entry && !entry->record.is_removed ? entry : NULL;
}

static void entry_free(struct secrets *secrets, struct entry *entry)
{
	if (!entry)
		return;
	secrets->n_entries -= !list_is_empty(&entry->node);
	list_unlink(&entry->node);
	seal_wipe((struct cell_bytes){ .at = entry->value, .len = entry->len });
	cell_arena_deinit(&entry->arena);
	free(entry->value);
	free(entry->readers);
	free(entry);
}

bool store_hold(struct secrets *secrets, struct entry *entry, struct cell_bytes value)
{
	uint8_t *copy;

	entry->trouble = (struct trouble){ 0 };
	if (entry->len == value.len && sodium_memcmp(entry->value, value.at, value.len) == 0)
		return false;
	copy = malloc(value.len);
	if (!copy) {
		(void)no_memory(&entry->trouble.error, "a value");
		return false;
	}
	seal_wipe((struct cell_bytes){ .at = entry->value, .len = entry->len });
	free(entry->value);
	entry->value = memcpy(copy, value.at, value.len);
	entry->len = value.len;
	entry->generation = ++secrets->generation;
	watchers_wake(&secrets->watchers);
	return true;
}

static void credential_take(struct secrets *secrets, struct cell_call *call,
			    struct entry *entry)
{
	const char *name = entry->record.place;
	struct cell_bytes value =
		credentials_find(secrets->credentials, name, cell_arena(call));
	struct cell_bytes trimmed = value_trim(value);

	if (trimmed.len && trimmed.len <= VALUE_MAX_BYTES)
		(void)store_hold(secrets, entry, trimmed);
	else if (value.at)
		(void)trouble_set(
			&entry->trouble, SECRET_REASON_ABSENT, CELL_FAILED_PRECONDITION,
			"%s: the credential %s is %s; mend its file, and restart cellcore.service",
			entry->record.name, name, trimmed.len ? "over 64 KiB" : "empty");
	else
		(void)trouble_set(
			&entry->trouble, SECRET_REASON_ABSENT, CELL_FAILED_PRECONDITION,
			"%s: the node has no credential %s of 1 byte to 64 KiB; add "
			"LoadCredential=%s:FILE to cellcore.service, and restart it",
			entry->record.name, name, name);
	seal_wipe(value);
}

/* An entry for RECORD that is in no list yet. NULL without memory. */
static struct entry *entry_new(struct secrets *secrets, struct cell_call *call,
			       const struct secret_record *record)
{
	struct entry *entry = calloc(1, sizeof *entry);
	struct secret_record bare = *record;

	if (!entry)
		return NULL;
	cell_arena_init(&entry->arena, 0);
	bare.n_value = 0;
	if (message_copy(&entry->arena, &secret_record_type, &bare, &entry->record, NULL) <
	    0) {
		entry_free(secrets, entry);
		return NULL;
	}
	if (record->n_value)
		(void)store_hold(secrets, entry,
				 (struct cell_bytes){ .at = record->value,
						      .len = record->n_value });
	else if (record->source == SECRET_SOURCE_SYSTEMD)
		credential_take(secrets, call, entry);
	return entry;
}

static void entry_link(struct secrets *secrets, struct entry *entry)
{
	struct list *before = secrets->entries.next;

	while (before != &secrets->entries &&
	       strcmp(list_entry(before, struct entry, node)->record.name,
		      entry->record.name) < 0)
		before = before->next;
	list_append(before, &entry->node);
	secrets->n_entries++;
}

/* What lasts from OLD to ENTRY: a value from the same place, and who has read it. */
static void entry_inherit(struct entry *entry, struct entry *old)
{
	if (entry->record.source != old->record.source ||
	    strcmp(entry->record.place, old->record.place) != 0 || entry->record.is_removed)
		return;
	if (!entry->value && !entry->trouble.error.code) {
		entry->value = cell_steal(&old->value);
		entry->len = old->len;
		entry->trouble = old->trouble;
		entry->generation = old->generation;
		old->len = 0;
	} else if (entry->len == old->len &&
		   sodium_memcmp(entry->value, old->value, old->len) == 0) {
		entry->generation = old->generation;
	}
	entry->readers = cell_steal(&old->readers);
	entry->n_readers = old->n_readers;
}

static int entry_delete(struct secrets *secrets, struct cell_call *call, struct entry *entry)
{
	const char *path = store_path(secrets, call, entry->record.name, SUFFIX);
	int r = unlink(path) < 0 && errno != ENOENT ? -errno : folder_flush(secrets->folder);

	if (r < 0)
		return path_fail(cell_error_slot(call), r, "remove", path);
	entry_free(secrets, entry);
	watchers_wake(&secrets->watchers);
	return 0;
}

int store_put(struct secrets *secrets, struct cell_call *call,
	      const struct secret_record *record)
{
	struct entry *old = store_find(secrets, record->name), *entry;
	struct secret_record stored = *record;
	int r;

	/* A shared one stays, or a server that was away would bring it back. */
	if (record->is_removed && !record->n_leaving && !record->is_shared)
		return old ? entry_delete(secrets, call, old) : 0;
	if (!old && secrets->n_entries >= SECRETS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a node has at most %d secrets", SECRETS_MAX);
	/* The values of Vault and systemd stay where they are. */
	if (record->source == SECRET_SOURCE_VAULT ||
	    record->source == SECRET_SOURCE_SYSTEMD) {
		stored.n_value = 0;
	} else if (old && !record->n_value && !record->is_removed) {
		stored.value = old->value;
		stored.n_value = old->len;
	}
	entry = entry_new(secrets, call, record);
	if (!entry)
		return no_memory(cell_error_slot(call), "a secret");
	r = record->n_nodes || record->is_shared ? boot_mark(secrets, call) : 0;
	r = r ?: sealed_write(secrets, call, record->name, &secret_record_type, &stored);
	if (r < 0) {
		entry_free(secrets, entry);
		return r;
	}
	if (old)
		entry_inherit(entry, old);
	entry_free(secrets, old);
	entry_link(secrets, entry);
	watchers_wake(&secrets->watchers);
	return 0;
}

/* ---- settings ---- */

static int settings_hold(struct secrets *secrets, struct cell_call *call,
			 const struct secret_settings *settings)
{
	struct cell_bytes bytes =
		message_encode(cell_arena(call), &secret_settings_type, settings);
	int r;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "the settings");
	secrets->settings = (struct secret_settings){ 0 };
	cell_arena_reset(&secrets->settings_arena);
	r = message_decode(&secrets->settings_arena, &secret_settings_type, bytes,
			   &secrets->settings, cell_error_slot(call));
	seal_wipe(bytes);
	return r;
}

int store_put_settings(struct secrets *secrets, struct cell_call *call,
		       const struct secret_settings *settings)
{
	int r = settings->vault ? boot_mark(secrets, call) : 0;

	r = r ?: sealed_write(secrets, call, SETTINGS, &secret_settings_type, settings);
	return r ?: settings_hold(secrets, call, settings);
}

/* ---- starting ---- */

int store_create_key(struct cell_call *call, const char *path, struct cell_bytes *ret_key)
{
	uint8_t *key = cell_arena_alloc(cell_arena(call), SEAL_KEY_BYTES);

	if (key)
		randombytes_buf(key, SEAL_KEY_BYTES);
	*ret_key = (struct cell_bytes){ .at = key, .len = key ? SEAL_KEY_BYTES : 0 };
	return store_write_file(call, path, *ret_key);
}

int store_read_key(struct cell_call *call, const char *path, struct cell_bytes *ret_key)
{
	struct stat st;
	char *bytes = NULL;
	int r;

	if (stat(path, &st) == 0 && (st.st_mode & 077))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "others may read the master key; run: chmod 600 %s", path);
	r = path_read(path, FILE_MAX_BYTES, cell_arena(call), &bytes, &ret_key->len,
		      cell_error_slot(call));
	ret_key->at = (const uint8_t *)bytes;
	return r;
}

/* A new key beside sealed files would make it hard to put the old one back. */
static int keys_load(struct secrets *secrets, struct cell_call *call, bool has_files)
{
	struct cell_bytes key =
		credentials_find(secrets->credentials, KEY_CREDENTIAL, cell_arena(call));
	const char *path = key.at ? "the credential " KEY_CREDENTIAL
				  : store_path(secrets, call, KEY_FILE, "");
	int r = 0;

	secrets->has_key_file = !key.at;
	if (!key.at && path_exists(path))
		r = store_read_key(call, path, &key);
	else if (!key.at && has_files)
		r = cell_refuse(call, CELL_FAILED_PRECONDITION,
				"%s is missing; restore it, or delete the *" SUFFIX
				" files beside it and set each secret again",
				path);
	else if (!key.at)
		r = store_create_key(call, path, &key);
	if (r < 0)
		return r;
	if (key.len != SEAL_KEY_BYTES)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s must have %d bytes",
				   path, SEAL_KEY_BYTES);
	keys_derive(&secrets->keys, key.at);
	seal_wipe(key);
	return 0;
}

const char *store_key_trouble(const struct secrets *secrets, struct cell_arena *arena)
{
	const char *path = cell_arena_printf(arena, "%s/" KEY_FILE, secrets->folder);
	struct keys keys = { 0 };
	struct cell_error why;
	char *bytes = NULL;
	size_t len = 0;
	bool is_same;

	if (!secrets->has_key_file || !path)
		return NULL;
	if (rotation_is_begun(secrets, arena))
		return "the new master key has not sealed all files; run: cell secret rotate-key";
	if (path_read(path, FILE_MAX_BYTES, arena, &bytes, &len, &why) == 0 &&
	    len == SEAL_KEY_BYTES)
		keys_derive(&keys, (const uint8_t *)bytes);
	is_same =
		sodium_memcmp(keys.box_public, secrets->keys.box_public, SEAL_KEY_BYTES) == 0;
	seal_wipe((struct cell_bytes){ .at = (const uint8_t *)bytes, .len = len });
	sodium_memzero(&keys, sizeof keys);
	return is_same ? NULL
		       : cell_arena_printf(
				 arena,
				 "%s is lost or changed; restore it before this cell stops",
				 path);
}

/* With a wrong key, each change would leave files that the right one does not open. */
static int key_judge(const struct secrets *secrets, struct cell_call *call, size_t n_files)
{
	const struct entry *entry;
	size_t n_shut = 0;

	list_walk(entry, &secrets->entries, struct entry, node)
		n_shut += strstr(entry->trouble.error.text, NOT_OPENED) != NULL;
	/* A single file may just be damaged. */
	if (n_files < 2 || n_shut < n_files)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the master key opens no file in %s; restore the right key, or delete the *" SUFFIX
		" files and set each secret again",
		secrets->folder);
}

/* One damaged file must not take the other secrets with it. */
static int entry_load(struct secrets *secrets, struct cell_call *call, const char *name)
{
	struct secret_record record;
	int r = sealed_read(secrets, call, name, &secret_record_type, &record);
	struct entry *entry;

	if (r < 0)
		record = (struct secret_record){ .name = name };
	entry = entry_new(secrets, call, &record);
	if (!entry)
		return no_memory(cell_error_slot(call), "a secret");
	if (r < 0)
		(void)trouble_set(&entry->trouble, SECRET_REASON_DAMAGED, CELL_DATA_LOSS,
				  "%s; restore both, or run: cell secret set %s",
				  cell_error(call)->text, name);
	seal_wipe((struct cell_bytes){ .at = record.value, .len = record.n_value });
	entry_link(secrets, entry);
	return 0;
}

static int file_load(struct secrets *secrets, struct cell_call *call, const char *file)
{
	const char *name =
		cell_arena_strndup(cell_arena(call), file, len_before(file, SUFFIX));
	struct secret_settings settings;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	if (strcmp(name, SETTINGS) != 0)
		return cell_name_is_valid(name) ? entry_load(secrets, call, name) : 0;
	if (sealed_read(secrets, call, name, &secret_settings_type, &settings) == 0)
		return settings_hold(secrets, call, &settings);
	return cell_wrap(cell_error_slot(call), CELL_DATA_LOSS, "restore or delete %s",
			 store_path(secrets, call, file, ""));
}

void store_init(struct secrets *secrets, const char *folder)
{
	list_init(&secrets->entries);
	list_init(&secrets->watches);
	list_init(&secrets->holders);
	cell_arena_init(&secrets->settings_arena, 0);
	secrets->folder = folder;
}

int store_load(struct secrets *secrets, struct cell_call *call)
{
	const char **files;
	size_t n = 0;
	int r = folder_list(secrets->folder, "*" SUFFIX, cell_arena(call), &files, &n,
			    cell_error_slot(call));

	r = r ?: keys_load(secrets, call, n > 0);
	r = r ?: rotation_finish(secrets, call);
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct cell_arena_mark mark = cell_mark(call);

		r = file_load(secrets, call, files[i]);
		cell_rewind(call, mark);
	}
	return r ?: key_judge(secrets, call, n);
}

int store_open(struct secrets *secrets, struct cell_call *call)
{
	store_init(secrets, cell_state_folder());
	if (!secrets->folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no state folder: CELL_STATEDIR is not set");
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "libsodium does not start");
	return credentials_open(call, &secrets->credentials) ?: store_load(secrets, call);
}

void store_close(struct secrets *secrets)
{
	struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		entry_free(secrets, entry);
	cell_arena_deinit(&secrets->settings_arena);
	sodium_memzero(&secrets->keys, sizeof secrets->keys);
}
