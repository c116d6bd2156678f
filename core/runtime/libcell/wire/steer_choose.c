/* From a request to its key, its shard, that shard's leader, and an instance near it. */
#include <cell/internal/steer.h>

#include <cell/internal/descriptor.h>
#include <cell/internal/table/shard.h>
#include <steering.cell.h>

static struct value text_of(struct part field)
{
	return (struct value){ .kind = VALUE_TEXT,
			       .bytes = field.at,
			       .len = part_len(&field) };
}

static uint64_t fixed_of(struct part field)
{
	uint64_t number = 0;

	for (size_t i = 0; i < part_len(&field) && i < sizeof number; i++)
		number |= (uint64_t)field.at[i] << 8 * i;
	return number;
}

/* A field that is left out is 0 or "". Signed and unsigned numbers have the same hash. */
static struct value key_of(struct part field, uint32_t type)
{
	struct value key = { .kind = VALUE_UINT, .natural = field.value };

	switch (type) {
	case FIELD_STRING:
	case FIELD_BYTES: return text_of(field);
	case FIELD_SINT32:
	case FIELD_SINT64: key.natural = field.value >> 1 ^ -(field.value & 1); break;
	case FIELD_SFIXED32: key.natural = (uint64_t)(int32_t)fixed_of(field); break;
	case FIELD_FIXED32:
	case FIELD_FIXED64:
	case FIELD_SFIXED64: key.natural = fixed_of(field); break;
	default: break;
	}
	return key;
}

/* "" if it is not known. */
static const char *leader_of(const struct steering_layout *layout, struct cell_bytes request)
{
	struct part message = descriptor_of(request.at, request.len);
	struct shard_map map;
	struct value key, home;
	uint32_t shard;

	if (!layout || !layout->common ||
	    !shard_map_init(&map, layout->common, layout->homes, layout->n_homes))
		return "";
	for (size_t i = 0; i < layout->n_path; i++)
		message = part_find(&message, layout->path[i]);
	key = key_of(part_find(&message, layout->key_field), layout->key_type);
	home = text_of(part_find(&message, layout->home_field));
	if (!home.len)
		home = text_of(
			descriptor_of(layout->default_home, strlen(layout->default_home)));
	shard = shard_of_key(&map, &key, map.n_homes ? &home : NULL);
	if (shard >= layout->n_leaders || (map.n_homes && shard < map.n_common))
		return "";
	return layout->leaders[shard];
}

static const struct steering_target *target_of(const struct steering_choice *choice,
					       uint64_t random)
{
	const struct steering_target *target = choice->targets;
	uint64_t total = 0;

	for (size_t i = 0; i < choice->n_targets; i++)
		total += choice->targets[i].weight;
	if (!total)
		return NULL;
	for (random %= total; random >= target->weight; target++)
		random -= target->weight;
	return target;
}

const struct steering_target *steer_choose(const struct steering_plan *plan,
					   struct cell_bytes request, uint64_t random)
{
	const char *node = leader_of(plan->layout, request);

	for (size_t i = 0; i < plan->n_choices; i++)
		if (strcmp(plan->choices[i].node, node) == 0)
			return target_of(&plan->choices[i], random);
	return NULL;
}
