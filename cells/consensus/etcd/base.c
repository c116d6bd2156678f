#include "base.h"

#include <cell/cell.h>
#include <string.h>

bool base_numbers(const uint8_t *value, size_t len, uint64_t *ret_numbers, size_t n)
{
	size_t at = 0;

	for (size_t i = 0; i < n; i++, at++) {
		uint64_t number = 0;
		size_t from = at;

		for (; at < len && value[at] != ' '; at++)
			if (value[at] < '0' || value[at] > '9' ||
			    __builtin_mul_overflow(number, 10, &number) ||
			    __builtin_add_overflow(number, value[at] - '0', &number))
				return false;
		if (at == from)
			return false;
		ret_numbers[i] = number;
	}
	return at == len + 1;
}

static const struct etcd_pair *pair_find(const struct etcd_range_reply *reply,
					 const char *prefix, const char *name)
{
	size_t skip = strlen(prefix), len = strlen(name);

	for (size_t i = 0; i < reply->n_pairs; i++)
		if (reply->pairs[i].n_key == skip + len &&
		    memcmp(reply->pairs[i].key + skip, name, len) == 0)
			return &reply->pairs[i];
	return NULL;
}

bool base_parse(const char *prefix, const struct etcd_range_reply *reply, uint64_t revision,
		struct etcd_base *ret_base, struct sighting *ret_sighting)
{
	const struct etcd_pair *base = pair_find(reply, prefix, BASE_KEY);
	const struct etcd_pair *id = pair_find(reply, prefix, BASE_ID_KEY);
	uint64_t numbers[3] = { 0 };

	if ((base && !base_numbers(base->value, base->n_value, numbers, 2)) ||
	    (id && !base_numbers(id->value, id->n_value, &numbers[2], 1)))
		return false;
	*ret_base = (struct etcd_base){ numbers[0], numbers[1], base ? base->modified : 0 };
	*ret_sighting = (struct sighting){
		.id = numbers[2],
		.revision = revision + ret_base->offset,
		.changed = id ? id->modified + ret_base->offset : 0,
		.restored = ret_base->modified + ret_base->offset,
	};
	return true;
}

int base_foreign(const char *prefix, struct cell_error *err)
{
	return cell_fail(
		err, CELL_DATA_LOSS,
		"another program has written below '%.100s' in etcd: give the cell a "
		"prefix of its own",
		prefix);
}

enum sighting_verdict sighting_judge(const struct sighting *known, const struct sighting *now)
{
	if (now->changed && !now->id)
		return SIGHTING_WENT_BACK;
	/* A restore ends all watches, and no revision from before it fits a key. */
	if (now->restored > known->revision)
		return SIGHTING_FOLLOWS;
	if (known->id && now->id != known->id)
		return SIGHTING_IS_OTHER;
	if (now->revision < known->revision || now->changed < known->changed)
		return SIGHTING_WENT_BACK;
	return SIGHTING_FOLLOWS;
}
