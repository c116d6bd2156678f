/*
 * Which node has which group. The server decides, by the order of the topic cell-claims.
 *
 * A record has the key "TOPIC GROUP" and the value "FROM>TO". It gives the group to the
 * reader TO, but only if FROM has it. An empty name is nobody. A claim has no lease: a node
 * that is only slow or cut off never loses its group, so no key gets into two handlers.
 */
#include "inside.h"

#include <cell/internal/array.h>

#define CLAIMS "cell-claims"

struct claim *claim_find(const struct claims *claims, const char *topic, const char *group)
{
	for (size_t i = 0; i < claims->n; i++)
		if (strcmp(claims->items[i].group.topic, topic) == 0 &&
		    strcmp(claims->items[i].group.group, group) == 0)
			return &claims->items[i];
	return NULL;
}

const char *claims_reader(const struct broker *broker, const struct broker_place *place)
{
	const struct claim *claim = claim_find(&broker->claims, place->topic, place->group);

	return claim ? claim->group.reader : "";
}

bool claims_was_here(const struct broker *broker, const struct broker_place *place)
{
	const struct claim *claim = claim_find(&broker->claims, place->topic, place->group);

	return claim && claim->was_here;
}

/* Every node skips the same records, if they make no sense. */
static int claim_apply(struct broker *broker, const struct stream_record *record)
{
	struct claims *claims = &broker->claims;
	struct cell_arena *arena = &claims->arena;
	char *topic =
		cell_arena_strndup(arena, (const char *)record->key ?: "", record->n_key);
	char *from =
		cell_arena_strndup(arena, (const char *)record->value ?: "", record->n_value);
	struct claim *claim;
	char *name, *to;

	if (!topic || !from)
		return -ENOMEM;
	name = strchr(topic, ' ');
	to = strchr(from, '>');
	if (!name || !to)
		return 0;
	*name++ = *to++ = '\0';
	claim = claim_find(claims, topic, name);
	if (strcmp(claim ? claim->group.reader : "", from) != 0)
		return 0;
	claim = claim ?: array_push(arena, claims->items, claims->n);
	if (!claim)
		return -ENOMEM;
	claim->group =
		(struct broker_group){ topic, name, to, strcmp(to, broker->reader) == 0 };
	claim->was_here |= claim->group.is_here;
	return 0;
}

static int claims_read(struct cell_call *call, struct broker *broker)
{
	struct claims *claims = &broker->claims;
	const struct broker_range range = { .topic = CLAIMS,
					    .from = claims->next,
					    .max = 1024,
					    .max_bytes = 1 << 20,
					    .waits = true,
					    .group = "" };
	struct cell_arena_mark mark = cell_mark(call);
	struct broker_batch batch = { 0 };
	int err = records_read(call, broker, &range, &batch);

	for (size_t i = 0; !err && i < batch.n_records; i++)
		if (claim_apply(broker, &batch.records[i]))
			err = no_memory(cell_error_slot(call), "claims");
	claims->next = batch.next;
	cell_rewind(call, mark);
	return err;
}

static void claims_follow(struct cell_call *call, void *userdata)
{
	struct broker *broker = userdata;
	struct claims *claims = &broker->claims;
	int err = link_enter(call, broker);

	if (!err) {
		while (claims_read(call, broker) == 0)
			condition_wake(&claims->changed);
		(void)link_leave(broker, 0);
	}
	/* The next link may lead to another server. */
	condition_wake(&claims->changed);
	cell_arena_deinit(&claims->arena);
	*claims = (struct claims){ .failure = *cell_error(call) };
}

static int failure_return(struct cell_call *call, const struct claims *claims)
{
	return claims->is_followed
		       ? 0
		       : cell_refuse(call, CELL_UNAVAILABLE, "%s", claims->failure.text);
}

int claims_wait(struct cell_call *call, struct broker *broker)
{
	struct claims *claims = &broker->claims;

	return failure_return(call, claims) ?: condition_wait(&claims->changed, call)
		       ?: failure_return(call, claims);
}

int claims_update(struct cell_call *call, struct broker *broker)
{
	struct claims *claims = &broker->claims;
	struct broker_bounds bounds = { 0 };
	uint32_t partitions;
	int err = 0;

	if (!claims->is_followed)
		err = link_ask(call, broker, ensure,
			       &(struct broker_topic){ .name = CLAIMS, .partitions = 1 },
			       &partitions);
	err = err
		      ?: link_ask(call, broker, bounds,
				  &(struct broker_place){ .topic = CLAIMS }, &bounds);
	if (!err && bounds.partitions != 1)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the topic " CLAIMS " must have one partition");
	if (!err && !claims->is_followed) {
		err = cell_spawn_task(call, claims_follow, broker);
		claims->is_followed = !err;
	}
	while (!err && claims->next < bounds.end)
		err = claims_wait(call, broker);
	claims->is_current |= !err;
	return err;
}

int claims_load(struct cell_call *call, struct broker *broker)
{
	return broker->claims.is_current ? 0 : claims_update(call, broker);
}

int claims_move(struct cell_call *call, struct broker *broker,
		const struct broker_place *place, const char *from, const char *to)
{
	const char *key =
		cell_arena_printf(cell_arena(call), "%s %s", place->topic, place->group);
	const char *value = cell_arena_printf(cell_arena(call), "%s>%s", from, to);
	struct stream_record record = { .key = (const uint8_t *)key,
					.value = (const uint8_t *)value };
	struct broker_receipt receipt = { 0 };
	int err;

	if (!key || !value)
		return no_memory(cell_error_slot(call), "a claim");
	record.n_key = strlen(key);
	record.n_value = strlen(value);
	err = link_ask(call, broker, append,
		       &(struct broker_batch){
			       .topic = CLAIMS, .n_records = 1, .records = &record },
		       &receipt);
	if (!err && receipt.refusal)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, CLAIMS ": %s",
				   receipt.refusal);
	return err ?: claims_update(call, broker);
}
