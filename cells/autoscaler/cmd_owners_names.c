/* The names of the whole mesh that one version uses. */
#include "cmd_check.h"
#include "cmd_owners.h"

#include "auth_marks.cell.h"
#include "nucleus.cell.h"
#include "table.cell.h"

#include <cell/internal/application.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>

#define ASK_MS 3000

struct naming {
	struct command *command;
	struct record_usage usage;
	int err; /* the first one */
};

static void name_add(struct naming *naming, const char *kind, const char *name)
{
	struct record_usage *usage = &naming->usage;
	const char *whole = command_text(naming->command, "%s %s", kind, name);

	if (!naming->err && !strings_have(usage->names, usage->n_names, whole))
		naming->err = cell_append(command_call(naming->command), usage->n_names,
					  usage->names, whole);
}

static void names_add(struct naming *naming, const char *kind, const char *const *names,
		      size_t n)
{
	for (size_t i = 0; i < n; i++)
		name_add(naming, kind, names[i]);
}

/* A user may be given a permission like a role, so both are one kind. */
static void guard_add(struct naming *naming, const struct schema_options *options,
		      uint32_t number)
{
	struct cell_arena *arena = cell_arena(command_call(naming->command));
	struct auth_guard guard;
	int r = schema_mark(options, number, &auth_guard_type, &guard, arena,
			    &naming->command->error);

	if (r < 0)
		naming->err = r;
	if (r <= 0)
		return;
	names_add(naming, "role", guard.require, guard.n_require);
	names_add(naming, "role", guard.owner_or, guard.n_owner_or);
	for (size_t i = 0; i < guard.n_roles; i++) {
		name_add(naming, "role", guard.roles[i].name);
		names_add(naming, "role", guard.roles[i].may, guard.roles[i].n_may);
	}
}

static void service_add(struct naming *naming, const struct schema_service *service)
{
	if (!service->is_served)
		return;
	guard_add(naming, &service->options, MARK_SERVICE_GUARD);
	for (size_t i = 0; i < service->n_methods; i++)
		guard_add(naming, &service->methods[i].options, MARK_GUARD);
}

static void roles_add(struct naming *naming, const struct ops_schema_report *report)
{
	struct schema *schema;

	if (naming->err)
		return;
	naming->err = schema_parse(&schema, report->file_descriptor_set,
				   report->n_file_descriptor_set, report->services,
				   report->n_services, &naming->command->error);
	if (naming->err)
		return;
	for (size_t f = 0; f < schema->n_files; f++)
		for (size_t s = 0; s < schema->files[f].n_services; s++)
			service_add(naming, &schema->files[f].services[s]);
	schema_release(schema);
}

static void secrets_add(struct naming *naming, const char *const *rights, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char *name = text_after(rights[i], "secrets ");

		if (name)
			name_add(naming, "secret", name);
	}
}

/* All other items have their cell's name in their own. */
static void items_take(struct naming *naming, const struct items *items, const char *cell)
{
	for (const struct item *it = items->at; it < items->at + items->n; it++) {
		if (strcmp(it->cell, cell) != 0)
			continue;
		if (item_is(it->name, "topic"))
			name_add(naming, "topic", item_path(it->name));
		if (it->table && it->table->shared)
			name_add(naming, "table", item_path(it->name));
	}
}

/* A former name of a topic still leads to its messages. */
static void former_names_add(struct naming *naming, const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (item_is(names[i], "topic"))
			name_add(naming, "topic", item_path(names[i]));
}

static int sharing_read(struct naming *naming, const struct registry_bundle *bundle)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct command *command = naming->command;
	struct record_usage *usage = &naming->usage;
	int err = cell_manifest_parse(&manifest, bundle->manifest_text,
				      strlen(bundle->manifest_text), bundle->manifest,
				      &command->error);

	for (size_t i = 0; !err && i < manifest->n_env; i++) {
		const char *line = manifest->env[i], *value = strchr(line, '=');

		usage->is_private |= strcmp(line, APP_PRIVATE_VARIABLE "=yes") == 0;
		if (value && starts_with(line, APP_SHARES_PREFIX))
			err = cell_append(command_call(command), usage->n_shares,
					  usage->shares,
					  command_text(command, "%s", value + 1));
	}
	return err;
}

int usage_of_version(struct command *command, const struct planner *planner,
		     const struct version *version, struct record_usage *ret_usage)
{
	const struct registry_bundle *bundle = &version->bundle;
	struct naming naming = { .command = command, .usage.bundle = bundle->hash };
	struct ops_schema_report schema;
	struct program program;
	int err = program_read(command, bundle, &program);

	if (!err && version->policy.application)
		err = sharing_read(&naming, bundle);
	if (err)
		return err;
	items_take(&naming, &planner->next, bundle->cell);
	for (size_t i = 0, n = naming.usage.n_names; i < n; i++) {
		const struct entry *entry = entry_find(planner, naming.usage.names[i]);

		if (entry)
			former_names_add(&naming, entry->stored.names, entry->stored.n_names);
	}
	secrets_add(&naming, bundle->rights, bundle->n_rights);
	if (program_describe(command, &program, &schema, &(struct cell_error){ 0 }) == 0)
		roles_add(&naming, &schema);
	*ret_usage = naming.usage;
	return naming.err;
}

/* Ask this node, and then the others. False if none that answers has it. */
static bool bundle_find(struct command *command, const char *hash,
			struct registry_bundle *ret)
{
	const struct registry_bundle_name name = { hash };
	struct cell_call *call = command_call(command);
	struct nucleus_node_list mesh = { 0 };

	if (registry_get_bundle(call, &name, ret) == 0)
		return true;
	(void)nucleus_nodes(call, &mesh);
	for (size_t i = 1; i < mesh.n_nodes; i++) {
		const char *place = command_text(command, "registry@%s", mesh.nodes[i].name);

		if (mesh.nodes[i].state == NUCLEUS_NODE_STATE_ALIVE &&
		    registry_get_bundle(cell_within_ms(cell_to(call, place, 0), ASK_MS),
					&name, ret) == 0)
			return true;
	}
	return false;
}

int usage_read_sharing(struct command *command, struct record_usage *usage,
		       bool *ret_is_known)
{
	struct naming naming = { .command = command, .usage = *usage };
	struct registry_bundle bundle;
	const bool is_known = bundle_find(command, usage->bundle, &bundle);
	const int err = is_known ? sharing_read(&naming, &bundle) : 0;

	if (err)
		return err;
	*usage = naming.usage;
	*ret_is_known = is_known;
	return 0;
}

int usage_of_allowed(struct command *command, const char *cell,
		     const struct deploy_allowed *allowed, struct record_usage *ret_usage)
{
	const struct ops_declarations *declared = allowed->declarations;
	struct naming naming = { .command = command, .usage.bundle = allowed->bundle };
	struct items items = { .arena = cell_arena(command_call(command)) };
	int err = items_read(&items, cell, declared, &command->error);

	if (err)
		return err;
	items_take(&naming, &items, cell);
	for (size_t i = 0; declared && i < declared->n_renamed; i++)
		former_names_add(&naming, declared->renamed[i].names,
				 declared->renamed[i].n_names);
	secrets_add(&naming, allowed->rights, allowed->n_rights);
	if (declared && declared->schema)
		roles_add(&naming, declared->schema);
	*ret_usage = naming.usage;
	return naming.err;
}
