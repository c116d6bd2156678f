#include "ties.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

struct ties {
	struct cell_arena arena;
	struct tie *all;
	size_t n, at;
};

/* ---- keys ---- */

struct cell_store_bytes ties_whole_key(const struct catalog_table *table, size_t index,
				       const struct value *values, size_t n,
				       struct cell_store_bytes tail, struct cell_arena *arena)
{
	const struct schema_key *key = &table->indexes[index].key;
	size_t len = row_key_size(key, values, n, false);
	uint8_t *bytes = cell_arena_alloc(arena, len + tail.len);

	if (!bytes)
		return (struct cell_store_bytes){ 0 };
	(void)row_key(table->schema, key, values, n, false, bytes, len, &len, NULL);
	if (tail.len)
		memcpy(bytes + len, tail.at, tail.len);
	return (struct cell_store_bytes){ bytes, len + tail.len };
}

int ties_prefix(const struct catalog_table *table, size_t index, const struct value *values,
		size_t n, uint8_t out[static TIES_PREFIX], struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_store_bytes whole =
		ties_whole_key(table, index, values, n, (struct cell_store_bytes){ 0 },
			       &arena);

	if (!whole.at)
		return no_memory(err, "a key of '%s'", table->name);
	memcpy(out, whole.at, TIES_PREFIX);
	return 0;
}

int ties_entry(const struct catalog_table *table, size_t index, const struct value *values,
	       struct cell_store_bytes tail, struct layout_key *ret, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_store_bytes whole =
		ties_whole_key(table, index, values, table->indexes[index].key.n, tail,
			       &arena);
	uint8_t hash[TIES_HASH];

	if (!whole.at)
		return no_memory(err, "a key of '%s'", table->name);
	(void)crypto_generichash(hash, sizeof hash, whole.at, whole.len, NULL, 0);
	/* The end of a text has an even byte. So no reader takes the cut text for a whole
	 * one. */
	for (size_t i = 0; i < sizeof hash; i++)
		hash[i] |= 1;
	layout_index(ret, table->id, table->indexes[index].id);
	(void)layout_append(ret, whole.at, TIES_PREFIX);
	(void)layout_append(ret, hash, sizeof hash);
	return 0;
}

bool ties_has_hash(const struct catalog_table *table, size_t index,
		   const struct value *values, struct cell_store_bytes own)
{
	const struct schema_key *key = &table->indexes[index].key;
	size_t len = LAYOUT_INDEX_SIZE + row_key_size(key, values, key->n, false);

	if (!rows_is_unique(table, index, values))
		len += own.len;
	return len > CELL_STORE_KEY_MAX;
}

/* ---- order ---- */

int ties_compare(const struct catalog_table *table, size_t index, const struct value *a,
		 const struct value *b)
{
	const struct schema_key *key = &table->indexes[index].key,
				*own = &table->indexes[0].key;

	return row_key_compare(key, a, b, key->n) ?: row_key_compare(own, a, b, own->n);
}

static int tie_order(const void *left, const void *right, void *userdata)
{
	const struct ties_walk *walk = userdata;
	const struct tie *a = left, *b = right;
	int order = ties_compare(walk->table, walk->index, a->values, b->values);

	return walk->backwards ? -order : order;
}

static int tie_add(struct ties *ties, const struct ties_walk *walk,
		   struct cell_store_bytes key, struct cell_error *err)
{
	const struct catalog_table *table = walk->table;
	struct value *values = rows_values(table, &ties->arena);
	struct tie *tie = array_push(&ties->arena, ties->all, ties->n);
	struct rows_row row;
	int r;

	if (!values || !tie)
		return no_memory(err, "the long keys of '%s'", table->name);
	*tie = (struct tie){ .key = key, .values = values };
	r = rows_get(walk->view, table, key, &row, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "%s: an index points to a missing row",
				 table->name);
	if (r < 0)
		return r;
	return row_decode(table->stored, row.bytes.at, row.bytes.len, values, &ties->arena,
			  err);
}

static int ties_fill(struct ties *ties, const struct ties_walk *walk,
		     struct cell_store_bytes key, struct cell_store_bytes value,
		     struct cell_error *err)
{
	struct layout_key last;
	int r;

	do {
		last.len = 0;
		(void)layout_append(&last, key.at, key.len);
		r = tie_add(ties, walk, value, err);
		if (r == 0)
			r = cell_store_next(walk->cursor, walk->backwards, &key, &value, err);
	} while (r == 0 && key.len > TIES_SHARED &&
		 memcmp(key.at, last.bytes, TIES_SHARED) == 0);
	if (r < 0)
		return r;
	qsort_r(ties->all, ties->n, sizeof *ties->all, tie_order, (void *)walk);
	return cell_store_seek(walk->cursor, layout_bytes(&last), walk->backwards, &key,
			       &value, err);
}

int ties_read(struct ties **ret, const struct ties_walk *walk, struct cell_store_bytes key,
	      struct cell_store_bytes value, struct cell_error *err)
{
	struct ties *ties = calloc(1, sizeof *ties);
	int r;

	if (!ties)
		return no_memory(err, "the long keys of '%s'", walk->table->name);
	r = ties_fill(ties, walk, key, value, err);
	if (r < 0) {
		ties_free(ties);
		return r;
	}
	*ret = ties;
	return 0;
}

const struct tie *ties_next(struct ties **ties)
{
	if ((*ties)->at < (*ties)->n)
		return &(*ties)->all[(*ties)->at++];
	ties_free(cell_steal(ties));
	return NULL;
}

void ties_free(struct ties *ties)
{
	if (!ties)
		return;
	cell_arena_deinit(&ties->arena);
	free(ties);
}
