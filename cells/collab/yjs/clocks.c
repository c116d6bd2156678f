#include "clocks.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>

#define PAIR_SIZE   4 /* in UTF-8 */
#define REPLACEMENT "\xef\xbf\xbd\xef\xbf\xbd"

struct pair {
	uint32_t clock; /* of its second half */
	bool is_split;
};

struct client {
	struct hash_link link; /* its hash is the client's id, which is random */
	uint32_t next;
	struct pair *pairs; /* sorted */
	size_t n_pairs, room;
};

static struct client *client_find(const struct clocks *clocks, uint64_t id)
{
	struct hash_link *link = hash_first(&clocks->clients, id);

	return link ? cell_container_of(link, struct client, link) : NULL;
}

static uint32_t clock_next(const struct clocks *clocks, uint64_t id)
{
	const struct client *client = client_find(clocks, id);

	return client ? client->next : 0;
}

void clocks_deinit(struct clocks *clocks)
{
	struct hash_link *link = hash_each(&clocks->clients, NULL);

	while (link) {
		struct client *client = cell_container_of(link, struct client, link);

		link = hash_each(&clocks->clients, link);
		free(client->pairs);
		free(client);
	}
	hash_deinit(&clocks->clients);
}

/* ---- missing blocks ---- */

/* The first clock of CLIENT that is neither in the document nor ready in UPDATE. */
static uint32_t clock_known(const struct clocks *clocks, const struct update *update,
			    uint64_t client)
{
	const struct update_run *run = update_find(update, client);

	return run ? run->known : clock_next(clocks, client);
}

/* Take RUN's next block if it is ready. If not, *ret_needed may name a run that could help.
 */
static bool run_advance(const struct clocks *clocks, const struct update *update,
			struct update_run *run, struct update_run **ret_needed)
{
	const struct update_block *block = &run->blocks[run->n_ready];

	if (run->n_ready == run->n_blocks)
		return false;
	if (block->clock + block->len > run->known) {
		if (block->content == CONTENT_GAP || block->clock > run->known)
			return false;
		for (unsigned i = 0; i < block->n_needs; i++) {
			const struct update_id need = block->needs[i];

			if (need.clock >= clock_known(clocks, update, need.client)) {
				*ret_needed = update_find(update, need.client);
				return false;
			}
		}
		run->known = block->clock + block->len;
	}
	run->n_ready++;
	return true;
}

/* A depth-first search. When it stops, all runs on its path wait for ever. */
static void run_resolve(const struct clocks *clocks, const struct update *update,
			struct update_run *run)
{
	run->waiter = NULL;
	for (;;) {
		struct update_run *needed = NULL;

		run->is_waiting = !run_advance(clocks, update, run, &needed);
		if (!run->is_waiting) {
			run = run->waiter ?: run;
			continue;
		}
		if (!needed || needed->is_waiting)
			return;
		needed->waiter = run;
		run = needed;
	}
}

static bool deletions_trim(const struct clocks *clocks, struct update *update)
{
	bool is_trimmed = false;
	size_t n = 0;

	for (size_t i = 0; i < update->n_deletions; i++) {
		struct update_deletion it = update->deletions[i];
		const uint32_t known = clock_known(clocks, update, it.first.client);

		if (it.first.clock + it.len > known) {
			is_trimmed = true;
			if (it.first.clock >= known)
				continue;
			it.len = known - it.first.clock;
		}
		update->deletions[n++] = it;
	}
	update->n_deletions = n;
	return is_trimmed;
}

bool clocks_trim(const struct clocks *clocks, struct update *update)
{
	bool is_trimmed;
	size_t n = 0;

	for (size_t i = 0; i < update->n_runs; i++)
		update->runs[i].known = clock_next(clocks, update->runs[i].client);
	for (size_t i = 0; i < update->n_runs; i++)
		run_resolve(clocks, update, &update->runs[i]);
	is_trimmed = deletions_trim(clocks, update);
	for (size_t i = 0; i < update->n_runs; i++) {
		struct update_run run = update->runs[i];

		is_trimmed |= run.n_ready < run.n_blocks;
		run.n_blocks = run.n_ready;
		if (run.n_blocks)
			update->runs[n++] = run;
	}
	update->n_runs = n;
	return is_trimmed;
}

/* ---- counting ---- */

/* The clocks of the character that begins with this byte of UTF-8; 0 within a character. */
static unsigned byte_clocks(uint8_t byte)
{
	if (byte >= 0xf0)
		return 2;
	return (byte & 0xc0) != 0x80;
}

static bool block_add(struct client *client, const struct update_block *block)
{
	uint32_t clock = block->clock;

	if (clock + block->len <= client->next)
		return true;
	for (size_t i = 0; block->content == CONTENT_TEXT && i < block->body.len; i++) {
		const unsigned n = byte_clocks(block->body.at[i]);

		if (n == 2 && clock >= client->next) {
			if (!array_reserve(client->pairs, client->room, client->n_pairs + 1))
				return false;
			client->pairs[client->n_pairs++] =
				(struct pair){ .clock = clock + 1 };
		}
		clock += n;
	}
	client->next = block->clock + block->len;
	return true;
}

static struct client *client_new(struct clocks *clocks, uint64_t id)
{
	struct client *client = calloc(1, sizeof *client);

	if (client && hash_add(&clocks->clients, &client->link, id) == 0)
		return client;
	free(client);
	return NULL;
}

bool clocks_add(struct clocks *clocks, const struct update *update)
{
	for (size_t i = 0; i < update->n_runs; i++) {
		const struct update_run *run = &update->runs[i];
		struct client *client;

		if (!run->known)
			continue;
		client = client_find(clocks, run->client) ?: client_new(clocks, run->client);
		for (size_t k = 0; k < run->n_blocks; k++)
			if (!client || !block_add(client, &run->blocks[k]))
				return false;
	}
	return true;
}

bool clocks_match(const struct clocks *clocks, const struct update *update)
{
	for (size_t i = 0; i < update->n_runs; i++) {
		const struct update_run *run = &update->runs[i];
		const struct update_block *last = &run->blocks[run->n_blocks - 1];

		if (last->clock + last->len != clock_next(clocks, run->client))
			return false;
	}
	return true;
}

/* ---- surrogate pairs ---- */

static int pair_compare(const void *a, const void *b)
{
	const struct pair *x = a, *y = b;

	return (x->clock > y->clock) - (x->clock < y->clock);
}

static struct pair *pair_find(const struct clocks *clocks, uint64_t id, uint32_t clock)
{
	const struct client *client = client_find(clocks, id);

	if (!client || !client->n_pairs)
		return NULL;
	return bsearch(&(struct pair){ .clock = clock }, client->pairs, client->n_pairs,
		       sizeof *client->pairs, pair_compare);
}

static bool split_before(struct clocks *clocks, uint64_t client, uint32_t clock)
{
	struct pair *pair = pair_find(clocks, client, clock);

	if (!pair || pair->is_split)
		return false;
	pair->is_split = true;
	return true;
}

static bool block_split(struct clocks *clocks, const struct update_block *block)
{
	bool has_split = false;

	for (unsigned i = 0; i < block->n_needs; i++) {
		const bool is_left = i == 0 && block->has_left;

		has_split |= split_before(clocks, block->needs[i].client,
					  block->needs[i].clock + is_left);
	}
	return has_split;
}

bool clocks_split(struct clocks *clocks, const struct update *update)
{
	bool has_split = false;

	for (size_t i = 0; i < update->n_runs; i++)
		for (size_t k = 0; k < update->runs[i].n_blocks; k++)
			has_split |= block_split(clocks, &update->runs[i].blocks[k]);
	for (size_t i = 0; i < update->n_deletions; i++) {
		const struct update_deletion *it = &update->deletions[i];

		has_split |= split_before(clocks, it->first.client, it->first.clock);
		has_split |=
			split_before(clocks, it->first.client, it->first.clock + it->len);
	}
	return has_split;
}

static bool block_repair(const struct clocks *clocks, uint64_t client,
			 struct update_block *block, struct cell_arena *arena)
{
	const struct cell_bytes text = block->body;
	uint32_t clock = block->clock;
	uint8_t *bytes, *at;

	if (block->content != CONTENT_TEXT || text.len < PAIR_SIZE)
		return true;
	at = bytes = cell_arena_alloc(arena, 2 * text.len);
	if (!bytes)
		return false;
	for (size_t i = 0; i < text.len;) {
		const unsigned n = byte_clocks(text.at[i]);
		const struct pair *pair =
			n == 2 ? pair_find(clocks, client, clock + 1) : NULL;

		if (pair && pair->is_split) {
			at = mempcpy(at, REPLACEMENT, strlen(REPLACEMENT));
			i += PAIR_SIZE;
		} else {
			*at++ = text.at[i++];
		}
		clock += n;
	}
	block->body = (struct cell_bytes){ .at = bytes, .len = (size_t)(at - bytes) };
	return true;
}

bool clocks_repair(const struct clocks *clocks, struct update *update,
		   struct cell_arena *arena)
{
	for (size_t i = 0; i < update->n_runs; i++)
		for (size_t k = 0; k < update->runs[i].n_blocks; k++)
			if (!block_repair(clocks, update->runs[i].client,
					  &update->runs[i].blocks[k], arena))
				return false;
	return true;
}
