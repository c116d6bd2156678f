#include "deploy.h"

#include "directory/place.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/engine.h>
#include <stdio.h>
#include <string.h>

/* Started at the same time: a start is mostly waiting, and must leave others a CPU. */
#define STARTS_AT_ONCE 16
/* Ended at the same time: each takes as long as its calls in flight. */
#define STOPS_AT_ONCE 16
/* News take less than that. */
#define NEWS_MS 1000

/* ---- here ------------------------------------------------------------------ */

static int entry_of(struct cell_call *call, const struct nucleus *nucleus,
		    const struct core_instance_info *info, struct nucleus_entry *ret)
{
	bool is_gone = info->state == CORE_INSTANCE_STATE_GONE;

	*ret = (struct nucleus_entry){
		.kind = is_gone ? NUCLEUS_ENTRY_KIND_GONE : NUCLEUS_ENTRY_KIND_INSTANCE,
		.cell = info->cell,
		.node = cell_arena_strdup(cell_arena(call), nucleus->node),
		.instance = info->instance,
		.health = is_gone ? NUCLEUS_HEALTH_UNKNOWN : NUCLEUS_HEALTH_PASSING,
		.reason = info->reason,
	};
	return ret->node ? 0 : no_memory(cell_error_slot(call), "an answer");
}

/* What this node knows of CELL; NULL if nothing. */
static const struct core_cell_info *cell_known(struct cell_call *call, const char *cell)
{
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page);

	return !err && page.n_cells ? page.cells : NULL;
}

/* An engine that CELL uses, and whose rows only this node has. Or NULL. */
static const char *local_engine_of(struct cell_call *call, const char *cell)
{
	const struct core_cell_info *info = cell_known(call, cell);

	for (size_t i = 0; info && i < info->n_uses; i++) {
		const struct facts *engine = table_engine_of_cell(info->uses[i]);
		const struct core_cell_info *used;

		if (!engine || table_engine_has(engine, ENGINE_SAME_ROWS))
			continue;
		used = cell_known(call, engine->name);
		if (used && !used->passive && !(used->of_user && facts_give_way(engine)))
			return engine->name;
	}
	return NULL;
}

/* An instance is ready. Its entry says so if its rows differ from those of other nodes. */
static int entry_of_new(struct cell_call *call, const struct nucleus *nucleus,
			struct core_instance_info *info, struct nucleus_entry *ret)
{
	const char *engine = NULL;

	info->reason = "";
	if (directory_count_nodes(nucleus->directory) > 1)
		engine = local_engine_of(call, info->cell);
	if (engine)
		info->reason = cell_arena_printf(
			cell_arena(call),
			"its tables are in that node's own %s, and share no rows with other "
			"nodes unless they are replicated; see db-macros(7)",
			engine);
	if (!info->reason)
		return -ENOMEM;
	return entry_of(call, nucleus, info, ret);
}

int deploy_start(struct cell_call *call, struct nucleus *nucleus, const char *cell,
		 struct nucleus_entry *ret_entry)
{
	const struct core_spawn_request in = { .cell = cell };
	struct core_instance_info info;
	int err = core_spawn(call, &in, &info);

	return err ? err : entry_of_new(call, nucleus, &info, ret_entry);
}

int deploy_stop(struct cell_call *call, struct nucleus *nucleus, const char *cell,
		uint64_t instance, uint64_t drain_ms, struct nucleus_entry *ret_entry)
{
	const struct core_retire_request in = { .cell = cell,
						.instance = instance,
						.drain_ms = drain_ms };
	struct core_instance_info info;
	int err = instance ? core_retire(call, &in, &info)
			   : cell_refuse(call, CELL_INVALID_ARGUMENT, "which instance?");

	return err ? err : entry_of(call, nucleus, &info, ret_entry);
}

/* ---- anywhere -------------------------------------------------------------- */

/*
 * Until this node has heard of it as well: whoever asked looks next. If the news are late he
 * is answered all the same.
 */
static void await_news(struct cell_call *call, struct nucleus *nucleus,
		       const struct nucleus_entry *entry)
{
	bool is_gone = entry->kind == NUCLEUS_ENTRY_KIND_GONE;
	struct cell_call *limited = cell_within_ms(call, NEWS_MS);
	struct watcher watcher = { 0 };
	int err = 0;

	watchers_add(&nucleus->watchers, &watcher);
	while (!err &&
	       directory_lists(nucleus->directory, entry->node, entry->instance) == is_gone)
		err = cell_event_wait(limited, &watcher.event);
	watchers_remove(&nucleus->watchers, &watcher);
}

struct cell_call *nucleus_to(struct cell_call *call, const char *node)
{
	const char *name = cell_arena_printf(cell_arena(call), "nucleus@%s", node);

	return name ? cell_to(call, name, 0) : NULL;
}

/* A start under way, here or elsewhere. */
struct start {
	struct place_node *node;
	struct core_spawn_future here;
	struct nucleus_start_future there;
};

static int start_begin(struct cell_call *call, struct start *start, const char *cell)
{
	struct cell_call *there;

	if (start->node->is_own) {
		start->here =
			core_spawn_start(call, &(struct core_spawn_request){ .cell = cell });
		return start->here.future.err;
	}
	there = nucleus_to(call, start->node->name);
	if (!there)
		return no_memory(cell_error_slot(call), "a call");
	start->there =
		nucleus_start_start(there, &(struct nucleus_start_request){ .cell = cell });
	return start->there.future.err;
}

static int start_wait(struct cell_call *call, struct nucleus *nucleus, struct start *start,
		      struct nucleus_entry *ret_entry)
{
	struct core_instance_info info;
	int err;

	if (!start->node->is_own)
		return nucleus_start_wait(&start->there, ret_entry);
	err = core_spawn_wait(&start->here, &info);
	return err ? err : entry_of_new(call, nucleus, &info, ret_entry);
}

/* This node takes no more; why, is in CALL. */
static void refused(struct cell_call *call, struct place_node *node, int err,
		    struct cell_error *ret_why)
{
	node->is_refused = true;
	(void)cell_fail(ret_why, err, "%.63s: %.170s", node->name, cell_error(call)->text);
}

/*
 * WANTED more, STARTS_AT_ONCE at most, each on the best node that can; *ret_n are there. An
 * error if no node is left, and then WHY, which is the last one's reason, is what the caller
 * hears.
 */
static int start_some(struct cell_call *call, struct nucleus *nucleus,
		      const struct nucleus_deploy_request *in, struct place_node *nodes,
		      size_t n, uint32_t wanted, struct nucleus_entry_sink *out,
		      uint32_t *ret_n, struct cell_error *why)
{
	struct start starts[STARTS_AT_ONCE];
	struct place_node *node;
	uint32_t n_begun = 0;
	int err = 0;

	*ret_n = 0;
	while (n_begun < wanted && (node = place_next(nodes, n, in->near[0]))) {
		int r;

		starts[n_begun] = (struct start){ .node = node };
		r = start_begin(call, &starts[n_begun], in->cell);
		if (r) {
			refused(call, node, r, why);
			continue;
		}
		node->of_cell++;
		node->of_all++;
		n_begun++;
	}
	if (n_begun == 0)
		return cell_refuse(call, why->code, "%s", why->text);
	for (uint32_t i = 0; i < n_begun; i++) {
		struct nucleus_entry entry;
		int r = start_wait(call, nucleus, &starts[i], &entry);

		if (r) {
			starts[i].node->of_cell--;
			starts[i].node->of_all--;
			refused(call, starts[i].node, r, why);
			continue;
		}
		await_news(call, nucleus, &entry);
		++*ret_n;
		err = err ? err : nucleus_entry_send(out, &entry);
	}
	return err;
}

/* Distances as the node NEAR has them: nobody else knows. */
static int see_from(struct cell_call *call, const char *near, struct place_node *nodes,
		    size_t n)
{
	struct cell_call *there = nucleus_to(call, near);
	struct nucleus_node_list seen = { 0 };
	int err = there ? nucleus_nodes(there, &seen)
			: no_memory(cell_error_slot(call), "a call");

	for (size_t i = 0; !err && i < n; i++) {
		nodes[i].rtt_us = strcmp(nodes[i].name, near) == 0 ? 1 : UINT32_MAX;
		for (size_t j = 0; j < seen.n_nodes; j++)
			if (seen.nodes[j].rtt_us &&
			    strcmp(seen.nodes[j].name, nodes[i].name) == 0)
				nodes[i].rtt_us = seen.nodes[j].rtt_us;
	}
	return err;
}

int deploy_more(struct cell_call *call, struct nucleus *nucleus,
		const struct nucleus_deploy_request *in, struct nucleus_entry_sink *out)
{
	uint32_t wanted = in->instances ? in->instances : 1, at_once = 1;
	struct cell_error why = { 0 };
	struct place_node *nodes;
	size_t n;
	int err;

	(void)cell_fail(&why, CELL_FAILED_PRECONDITION, "no node can take another instance");
	err = place_nodes(nucleus->directory, in, cell_arena(call), &nodes, &n,
			  cell_error_slot(call));
	if (!err && in->near[0] && strcmp(in->near, nucleus->node) != 0)
		err = see_from(call, in->near, nodes, n);
	/* One, then two, then four: a program that does not start is tried once, not 16
	 * times. */
	while (!err && wanted > 0) {
		struct cell_arena_mark mark = cell_mark(call);
		uint32_t some = wanted < at_once ? wanted : at_once, n_started;

		err = start_some(call, nucleus, in, nodes, n, some, out, &n_started, &why);
		wanted -= n_started;
		at_once = n_started < some               ? 1
			  : 2 * at_once < STARTS_AT_ONCE ? 2 * at_once
							 : STARTS_AT_ONCE;
		cell_rewind(call, mark);
	}
	return err;
}

/* ---- fewer ----------------------------------------------------------------- */

/* An end under way, here or elsewhere. */
struct stop {
	const struct place_instance *place;
	struct core_retire_future here;
	struct nucleus_stop_future there;
};

static int stop_begin(struct cell_call *call, struct stop *stop,
		      const struct nucleus_withdraw_request *in)
{
	struct cell_call *there;

	if (stop->place->is_own) {
		stop->here =
			core_retire_start(call, &(struct core_retire_request){
							.cell = in->cell,
							.instance = stop->place->instance,
							.drain_ms = in->drain_ms });
		return 0;
	}
	there = nucleus_to(call, stop->place->node);
	if (!there)
		return no_memory(cell_error_slot(call), "a call");
	stop->there = nucleus_stop_start(there, &(struct nucleus_stop_request){
							.cell = in->cell,
							.instance = stop->place->instance,
							.drain_ms = in->drain_ms });
	return 0;
}

static int stop_wait(struct cell_call *call, struct nucleus *nucleus, struct stop *stop,
		     struct nucleus_entry *ret_entry)
{
	struct core_instance_info info;
	int err;

	if (!stop->place->is_own)
		return nucleus_stop_wait(&stop->there, ret_entry);
	err = core_retire_wait(&stop->here, &info);
	return err ? err : entry_of(call, nucleus, &info, ret_entry);
}

/* All of them are waited for, also when one fails: the first reason is told. */
static int stop_some(struct cell_call *call, struct nucleus *nucleus,
		     const struct nucleus_withdraw_request *in,
		     const struct place_instance *places, size_t n,
		     struct nucleus_entry_sink *out)
{
	struct stop stops[STOPS_AT_ONCE];
	struct cell_error first = { 0 };
	size_t n_begun = 0;
	int err = 0;

	for (; !err && n_begun < n; n_begun += !err) {
		stops[n_begun] = (struct stop){ .place = &places[n_begun] };
		err = stop_begin(call, &stops[n_begun], in);
	}
	for (size_t i = 0; i < n_begun; i++) {
		struct nucleus_entry entry;
		int r = stop_wait(call, nucleus, &stops[i], &entry);

		if (!r) {
			await_news(call, nucleus, &entry);
			r = nucleus_entry_send(out, &entry);
		}
		if (r && !first.code)
			first = *cell_error(call);
		err = err ? err : r;
	}
	return err && first.code ? cell_refuse(call, err, "%s", first.text) : err;
}

int deploy_fewer(struct cell_call *call, struct nucleus *nucleus,
		 const struct nucleus_withdraw_request *in, struct nucleus_entry_sink *out)
{
	struct place_instance *places;
	size_t n;
	int err = place_spare(nucleus->directory, in, cell_arena(call), &places, &n,
			      cell_error_slot(call));

	for (size_t i = 0; !err && i < n; i += STOPS_AT_ONCE) {
		struct cell_arena_mark mark = cell_mark(call);

		err = stop_some(call, nucleus, in, &places[i],
				n - i < STOPS_AT_ONCE ? n - i : STOPS_AT_ONCE, out);
		cell_rewind(call, mark);
	}
	return err;
}

/* ---- singletons ------------------------------------------------------------ */

static void surplus_task(struct cell_call *call, void *userdata)
{
	struct nucleus *nucleus = userdata;
	const char *cell, *node;
	uint64_t instance = directory_surplus(nucleus->directory, &cell, &node);
	struct nucleus_entry entry;

	if (instance && !cell_call_is_cancelled(call)) {
		cell_log(CELL_LOG_WARN, "deploy", "singleton_surplus",
			 "cell=%s instance=%" PRIu64 " older_on=%s", cell, instance, node);
		cell = cell_arena_strdup(cell_arena(call), cell);
		if (cell && deploy_stop(call, nucleus, cell, instance, 0, &entry))
			cell_log(CELL_LOG_ERR, "deploy", "singleton_stays",
				 "cell=%s status=%s", cell,
				 cell_status_name(cell_error(call)->code));
	}
	nucleus->is_retiring = false;
}

void deploy_check_singletons(struct nucleus *nucleus)
{
	const char *cell, *node;

	if (nucleus->is_retiring || !directory_surplus(nucleus->directory, &cell, &node))
		return;
	nucleus->is_retiring = cell_spawn_task(nucleus->call, surplus_task, nucleus) == 0;
}
