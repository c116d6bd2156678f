/*
 * A new master key. It waits in a file of its own until it has sealed every file, and then
 * takes the old one's place. So after a crash one of the two opens each file.
 */
#include "files.h"
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>

#define NEXT_FILE KEY_FILE ".next"

/* A file that the old key does not open is done already, or damaged. */
static int file_reseal(const struct secrets *secrets, struct cell_call *call,
		       const char *file, const struct keys *next)
{
	struct cell_arena *arena = cell_arena(call);
	const char *name = cell_arena_strndup(arena, file, len_before(file, SUFFIX));
	const char *path = store_path(secrets, call, file, "");
	uint8_t nonce[SEAL_NONCE_BYTES];
	struct cell_bytes plain, sealed;
	char *bytes;
	size_t len;
	int r;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	r = path_read(path, FILE_MAX_BYTES, arena, &bytes, &len, cell_error_slot(call));
	if (r < 0)
		return r;
	plain = seal_decrypt(&secrets->keys, name,
			     (struct cell_bytes){ .at = (const uint8_t *)bytes, .len = len },
			     arena);
	if (!plain.at)
		return 0;
	randombytes_buf(nonce, sizeof nonce);
	sealed = seal_encrypt(next, name, nonce, plain, arena);
	seal_wipe(plain);
	return store_write_file(call, path, sealed);
}

static int files_reseal(const struct secrets *secrets, struct cell_call *call,
			const struct keys *next)
{
	const char **files;
	size_t n = 0;
	int r = folder_list(secrets->folder, "*" SUFFIX, cell_arena(call), &files, &n,
			    cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct cell_arena_mark mark = cell_mark(call);

		r = file_reseal(secrets, call, files[i], next);
		cell_rewind(call, mark);
	}
	return r;
}

static void keys_wipe(struct keys *keys)
{
	sodium_memzero(keys, sizeof *keys);
}

bool rotation_is_begun(const struct secrets *secrets, struct cell_arena *arena)
{
	return secrets->has_key_file &&
	       path_exists(cell_arena_printf(arena, "%s/" NEXT_FILE, secrets->folder) ?: "");
}

int rotation_finish(struct secrets *secrets, struct cell_call *call)
{
	const char *path = store_path(secrets, call, NEXT_FILE, "");
	cell_cleanup(keys_wipe) struct keys next = { 0 };
	struct cell_bytes key = { 0 };
	int r;

	if (!rotation_is_begun(secrets, cell_arena(call)))
		return 0;
	r = store_read_key(call, path, &key);
	if (r < 0)
		return r;
	if (key.len != SEAL_KEY_BYTES)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s must have %d bytes",
				   path, SEAL_KEY_BYTES);
	keys_derive(&next, key.at);
	seal_wipe(key);
	r = files_reseal(secrets, call, &next);
	if (r < 0)
		return r;
	if (rename(path, store_path(secrets, call, KEY_FILE, "")) < 0)
		return path_fail(cell_error_slot(call), -errno, "rename", path);
	secrets->keys = next;
	r = folder_flush(secrets->folder);
	return r < 0 ? path_fail(cell_error_slot(call), r, "sync", secrets->folder) : 0;
}

int rotation_run(struct secrets *secrets, struct cell_call *call)
{
	struct cell_bytes key = { 0 };
	int r = 0;

	if (!secrets->has_key_file)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"systemd has the master key; see \"Rotating the master key\" "
			"in cell-secret(8)");
	if (!rotation_is_begun(secrets, cell_arena(call)))
		r = store_create_key(call, store_path(secrets, call, NEXT_FILE, ""), &key);
	seal_wipe(key);
	return r ?: rotation_finish(secrets, call);
}
