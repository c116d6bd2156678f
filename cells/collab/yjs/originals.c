#include "originals.h"

#include <cell/cell.h>
#include <cell/internal/array.h>

/* It ends where the next one starts. */
struct original {
	uint32_t clock;
	size_t offset;
};

struct client {
	struct hash_link link;   /* its hash is the client's id, which is random */
	struct original *values; /* sorted */
	size_t n_values, values_room;
	uint8_t *bytes;
	size_t n_bytes, bytes_room;
};

static struct client *client_find(const struct originals *originals, uint64_t id)
{
	struct hash_link *link = hash_first(&originals->clients, id);

	return link ? cell_container_of(link, struct client, link) : NULL;
}

static struct client *client_new(struct originals *originals, uint64_t id)
{
	struct client *client = calloc(1, sizeof *client);

	if (client && hash_add(&originals->clients, &client->link, id) == 0)
		return client;
	free(client);
	return NULL;
}

void originals_deinit(struct originals *originals)
{
	struct hash_link *link = hash_each(&originals->clients, NULL);

	while (link) {
		struct client *client = cell_container_of(link, struct client, link);

		link = hash_each(&originals->clients, link);
		free(client->values);
		free(client->bytes);
		free(client);
	}
	hash_deinit(&originals->clients);
}

static bool block_has_values(const struct update_block *block)
{
	if (block->content == CONTENT_COLLECTED || block->content == CONTENT_DELETED ||
	    block->content == CONTENT_GAP || block->content == CONTENT_TEXT)
		return false;
	return block->len > 0;
}

/* ---- adding ---- */

/* The first value of a clock stays, as in Yjs. */
static bool value_add(struct client *client, uint32_t clock, struct cell_bytes value)
{
	if (client->n_values && clock <= client->values[client->n_values - 1].clock)
		return true;
	if (!array_reserve(client->values, client->values_room, client->n_values + 1) ||
	    !array_reserve(client->bytes, client->bytes_room, client->n_bytes + value.len))
		return false;
	client->values[client->n_values++] =
		(struct original){ .clock = clock, .offset = client->n_bytes };
	memcpy(client->bytes + client->n_bytes, value.at, value.len);
	client->n_bytes += value.len;
	return true;
}

static bool block_add(struct client *client, const struct update_block *block)
{
	struct cell_bytes rest = block->body;

	if (block->content != CONTENT_VALUES)
		return value_add(client, block->clock, block->body);
	for (uint32_t i = 0; i < block->len; i++)
		if (!value_add(client, block->clock + i, update_value_take(&rest)))
			return false;
	return true;
}

static bool run_add(struct originals *originals, const struct update_run *run)
{
	struct client *client = client_find(originals, run->client);

	for (size_t i = 0; i < run->n_blocks; i++) {
		if (!block_has_values(&run->blocks[i]))
			continue;
		if (!client)
			client = client_new(originals, run->client);
		if (!client || !block_add(client, &run->blocks[i]))
			return false;
	}
	return true;
}

bool originals_add(struct originals *originals, const struct update *update)
{
	for (size_t i = 0; i < update->n_runs; i++)
		if (!run_add(originals, &update->runs[i]))
			return false;
	return true;
}

/* ---- restoring ---- */

static int original_compare(const void *a, const void *b)
{
	const struct original *x = a, *y = b;

	return (x->clock > y->clock) - (x->clock < y->clock);
}

static const struct original *original_find(const struct client *client, uint32_t clock)
{
	return bsearch(&(struct original){ .clock = clock }, client->values, client->n_values,
		       sizeof *client->values, original_compare);
}

static bool block_restore(const struct client *client, struct update_block *block)
{
	const struct original *first = original_find(client, block->clock);
	const struct original *last = original_find(client, block->clock + block->len - 1);
	size_t end = client->n_bytes;

	if (!first || !last || (size_t)(last - first) != block->len - 1)
		return false;
	if (last + 1 < client->values + client->n_values)
		end = last[1].offset;
	block->body = (struct cell_bytes){ .at = client->bytes + first->offset,
					   .len = end - first->offset };
	return true;
}

bool originals_restore(const struct originals *originals, struct update *update)
{
	for (size_t i = 0; i < update->n_runs; i++) {
		const struct update_run *run = &update->runs[i];
		const struct client *client = client_find(originals, run->client);

		for (size_t k = 0; k < run->n_blocks; k++) {
			if (!block_has_values(&run->blocks[k]))
				continue;
			if (!client || !block_restore(client, &run->blocks[k]))
				return false;
		}
	}
	return true;
}
