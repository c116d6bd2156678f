/* The rows of a commit in memory. One hash table has all values that rules are about. Pure.
 */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/value_decimal.h>

#define BUCKETS_MIN 16
/* A commit holds each changed row about three times, however short its request is. */
#define HELD_BYTES_MAX ((size_t)704 << 20)

struct net_entry {
	struct net_entry *next;
	uint64_t hash;
	struct net_row *row;
};

static uint64_t value_hash(uint64_t hash, const struct value *value)
{
	uint8_t digits[VALUE_DECIMAL_KEY_MAX];

	switch (value->kind) {
	case VALUE_NULL: return hash;
	case VALUE_BOOL: return fnv64(hash, &value->boolean, sizeof value->boolean);
	case VALUE_INT:
	case VALUE_UINT: return fnv64(hash, &value->integer, sizeof value->integer);
	case VALUE_REAL:
		/* Both zeros are equal, and so are all NaNs. */
		if (value->real > 0 || value->real < 0)
			return fnv64(hash, &value->real, sizeof value->real);
		return hash;
	case VALUE_DECIMAL: return fnv64(hash, digits, value_decimal_key(value, digits));
	default: return fnv64(hash, value->bytes, value->len);
	}
}

static uint64_t key_hash(const struct driver_view *view, const struct schema_key *key,
			 const struct value *values)
{
	const uintptr_t table = (uintptr_t)view;
	uint64_t hash = fnv64(FNV64_BASIS, &table, sizeof table);

	for (size_t i = 0; i < key->n; i++) {
		hash = fnv64(hash, &key->columns[i], sizeof key->columns[i]);
		hash = value_hash(hash, &values[key->columns[i]]);
	}
	return hash ^ hash >> 32;
}

/* ---- searches ---- */

struct net_row *net_next(const struct applying *a, struct net_search *search)
{
	struct net_entry *at;
	uint64_t hash;

	if (!a->n_buckets)
		return NULL;
	if (search->at) {
		hash = search->at->hash;
		at = search->at->next;
	} else {
		hash = key_hash(search->view, search->key, search->values);
		at = a->buckets[hash & (a->n_buckets - 1)];
	}
	while (at && (at->hash != hash || at->row->view != search->view))
		at = at->next;
	search->at = at;
	return at ? at->row : NULL;
}

bool net_matches(const struct net_search *search, const struct value *side)
{
	return side && driver_key_compare(search->key, side, search->values) == 0;
}

struct net_row *net_find(const struct applying *a, const struct driver_view *view,
			 const struct value *values)
{
	struct net_search search = { .view = view,
				     .key = &view->schema->keys[0],
				     .values = values };
	struct net_row *row;

	do
		row = net_next(a, &search);
	while (row && !net_matches(&search, row->key));
	return row;
}

/* ---- entries ---- */

static void entry_link(struct applying *a, struct net_entry *entry)
{
	struct net_entry **bucket = &a->buckets[entry->hash & (a->n_buckets - 1)];

	entry->next = *bucket;
	*bucket = entry;
}

static int buckets_grow(struct applying *a)
{
	const size_t n_old = a->n_buckets, n = n_old ? 4 * n_old : BUCKETS_MIN;
	struct net_entry **old = a->buckets;
	struct net_entry **grown = cell_arena_calloc(a->env->arena, n, sizeof(void *));

	if (!grown)
		return no_memory(a->env->err, "the rows of a commit");
	a->buckets = grown;
	a->n_buckets = n;
	for (size_t i = 0; i < n_old; i++)
		for (struct net_entry *entry; (entry = old[i]);) {
			old[i] = entry->next;
			entry_link(a, entry);
		}
	return 0;
}

/* ROW has VALUES in KEY. It needs no entry if it has had them as KNOWN, which may be NULL. */
static int entry_add(struct applying *a, struct net_row *row, const struct schema_key *key,
		     const struct value *values, const struct value *known)
{
	struct net_entry *entry;

	if (row_key_has_null(key, values) ||
	    (known && driver_key_compare(key, values, known) == 0))
		return 0;
	if (a->n_entries >= a->n_buckets && buckets_grow(a) < 0)
		return -ENOMEM;
	entry = cell_arena_alloc(a->env->arena, sizeof *entry);
	if (!entry)
		return no_memory(a->env->err, "the rows of a commit");
	*entry = (struct net_entry){ .hash = key_hash(row->view, key, values), .row = row };
	entry_link(a, entry);
	a->n_entries++;
	return 0;
}

static int side_add(struct applying *a, struct net_row *row, const struct value *values,
		    const struct value *known)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	for (size_t i = 1; !r && i < schema->n_keys; i++)
		if (schema->keys[i].is_unique)
			r = entry_add(a, row, &schema->keys[i], values, known);
	for (size_t i = 0; !r && i < schema->told->n_references; i++) {
		const uint16_t column =
			(uint16_t)schema_column_by_number(schema,
							  schema->told->references[i].column);

		r = entry_add(a, row, &(struct schema_key){ .n = 1, .columns = &column },
			      values, known);
	}
	return r;
}

int net_add(struct applying *a, const struct driver_view *view, const struct value *key,
	    struct value *stored, struct net_row **ret)
{
	struct net_row *row = cell_arena_alloc(a->env->arena, sizeof *row);
	int r;

	if (!row)
		return no_memory(a->env->err, "a row of %s", view->name);
	*row = (struct net_row){
		.view = view,
		.key = key,
		.before = stored,
		.stored = stored,
		.after = stored,
		.n_steps_seen = a->n_steps,
	};
	*ret = row;
	if (view->is_adopted)
		return 0;
	r = entry_add(a, row, &view->schema->keys[0], key, NULL);
	return r || !stored ? r : side_add(a, row, stored, NULL);
}

void net_forget(struct applying *a)
{
	a->buckets = NULL;
	a->n_buckets = a->n_entries = 0;
}

/* ---- changes ---- */

static int list_add(struct applying *a, struct net_rows *rows, struct net_row *row)
{
	if (!array_push(a->env->arena, rows->all, rows->n))
		return no_memory(a->env->err, "%zu changes", rows->n);
	rows->all[rows->n - 1] = row;
	return 0;
}

int net_check_memory(const struct applying *a)
{
	if (a->env->arena->held_bytes <= HELD_BYTES_MAX)
		return 0;
	return cell_fail(a->env->err, CELL_RESOURCE_EXHAUSTED,
			 "the rows of this commit need more than %zu MiB of memory; "
			 "nothing was changed: change fewer rows at a time",
			 HELD_BYTES_MAX >> 20);
}

int net_change(struct applying *a, struct net_row *row, struct value *after)
{
	struct value *known = row->after;
	int r = row->state == NET_STORED ? list_add(a, &a->changed, row) : 0;

	if (!r && !after)
		r = list_add(a, &a->deleted, row);
	if (r)
		return r;
	row->state = NET_CHANGED;
	row->last = known;
	row->after = after;
	row->was_deleted |= !after;
	row->is_cascaded = false;
	if (row->view->is_adopted || row->has_expired)
		return net_store(a, row);
	if (after)
		r = side_add(a, row, after, known);
	return r ?: net_check_memory(a);
}
