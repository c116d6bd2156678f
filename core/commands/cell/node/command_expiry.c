#include <cell/internal/command_warning.h>
#include <cell/internal/table/command_expiry.h>

#include <cell/internal/deployment.h>
#include <cell/internal/inventory.h>
#include <cell/internal/table/schema.h>

static bool has_expiry(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_indexes; i++)
		if (strcmp(table->indexes[i].name, SCHEMA_EXPIRES) == 0)
			return true;
	return false;
}

static int table_check(struct command *command, const char *cell,
		       const struct ops_declaration *item, bool is_accepted)
{
	struct cell_call *call = command_call(command);
	const struct cell_bytes body = { .at = item->body, .len = item->n_body };
	struct table_table table;
	int err = message_decode(cell_arena(call), &table_table_type, body, &table,
				 cell_error_slot(call));

	if (err || !has_expiry(&table))
		return err;
	if (!is_accepted && !table.shared)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the expiry of %s/%s would go on deleting rows, so nothing was changed; "
			"first deploy %s without that table, or to let those rows go, add --accept expiry",
			table.store, table.name, cell);
	command_warn_always(command, "the expiry of %s/%s goes on deleting rows without %s",
			    table.store, table.name, cell);
	return 0;
}

static int version_check(struct command *command, const char *cell,
			 const struct ops_declarations *version, bool is_accepted)
{
	int err = 0;

	for (size_t i = 0; !err && version && i < version->n_items; i++)
		if (item_name(version->items[i].name, "table"))
			err = table_check(command, cell, &version->items[i], is_accepted);
	return err;
}

/* In a rollout, a table may have the rules of either version. */
int command_expiry_check(struct command *command, const struct deploy_deployment *wanted,
			 bool is_accepted)
{
	struct cell_call *call = command_call(command);
	struct deploy_grant grant;
	int err = deployment_grant(wanted->release, cell_arena(call), &grant,
				   cell_error_slot(call));

	for (size_t i = 0; !err && i < wanted->n_revisions; i++) {
		const struct deploy_allowed *allowed =
			deployment_allowed(&grant, wanted->revisions[i].bundle);

		if (allowed)
			err = version_check(command, wanted->cell, allowed->declarations,
					    is_accepted);
	}
	return err;
}
