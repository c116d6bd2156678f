/* Looking things up in the directory, and reading its changes. */
#include "inside.h"

#include <cell/internal/foreign.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* With a limit the emptiest of so many of one node is good enough. */
#define LOOKED_AT_MIN 64

/* Older nodes set neither flag, so their cells count as users'. */
#define NOT_OF_USER (DIRECTORY_SHIPPED | DIRECTORY_YIELDS)

/* ---- where to -------------------------------------------------------------- */

static bool is_singleton(const struct group *group)
{
	return group->first->flags & DIRECTORY_SINGLETON;
}

/* Whether all of its items have one of FLAGS. */
static bool all_have(const struct group *group, unsigned flags)
{
	for (const struct item *item = group->first; item; item = item->next)
		if (!(item->flags & flags))
			return false;
	return true;
}

/* The first group that counts. One does not if all of its items have a flag of SKIP. */
static const struct group *first_of(const struct kind *kind, unsigned skip)
{
	uint32_t i = 0;

	while (i + 1 < kind->n_groups && all_have(kind->groups[i], skip))
		i++;
	return kind->groups[i];
}

/* Nobody runs it: everybody would start it on the one with the lowest name. */
static const struct group *home_of(const struct kind *kind, unsigned skip)
{
	const struct group *home = NULL;

	for (uint32_t i = 0; i < kind->n_groups; i++) {
		const struct group *group = kind->groups[i];

		if (group->node->state == NUCLEUS_NODE_STATE_ALIVE &&
		    !all_have(group, skip) &&
		    (!home || strcmp(group->node->name, home->node->name) < 0))
			home = group;
	}
	return home;
}

/* It has an instance, or starts one for a caller. */
static bool takes_callers(const struct group *group)
{
	for (const struct item *item = group->first; item; item = item->next)
		if (!(item->flags & DIRECTORY_PASSIVE))
			return true;
	return false;
}

/* The first that is not this node. */
static const struct group *first_elsewhere(const struct kind *kind, unsigned skip)
{
	for (uint32_t i = 0; i < kind->n_groups; i++)
		if (!kind->groups[i]->node->is_own && takes_callers(kind->groups[i]) &&
		    !all_have(kind->groups[i], skip))
			return kind->groups[i];
	return NULL;
}

const char *directory_unheard(const struct directory *directory, bool is_linked)
{
	if (directory->is_partial)
		return "";
	for (const struct node *node = directory->all_nodes; node; node = node->next)
		if (!node->is_own && !node->is_whole && !node->is_dropped &&
		    !(is_linked && node->is_unlinked) &&
		    node_seen(directory, node) < NUCLEUS_NODE_STATE_DEAD &&
		    directory->now_ms < node->since_ms + DIRECTORY_UNHEARD_MS)
			return node->name;
	return NULL;
}

bool directory_is_complete(const struct directory *directory)
{
	for (const struct node *node = directory->all_nodes; node; node = node->next)
		if (!node->is_own && !node->is_dropped &&
		    (!node->is_whole || node->is_unlinked ||
		     node->state != NUCLEUS_NODE_STATE_ALIVE))
			return false;
	return !directory->is_partial;
}

/* No other node has answered since this one was started, though there are some. */
static bool is_alone(const struct directory *directory)
{
	bool has_others = false;

	for (const struct node *node = directory->all_nodes; node; node = node->next) {
		if (node->is_own || node->is_dropped)
			continue;
		if (node->incarnation)
			return false;
		has_others = true;
	}
	return has_others;
}

int directory_check_heard(const struct directory *directory, struct cell_error *err)
{
	const char *unheard = directory_unheard(directory, false);

	if (!unheard)
		return 0;
	return *unheard ? cell_fail(err, CELL_UNAVAILABLE, "node %s has not reported yet",
				    unheard)
			: cell_fail(err, CELL_UNAVAILABLE,
				    "the gateway has not listed the members of the mesh yet");
}

/* Nobody who was heard has CELL; somebody else may. */
static int not_found(const struct directory *directory, const char *cell, bool is_known_here,
		     struct cell_error *err)
{
	int r = directory_check_heard(directory, err);

	if (r)
		return r;
	if (!is_known_here && is_alone(directory))
		return cell_fail(err, CELL_UNAVAILABLE, "no other node of the mesh answers");
	return cell_fail(err, CELL_NOT_FOUND, "no node of the mesh knows a cell '%.63s'",
			 cell);
}

static int resolve(const struct directory *directory, const char *cell, unsigned skip,
		   const char **ret_node, struct cell_error *err)
{
	const struct kind *kind = cell[0] ? kind_find(directory, cell) : NULL;
	const struct group *group = kind ? first_elsewhere(kind, skip) : NULL;
	const struct group *best;

	if (!group)
		return not_found(directory, cell, kind && kind->n_groups, err);
	best = first_of(kind, skip);
	if (is_singleton(best) && !best->n_passing && directory_unheard(directory, false))
		return not_found(directory, cell, kind && kind->n_groups, err);
	if (is_singleton(best)) {
		group = best->n_passing ? best : home_of(kind, skip);
		if (group && group->node->is_own)
			return cell_fail(err, CELL_NOT_FOUND,
					 "%s is a singleton, and belongs on this node", cell);
	}
	if (!group || node_seen(directory, group->node) >= NUCLEUS_NODE_STATE_DEAD)
		return cell_fail(err, CELL_UNAVAILABLE, "%s is on %s, which does not answer",
				 cell, first_elsewhere(kind, skip)->node->name);
	*ret_node = group->node->name;
	return 0;
}

int directory_resolve(const struct directory *directory, const char *cell,
		      const char **ret_node, struct cell_error *err)
{
	return resolve(directory, cell, 0, ret_node, err);
}

int directory_resolve_namesake(const struct directory *directory, const char *cell,
			       const char **ret_node, struct cell_error *err)
{
	return resolve(directory, cell, NOT_OF_USER, ret_node, err);
}

/* ---- entries --------------------------------------------------------------- */

int entry_tags(const struct tags *tags, struct cell_arena *arena, struct nucleus_entry *entry)
{
	size_t size = sizeof *tags + (tags ? tags->size : 0);
	struct nucleus_label *labels;
	const char **capabilities;
	struct tags *copy;

	if (!tags)
		return 0;
	copy = cell_arena_alloc(arena, size);
	labels = cell_arena_calloc(arena, tags->n_labels + 1u, sizeof *labels);
	capabilities =
		cell_arena_calloc(arena, tags->n_capabilities + 1u, sizeof *capabilities);
	if (!copy || !labels || !capabilities)
		return -ENOMEM;
	memcpy(copy, tags, size);
	tags_list(copy, labels, capabilities);
	entry->n_labels = tags->n_labels;
	entry->labels = labels;
	entry->n_capabilities = tags->n_capabilities;
	entry->capabilities = capabilities;
	return 0;
}

/* Why nobody here can tell what the instances of NODE are worth; or NULL. */
static const char *doubt_of(const struct node *node)
{
	if (node->state != NUCLEUS_NODE_STATE_ALIVE)
		return "its node does not answer";
	return node->is_unlinked ? "no link to its node from here" : NULL;
}

static enum nucleus_health health_of(const struct item *item)
{
	return doubt_of(item->node) ? NUCLEUS_HEALTH_SUSPECT
				    : (enum nucleus_health)item->health;
}

static int entry_make(const struct item *item, struct cell_arena *arena,
		      struct nucleus_entry *ret)
{
	const char *doubt = doubt_of(item->node);
	const char *reason = doubt ? doubt : item->reason ? item->reason : "";

	*ret = (struct nucleus_entry){ .kind = item->group ? NUCLEUS_ENTRY_KIND_INSTANCE
							   : NUCLEUS_ENTRY_KIND_GONE,
				       .index = item->index,
				       .cell = cell_arena_strdup(arena, item->kind->name),
				       .node = cell_arena_strdup(arena, item->node->name),
				       .instance = item->id,
				       .health = health_of(item),
				       .rtt_us = item->node->rtt_us,
				       .connections = connections_of(item->connections),
				       .reason = cell_arena_strdup(arena, reason) };
	if (!ret->cell || !ret->node || !ret->reason)
		return -ENOMEM;
	return entry_tags(item->tags, arena, ret);
}

/* ---- queries --------------------------------------------------------------- */

int directory_query_check(const struct nucleus_query *query, struct cell_error *err)
{
	struct foreign_place place;
	struct tags *tags;
	int r;

	if (query->cell[0] && !directory_name_is_valid(query->cell))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.63s' is not a valid cell name", query->cell);
	if (query->node[0] && !directory_name_is_valid(query->node) &&
	    !foreign_parse(&place, query->node))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%.63s' is not a valid %s name",
				 query->node,
				 foreign_has_prefix(query->node) ? "mesh" : "node");
	r = tags_new(&tags, query->labels, query->n_labels, query->capabilities,
		     query->n_capabilities, err);
	if (!r)
		free(tags);
	return r;
}

bool directory_query_wants_nearby(const struct nucleus_query *query)
{
	for (size_t i = 0; i < query->n_capabilities; i++)
		if (tags_want_nearby(query->capabilities[i]))
			return true;
	return false;
}

static bool is_near(const struct node *node)
{
	return node->is_own || (node->rtt_us && node->rtt_us <= DIRECTORY_NEARBY_US);
}

/* All that can change about it; not what it is and where. */
static bool matches(const struct item *item, const struct nucleus_query *query)
{
	if (query->passing && health_of(item) > NUCLEUS_HEALTH_PASSING)
		return false;
	for (size_t i = 0; i < query->n_capabilities; i++)
		if (!tags_have_capability(item->tags, query->capabilities[i]))
			return false;
	return tags_have_labels(item->tags, query->labels, query->n_labels);
}

static bool is_instance(const struct item *item)
{
	return !(item->flags & DIRECTORY_OFFER) && item->kind->name[0];
}

/* What was found so far; memory of the arena. */
struct found {
	const struct nucleus_query *query;
	const struct item **items;
	size_t n, room;
};

static bool found_add(struct found *found, struct cell_arena *arena, const struct item *item)
{
	size_t room = found->room ? 2 * found->room : 64;
	const struct item **items;

	if (found->n == found->room) {
		items = cell_arena_alloc(arena, room * sizeof items[0]);
		if (!items)
			return false;
		if (found->n)
			memcpy(items, found->items, found->n * sizeof items[0]);
		found->items = items;
		found->room = room;
	}
	found->items[found->n++] = item;
	return true;
}

/* False without memory. */
static bool find_in_group(const struct group *group, struct found *found,
			  struct cell_arena *arena)
{
	size_t limit = found->query->limit, enough = SIZE_MAX;

	if (limit)
		enough = found->n + (limit > LOOKED_AT_MIN ? limit : LOOKED_AT_MIN);
	for (const struct item *item = group->first; item && found->n < enough;
	     item = item->next)
		if (is_instance(item) && matches(item, found->query) &&
		    !found_add(found, arena, item))
			return false;
	return true;
}

/* The groups stand in the order in which they are wanted. */
static bool find_in_kind(const struct kind *kind, struct found *found,
			 struct cell_arena *arena)
{
	uint32_t limit = found->query->limit;

	for (uint32_t i = 0; i < kind->n_groups && (!limit || found->n < limit); i++) {
		const struct group *group = kind->groups[i];

		if (found->query->node[0] &&
		    strcmp(group->node->name, found->query->node) != 0)
			continue;
		if (!find_in_group(group, found, arena))
			return false;
	}
	return true;
}

static bool find_everywhere(const struct directory *directory, struct found *found,
			    struct cell_arena *arena)
{
	for (const struct node *node = directory->all_nodes; node; node = node->next) {
		if (found->query->node[0] && strcmp(node->name, found->query->node) != 0)
			continue;
		for (const struct group *group = node->groups; group; group = group->next)
			if (!find_in_group(group, found, arena))
				return false;
	}
	return true;
}

static int best_first(const void *a, const void *b)
{
	const struct item *x = *(const struct item *const *)a,
			  *y = *(const struct item *const *)b;
	int is_bad_x = health_of(x) > NUCLEUS_HEALTH_PASSING;
	int is_bad_y = health_of(y) > NUCLEUS_HEALTH_PASSING;
	int name;

	if (is_bad_x != is_bad_y)
		return is_bad_x - is_bad_y;
	if (x->node != y->node)
		return node_compare(x->node, y->node);
	name = strcmp(x->kind->name, y->kind->name);
	if (name)
		return name;
	if (x->connections != y->connections)
		return x->connections < y->connections ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

/* Those within reach; if there are none, those of the nearest node. They are sorted. */
static void keep_nearby(struct found *found)
{
	const struct node *nearest = found->n ? found->items[0]->node : NULL;
	size_t n = 0;

	for (size_t i = 0; i < found->n; i++)
		if (is_near(found->items[i]->node) || found->items[i]->node == nearest)
			found->items[n++] = found->items[i];
	found->n = n;
}

int directory_find(const struct directory *directory, const struct nucleus_query *query,
		   struct cell_arena *arena, struct nucleus_entry **ret_entries,
		   size_t *ret_n)
{
	const struct kind *kind = query->cell[0] ? kind_find(directory, query->cell) : NULL;
	struct found found = { .query = query };
	struct nucleus_entry *entries;
	int err = 0;

	if (query->cell[0] ? kind && !find_in_kind(kind, &found, arena)
			   : !find_everywhere(directory, &found, arena))
		return -ENOMEM;
	if (found.n > 1)
		qsort(found.items, found.n, sizeof found.items[0], best_first);
	if (directory_query_wants_nearby(query))
		keep_nearby(&found);
	if (query->limit && found.n > query->limit)
		found.n = query->limit;
	entries = cell_arena_calloc(arena, found.n + 1, sizeof *entries);
	for (size_t i = 0; entries && !err && i < found.n; i++)
		err = entry_make(found.items[i], arena, &entries[i]);
	*ret_entries = entries;
	*ret_n = found.n;
	return entries ? err : -ENOMEM;
}

/* ---- changes --------------------------------------------------------------- */

bool directory_lists(const struct directory *directory, const char *node, uint64_t instance)
{
	const struct node *found = node_find(directory, node);
	const struct item *item = found ? item_find(directory, found, instance) : NULL;

	return item && item->group;
}

uint64_t directory_index(const struct directory *directory)
{
	return directory->next_index - 1;
}

static bool concerns(const struct item *item, const struct nucleus_query *query)
{
	return is_instance(item) &&
	       (!query->cell[0] || strcmp(query->cell, item->kind->name) == 0) &&
	       (!query->node[0] || strcmp(query->node, item->node->name) == 0);
}

int directory_next(const struct directory *directory, const struct nucleus_query *query,
		   uint64_t *index, struct cell_arena *arena, struct nucleus_entry *ret_entry)
{
	uint64_t last = directory_index(directory);

	if (*index > last || *index + 1 < directory->first || *index + DIRECTORY_LOG < last)
		return DIRECTORY_LOST;
	while (*index < last) {
		const struct item *item = directory->log[++*index % DIRECTORY_LOG];
		int err;

		/* It has changed again since: it comes there. */
		if (item->index != *index || !concerns(item, query))
			continue;
		err = entry_make(item, arena, ret_entry);
		if (!err && !matches(item, query))
			ret_entry->kind = NUCLEUS_ENTRY_KIND_GONE;
		return err ? err : DIRECTORY_CHANGE;
	}
	return DIRECTORY_NOTHING;
}

/* ---- singletons ------------------------------------------------------------ */

const char *directory_elsewhere(const struct directory *directory, const char *cell)
{
	const struct kind *kind = kind_find(directory, cell);
	const struct item *offer =
		item_find(directory, directory->own, directory_offer_id(cell));
	const bool is_shipped = offer && offer->flags & DIRECTORY_SHIPPED;

	for (uint32_t i = 0; kind && i < kind->n_groups; i++) {
		const struct group *group = kind->groups[i];

		if (!is_shipped && all_have(group, NOT_OF_USER))
			continue;
		if (!group->node->is_own && group->n_passing && !doubt_of(group->node))
			return group->node->name;
	}
	return NULL;
}

static const struct item *oldest_of(const struct group *group)
{
	const struct item *oldest = NULL;

	for (const struct item *item = group->first; item; item = item->next)
		if (!(item->flags & DIRECTORY_OFFER) &&
		    item->health <= NUCLEUS_HEALTH_PASSING &&
		    (!oldest || item->started_ms < oldest->started_ms))
			oldest = item;
	return oldest;
}

static bool is_before(const struct item *a, const struct item *b)
{
	if (a->started_ms != b->started_ms)
		return a->started_ms < b->started_ms;
	return strcmp(a->node->name, b->node->name) < 0;
}

uint64_t directory_surplus(const struct directory *directory, const char **ret_cell,
			   const char **ret_node)
{
	for (const struct group *group = directory->own->groups; group; group = group->next) {
		const struct item *own = is_singleton(group) ? oldest_of(group) : NULL;

		for (uint32_t i = 0; own && i < group->kind->n_groups; i++) {
			const struct group *other = group->kind->groups[i];
			const struct item *item =
				other->node->is_own ? NULL : oldest_of(other);

			if (!item || other->node->state != NUCLEUS_NODE_STATE_ALIVE ||
			    (item->flags ^ own->flags) & DIRECTORY_YIELDS ||
			    !is_before(item, own))
				continue;
			*ret_cell = group->kind->name;
			*ret_node = other->node->name;
			return own->id;
		}
	}
	return 0;
}
