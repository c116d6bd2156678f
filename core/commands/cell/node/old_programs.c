#include "old_programs.h"

#include "deployed.h"
#include "node.h"

#include "registry.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/facts.h>
#include <cell/internal/old_libcell.h>
#include <cell/internal/place.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS 2000

/* 0 if INSTANCE is not deployed. */
static uint64_t revision_of(const struct core_instance_info *instance)
{
	if (!instance->n_labels)
		return 0;
	return strtoull(text_after(instance->labels[0], "revision=") ?: "", NULL, 10);
}

/* By this node's copy of the bundle. */
static enum libcell_age age_of_revision(struct command *command, const char *cell,
					uint64_t revision)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	const struct registry_bundle_name name = { .hash = deployed_bundle(call, cell,
									   revision) };
	struct registry_bundle bundle;

	if (!name.hash || registry_get_bundle(call, &name, &bundle) < 0)
		return LIBCELL_UNKNOWN;
	return libcell_age_of_bundle(command, &bundle);
}

static enum libcell_age age_of(struct command *command,
			       const struct core_instance_info *instance, bool is_here)
{
	enum libcell_age age = LIBCELL_UNKNOWN;

	if (is_here)
		age = libcell_age_of_file(
			command_text(command, "/proc/%" PRIu32 "/exe", instance->pid));
	if (age != LIBCELL_UNKNOWN)
		return age;
	if (revision_of(instance))
		return age_of_revision(command, instance->cell, revision_of(instance));
	return facts_shipped(instance->cell) ? LIBCELL_FINE : LIBCELL_UNKNOWN;
}

static bool faults_have(const struct ops_fault *faults, size_t n, const char *cell)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(faults[i].cell, cell) == 0)
			return true;
	return false;
}

size_t old_programs_find(struct command *command, const char *node, const char *cell,
			 const struct ops_fault **ret_faults)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	const struct core_instance_info *instances = NULL;
	struct place place = { .node = node };
	size_t n = 0, n_faults = 0;
	struct core_node_status own;
	struct ops_fault *faults;
	bool has_gap;

	if (node && core_status(call, &own) == 0 && strcmp(own.node, node) == 0)
		place.node = NULL;
	has_gap = node_instances(call, place_name(call, &place, cell), &instances, &n) < 0;
	faults = command_alloc(command, n * sizeof *faults);
	for (size_t i = 0; i < n; i++) {
		const struct core_instance_info *it = &instances[i];
		enum libcell_age age;

		if (it->state != CORE_INSTANCE_STATE_READY ||
		    faults_have(faults, n_faults, it->cell))
			continue;
		age = age_of(command, it, !place.node);
		has_gap |= age == LIBCELL_UNKNOWN;
		if (age == LIBCELL_OLD)
			faults[n_faults++] =
				(struct ops_fault){ .cell = it->cell,
						    .reason = "it " OLD_LIBCELL_ADVICE };
	}
	if (has_gap && !command->is_json)
		command_note(command,
			     "some programs on %s are not checked for an old libcell; "
			     "run `cell health` there, as the node's user",
			     node ?: "this node");
	*ret_faults = faults;
	return n_faults;
}
