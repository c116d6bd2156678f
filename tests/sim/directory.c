/*
 * directory [INSTANCES [LOOKUPS [CHANGES]]]: a mesh's directory under load. Ten nodes run 200
 * kinds of cells; one looks them up while others change. With arguments it prints what that
 * took; without, it only checks, with fewer of them, that nobody is sent to the wrong place.
 */
#include "nucleus/directory/exchange.h"
#include "chance.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES 10
#define KINDS 200

static struct directory *nodes[NODES];
static char names[NODES][8];

static void put(unsigned node, uint64_t id, uint32_t connections)
{
	static const char *const labels[] = { "zone=a", "disk=fast" }, *const can[] = {
		"gpu:fast"
	};
	char cell[16];
	struct tags *tags;

	(void)snprintf(cell, sizeof cell, "cell%u", (unsigned)(id % KINDS));
	cell_assert(tags_new_words(&tags, labels, 2, can, 1, NULL) == 0);
	cell_assert(directory_put(nodes[node], &(struct directory_instance){
						       .cell = cell,
						       .instance = id,
						       .health = NUCLEUS_HEALTH_PASSING,
						       .connections = connections,
						       .reason = "",
						       .tags = tags }) == 0);
	free(tags);
}

/* Everything that NODE said lately is heard by all; what it takes is in the ns returned. */
static uint64_t tell(unsigned node, uint64_t now_ms)
{
	static uint8_t rumour[256 * 1024];
	uint64_t start = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	size_t len = exchange_rumour(nodes[node], now_ms, rumour, sizeof rumour);
	bool is_behind;

	for (unsigned i = 0; len && i < NODES; i++)
		if (i != node)
			(void)exchange_hear(nodes[i], rumour, len, &is_behind);
	return clock_ns(CLOCK_PROCESS_CPUTIME_ID) - start;
}

static void start(unsigned instances)
{
	for (unsigned i = 0; i < NODES; i++) {
		(void)snprintf(names[i], sizeof names[i], "node%u", i);
		nodes[i] = directory_new(names[i], 1000, 1, 0);
		cell_assert(nodes[i]);
	}
	for (unsigned i = 0; i < NODES; i++)
		for (unsigned k = 0; k < NODES; k++) {
			cell_assert(directory_node_state(nodes[i], names[k],
							 NUCLEUS_NODE_STATE_ALIVE, 0) == 0);
			directory_node_rtt(nodes[i], names[k], 1000 * (1 + (i + k) % NODES));
		}
	for (unsigned i = 0; i < NODES; i++) {
		directory_refill_begin(nodes[i]);
		directory_refill_end(nodes[i]);
	}
	for (unsigned id = 1; id <= instances; id++)
		put(1 + id % (NODES - 1), id, 0);
	for (unsigned i = 0; i < NODES; i++)
		(void)tell(i, 10000);
}

static int by_size(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

/* Both ways to ask, one after the other: where to connect, and which instance is the best. */
static void look_up(struct cell_arena *arena, const char *cell, bool is_there)
{
	const struct nucleus_query query = {
		.cell = cell, .node = "", .passing = true, .limit = 1
	};
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct nucleus_entry *entries;
	const char *node = "";
	size_t n;
	int err = directory_resolve(nodes[0], cell, &node, NULL);

	cell_assert(directory_find(nodes[0], &query, arena, &entries, &n) == 0);
	cell_assert(is_there ? err == 0 && n == 1 && strcmp(entries[0].node, node) == 0
			     : err == CELL_NOT_FOUND && n == 0);
	cell_arena_rewind(arena, mark);
}

static void lookups(unsigned instances, unsigned n, bool is_told)
{
	uint32_t *took = calloc(n, sizeof *took);
	struct cell_arena arena;

	cell_assert(took);
	cell_arena_init(&arena, 0);
	for (unsigned i = 0; i < n; i++) {
		unsigned kind = (unsigned)draw(KINDS + 10);
		uint64_t before = clock_ns(CLOCK_MONOTONIC);
		char cell[16];

		(void)snprintf(cell, sizeof cell, "cell%u", kind);
		look_up(&arena, cell, kind < KINDS && kind <= instances);
		took[i] = (uint32_t)(clock_ns(CLOCK_MONOTONIC) - before);
	}
	cell_arena_deinit(&arena);
	qsort(took, n, sizeof *took, by_size);
	if (is_told && n)
		printf("%u instances, %u lookups: p50 %.1f us, p99 %.1f us, max %.1f us\n",
		       instances, n, took[n / 2] / 1e3, took[n - n / 100 - 1] / 1e3,
		       took[n - 1] / 1e3);
	free(took);
}

/* In batches, as the daemon tells them: 1,000 a second are 50 each 50 ms. */
static void changes(unsigned instances, unsigned n, bool is_told)
{
	uint64_t own_ns = 0, all_ns = 0, now_ms = 20000;

	for (unsigned done = 0; done < n; now_ms += 50) {
		uint64_t start_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);

		for (unsigned i = 0; i < 50; i++, done++) {
			uint64_t id = 1 + draw(instances);

			if (draw(4) == 0)
				directory_remove(nodes[1 + id % (NODES - 1)], id);
			put(1 + id % (NODES - 1), id, done % 64);
		}
		own_ns += clock_ns(CLOCK_PROCESS_CPUTIME_ID) - start_ns;
		for (unsigned i = 1; i < NODES; i++)
			all_ns += tell(i, now_ms);
	}
	if (is_told && n)
		printf("%u changes: %.2f us each where it is, %.2f us each to tell it to one node and "
		       "be heard; 1,000 a second take %.2f %% of a core\n",
		       n, (double)own_ns / n / 1e3, (double)all_ns / n / (NODES - 1) / 1e3,
		       ((double)own_ns + (double)all_ns / (NODES - 1)) / n * 1000 / 1e7);
}

int main(int argc, char **argv)
{
	unsigned instances = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 2000;
	unsigned n_lookups = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 10000;
	unsigned n_changes = argc > 3 ? (unsigned)strtoul(argv[3], NULL, 10) : 2000;

	cell_assert(instances > 0);
	start(instances);
	lookups(instances, n_lookups, argc > 1);
	changes(instances, n_changes, argc > 1);
	lookups(instances, n_lookups / 10, argc > 1);
	for (unsigned i = 0; i < NODES; i++)
		directory_free(nodes[i]);
	return 0;
}
