#include "place.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/row.h>
#include <stdio.h>

const char *shard_home(const struct shard_map *map, uint32_t shard)
{
	if (shard < map->n_common)
		return NULL;
	return map->homes[(shard - map->n_common) / HOME_SHARDS];
}

const char *shard_name(const struct shard_map *map, uint32_t shard,
		       char out[static SHARD_NAME_SIZE])
{
	const char *home = shard_home(map, shard);

	if (home)
		(void)snprintf(out, SHARD_NAME_SIZE, HOME_PREFIX "%.*s-%u", HOME_NAME_MAX,
			       home, (shard - map->n_common) % HOME_SHARDS);
	else
		(void)snprintf(out, SHARD_NAME_SIZE, "shard-%u", shard);
	return out;
}

struct shard_map shard_map_of_table(const struct shard_map *all, bool has_home)
{
	struct shard_map map = *all;

	if (has_home)
		map.n_common = 1;
	else
		map.n_homes = 0;
	return map;
}

static int decode(const struct schema *schema, const uint8_t *bytes, size_t len,
		  struct value **ret, struct cell_arena *arena, struct cell_error *err)
{
	*ret = cell_arena_calloc(arena, schema->n_columns, sizeof **ret);
	if (!*ret)
		return no_memory(err, "a row");
	return row_decode(schema, bytes, len, *ret, arena, err);
}

/* The value of the column NUMBER in a row, or its default. */
static int value_take(const struct schema *schema, const struct value *values,
		      uint32_t number, struct value *ret, struct cell_error *err)
{
	int column = schema_column_by_number(schema, number);

	if (column < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no shard key",
				 schema->told->name);
	*ret = values[column];
	if (ret->kind == VALUE_NULL &&
	    schema->columns[column].fallback == SCHEMA_FALLBACK_VALUE)
		*ret = schema->columns[column].value;
	if (ret->kind == VALUE_NULL)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s is missing: give it a value, as it picks the row's shard",
			schema->told->name, schema->columns[column].told->name);
	return 0;
}

int shard_key_of_row(const struct schema *schema, const uint8_t *bytes, size_t len,
		     struct shard_key *ret, struct cell_arena *arena, struct cell_error *err)
{
	const uint32_t home = table_home_column(schema->told);
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct value *values;
	int r = decode(schema, bytes, len, &values, arena, err);

	*ret = (struct shard_key){ .has_home = home != 0 };
	if (r == 0)
		r = value_take(schema, values, table_shard_column(schema->told), &ret->key,
			       err);
	if (r == 0 && home)
		r = value_take(schema, values, home, &ret->home, err);
	cell_arena_rewind(arena, mark);
	return r;
}

/* How many leading columns of KEY have one value in all rows of the range. */
static size_t columns_fixed(const struct schema_key *key, const struct value *from,
			    const struct value *to, bool is_prefix)
{
	size_t given = row_key_given(key, from), n = 0;

	if (is_prefix)
		return given ? given - 1 : 0;
	while (n < given && value_equal(&from[key->columns[n]], &to[key->columns[n]]))
		n++;
	return n;
}

int shard_key_of_range(const struct schema *schema, const struct table_scan_request *scan,
		       struct shard_key *ret, struct cell_arena *arena,
		       struct cell_error *err)
{
	const uint32_t home = table_home_column(schema->told);
	struct cell_arena_mark mark = cell_arena_mark(arena);
	const struct schema_key *key;
	struct value *from, *to;
	size_t n = 0;
	int r;

	*ret = (struct shard_key){ .has_home = home != 0 };
	if (scan->index >= schema->n_keys)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no index %u",
				 schema->told->name, scan->index);
	key = &schema->keys[scan->index];
	r = decode(schema, scan->from, scan->n_from, &from, arena, err);
	if (r == 0)
		r = decode(schema, scan->to, scan->n_to, &to, arena, err);
	if (r == 0)
		n = columns_fixed(key, from, to, scan->prefix);
	for (size_t i = 0; i < n; i++) {
		const uint32_t number = schema->columns[key->columns[i]].told->number;

		if (number == table_shard_column(schema->told))
			ret->key = from[key->columns[i]];
		if (number == home)
			ret->home = from[key->columns[i]];
	}
	cell_arena_rewind(arena, mark);
	return r;
}

bool shard_key_is_unsure(const struct shard_key *key, const struct shard_map *map)
{
	return key->has_home && (key->home.kind == VALUE_NULL ||
				 !shard_map_find(map, key->home.bytes, key->home.len));
}

struct shard_span shard_span_of(const struct shard_key *key, const struct shard_map *map)
{
	const struct value *home = key->has_home ? &key->home : NULL;
	uint32_t first;

	if (home && home->kind == VALUE_NULL)
		return shard_span_of_all(map);
	if (key->key.kind != VALUE_NULL) {
		first = shard_of_key(map, &key->key, home);
		return (struct shard_span){ .first = first, .end = first + 1 };
	}
	if (!home)
		return (struct shard_span){ .end = map->n_common };
	first = shard_map_find(map, home->bytes, home->len);
	return (struct shard_span){ .first = first, .end = first ? first + HOME_SHARDS : 1 };
}

int shard_range_read(const struct table_range_read *read, const struct shard_key *key,
		     struct shard_span span, uint32_t shard, struct table_range_read *ret,
		     struct cell_error *err)
{
	static const uint8_t beginning[SHARD_MARK_SIZE];
	const size_t size = SHARD_MARK_SIZE * (size_t)(span.end - span.first);
	const size_t at = SHARD_MARK_SIZE * (size_t)(shard - span.first);

	if (read->n_mark > size || (read->n_mark < size && !key->has_home))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a range has a mark of %zu bytes, which its scan did not give",
			read->n_mark);
	*ret = *read;
	/* The scan has seen nothing of a home that came after it. */
	ret->mark = at + SHARD_MARK_SIZE <= read->n_mark ? read->mark + at : beginning;
	ret->n_mark = SHARD_MARK_SIZE;
	return 0;
}
