#include "rollout.h"

#include "../base/disk.h"
#include "core.cell.h"
#include "installed.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/last_words.h>
#include <cell/internal/manifest.h>
#include <cell/internal/program.h>
#include <cell/internal/replace.h>
#include <cell/internal/command.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* The longest start or drain that a manifest allows, and time for TERM and KILL. */
#define WAIT_MS (3600000u + 10000u)

/* The replacement of one cell's instances. */
struct swap {
	const char *cell;
	uint64_t last_old;  /* instances up to this id have the old program */
	size_t n_instances; /* that ran before */
};

struct instances {
	struct core_instance_info *items;
	size_t n;
};

static int fail_call(struct command *command, int code)
{
	return command_fail(command, code, "%s", cell_error(command_call(command))->text);
}

/* *ret_info is NULL if the node does not know CELL. */
static int find_cell(struct cell_call *call, const char *cell,
		     const struct core_cell_info **ret_info)
{
	struct core_cell_page page;
	int r = core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page);

	if (r == 0)
		*ret_info = page.n_cells && *page.cells[0].manifest ? page.cells : NULL;
	return r;
}

static bool is_from_package(const struct core_cell_info *info)
{
	char store[PATH_MAX];

	return realpath(installed_path("store"), store) &&
	       cell_path_is_below(info->manifest, store);
}

int rollout_check_name(struct command *command, const struct pin *pin, const char *cell)
{
	const char *other = string_format("%s/%s/%s.cell", program_cells(), cell, cell);
	const struct core_cell_info *info = NULL;
	int r = find_cell(command_call(command), cell, &info);

	if (r < 0 && r != CELL_UNAVAILABLE)
		return fail_call(command, r);
	if (info && !is_from_package(info))
		other = info->manifest;
	else if (!path_exists(other))
		return 0;
	if (facts_give_way(facts_shipped(cell)) && cell_path_is_below(other, program_cells()))
		return 0;
	return command_fail(command, CELL_ALREADY_EXISTS,
			    "%s provides the cell %s, but the node has one from %s",
			    pin_label(pin), cell, other);
}

bool rollout_has_own(struct command *command, const char *cell)
{
	const struct core_cell_info *info = NULL;

	return find_cell(command_call(command), cell, &info) == 0 && info &&
	       !is_from_package(info);
}

static int list_instances(struct cell_call *call, const char *cell,
			  struct instances *instances)
{
	struct core_list_request request = { .cell = cell };
	struct core_instance_page page;

	do {
		int r = core_list_instances(call, &request, &page);

		if (r < 0)
			return r;
		for (size_t i = 0; i < page.n_instances; i++) {
			array_add(instances->items, instances->n, page.instances[i]);
			request.after = page.instances[i].instance;
		}
	} while (page.more && page.n_instances);
	return 0;
}

static bool is_alive(const struct core_instance_info *instance)
{
	return instance->state == CORE_INSTANCE_STATE_READY ||
	       instance->state == CORE_INSTANCE_STATE_STARTING;
}

static int spawn(struct cell_call *call, const char *cell, bool only_if_none)
{
	const struct core_spawn_request request = { .cell = cell,
						    .only_if_none = only_if_none };

	return core_spawn(cell_within_ms(call, WAIT_MS), &request,
			  &(struct core_instance_info){ 0 });
}

/* INSTANCE 0 means all. */
static int retire(struct cell_call *call, const char *cell, uint64_t instance)
{
	const struct core_retire_request request = { .cell = cell, .instance = instance };
	int r = core_retire(cell_within_ms(call, WAIT_MS), &request,
			    &(struct core_instance_info){ 0 });

	return r == CELL_NOT_FOUND ? 0 : r;
}

static int note_instances(struct cell_call *call, struct swap *swap)
{
	struct instances instances = { 0 };
	int r = list_instances(call, swap->cell, &instances);

	for (size_t i = 0; i < instances.n; i++) {
		swap->last_old = instances.items[i].instance;
		swap->n_instances += is_alive(&instances.items[i]);
	}
	return r;
}

static int roll_forward(struct command *command, const char *cell)
{
	struct cell_call *call = command_call(command);
	const struct core_cell_info *info = NULL;
	struct instances old = { 0 };
	int r = find_cell(call, cell, &info);

	if (r < 0)
		return r;
	if (!info)
		command_note(
			command,
			"warning: the node does not see %s; add %s to `cells` in its node.conf",
			cell, installed_path(INSTALLED_CURRENT "/cells"));
	else if (!is_from_package(info))
		command_note(command, "warning: the node keeps its %s from %s", cell,
			     info->manifest);
	if (!info || !is_from_package(info) || info->disabled)
		return 0;
	r = list_instances(call, cell, &old);
	for (size_t i = 0; r == 0 && i < old.n; i++)
		if (is_alive(&old.items[i]))
			r = instance_replace(call, cell, old.items[i].instance, WAIT_MS);
	if (r == 0 && info->boot && !info->passive)
		r = spawn(call, cell, true);
	/* A singleton that runs on another node. */
	return r == CELL_ALREADY_EXISTS ? 0 : r;
}

/* The old generation is current again. Old instances that still run are left alone. */
static int roll_back(struct cell_call *call, const struct swap *swap)
{
	const struct core_cell_info *info = NULL;
	struct instances instances = { 0 };
	size_t n_left = 0;
	int r = find_cell(call, swap->cell, &info);

	if (r == 0)
		r = list_instances(call, swap->cell, &instances);
	for (size_t i = 0; r == 0 && i < instances.n; i++)
		if (instances.items[i].instance > swap->last_old)
			r = retire(call, swap->cell, instances.items[i].instance);
		else
			n_left += is_alive(&instances.items[i]);
	for (; r == 0 && info && n_left < swap->n_instances; n_left++)
		r = spawn(call, swap->cell, n_left == 0);
	return r;
}

static int undo(struct command *command, const char *old, const struct swap *swaps, size_t n)
{
	struct cell_call *call = command_call(command);
	int r = installed_switch(INSTALLED_CURRENT, old, &command->error);

	while (r == 0 && n--)
		if (roll_back(call, &swaps[n]) < 0)
			command_note(command, "warning: %s", cell_error(call)->text);
	return r;
}

/* An error's text is too short for most reasons. Show the node's, and the cell's own words.
 */
static void tell_why(struct command *command, const char *cell, uint64_t since_ns)
{
	struct cell_call *call = command_call(command);
	const char *why = string_copy(cell_error(call)->text);
	struct core_node_status status;
	struct last_words last = { 0 };

	if (core_status(call, &status) == 0)
		last = status.log[0] ? last_words_logged(call, cell, since_ns)
				     : last_words_filed(call, cell);
	out_print(&command->err, OUT_PLAIN, "%s", why);
	(void)fputc('\n', command->err.file);
	for (size_t i = 0; i < last.n; i++) {
		if (strstr(why, last_words_after_name(last.lines[i])))
			continue;
		out_print(&command->err, OUT_PLAIN, "it said: %s", last.lines[i]);
		(void)fputc('\n', command->err.file);
	}
}

static int switch_cells(struct command *command, const char *generation,
			const struct swap *swaps, size_t n, const char **ret_failed)
{
	uint64_t began_ns = clock_ns(CLOCK_REALTIME);
	const char *old = installed_generation(INSTALLED_CURRENT);
	int r = installed_switch(INSTALLED_CURRENT, generation, &command->error);

	for (size_t i = 0; r == 0 && i < n; i++) {
		r = roll_forward(command, swaps[i].cell);
		if (r == 0)
			continue;
		tell_why(command, swaps[i].cell, began_ns);
		command->exit_on_error = EXIT_UNHEALTHY;
		if (undo(command, old, swaps, n) < 0)
			break;
		*ret_failed = swaps[i].cell;
		return command_fail(command, r,
				    "the new %s does not start, so the change is undone",
				    swaps[i].cell);
	}
	return r;
}

/* Stop the cells of the generation OLD that the node no longer knows. */
static int stop_removed(struct command *command, const char *old)
{
	struct cell_call *call = command_call(command);
	struct strings cells = { 0 };
	int r = old ? generation_cells(old, NULL, &cells, &command->error) : 0;

	for (size_t i = 0; r == 0 && i < cells.n; i++) {
		const struct core_cell_info *info = NULL;

		r = find_cell(call, cells.items[i], &info);
		if (r == 0 && !info)
			r = retire(call, cells.items[i], 0);
		if (r < 0)
			return fail_call(command, r);
	}
	return r;
}

static int switch_node(struct command *command, const char *generation,
		       const struct strings *cells, const char **ret_failed)
{
	const char *old = installed_generation(INSTALLED_CURRENT);
	struct swap *swaps = NULL;
	size_t n = 0;
	int r;

	/* After an interrupted change, instances of both old generations may run. */
	for (size_t i = 0; i < cells->n; i++) {
		struct swap swap = { .cell = cells->items[i] };

		if (!generation_changes(INSTALLED_CURRENT, generation, swap.cell) &&
		    !generation_changes(INSTALLED_RUNNING, generation, swap.cell))
			continue;
		r = note_instances(command_call(command), &swap);
		if (r < 0)
			return fail_call(command, r);
		array_add(swaps, n, swap);
	}
	r = switch_cells(command, generation, swaps, n, ret_failed);
	if (r == 0)
		r = stop_removed(command, old);
	return r < 0 ? r : stop_removed(command, INSTALLED_RUNNING);
}

int rollout(struct command *command, const char *generation, const struct strings *cells,
	    const char **ret_failed)
{
	int r = core_status(command_call(command), &(struct core_node_status){ 0 });

	if (r == CELL_UNAVAILABLE) {
		if (cells->n)
			command_note(
				command,
				"no node is running; the cells are callable after: cell up");
		r = installed_switch(INSTALLED_CURRENT, generation, &command->error);
	} else {
		r = r < 0 ? fail_call(command, r)
			  : switch_node(command, generation, cells, ret_failed);
	}
	return r < 0 ? r : installed_switch(INSTALLED_RUNNING, generation, &command->error);
}
