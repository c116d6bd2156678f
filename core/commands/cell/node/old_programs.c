#include "old_programs.h"

#include "old_libcell.h"
#include "unchecked.h"

#include "outside.cell.h"
#include "registry.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_node.h>
#include <cell/internal/deployment.h>
#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <cell/internal/place.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 2000

struct search {
	struct command *command;
	const char *node;
	bool is_here;
	const struct core_instance_info *instances;
	size_t n_instances;
	struct deploy_copies copies;
	struct outside_programs outside;
	struct ops_fault *faults;
	size_t n_faults;
	json_t *unchecked;
};

/* 0 if INSTANCE is not deployed. */
static uint64_t revision_of(const struct core_instance_info *instance)
{
	if (!instance->n_labels)
		return 0;
	return strtoull(text_after(instance->labels[0], "revision=") ?: "", NULL, 10);
}

/* By this node's copy of the bundle. */
static enum libcell_age age_of_revision(struct command *command,
					const struct deploy_revision *revision)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct registry_bundle bundle;

	if (!revision ||
	    registry_get_bundle(call,
				&(struct registry_bundle_name){ .hash = revision->bundle },
				&bundle) < 0)
		return LIBCELL_UNKNOWN;
	return libcell_age_of_bundle(command, &bundle);
}

static enum libcell_age age_of(const struct search *search,
			       const struct core_instance_info *instance)
{
	enum libcell_age age = LIBCELL_UNKNOWN;

	if (search->is_here)
		age = libcell_age_of_process(search->command, instance->pid);
	if (age != LIBCELL_UNKNOWN)
		return age;
	if (!revision_of(instance))
		return facts_shipped(instance->cell) ? LIBCELL_FINE : LIBCELL_UNKNOWN;
	for (size_t i = 0; i < search->copies.n_deployments; i++) {
		const struct deploy_deployment *it = &search->copies.deployments[i];

		if (strcmp(it->cell, instance->cell) == 0)
			return age_of_revision(search->command,
					       deployment_revision(it,
								   revision_of(instance)));
	}
	return LIBCELL_UNKNOWN;
}

static void fault_add(struct search *search, const char *cell)
{
	for (size_t i = 0; i < search->n_faults; i++)
		if (strcmp(search->faults[i].cell, cell) == 0)
			return;
	search->faults[search->n_faults++] =
		(struct ops_fault){ .cell = cell, .reason = "it " OLD_LIBCELL_ADVICE };
}

static void gap_report(const struct search *search, const char *node)
{
	const char *text = command_text(
		search->command,
		"some programs on %s are not checked for an old libcell; "
		"run `cell health` there, as the node's user, and restart those whose libraries were replaced",
		node);

	unchecked_add(search->command, search->unchecked, text);
}

static bool is_running(const struct search *search, const char *cell)
{
	for (size_t i = 0; i < search->n_instances; i++)
		if (search->instances[i].state == CORE_INSTANCE_STATE_READY &&
		    strcmp(search->instances[i].cell, cell) == 0)
			return true;
	return false;
}

/* A deployment that wants no instance has no node, so this one speaks for it. */
static void stopped_check(struct search *search, const struct deploy_deployment *it)
{
	const struct deploy_revision *stable = deployment_revision(it, it->stable);
	enum libcell_age age;

	if (it->ended || !stable || is_running(search, it->cell))
		return;
	if (it->count ? !deployment_share(stable, search->node) : !search->is_here)
		return;
	age = age_of_revision(search->command, stable);
	if (age == LIBCELL_OLD)
		fault_add(search, it->cell);
	if (age == LIBCELL_UNKNOWN)
		gap_report(search, it->count ? search->node : stable->deployer);
}

/* False if this node does not tell them all. */
static bool outside_ask(struct search *search)
{
	static struct cell_ref core = { .cell = "core" };
	struct outside_programs found;
	const int err =
		cell_invoke(cell_within_ms(command_call(search->command), ASK_MS), &core,
			    outside_methods, &(struct outside_request){ 0 }, &found);

	/* The node is old too, until it is upgraded. */
	if (err)
		return err == CELL_UNIMPLEMENTED;
	search->outside = found;
	return !found.more;
}

static void outside_fault_add(struct search *search, const char *path)
{
	char plain[PATH_MAX];
	const char *name =
		command_text(search->command, "%s", out_plain(plain, sizeof plain, path));
	const char *reason = command_text(search->command, "'%s' " OLD_LIBCELL_ADVICE, name);

	for (size_t i = 0; i < search->n_faults; i++)
		if (strcmp(search->faults[i].reason, reason) == 0)
			return;
	search->faults[search->n_faults++] =
		(struct ops_fault){ .cell = base_name(name), .reason = reason };
}

/* False if PID runs, and cannot be read. */
static bool outside_process_check(struct search *search, uint32_t pid)
{
	const enum libcell_age age = libcell_age_of_process(search->command, pid);
	const char *link = command_text(search->command, "/proc/%" PRIu32 "/exe", pid);
	char path[PATH_MAX] = "";

	if (readlink(link, path, sizeof path - 1) < 0)
		return pid && (errno == ENOENT || errno == ESRCH);
	if (age == LIBCELL_OLD)
		outside_fault_add(search, path);
	return age != LIBCELL_UNKNOWN;
}

/* The programs that were started from a shell. False if some cannot be read. */
static bool outside_check(struct search *search)
{
	const struct outside_programs *outside = &search->outside;
	bool is_whole = true;

	for (size_t i = 0; i < outside->n_pids; i++)
		is_whole &= outside_process_check(search, outside->pids[i]);
	for (size_t i = 0; i < outside->n_paths; i++) {
		const enum libcell_age age = libcell_age_of_file(outside->paths[i]);

		if (age == LIBCELL_OLD)
			outside_fault_add(search, outside->paths[i]);
		if (age == LIBCELL_UNKNOWN && path_exists(outside->paths[i]))
			is_whole = false;
	}
	return is_whole;
}

size_t old_programs_find(struct command *command, const char *node, const char *cell,
			 json_t *unchecked, const struct ops_fault **ret_faults)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct search search = { .command = command, .unchecked = unchecked };
	struct core_node_status own;
	struct place place = { 0 };
	size_t n_most;
	bool has_gap;

	if (core_status(call, &own) < 0)
		own.node = "this node";
	search.node = node ?: own.node;
	search.is_here = strcmp(search.node, own.node) == 0;
	if (!search.is_here)
		place.node = node;
	has_gap = node_instances(call, place_name(call, &place, cell), &search.instances,
				 &search.n_instances) < 0;
	search.copies = deployed_list(command_call(command));
	if (search.is_here && !*cell)
		has_gap |= !outside_ask(&search);
	n_most = search.n_instances + search.copies.n_deployments + search.outside.n_pids +
		 search.outside.n_paths;
	search.faults = command_alloc(command, n_most * sizeof *search.faults);
	for (size_t i = 0; i < search.n_instances; i++) {
		const struct core_instance_info *it = &search.instances[i];
		enum libcell_age age;

		if (it->state != CORE_INSTANCE_STATE_READY)
			continue;
		age = age_of(&search, it);
		has_gap |= age == LIBCELL_UNKNOWN;
		if (age == LIBCELL_OLD)
			fault_add(&search, it->cell);
	}
	for (size_t i = 0; i < search.copies.n_deployments; i++)
		if (!*cell || strcmp(search.copies.deployments[i].cell, cell) == 0)
			stopped_check(&search, &search.copies.deployments[i]);
	has_gap |= !outside_check(&search);
	if (has_gap)
		gap_report(&search, search.node);
	*ret_faults = search.faults;
	return search.n_faults;
}
