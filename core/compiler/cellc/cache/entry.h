/*
 * The parts that all caches build their keys and entries from. An entry is a list of numbers
 * and texts behind a checksum, so a damaged entry is a miss.
 */
#pragma once

#include "../cmdline/compiler.h"
#include "../util/writer.h"
#include "cache_file.h"
#include "stamp.h"

#include <cell/bytes.h>
#include <sodium/crypto_generichash.h>

/* ---- keys ---- */

struct entry_key {
	crypto_generichash_state state;
};

void entry_key_begin(struct entry_key *key);
void entry_key_bytes(struct entry_key *key, const void *bytes, size_t len);
void entry_key_number(struct entry_key *key, uint64_t number);
/* NULL and "" hash differently. */
void entry_key_text(struct entry_key *key, const char *text);
void entry_key_words(struct entry_key *key, const char *const *words);
void entry_key_compiler(struct entry_key *key, const struct compiler *compiler);
void entry_key_end(struct entry_key *key, uint8_t hash[CACHE_HASH_SIZE]);

/* ---- writing ---- */

struct strbuf entry_begin(struct cell_arena *arena);
void entry_put_number(struct strbuf *out, uint64_t number);
void entry_put_bytes(struct strbuf *out, const void *bytes, size_t len);
/* TEXT may be NULL. */
void entry_put_text(struct strbuf *out, const char *text);
void entry_put_stamp(struct strbuf *out, const struct file_stamp *stamp);
/* Fill in the checksum. */
void entry_end(struct strbuf *out);

/* ---- reading ---- */

/* Read all fields, then check cell_reader_is_done(). Bytes and texts are not copied. */
struct entry_input {
	struct cell_reader reader;
	struct cell_arena *arena;
};

/* Returns false if the checksum is wrong. */
bool entry_open(struct entry_input *ret, const uint8_t *bytes, size_t len,
		struct cell_arena *arena);
uint64_t entry_take_number(struct entry_input *in);
const uint8_t *entry_take_bytes(struct entry_input *in, size_t *ret_len);
/* A text or NULL. */
const char *entry_take_text(struct entry_input *in);
/* A text that must not be NULL. */
const char *entry_take_string(struct entry_input *in);
struct file_stamp entry_take_stamp(struct entry_input *in);
/* A count of items that take at least 8 bytes each. */
size_t entry_take_count(struct entry_input *in);
/* A count and that many strings. The list ends with NULL and lives in the arena. */
const char **entry_take_list(struct entry_input *in, size_t *ret_n);
