#include "spill.h"

#include "../local.h"
#include "holding.h"
#include "instances.h"
#include "own_files.h"

#include "ops.cell.h"
#include "table.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>

/* The question waits in the same queue as the calls. */
#define ASK_MS 5000

/* The application of a cell whose calls stay here unless they spill over; else NULL. */
static const struct deploy_application *application_of(const struct holding *holding)
{
	const struct deploy_deployment *wanted = &holding->wanted;

	if (wanted->ended || wanted->count < 2 || !wanted->n_revisions ||
	    wanted->placement->node[0] || wanted->revisions[0].policy->serves_mesh ||
	    directory_count_nodes(holding->nucleus->directory) == 1)
		return NULL;
	return wanted->revisions[0].policy->application;
}

/* ---- data that differs between nodes ---- */

/* A program that has not declared its tables may have one. */
static bool may_have_gossip_table(const struct deploy_allowed *allowed,
				  struct cell_arena *arena)
{
	if (!allowed || !allowed->declarations)
		return true;
	for (size_t i = 0; i < allowed->declarations->n_items; i++) {
		const struct ops_declaration *item = &allowed->declarations->items[i];
		struct table_table table;

		if (strcmp(item->ns, "db") != 0 || !starts_with(item->name, "table "))
			continue;
		if (table_table_type.decode(&table, item->body, item->n_body, 0, arena,
					    NULL) < 0 ||
		    table_mode_of(&table) == TABLE_GOSSIP)
			return true;
	}
	return false;
}

/* Whether a call on another node might miss what MEMBER has just written here. Waits. */
static bool has_own_data(struct holding *member, struct cell_call *call)
{
	const struct deploy_deployment *wanted = &member->wanted;

	/* All nodes call the same instances of such a cell, or take turns already. */
	if (wanted->ended || !wanted->n_revisions || wanted->placement->node[0] ||
	    wanted->revisions[0].policy->serves_mesh)
		return false;
	if (wanted->placement->separate_tables)
		return true;
	for (size_t r = 0; r < wanted->n_revisions; r++)
		if (wanted->revisions[r].weight &&
		    may_have_gossip_table(holding_allowed(member,
							  wanted->revisions[r].bundle),
					  cell_arena(call)))
			return true;
	return own_files_exist(call, wanted);
}

/* A call that has spilled over makes its own calls on that node. So all members count. */
static bool application_has_own_data(struct holding *holding, struct cell_call *call)
{
	/* A new deployment may replace the application during each wait. */
	for (size_t i = 0;; i++) {
		const struct deploy_application *application = application_of(holding);
		struct holding *member;

		if (!application)
			return true;
		if (i >= application->n_members)
			return false;
		member = holding_find(&holding->nucleus->agent, application->members[i].cell);
		if (!member || has_own_data(member, call))
			return true;
	}
}

/* ---- measuring ---- */

static int instance_add(struct busy_sample *sample, struct cell_call *call, const char *cell,
			const struct core_instance_info *info)
{
	struct ops_load_report report;
	int err = ops_load(cell_within_ms(cell_to(call, cell, info->instance), ASK_MS),
			   &report);

	if (err)
		return err;
	if (!report.handler || !report.response)
		return CELL_UNIMPLEMENTED;
	sample->n_instances++;
	sample->id_sum += info->instance;
	for (size_t i = 0; i < report.handler->n_counts; i++)
		sample->calls += (double)report.handler->counts[i];
	sample->handler_ms += busy_sum_ms(report.handler->counts, report.handler->n_counts);
	sample->response_ms +=
		busy_sum_ms(report.response->counts, report.response->n_counts);
	sample->cpu_ms += (double)info->cpu_us / 1000;
	return 0;
}

static int sample_take(struct holding *holding, struct cell_call *call,
		       struct busy_sample *sample)
{
	struct instances instances;
	int err = instances_list(call, holding->cell, &instances);

	for (size_t i = 0; !err && i < instances.n; i++)
		if (instances.all[i].state == CORE_INSTANCE_STATE_READY)
			err = instance_add(sample, call, holding->cell, &instances.all[i]);
	sample->at_ms = clock_ms(CLOCK_MONOTONIC);
	return err;
}

static size_t sharing_count(struct holding *holding, struct cell_call *call)
{
	const struct nucleus_query query = { .cell = holding->cell, .node = "" };
	struct nucleus_entry *entries;
	size_t n;

	if (!holding->is_spilling || directory_find(holding->nucleus->directory, &query,
						    cell_arena(call), &entries, &n))
		return 0;
	return pick_count(&holding->wanted, entries, n, holding->nucleus->node,
			  holding->busy.response_us);
}

static void spilling_set(struct holding *holding, bool is_spilling)
{
	if (is_spilling != holding->is_spilling)
		cell_log(CELL_LOG_INFO, "agent", is_spilling ? "spill_begin" : "spill_end",
			 "name=%s", holding->cell);
	holding->is_spilling = is_spilling;
	local_set_busy(holding->nucleus, holding->cell, is_spilling);
}

static void measure(struct holding *holding, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct busy *busy = &holding->busy;
	struct busy_sample sample = { 0 };

	if (sample_take(holding, call, &sample) == 0)
		busy_step(busy, &sample, sharing_count(holding, call));
	else
		busy->due_ms = sample.at_ms + BUSY_PAUSE_MS;
	spilling_set(holding, sample.at_ms < busy->until_ms &&
				      !application_has_own_data(holding, call));
	cell_rewind(call, mark);
}

/* It goes on while the cell spills over, so that this ends even if no more callers come. */
static void watch_task(struct cell_call *call, void *userdata)
{
	struct holding *holding = userdata;

	cell_idle_begin(call);
	do
		measure(holding, call);
	while (holding->is_spilling && cell_sleep_ms(call, BUSY_PAUSE_MS) == 0);
	cell_idle_end(call);
	holding->is_watched = false;
}

uint64_t spill_reach_us(struct holding *holding, const char *caller)
{
	if (!application_of(holding) || !pick_may_cross(&holding->wanted, caller))
		return 0;
	if (!holding->is_watched && clock_ms(CLOCK_MONOTONIC) >= holding->busy.due_ms) {
		holding->is_watched = true;
		if (cell_spawn_task(holding->nucleus->call, watch_task, holding) < 0)
			holding->is_watched = false;
	}
	return holding->is_spilling ? holding->busy.response_us : 0;
}
