/*
 * What runs on other nodes, as the node's resolver tells it (proto/nucleus.proto): once when a
 * pool is opened, then each change as it comes, on a task of its own.
 */
#include "pool_inside.h"

#include "../base/clock.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/backoff.h>
#include <cell/internal/namesake.h>
#include <cell/internal/node.h>
#include <nucleus.cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Opening a pool waits so long for the resolver, which may just be starting. */
#define SNAPSHOT_MS 2000

static struct pool_node *node_named(struct cell_pool *pool, const char *name)
{
	struct pool_node *node;

	for (node = pool->nodes; node; node = node->next)
		if (strcmp(node->name, name) == 0)
			return node;
	node = calloc(1, sizeof *node);
	if (!node)
		return NULL;
	(void)snprintf(node->name, sizeof node->name, "%s", name);
	node->next = pool->nodes;
	pool->nodes = node;
	return node;
}

/* What runs goes on being called while the resolver tells all anew. */
static void doubt_all(struct cell_pool *pool)
{
	for (size_t i = 0; i < pool->n_members; i++)
		pool->members[i].is_doubtful = pool->members[i].node;
}

static void forget_doubtful(struct cell_pool *pool)
{
	for (size_t i = 0; i < pool->n_members;) {
		const struct pool_member *member = &pool->members[i];

		if (!member->is_doubtful) {
			i++;
			continue;
		}
		pool_member_event(pool, member->node, member->instance, false);
		i = 0; /* those who are left stand in another order */
	}
}

static bool yields(const struct nucleus_entry *entry)
{
	return entry->n_labels > 0 && strcmp(entry->labels[0].key, YIELDS_KEY) == 0;
}

static void take(struct cell_pool *pool, const struct nucleus_entry *entry)
{
	struct pool_node *node;

	if (entry->index > pool->index)
		pool->index = entry->index;
	if (entry->kind == NUCLEUS_ENTRY_KIND_RESET) {
		doubt_all(pool);
		return;
	}
	if (entry->kind == NUCLEUS_ENTRY_KIND_CURRENT) {
		forget_doubtful(pool);
		return;
	}
	/* Of this node cellcore tells, and sooner. */
	if (strcmp(entry->node, pool->rt->node) == 0)
		return;
	node = node_named(pool, entry->node);
	if (!node)
		return;
	if (entry->rtt_us)
		node->rtt_us = entry->rtt_us;
	pool_member_event(pool, node, entry->instance,
			  entry->kind == NUCLEUS_ENTRY_KIND_INSTANCE && !yields(entry) &&
				  entry->health != NUCLEUS_HEALTH_SUSPECT &&
				  entry->health != NUCLEUS_HEALTH_CRITICAL);
	pool_order(pool);
}

/* Until the stream ends. */
static void follow(struct cell_pool *pool, struct cell_call *call)
{
	const struct nucleus_query query = { .cell = pool->cell, .node = "", .after = pool->index };
	struct nucleus_watch_cursor cursor =
		nucleus_watch(cell_to(call, pool->rt->resolver, 0), &query);
	const struct nucleus_entry *entry;

	while (pool->watcher && (entry = nucleus_watch_next(&cursor)))
		if (pool->watcher)
			take(pool, entry);
	(void)nucleus_watch_end(&cursor);
}

static void watch(struct cell_call *call, void *userdata)
{
	struct cell_pool *pool = userdata;
	uint64_t wait_ms = CELL_RETRY_MIN_MS;

	/* Nobody waits for this task: it must not hold up the end of the program. */
	cell_idle_begin(call);
	if (pool->refs > 1)
		pool->watcher = call->root;
	while (pool->watcher && !cell_call_is_cancelled(call)) {
		uint64_t began_ns = clock_now_ns();

		follow(pool, call);
		wait_ms =
			clock_now_ns() - began_ns > CELL_RETRY_MAX_MS * 1000000ull
				? CELL_RETRY_MIN_MS
				: backoff_next(wait_ms, CELL_RETRY_MIN_MS, CELL_RETRY_MAX_MS);
		/* Many pools lose one resolver at the same time. */
		if (pool->watcher)
			(void)cell_sleep_ms(call, wait_ms / 2 + clock_now_ns() % wait_ms);
	}
	cell_idle_end(call);
	pool->watcher = NULL;
	pool_unref(pool);
}

void pool_far_open(struct cell_pool *pool, struct cell_call *call)
{
	const struct nucleus_query query = { .cell = pool->cell, .node = "" };
	struct nucleus_discover_cursor cursor;
	const struct nucleus_entry *entry;

	if (!pool->rt->resolver[0] || strcmp(pool->rt->resolver, pool->rt->cell) == 0)
		return;
	cursor = nucleus_discover(
		cell_to(cell_within_ms(call, SNAPSHOT_MS), pool->rt->resolver, 0), &query);
	while ((entry = nucleus_discover_next(&cursor)))
		take(pool, entry);
	(void)nucleus_discover_end(&cursor);
	pool->refs++;
	if (cell_spawn_task(call, watch, pool) < 0)
		pool_unref(pool);
}

void pool_far_close(struct cell_pool *pool)
{
	struct call_root *watcher = pool->watcher;

	pool->watcher = NULL;
	if (watcher)
		call_root_cancel(watcher, CELL_CANCELLED);
}
