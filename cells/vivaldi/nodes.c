#include "nodes.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* What a node said of itself counts for a round trip that is measured so soon after. */
#define NEWS_MS 10000
/* Hearsay is believed only of who has not spoken for himself for so long. */
#define SILENCE_MS 600000
#define CHANGE     0.1

void nodes_init(struct nodes *nodes, uint64_t seed)
{
	*nodes = (struct nodes){ 0 };
	place_init(&nodes->place, COORDINATE_DIMENSIONS, seed);
}

void nodes_deinit(struct nodes *nodes)
{
	for (size_t i = 0; i < nodes->n; i++)
		free(nodes->items[i]);
	free(nodes->items);
	nodes->items = NULL;
	nodes->n = nodes->room = 0;
}

/* ---- who is there ---------------------------------------------------------------------- */

/* Where NAME is, or would be. */
static size_t place_of(const struct nodes *nodes, const char *name)
{
	size_t low = 0, high = nodes->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(nodes->items[middle]->name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct node *nodes_find(const struct nodes *nodes, const char *name)
{
	size_t at = place_of(nodes, name);

	return at < nodes->n && strcmp(nodes->items[at]->name, name) == 0 ? nodes->items[at]
									  : NULL;
}

static bool has_room(struct nodes *nodes)
{
	return nodes->n < NODES_MAX && array_reserve(nodes->items, nodes->room, nodes->n + 1);
}

static struct node *insert(struct nodes *nodes, const char *name)
{
	size_t at = place_of(nodes, name), len = strlen(name);
	struct node *node;

	if (len == 0 || len > NODE_NAME_MAX || !has_room(nodes))
		return NULL;
	node = calloc(1, sizeof *node);
	if (!node)
		return NULL;
	memcpy(node->name, name, len + 1);
	node->id = ++nodes->last_id;
	node->changed = ++nodes->changes;
	memmove(&nodes->items[at + 1], &nodes->items[at],
		(nodes->n - at) * sizeof *nodes->items);
	nodes->items[at] = node;
	nodes->n++;
	return node;
}

struct node *nodes_add(struct nodes *nodes, const char *name)
{
	struct node *node = nodes_find(nodes, name);

	if (!node)
		node = insert(nodes, name);
	if (node && !node->is_member) {
		node->is_member = true;
		nodes->n_members++;
	}
	return node;
}

void nodes_remove(struct nodes *nodes, const char *name)
{
	struct node *node = nodes_find(nodes, name);
	size_t at = place_of(nodes, name);

	if (!node)
		return;
	nodes->n_members -= node->is_member;
	free(node);
	nodes->n--;
	memmove(&nodes->items[at], &nodes->items[at + 1],
		(nodes->n - at) * sizeof *nodes->items);
}

void nodes_doubt(struct nodes *nodes)
{
	for (size_t i = 0; i < nodes->n; i++)
		nodes->items[i]->is_member = nodes->items[i]->is_linked = false;
	nodes->n_members = 0;
}

/* ---- what is learnt ---------------------------------------------------------------------
 */

/* Once from each word, when there is a round trip to go with it. */
static void learn(struct nodes *nodes, struct node *node, uint64_t now_ms)
{
	if (!node->is_news || !node->trips.n || now_ms - node->said_ms > NEWS_MS ||
	    (node->learnt_ms && now_ms - node->learnt_ms < NODE_PAUSE_MS))
		return;
	node->is_news = false;
	node->learnt_ms = now_ms;
	(void)place_learn(&nodes->place, node->id, &node->coord, &node->trips);
}

int nodes_measured(struct nodes *nodes, struct node *node, double rtt_ms, uint64_t now_ms)
{
	int err = place_measure(&nodes->place, &node->trips, rtt_ms);

	if (!err)
		learn(nodes, node, now_ms);
	return err;
}

int nodes_heard(struct nodes *nodes, struct node *node, const struct coordinate *coord,
		bool is_direct, uint64_t said_ms, uint64_t now_ms)
{
	if (!coordinate_is_valid(coord) ||
	    coord->dimensions != nodes->place.coord.dimensions) {
		nodes->place.rejected++;
		return -EINVAL;
	}
	if (!is_direct && node->has_coord &&
	    (said_ms <= node->said_ms ||
	     (node->is_direct && now_ms - node->said_ms < SILENCE_MS)))
		return 0;
	node->coord = *coord;
	node->has_coord = true;
	node->is_direct = node->is_news = is_direct;
	node->said_ms = said_ms;
	learn(nodes, node, now_ms);
	return 0;
}

/* ---- what that comes to ------------------------------------------------------------------
 */

static bool differs(const struct place_way *before, const struct place_way *now)
{
	return fabs(now->rtt_ms - before->rtt_ms) >
	       fmax(CHANGE * before->rtt_ms, NODE_CHANGE_MIN_MS);
}

bool nodes_estimate(struct nodes *nodes)
{
	uint64_t before = nodes->changes;

	for (size_t i = 0; i < nodes->n; i++) {
		struct node *node = nodes->items[i];
		struct place_way way =
			place_way_to(&nodes->place, node->has_coord ? &node->coord : NULL,
				     &node->trips);

		if (differs(&node->way, &way)) {
			node->way = way;
			node->changed = ++nodes->changes;
		} else {
			node->way.error = way.error;
			node->way.is_measured = way.is_measured;
		}
	}
	return nodes->changes != before;
}

/* This node has no way to go; to one that is not known it may be any. */
static double way_of(const struct choice *choice)
{
	if (choice->way.is_measured && choice->way.rtt_ms == 0)
		return 0;
	return choice->way.rtt_ms > 0 ? choice->way.rtt_ms : INFINITY;
}

static int nearest_first(const void *a, const void *b)
{
	const struct choice *x = a, *y = b;

	if (way_of(x) != way_of(y))
		return way_of(x) < way_of(y) ? -1 : 1;
	return x->at < y->at ? -1 : x->at > y->at;
}

void nodes_order(const struct nodes *nodes, const char *self, struct choice *choices,
		 size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct node *node = nodes_find(nodes, choices[i].name);

		choices[i].at = i;
		choices[i].way = node ? node->way : (struct place_way){ 0 };
		if (strcmp(choices[i].name, self) == 0)
			choices[i].way = (struct place_way){ .is_measured = true };
	}
	qsort(choices, n, sizeof *choices, nearest_first);
}
