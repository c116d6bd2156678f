#include "layouts.h"

#include "../agent/holding.h"
#include "rule.h"

#include "ops.cell.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <stdlib.h>

#define LAYOUTS_MAX     1024
#define METHOD_NAME_MAX 512
#define REFRESH_MS      500
#define ASK_MS          5000
#define RECHECK_MS      500
#define WARN_EVERY_MS   60000

struct known {
	struct nucleus *nucleus;
	char cell[CELL_NAME_MAX + 1], name[METHOD_NAME_MAX + 1];

	struct near_rule rule; /* in `rule_arena` */
	struct cell_arena rule_arena;
	uint64_t rule_instance; /* its schema had the rule; 0 = there is none */

	const struct steering_layout *layout; /* in `arena`; or NULL */
	struct cell_arena arena;
	struct cell_error failure; /* of the last refresh */
	uint64_t refreshed_ms, warn_at_ms;
	bool is_refreshing;
	struct condition refreshed;
};

struct layouts {
	struct known *all[LAYOUTS_MAX];
	size_t n;
};

static void known_free(struct known *known)
{
	cell_arena_deinit(&known->rule_arena);
	cell_arena_deinit(&known->arena);
	free(known);
}

static void layouts_deinit(void *state)
{
	struct layouts *layouts = state;

	while (layouts->n)
		known_free(layouts->all[--layouts->n]);
}

static const struct cell_slot layouts_slot = { .size = sizeof(struct layouts),
					       .is_shared = true,
					       .on_end = layouts_deinit };

static void oldest_drop(struct layouts *layouts)
{
	struct known **oldest = NULL;

	for (struct known **at = layouts->all; at < layouts->all + layouts->n; at++)
		if (!(*at)->is_refreshing &&
		    (!oldest || (*at)->refreshed_ms < (*oldest)->refreshed_ms))
			oldest = at;
	if (!oldest)
		return;
	known_free(*oldest);
	*oldest = layouts->all[--layouts->n];
}

/* NULL if there is no room. */
static struct known *known_get(struct nucleus *nucleus, struct cell_call *call,
			       const struct steering_method *method)
{
	struct layouts *layouts = cell_slot_get(call, &layouts_slot);
	struct known *known;

	if (!layouts || strlen(method->cell) > CELL_NAME_MAX ||
	    strlen(method->name) > METHOD_NAME_MAX)
		return NULL;
	for (size_t i = 0; i < layouts->n; i++) {
		known = layouts->all[i];
		if (strcmp(known->name, method->name) == 0 &&
		    strcmp(known->cell, method->cell) == 0)
			return known;
	}
	if (layouts->n == LAYOUTS_MAX)
		oldest_drop(layouts);
	if (layouts->n == LAYOUTS_MAX || !(known = calloc(1, sizeof *known)))
		return NULL;
	known->nucleus = nucleus;
	memcpy(known->cell, method->cell, strlen(method->cell) + 1);
	memcpy(known->name, method->name, strlen(method->name) + 1);
	layouts->all[layouts->n++] = known;
	return known;
}

static struct steering_method method_of(const struct known *known)
{
	return (struct steering_method){ .cell = known->cell, .name = known->name };
}

static void warn(struct known *known, const char *reason)
{
	char name[METHOD_NAME_MAX], quoted[CELL_ERROR_TEXT_MAX * 2];
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (now_ms < known->warn_at_ms)
		return;
	known->warn_at_ms = now_ms + WARN_EVERY_MS;
	cell_log(CELL_LOG_WARN, "steer", "near_failed",
		 "target=%s method=\"%s\" reason=\"%s\"", known->cell,
		 cell_log_quote(name, sizeof name, known->name),
		 cell_log_quote(quoted, sizeof quoted, reason));
}

static int rule_fetch(struct known *known, struct cell_call *call, uint64_t instance)
{
	const struct steering_method method = method_of(known);
	struct ops_schema_report schema;
	int err;

	if (known->rule_instance == instance)
		return 0;
	err = ops_schema(cell_to(call, known->cell, instance), &schema);
	if (err)
		return err;
	known->rule_instance = 0;
	cell_arena_reset(&known->rule_arena);
	err = near_rule_read(descriptor_of(schema.file_descriptor_set,
					   schema.n_file_descriptor_set),
			     &method, &known->rule_arena, &known->rule,
			     cell_error_slot(call));
	if (!err)
		known->rule_instance = instance;
	return err;
}

static int fetch_here(struct known *known, struct cell_call *call, uint64_t instance,
		      struct steering_layout *layout)
{
	struct locator_map map;
	int err = rule_fetch(known, call, instance);

	if (err || !known->rule.table.name)
		return err;
	err = locator_locate(call, &known->rule.table, &map);
	if (err == CELL_NOT_FOUND || (!err && !map.common))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "celldb has no sharded or raft table '%s'",
				   known->rule.table.name);
	if (err)
		return err;
	*layout = near_rule_layout(&known->rule, &map);
	return 0;
}

/* The nearest instance of the newest revision that gets calls; or NULL. */
static const struct nucleus_entry *source_find(const struct known *known,
					       struct cell_call *call)
{
	const struct holding *holding = holding_find(&known->nucleus->agent, known->cell);
	const struct nucleus_query query = { .cell = known->cell, .node = "" };
	struct nucleus_entry *entries;
	size_t n;

	if (!holding ||
	    directory_find(known->nucleus->directory, &query, cell_arena(call), &entries, &n))
		return NULL;
	for (int r = 0; r < (int)holding->wanted.n_revisions; r++)
		for (size_t i = 0; i < n && holding->wanted.revisions[r].weight; i++)
			if (pick_revision_of(&holding->wanted, &entries[i]) == r)
				return &entries[i];
	return NULL;
}

static int fetch(struct known *known, struct cell_call *call, struct steering_layout *layout)
{
	const struct nucleus_entry *source = source_find(known, call);
	const struct steering_method method = method_of(known);
	const char *other;

	if (!source)
		return cell_refuse(call, CELL_NOT_FOUND, "no instance is ready");
	if (strcmp(source->node, known->nucleus->node) == 0)
		return fetch_here(known, call, source->instance, layout);
	other = cell_arena_printf(cell_arena(call), "nucleus@%s", source->node);
	if (!other)
		return no_memory(cell_error_slot(call), "a name");
	return steering_get_layout(cell_to(call, other, 0), &method, layout);
}

static void refresh(struct cell_call *call, void *userdata)
{
	struct steering_layout layout = { 0 };
	struct known *known = userdata;
	int err = fetch(known, cell_within_ms(call, ASK_MS), &layout);

	known->failure.code = 0;
	if (!err) {
		cell_arena_reset(&known->arena);
		known->layout = message_clone(&known->arena, &steering_layout_type, &layout);
	} else if (err != CELL_CANCELLED) {
		(void)cell_fail(&known->failure, err, "%s", cell_error(call)->text);
		warn(known, known->failure.text);
	}
	/* After any other error the last layout is still the best guess. */
	if (err == CELL_NOT_FOUND || err == CELL_INVALID_ARGUMENT)
		known->layout = NULL;
	known->refreshed_ms = clock_ms(CLOCK_MONOTONIC);
	known->is_refreshing = false;
	condition_wake(&known->refreshed);
}

static void refresh_if_due(struct known *known, struct cell_call *call)
{
	if (known->is_refreshing ||
	    clock_ms(CLOCK_MONOTONIC) < known->refreshed_ms + REFRESH_MS)
		return;
	known->is_refreshing = true;
	if (cell_spawn_task(call, refresh, known) < 0)
		known->is_refreshing = false;
}

int layouts_get(struct nucleus *nucleus, struct cell_call *call,
		const struct steering_method *method,
		const struct steering_layout **ret_layout)
{
	struct known *known = known_get(nucleus, call, method);

	if (known)
		refresh_if_due(known, call);
	if (known && known->is_refreshing && !known->refreshed_ms) {
		(void)condition_wait(&known->refreshed, call);
		known = known_get(nucleus, call, method); /* it may have been dropped */
	}
	*ret_layout = known ? known->layout : NULL;
	if (*ret_layout)
		return 0;
	if (known && known->failure.code)
		return cell_refuse(call, known->failure.code, "%s", known->failure.text);
	return cell_refuse(call, CELL_UNAVAILABLE, "%s has no layout yet", nucleus->node);
}

/* A cell may sleep or drop its mark, and another node may run an older release. */
static bool is_troubled(const struct known *known)
{
	const int code = known->failure.code;

	return !known->layout && code && code != CELL_NOT_FOUND && code != CELL_UNIMPLEMENTED;
}

void layouts_recheck(struct cell_call *call)
{
	const struct layouts *layouts = cell_slot_find(call, &layouts_slot);
	struct cell_call *within = cell_within_ms(call, RECHECK_MS);

	for (size_t i = 0; layouts && i < layouts->n; i++) {
		struct known *known = layouts->all[i];

		if (!is_troubled(known))
			continue;
		refresh_if_due(known, call);
		if (known->is_refreshing)
			(void)condition_wait(&known->refreshed, within);
	}
}

const char *layouts_trouble(struct cell_call *call, const char *cell)
{
	const struct layouts *layouts = cell_slot_find(call, &layouts_slot);

	for (size_t i = 0; layouts && i < layouts->n; i++) {
		const struct known *known = layouts->all[i];

		if (is_troubled(known) && strcmp(known->cell, cell) == 0)
			return cell_arena_printf(cell_arena(call),
						 "calls of %s ignore `near`: %s", known->name,
						 known->failure.text);
	}
	return NULL;
}

void layouts_warn(struct nucleus *nucleus, struct cell_call *call,
		  const struct steering_method *method, const char *reason)
{
	struct known *known = known_get(nucleus, call, method);

	if (known)
		warn(known, reason);
}
