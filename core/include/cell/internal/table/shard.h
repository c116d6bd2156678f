/*
 * Which shard has a key of a sharded table. Pure.
 *
 * Rows are stored by these rules, so neither the hash nor HOME_SHARDS ever changes.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/codec.h>
#include <cell/internal/fnv.h>
#include <cell/internal/table/value.h>
#include <string.h>

/* A home is a region with shards of its own. One transaction must fit all shards. */
#define HOMES_MAX     7
#define HOME_SHARDS   4
#define HOME_NAME_MAX 32

/*
 * Some shards, numbered from 0: first the common ones, then those of each home. The map of a
 * table with `home` has one common shard, which has none of its rows.
 */
struct shard_map {
	uint32_t n_common, n_homes;
	char homes[HOMES_MAX][HOME_NAME_MAX + 1];
};

static inline uint32_t shard_map_size(const struct shard_map *map)
{
	return map->n_common + map->n_homes * HOME_SHARDS;
}

/* False if HOMES are too many or too long. */
static inline bool shard_map_init(struct shard_map *map, uint32_t n_common,
				  const char *const *homes, size_t n_homes)
{
	*map = (struct shard_map){ .n_common = n_common };
	for (size_t i = 0; i < n_homes; i++) {
		if (i == HOMES_MAX || strlen(homes[i]) > HOME_NAME_MAX)
			return false;
		strcpy(map->homes[map->n_homes++], homes[i]);
	}
	return true;
}

/* The first shard of the region NAME, or 0 if it has none. */
static inline uint32_t shard_map_find(const struct shard_map *map, const void *name,
				      size_t len)
{
	for (uint32_t i = 0; i < map->n_homes; i++)
		if (strlen(map->homes[i]) == len && memcmp(map->homes[i], name, len) == 0)
			return map->n_common + i * HOME_SHARDS;
	return 0;
}

/* A whole number counts as that integer, so both zeros are 0. All NaNs are one value. */
static inline uint64_t shard_real_bits(double real)
{
	if (real != real)
		return UINT64_MAX;
	if (real >= -0x1p63 && real < 0 && real == (double)(int64_t)real)
		return (uint64_t)(int64_t)real;
	if (real >= 0 && real < 0x1p64 && real == (double)(uint64_t)real)
		return (uint64_t)real;
	return cell_double_bits(real);
}

/*
 * Equal numbers have equal hashes, whatever their types; so have text and bytes. VALUE is
 * neither NULL nor a list.
 */
static inline uint64_t shard_hash(const struct value *value)
{
	uint64_t x;

	switch (value->kind) {
	case VALUE_BOOL: x = value->boolean; break;
	case VALUE_INT: x = (uint64_t)value->integer; break;
	case VALUE_UINT: x = value->natural; break;
	case VALUE_REAL: x = shard_real_bits(value->real); break;
	default: x = fnv64(FNV64_BASIS, value->bytes, value->len); break;
	}
	/* SplitMix64: keys that count up, also in steps of N, spread evenly. */
	x += UINT64_C(0x9e3779b97f4a7c15);
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

/*
 * The shard of the row with the shard key KEY. HOME is the text of its region, or NULL if the
 * table has no `home`. A region without shards gives 0.
 */
static inline uint32_t shard_of_key(const struct shard_map *map, const struct value *key,
				    const struct value *home)
{
	uint32_t first;

	if (!home)
		return (uint32_t)(shard_hash(key) % map->n_common);
	first = shard_map_find(map, home->bytes, home->len);
	if (!first)
		return 0;
	return first + (uint32_t)(shard_hash(key) % HOME_SHARDS);
}
