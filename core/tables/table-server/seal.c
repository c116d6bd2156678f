#include "seal.h"

#include <assert.h>
#include <cell/bytes.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>
#include <cell/codec.h>

static_assert(SEAL_KEY_BYTES == crypto_aead_xchacha20poly1305_ietf_KEYBYTES, "libsodium's");
static_assert(SEAL_OVERHEAD == 4 + crypto_aead_xchacha20poly1305_ietf_NPUBBYTES +
				       crypto_aead_xchacha20poly1305_ietf_ABYTES,
	      "number, nonce, tag");

#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define HEAD_BYTES  (4 + NONCE_BYTES)

struct seal {
	char *path;
	struct seal_keys *_Atomic keys;
	struct seal_keys *former; /* other threads may still read these */
	bool is_shared;
	struct seal_name shared; /* the key that seals then */
};

/* ---- keys ---- */

static void key_make(struct seal_keys *keys)
{
	uint32_t last = keys->n ? keys->key[keys->n - 1].number : 0;
	struct seal_key *key = &keys->key[keys->n++];

	key->number = last + 1;
	randombytes_buf(key->bytes, sizeof key->bytes);
}

static const struct seal_key *key_find(const struct seal *seal, uint32_t number)
{
	const struct seal_keys *keys = seal->keys;

	for (size_t i = keys->n; i-- > 0;)
		if (keys->key[i].number == number)
			return &keys->key[i];
	return NULL;
}

static const struct seal_key *key_last(const struct seal *seal)
{
	const struct seal_keys *keys = seal->keys;

	return &keys->key[keys->n - 1];
}

static int read_or_make(struct seal *seal, struct cell_error *err)
{
	struct cell_error why = { .code = 0 };
	int r = seal_file_read(seal->keys, seal->path, &why);

	if (r != -ENOENT)
		return r < 0 ? cell_fail(err, r, "%s", why.text) : 0;
	seal->keys->n = 0;
	key_make(seal->keys);
	return seal_file_write(seal->keys, seal->path, err);
}

int seal_open(struct seal **ret_seal, const char *path, struct cell_error *err)
{
	struct seal *seal;
	int r = -ENOMEM;

	if (sodium_init() < 0)
		return cell_fail(err, CELL_INTERNAL, "libsodium does not start");
	seal = calloc(1, sizeof *seal);
	if (seal) {
		seal->path = strdup(path);
		seal->keys = sodium_malloc(sizeof *seal->keys);
	}
	if (!seal || !seal->path || !seal->keys)
		(void)cell_fail(err, r, "no memory for the keys of '%s'", path);
	else
		r = read_or_make(seal, err);
	if (r < 0) {
		seal_close(seal);
		return r;
	}
	*ret_seal = seal;
	return 0;
}

void seal_close(struct seal *seal)
{
	if (!seal)
		return;
	for (struct seal_keys *it; (it = seal->former);) {
		seal->former = it->former;
		sodium_free(it);
	}
	sodium_free(seal->keys);
	free(seal->path);
	free(seal);
}

/* Write NEXT, and have its keys from then on. */
static int keys_replace(struct seal *seal, struct seal_keys *next, struct cell_error *err)
{
	int r = seal_file_write(next, seal->path, err);

	if (r < 0) {
		sodium_free(next);
		return r;
	}
	sodium_free(seal->keys);
	seal->keys = next;
	return 0;
}

int seal_rotate(struct seal *seal, struct cell_error *err)
{
	struct seal_keys *next;
	int r;

	if (seal->keys->n == SEAL_KEYS_MAX || seal_newest(seal) == UINT32_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the key file '%s' has %zu keys, which is its limit: seal "
				 "all values again, so that old keys can be removed",
				 seal->path, seal->keys->n);
	next = sodium_malloc(sizeof *next);
	if (!next)
		return no_memory(err, "the keys of '%s'", seal->path);
	memcpy(next, seal->keys, sizeof *next);
	key_make(next);
	r = seal_file_write(next, seal->path, err);
	/* Other threads may use the keys, so the new one is added in place. */
	if (r == 0) {
		seal->keys->key[next->n - 1] = next->key[next->n - 1];
		seal->keys->n++;
	}
	sodium_free(next);
	return r;
}

uint32_t seal_newest(const struct seal *seal)
{
	return key_last(seal)->number;
}

int seal_forget(struct seal *seal, uint32_t number, struct cell_error *err)
{
	struct seal_keys *next;

	if (number > seal_newest(seal))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "key %u does not exist yet: the newest is %u", number,
				 seal_newest(seal));
	if (seal->keys->key[0].number >= number)
		return 0;
	next = sodium_malloc(sizeof *next);
	if (!next)
		return no_memory(err, "the keys of '%s'", seal->path);
	next->n = 0;
	for (size_t i = 0; i < seal->keys->n; i++)
		if (seal->keys->key[i].number >= number)
			next->key[next->n++] = seal->keys->key[i];
	return keys_replace(seal, next, err);
}

/* ---- the keys of another node ---- */

static void keys_free(struct seal_keys **keys)
{
	sodium_free(*keys);
}

static bool keys_have(const struct seal_keys *keys, const struct seal_key *key)
{
	for (size_t i = 0; i < keys->n; i++)
		if (keys->key[i].number == key->number &&
		    sodium_memcmp(keys->key[i].bytes, key->bytes, sizeof key->bytes) == 0)
			return true;
	return false;
}

/* Put KEY before all keys that have its number. KEYS has room. */
static void key_insert(struct seal_keys *keys, const struct seal_key *key)
{
	size_t at = keys->n++;

	for (; at > 0 && keys->key[at - 1].number >= key->number; at--)
		keys->key[at] = keys->key[at - 1];
	keys->key[at] = *key;
}

int seal_merge(struct seal *seal, const char *text, const char *path, uint32_t *ret_n_added,
	       struct cell_error *err)
{
	cell_cleanup(keys_free) struct seal_keys *next = sodium_malloc(sizeof *next);
	struct seal_keys *own = seal->keys;
	int r;

	if (!next)
		return no_memory(err, "the keys of '%s'", path);
	r = seal_file_parse(next, text, path, err);
	if (r < 0)
		return r;
	for (size_t i = own->n; i-- > 0;) {
		if (keys_have(next, &own->key[i]))
			continue;
		if (next->n == SEAL_KEYS_MAX)
			return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
					 "with '%s' there would be more than %d keys", path,
					 SEAL_KEYS_MAX);
		key_insert(next, &own->key[i]);
	}
	r = seal_file_write(next, seal->path, err);
	if (r < 0)
		return r;
	*ret_n_added = (uint32_t)(next->n - own->n);
	own->former = seal->former;
	seal->former = own;
	seal->keys = cell_steal(&next);
	return 0;
}

/* ---- shared keys ---- */

struct seal_name seal_key_name(const struct seal_key *key)
{
	static const uint8_t purpose[] = "cell-seal print";
	struct seal_name name = { .number = key->number };

	(void)crypto_generichash(name.print, sizeof name.print, purpose, sizeof purpose - 1,
				 key->bytes, sizeof key->bytes);
	return name;
}

struct seal_name seal_in_use(const struct seal *seal)
{
	return seal->is_shared ? seal->shared : seal_key_name(key_last(seal));
}

const struct seal_key *seal_find(const struct seal *seal, const struct seal_name *name)
{
	const struct seal_keys *keys = seal->keys;

	for (size_t i = keys->n; i-- > 0;) {
		struct seal_name found;

		if (keys->key[i].number != name->number)
			continue;
		found = seal_key_name(&keys->key[i]);
		if (memcmp(found.print, name->print, sizeof found.print) == 0)
			return &keys->key[i];
	}
	return NULL;
}

struct seal_name seal_name_at(const struct seal *seal, size_t i)
{
	const struct seal_keys *keys = seal->keys;

	return i < keys->n ? seal_key_name(&keys->key[i]) : (struct seal_name){ 0 };
}

uint32_t seal_oldest(const struct seal *seal)
{
	return seal->keys->key[0].number;
}

int seal_add(struct seal *seal, const struct seal_key *key, struct cell_error *err)
{
	const struct seal_keys *keys = seal->keys;
	struct seal_keys *next;
	size_t i = 0;

	if (keys->n == SEAL_KEYS_MAX && !key_find(seal, key->number))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the key file '%s' has %zu keys, which is its limit",
				 seal->path, keys->n);
	next = sodium_malloc(sizeof *next);
	if (!next)
		return no_memory(err, "the keys of '%s'", seal->path);
	next->n = 0;
	while (i < keys->n && keys->key[i].number < key->number)
		next->key[next->n++] = keys->key[i++];
	next->key[next->n++] = *key;
	for (; i < keys->n; i++)
		if (keys->key[i].number != key->number)
			next->key[next->n++] = keys->key[i];
	return keys_replace(seal, next, err);
}

int seal_reload(struct seal *seal, struct cell_error *err)
{
	struct seal_keys *next = sodium_malloc(sizeof *next);
	int r = next ? seal_file_read(next, seal->path, err)
		     : no_memory(err, "the keys of '%s'", seal->path);

	sodium_free(r < 0 ? next : seal->keys);
	if (r == 0)
		seal->keys = next;
	return r;
}

void seal_share(struct seal *seal, const struct seal_name *name)
{
	seal->is_shared = true;
	seal->shared = *name;
}

static int key_lacks(const struct seal_place *place, const struct table_column *column,
		     struct cell_error *err)
{
	return cell_fail(err, CELL_UNAVAILABLE, "this copy has not got the key of %s.%s yet",
			 place->table, column->name);
}

/* ---- what is sealed ---- */

/* Bytes of a value as they are sealed: numbers as eight, all else as it is. */
static const uint8_t *plain_bytes(const struct value *value, uint8_t number[8],
				  size_t *ret_len)
{
	switch (value->kind) {
	case VALUE_BOOL: cell_store_u64(number, value->boolean); break;
	case VALUE_REAL: cell_store_u64(number, cell_double_bits(value->real)); break;
	case VALUE_INT:
	case VALUE_UINT: cell_store_u64(number, value->natural); break;
	default: *ret_len = value->len; return value->bytes;
	}
	*ret_len = 8;
	return number;
}

static bool plain_value(const struct table_column *column, const uint8_t *bytes, size_t len,
			struct value *ret)
{
	ret->kind = column->repeated ? VALUE_LIST : value_kind_of(column->type);
	if (ret->kind >= VALUE_TEXT) {
		ret->bytes = bytes;
		ret->len = len;
		return true;
	}
	if (len != 8)
		return false;
	ret->natural = cell_load_u64(bytes);
	if (ret->kind == VALUE_BOOL)
		ret->boolean = ret->natural != 0;
	else if (ret->kind == VALUE_REAL)
		memcpy(&ret->real, &(uint64_t){ ret->natural }, sizeof ret->real);
	return true;
}

static uint8_t *put_part(uint8_t *out, const void *bytes, size_t len)
{
	cell_store_u32(out, (uint32_t)len);
	if (len)
		memcpy(out + 4, bytes, len);
	return out + 4 + len;
}

/*
 * These bytes bind a value to its place and kind. Each part follows its length, so no two
 * places give the same bytes.
 */
static uint8_t *bound_bytes(const struct seal_place *place, const struct table_column *column,
			    size_t *ret_len, struct cell_arena *arena)
{
	size_t store = strlen(place->store), table = strlen(place->table);
	uint8_t *bytes =
		cell_arena_alloc(arena, 5 * 4 + store + table + 4 + 1 + place->key_len);
	uint8_t kind = (uint8_t)(column->repeated ? VALUE_LIST : value_kind_of(column->type));
	uint8_t number[4], *out;

	if (!bytes)
		return NULL;
	cell_store_u32(number, place->column);
	out = put_part(bytes, place->store, store);
	out = put_part(out, place->table, table);
	out = put_part(out, number, sizeof number);
	out = put_part(out, &kind, sizeof kind);
	out = put_part(out, place->key, place->key_len);
	*ret_len = (size_t)(out - bytes);
	return bytes;
}

int seal_value(const struct seal *seal, const struct seal_place *place,
	       const struct table_column *column, const struct value *value,
	       struct value *ret_sealed, struct cell_arena *arena, struct cell_error *err)
{
	const struct seal_key *key =
		seal->is_shared ? seal_find(seal, &seal->shared) : key_last(seal);
	size_t plain_len, bound_len = 0;
	uint8_t number[8], *bytes, *bound = bound_bytes(place, column, &bound_len, arena);
	const uint8_t *plain = plain_bytes(value, number, &plain_len);

	if (!key)
		return key_lacks(place, column, err);
	bytes = bound ? cell_arena_alloc(arena, SEAL_OVERHEAD + plain_len) : NULL;
	if (!bytes)
		return cell_fail(err, -ENOMEM, "no memory to seal %s.%s", place->table,
				 column->name);
	cell_store_u32(bytes, key->number);
	randombytes_buf(bytes + 4, NONCE_BYTES);
	(void)crypto_aead_xchacha20poly1305_ietf_encrypt(bytes + HEAD_BYTES, NULL, plain,
							 plain_len, bound, bound_len, NULL,
							 bytes + 4, key->bytes);
	sodium_memzero(number, sizeof number);
	*ret_sealed = (struct value){ .kind = VALUE_BYTES,
				      .bytes = bytes,
				      .len = SEAL_OVERHEAD + plain_len };
	return 0;
}

/* Try each key that has the number of SEALED. */
static bool keys_decrypt(const struct seal_keys *keys, const struct value *sealed,
			 const uint8_t *bound, size_t bound_len, uint8_t *plain)
{
	const uint32_t number = seal_number(sealed);

	for (size_t i = keys->n; i-- > 0;)
		if (keys->key[i].number == number &&
		    crypto_aead_xchacha20poly1305_ietf_decrypt(
			    plain, NULL, NULL, sealed->bytes + HEAD_BYTES,
			    sealed->len - HEAD_BYTES, bound, bound_len, sealed->bytes + 4,
			    keys->key[i].bytes) == 0)
			return true;
	return false;
}

int unseal_value(const struct seal *seal, const struct seal_place *place,
		 const struct table_column *column, const struct value *sealed,
		 struct value *ret_value, struct cell_arena *arena, struct cell_error *err)
{
	uint32_t number = seal_number(sealed);
	const struct seal_key *key = number ? key_find(seal, number) : NULL;
	size_t bound_len = 0;
	uint8_t *plain, *bound;
	struct value value;

	if (!number)
		return cell_fail(err, CELL_DATA_LOSS, "%s.%s is not sealed, and should be",
				 place->table, column->name);
	if (!key && seal->is_shared && number >= seal->shared.number)
		return key_lacks(place, column, err);
	if (!key)
		return cell_fail(err, CELL_DATA_LOSS,
				 "%s.%s is sealed with key %u, which is not in '%s'",
				 place->table, column->name, number, seal->path);
	bound = bound_bytes(place, column, &bound_len, arena);
	plain = bound ? cell_arena_alloc(arena, sealed->len - SEAL_OVERHEAD) : NULL;
	if (!plain)
		return cell_fail(err, -ENOMEM, "no memory to open %s.%s", place->table,
				 column->name);
	if (!keys_decrypt(seal->keys, sealed, bound, bound_len, plain) ||
	    !plain_value(column, plain, sealed->len - SEAL_OVERHEAD, &value))
		return cell_fail(
			err, CELL_DATA_LOSS,
			"%s.%s cannot be decrypted: it was damaged, or sealed elsewhere",
			place->table, column->name);
	*ret_value = value;
	return 0;
}

uint32_t seal_number(const struct value *sealed)
{
	return sealed->kind == VALUE_BYTES && sealed->len >= SEAL_OVERHEAD
		       ? cell_load_u32(sealed->bytes)
		       : 0;
}
