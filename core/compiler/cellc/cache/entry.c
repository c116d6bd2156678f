#include "entry.h"

#include <cell/internal/text.h>
#include <endian.h>
#include <string.h>

/* Inlined, so that cellc has no further library to load. */
#define XXH_INLINE_ALL
#include <xxhash.h>

/* ---- keys ---- */

void entry_key_begin(struct entry_key *key)
{
	(void)crypto_generichash_init(&key->state, NULL, 0, CACHE_HASH_SIZE);
}

void entry_key_number(struct entry_key *key, uint64_t number)
{
	uint8_t bytes[8];

	cell_store_u64(bytes, number);
	(void)crypto_generichash_update(&key->state, bytes, sizeof bytes);
}

/* The length prefix keeps different lists of parts from hashing alike. */
void entry_key_bytes(struct entry_key *key, const void *bytes, size_t len)
{
	entry_key_number(key, len);
	(void)crypto_generichash_update(&key->state, bytes, len);
}

void entry_key_text(struct entry_key *key, const char *text)
{
	entry_key_bytes(key, text ? text : "", text ? strlen(text) + 1 : 0);
}

void entry_key_words(struct entry_key *key, const char *const *words)
{
	size_t n = strings_count(words);

	entry_key_number(key, n);
	for (size_t i = 0; i < n; i++)
		entry_key_text(key, words[i]);
}

void entry_key_compiler(struct entry_key *key, const struct compiler *compiler)
{
	entry_key_number(key, compiler->kind);
	entry_key_text(key, compiler->path);
	entry_key_text(key, compiler->inner);
	entry_key_words(key, compiler->words);
	entry_key_number(key, compiler->is_wrapped);
	entry_key_number(key, compiler->size);
	entry_key_number(key, compiler->mtime_ns);
	entry_key_number(key, compiler->inode);
	entry_key_number(key, compiler->inner_size);
	entry_key_number(key, compiler->inner_mtime_ns);
	entry_key_number(key, compiler->inner_inode);
}

void entry_key_end(struct entry_key *key, uint8_t hash[CACHE_HASH_SIZE])
{
	(void)crypto_generichash_final(&key->state, hash, CACHE_HASH_SIZE);
}

/* ---- writing ---- */

struct strbuf entry_begin(struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	entry_put_number(&out, 0);
	return out;
}

void entry_put_number(struct strbuf *out, uint64_t number)
{
	number = htole64(number);
	strbuf_add(out, (const char *)&number, sizeof number);
}

void entry_put_bytes(struct strbuf *out, const void *bytes, size_t len)
{
	entry_put_number(out, len);
	strbuf_add(out, bytes, len);
}

/* With its NUL, so that the reader can use it in place. NULL has length 0. */
void entry_put_text(struct strbuf *out, const char *text)
{
	entry_put_bytes(out, text ? text : "", text ? strlen(text) + 1 : 0);
}

void entry_put_stamp(struct strbuf *out, const struct file_stamp *stamp)
{
	entry_put_text(out, stamp->path);
	entry_put_number(out, stamp->size);
	entry_put_number(out, stamp->mtime_ns);
	entry_put_number(out, stamp->inode);
}

void entry_end(struct strbuf *out)
{
	uint64_t sum = XXH3_64bits(out->text + sizeof sum, out->len - sizeof sum);

	sum = htole64(sum);
	memcpy(out->text, &sum, sizeof sum);
}

/* ---- reading ---- */

bool entry_open(struct entry_input *ret, const uint8_t *bytes, size_t len,
		struct cell_arena *arena)
{
	uint64_t sum;

	*ret = (struct entry_input){ cell_reader(bytes, len), arena };
	sum = entry_take_number(ret);
	return !ret->reader.failed && sum == XXH3_64bits(ret->reader.at, len - sizeof sum);
}

uint64_t entry_take_number(struct entry_input *in)
{
	uint64_t number = 0;
	const uint8_t *bytes = cell_read_bytes(&in->reader, sizeof number);

	if (bytes)
		memcpy(&number, bytes, sizeof number);
	return le64toh(number);
}

const uint8_t *entry_take_bytes(struct entry_input *in, size_t *ret_len)
{
	uint64_t len = entry_take_number(in);
	const uint8_t *bytes = cell_read_bytes(&in->reader, len);

	*ret_len = bytes ? len : 0;
	return bytes;
}

const char *entry_take_text(struct entry_input *in)
{
	size_t len;
	const char *text = (const char *)entry_take_bytes(in, &len);

	if (!text || len == 0)
		return NULL;
	if (memchr(text, '\0', len) != text + len - 1) {
		in->reader.failed = true;
		return NULL;
	}
	return text;
}

const char *entry_take_string(struct entry_input *in)
{
	const char *text = entry_take_text(in);

	in->reader.failed |= !text;
	return text ? text : "";
}

struct file_stamp entry_take_stamp(struct entry_input *in)
{
	struct file_stamp stamp = { .path = entry_take_string(in) };

	stamp.size = entry_take_number(in);
	stamp.mtime_ns = entry_take_number(in);
	stamp.inode = entry_take_number(in);
	return stamp;
}

size_t entry_take_count(struct entry_input *in)
{
	uint64_t n = entry_take_number(in);

	if (n > (uint64_t)(in->reader.end - in->reader.at) / 8) {
		in->reader.failed = true;
		return 0;
	}
	return n;
}

const char **entry_take_list(struct entry_input *in, size_t *ret_n)
{
	size_t n = entry_take_count(in);
	const char **list = must_new(in->arena, const char *, n);

	for (size_t i = 0; i < n; i++)
		list[i] = entry_take_string(in);
	*ret_n = n;
	return list;
}
