/* Keys, values, and the hit in the process. They are in one file for its speed. */
#include "image.h"
#include "loan.h"
#include "process.h"

#include <cell/cell.h>
#include <cell/memoized.h>

/* The inputs of a key. Each part follows its length, so no two lists give the same bytes. */
struct material {
	uint8_t *start, *at, *end;
	struct cell_arena *arena; /* for more than fits the stack */
};

static __attribute__((noinline)) bool grow(struct material *m, size_t len)
{
	const size_t used = (size_t)(m->at - m->start), size = 2 * used + len + 4;
	uint8_t *larger;

	if (len > CELL_MESSAGE_SIZE_MAX)
		return false;
	larger = cell_arena_alloc(m->arena, size);
	if (!larger)
		return false;
	m->start = memcpy(larger, m->start, used);
	m->at = larger + used;
	m->end = larger + size;
	return true;
}

static inline bool has_room(struct material *m, size_t len)
{
	return (len < CELL_MESSAGE_SIZE_MAX && len + 4 <= (size_t)(m->end - m->at)) ||
	       grow(m, len);
}

/* A part of LEN bytes is written. Put its length before it. */
static inline bool part_end(struct material *m, size_t len)
{
	m->at = cell_encode_fixed32(m->at, (uint32_t)len) + len;
	return true;
}

static bool put_bytes(struct material *m, const void *bytes, size_t len)
{
	if (!has_room(m, len))
		return false;
	if (len)
		memcpy(m->at + 4, bytes, len);
	return part_end(m, len);
}

/* With its NUL, so that NULL is not "". */
static bool put_text(struct material *m, const char *text)
{
	return put_bytes(m, text, text ? strlen(text) + 1 : 0);
}

static inline bool put_message(struct material *m, const struct cell_message_type *type,
			       const void *message)
{
	const uint8_t *end;

	if (!message || !has_room(m, type->bound(message)))
		return false;
	end = type->encode(message, m->at + 4);
	return part_end(m, (size_t)(end - m->at) - 4);
}

static inline bool put_input(struct material *m, const struct cell_cache_parameter *parameter,
			     const void *value)
{
	switch ((enum cell_cache_kind)parameter->kind) {
	case CELL_CACHE_MESSAGE: return put_message(m, parameter->type, value);
	case CELL_CACHE_NUMBER: return put_bytes(m, value, parameter->size);
	case CELL_CACHE_TEXT: return put_text(m, value);
	case CELL_CACHE_STATE: return true;
	}
	return false;
}

/* A result may depend on the user's rights: one user can have keys with fewer of them. */
static bool put_user(struct material *m, const char *user, const char *const *grants)
{
	bool fits = put_text(m, user);

	for (; fits && grants && *grants; grants++)
		fits = put_text(m, *grants);
	return fits;
}

void memo_key_set(struct memo *memo, const uint8_t key[static CELL_DIGEST_BYTES])
{
	memcpy(memo->key, key, sizeof memo->key);
	for (uint8_t i = 0; i < MEMO_SHORT_WORDS; i += 2)
		cell_digest(key, &i, 1, (uint8_t *)&memo->short_key[i]);
}

/*
 * SipHash would take a third of a hit. So short inputs get NH, the hash of UMAC (RFC 4418),
 * on 64-bit words: whoever lacks the key makes two inputs collide with a chance of 2^-64 at
 * most. The steps after the sum can be undone; they only spread its bits.
 */
static inline void hash_short(const struct memo *memo, const uint8_t *padded,
			      struct memo_key *ret_key)
{
#ifdef __SIZEOF_INT128__
	__extension__ unsigned __int128 sum = 0;
	uint64_t words[MEMO_SHORT_WORDS], low, high;

	memcpy(words, padded, sizeof words);
#pragma GCC unroll 4
	for (size_t i = 0; i < MEMO_SHORT_WORDS; i += 2)
		sum += (typeof(sum))(words[i] + memo->short_key[i]) *
		       (words[i + 1] + memo->short_key[i + 1]);
	high = (uint64_t)(sum >> 64);
	low = ((uint64_t)sum ^ high) * UINT64_C(0x9e3779b97f4a7c15);
	*ret_key = (struct memo_key){ { low ^ low >> 32, high } };
#else
	cell_digest(memo->key, padded, sizeof memo->short_key, (uint8_t *)ret_key);
#endif
}

/* M began in the 256 BYTES, with 8 of them for its owner. */
static inline void hash(const struct memo *memo, const struct material *m, uint8_t *bytes,
			struct memo_key *ret_key)
{
	if (m->start == bytes && m->at <= bytes + sizeof memo->short_key) {
		memset(m->at, 0, sizeof memo->short_key);
		hash_short(memo, bytes, ret_key);
	} else {
		cell_digest(memo->key, m->start, (size_t)(m->at - m->start),
			    (uint8_t *)ret_key);
	}
}

/*
 * Two files may each have a static function of one name. So the function counts by its place
 * in the program. The session's key stands for the cell and its version.
 */
bool memo_key_make(const struct memo *memo, struct cell_call *call,
		   const struct cell_cache_function *function, const void *const *arguments,
		   struct memo_key *ret_key)
{
	uint8_t bytes[256];
	struct material m = { .start = bytes,
			      .at = bytes + 8,
			      .end = bytes + sizeof bytes,
			      .arena = cell_arena(call) };
	const struct cell_arena_mark mark = { .chunk = m.arena->chunk, .at = m.arena->at };
	const char *user = NULL, *const *grants = NULL;
	bool fits = function->is_shared || cell_call_user(call, &user, &grants) == 0;

	(void)cell_encode_fixed64(bytes, (uintptr_t)function - (uintptr_t)&memo_slot);
	for (size_t i = 0; fits && i < function->n_inputs; i++)
		fits = put_input(&m, &function->parameters[i], arguments[i]);
	if (fits && user)
		fits = put_user(&m, user, grants);
	if (fits)
		hash(memo, &m, bytes, ret_key);
	if (m.start != bytes)
		cell_arena_rewind(m.arena, mark);
	return fits;
}

struct cell_bytes memo_encode(const struct cell_cache_parameter *parameter, const void *value,
			      struct cell_arena *arena)
{
	size_t bound;
	uint8_t *bytes, *end;

	if (parameter->kind == CELL_CACHE_NUMBER)
		return (struct cell_bytes){ .len = parameter->size, .at = value };
	bound = parameter->type->bound(value);
	if (bound == SIZE_MAX)
		return (struct cell_bytes){ 0 };
	bytes = cell_arena_alloc(arena, bound + 1);
	if (!bytes)
		return (struct cell_bytes){ 0 };
	end = parameter->type->encode(value, bytes);
	return (struct cell_bytes){ .len = (size_t)(end - bytes), .at = bytes };
}

bool memo_decode(const struct cell_cache_parameter *parameter, struct cell_bytes bytes,
		 void *value, struct cell_arena *arena)
{
	if (parameter->kind == CELL_CACHE_NUMBER) {
		if (bytes.len != parameter->size)
			return false;
		memcpy(value, bytes.at, bytes.len);
		return true;
	}
	if (parameter->type->decode(value, bytes.at, bytes.len, 0, arena, NULL) == 0)
		return true;
	/* The function runs instead, and a handler expects an empty reply. */
	memset(value, 0, parameter->type->size);
	return false;
}

bool memo_result_copy(struct cell_call *call, const struct cell_cache_function *function,
		      const void *const *arguments, struct memo_entry *entry)
{
	const struct cell_cache_parameter *parameter =
		&function->parameters[function->n_inputs];
	void *result = (void *)(uintptr_t)arguments[function->n_inputs];

	if (entry->mark == MEMO_IS_IMAGE)
		return memo_image_copy(memo_value(entry), entry->len, result, parameter->size,
				       cell_arena(call));
	if (entry->mark == MEMO_IS_SEALED)
		return false;
	return memo_decode(parameter,
			   (struct cell_bytes){ .len = entry->len, .at = memo_value(entry) },
			   result, cell_arena(call));
}

/* KEY's entry, if it may answer without a look for invalidations. */
static inline struct memo_entry *fresh_entry(const struct memo *memo, struct cell_call *call,
					     const struct memo_key *key)
{
	const uint64_t now_ms = memo_now_ms();
	struct memo_entry *entry = memo_find(&memo->entries, key);

	if (!entry || now_ms >= entry->stale_at_ms || now_ms >= memo->settled_until_ms)
		return NULL;
	/* A computation must inherit the names, and only a miss passes them on. */
	if (memo->fetching && cell_call_value(call, CELL_MEMOIZED_LEADS))
		return NULL;
	return entry;
}

__attribute__((flatten)) bool cell_cache_hit(struct cell_call *call, const void *described,
					     const void *const *arguments)
{
	const struct cell_cache_function *function = described;
	struct memo *memo = cell_slot_find(call, &memo_slot);
	struct memo_entry *entry;
	struct memo_key key;

	if (!memo || !memo->entries.n || !arguments[function->n_inputs] ||
	    !cell_call_is_plain(call) ||
	    !memo_key_make(memo, call, function, arguments, &key))
		return false;
	entry = fresh_entry(memo, call, &key);
	if (!entry || !memo_result_copy(call, function, arguments, entry))
		return false;
	memo_touch(entry);
	memo->hits++;
	return true;
}

/* --- rows ------------------------------------------------------------------------------ */

static bool put_column(struct material *m, const struct cell_column *column, const char *row)
{
	const void *member = row + column->offset;

	if (column->kind == CELL_COLUMN_TEXT)
		return put_text(m, *(const char *const *)member);
	if (column->kind == CELL_COLUMN_CHARS)
		return put_bytes(m, member, strnlen(member, column->size));
	if (column->kind == CELL_COLUMN_BYTES)
		return put_bytes(m, *(const void *const *)member,
				 *(const size_t *)(row + column->count_offset));
	return put_bytes(m, member, column->size);
}

static __attribute__((noinline)) bool columns_hash(const struct memo *memo,
						   struct cell_call *call,
						   const struct cell_table *table,
						   const void *row, struct memo_key *ret_key)
{
	uint8_t bytes[256];
	struct material m = { .start = bytes,
			      .at = bytes + 8,
			      .end = bytes + sizeof bytes,
			      .arena = cell_arena(call) };
	const struct cell_table_key *key = &table->keys[0];

	(void)cell_encode_fixed64(bytes, (uintptr_t)table - (uintptr_t)&memo_slot);
	for (size_t i = 0; i < key->n; i++)
		if (!put_column(&m, &table->columns[key->columns[i]], row))
			return false;
	hash(memo, &m, bytes, ret_key);
	return true;
}

/* A database gives each caller in a program the same row, so the user is no part of it. */
bool memo_row_key_make(const struct memo *memo, struct cell_call *call,
		       const struct cell_table *table, const void *row,
		       struct memo_key *ret_key)
{
	const struct cell_column *id = &table->columns[table->keys[0].columns[0]];
	uint64_t words[MEMO_SHORT_WORDS] = { (uintptr_t)table - (uintptr_t)&memo_slot };

	if (table->keys[0].n != 1 ||
	    (id->kind != CELL_COLUMN_UINT64 && id->kind != CELL_COLUMN_INT64))
		return columns_hash(memo, call, table, row, ret_key);
	/* The usual key is one number, and stays in registers. */
	memcpy(&words[1], (const char *)row + id->offset, sizeof words[1]);
	hash_short(memo, (const uint8_t *)words, ret_key);
	return true;
}

int memo_row_copy(struct memo *memo, struct cell_call *call, const struct cell_table *table,
		  struct memo_entry *entry, void *ret_row, uint64_t *ret_version)
{
	const struct memo_row *row = memo_value(entry);
	const struct cell_bytes bytes = { .len = entry->len - sizeof *row,
					  .at = (const uint8_t *)row->words };

	memo_touch(entry);
	memo->hits++;
	*ret_version = row->version;
	if (!row->version)
		return 0;
	if (memo_loan_offer(memo, call, table, entry, ret_row))
		return 0;
	if (!(entry->mark & MEMO_IS_IMAGE))
		return memo_row_decode(call, table, bytes, ret_row);
	if (memo_image_copy(row->words, bytes.len, ret_row, table->row_size,
			    cell_arena(call)))
		return 0;
	return cell_fail(cell_error_slot(call), -ENOMEM, "a row of %s", table->name);
}

__attribute__((flatten)) int cell_cache_get(struct cell_call *call, const void *record,
					    const void *row, void *ret_row,
					    uint64_t *ret_version)
{
	const struct cell_cache_table *cached = record;
	const struct cell_table *table = cached->getter.table;
	struct memo *memo = cell_slot_find(call, &memo_slot);
	struct memo_entry *entry = NULL;
	struct memo_key key;

	if (memo && memo_row_key_make(memo, call, table, row, &key))
		entry = fresh_entry(memo, call, &key);
	if (!entry)
		return memo_row_miss(call, cached, row, ret_row, ret_version);
	return memo_row_copy(memo, call, table, entry, ret_row, ret_version);
}
