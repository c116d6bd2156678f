#include "old_cells.h"

#include "unchecked.h"

#include "ops.cell.h"
#include "ops_running.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/facts.h>
#include <cell/internal/place.h>
#include <cell/internal/text.h>
#include <string.h>

#define ASK_MS 2000

void old_cell_warn(struct command *command, const char *node, const char *cell,
		   const char *reason, json_t *warnings)
{
	if (command->is_json)
		(void)json_array_append_new(warnings,
					    json_pack("{s:s, s:s, s:s}", "node", node, "cell",
						      cell, "reason", reason));
	else
		command_warn_always(command, "%s@%s: %s", cell, node, reason);
}

void table_warnings_show(struct command *command, const struct ops_comparison *found,
			 const char *node, const char *cell, json_t *warnings)
{
	struct core_node_status own;

	if (!node && found->n_warnings && core_status(command_call(command), &own) == 0)
		node = own.node;
	for (size_t i = 0; i < found->n_warnings; i++) {
		const struct ops_table_warning *it = &found->warnings[i];

		if (!*cell || strcmp(cell, it->store) == 0 || strcmp(cell, it->engine) == 0)
			old_cell_warn(command, node ?: "", it->engine, it->text, warnings);
	}
}

/* A user's cell of the same name lacks the whole service. */
static bool lacks_method(struct command *command, const struct ops_schema_report *schema,
			 const char *method)
{
	const int len = (int)strcspn(method, "/");
	const char *service = command_text(command, "%.*s", len, method);
	const char *name = method + len + 1;
	/* As the first field of a MethodDescriptorProto. */
	const char *field = command_text(command, "\n%c%s", (int)strlen(name), name);

	return strings_have(schema->services, schema->n_services, service) &&
	       !memmem(schema->file_descriptor_set, schema->n_file_descriptor_set, field,
		       strlen(field));
}

void old_cells_warn(struct command *command, const char *node, const char *cell,
		    json_t *unchecked, json_t *warnings)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	const struct core_instance_info *instances;
	struct place place = { 0 };
	struct core_node_status own;
	size_t n;

	/* The check for an old libcell reports these failures. */
	if (core_status(call, &own) < 0)
		return;
	if (node && strcmp(node, own.node) != 0)
		place.node = node;
	node = node ?: own.node;
	if (node_instances(call, place_name(call, &place, cell), &instances, &n) < 0)
		return;
	for (const struct core_instance_info *it = instances; it < instances + n; it++) {
		const struct facts *facts = facts_shipped(it->cell);
		const char *method = facts_get(facts, "health", "needs");
		struct ops_schema_report schema;

		if (!method || it->state != CORE_INSTANCE_STATE_READY)
			continue;
		call = cell_within_ms(command_call(command), ASK_MS);
		if (ops_schema(cell_to(call, place_name(call, &place, it->cell),
				       it->instance),
			       &schema) < 0)
			unchecked_add(command, unchecked,
				      command_text(command,
						   "the release of %s@%s is not checked: %s",
						   it->cell, node, cell_error(call)->text));
		else if (lacks_method(command, &schema, method))
			old_cell_warn(
				command, node, it->cell,
				command_text(
					command,
					"%s; upgrade Cell there, and run `cell retire %s`",
					facts_get(facts, "health", "without"), it->cell),
				warnings);
	}
}
