#include "cmd_table_listing.h"

#include <cell/internal/table/interim.h>
#include <cell/internal/table/mode.h>

const char *listing_database(const struct listing *listing, const struct table *table)
{
	const struct deploy_deployment *wanted = listing->holder;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	const char *engine = table_engine_of_namespace(table->declared.ns)->name;
	const char *node = wanted->placement->node, *own = listing->next.node.node;

	if (!*node && stable->n_shares && !deployment_find_share(stable, own))
		node = stable->shares[0].node;
	if (!*node || strcmp(node, own) == 0 ||
	    table_mode_of(table->schema->told) != TABLE_LOCAL)
		return engine;
	return command_text(listing->command, "%s@%s", engine, node);
}

int listing_find_live(struct live *live, const struct listing *listing,
		      const struct table *old, const struct table *next)
{
	if ((live_read(live, next) == 0 && live->schema) || !old)
		return 0;
	live->has_had =
		deployment_has_passed(listing->holder, listing->cell->version->bundle.hash);
	return schema_new(&live->schema, old->declared.body, old->declared.n_body,
			  &listing->command->error);
}

/* Visit those of NEXT that the stable version of HOLDER has, and mark them as reported. */
static int holder_list(struct listing *listing, const struct deploy_deployment *holder,
		       struct tables *next)
{
	const struct deploy_revision *stable = deployment_revision(holder, holder->stable);
	cell_cleanup(tables_deinit) struct tables old = { 0 };
	struct command *command = listing->command;
	struct version version;
	int err;

	if (!stable || holder->ended)
		return 0;
	listing->holder = holder;
	err = version_fetch(command, stable, &version);
	if (!err)
		err = program_read(command, &version.bundle, &listing->stable);
	if (!err)
		err = tables_parse(command, &listing->stable, &old, &command->error);
	for (struct table *is = next->at; !err && is < next->at + next->n; is++)
		for (const struct table *was = old.at; was < old.at + old.n; was++) {
			if (is->is_reported || !table_is_same(was, is))
				continue;
			is->is_reported = true;
			if (listing->visits_unchanged ||
			    was->schema->version != is->schema->version)
				err = listing->visit(listing, was, is);
		}
	return err;
}

/* The same for the other cells that have had TABLE. */
static int former_holders_list(struct listing *listing, const struct table *table,
			       struct tables *next)
{
	int err = 0;

	for (size_t i = 0; !err && !table->is_reported && i < table->renamed->n_cells; i++) {
		struct autoscaler_status status;

		err = status_get(listing->command, table->renamed->cells[i], &status);
		if (!err)
			err = holder_list(listing, status.deployment, next);
		else if (err == CELL_NOT_FOUND)
			err = 0;
	}
	return err;
}

int listing_run(struct listing *listing)
{
	const struct deploy_deployment *wanted = listing->cell->wanted;
	cell_cleanup(tables_deinit) struct tables next = { 0 };
	struct command *command = listing->command;
	int err = program_read(command, &listing->cell->version->bundle, &listing->next);

	if (!err)
		err = tables_parse(command, &listing->next, &next, &command->error);
	if (err || !next.n)
		return err;
	tables_set_names(&next, declarations_in(command, listing->cell->order->release,
						listing->cell->version->bundle.hash));
	for (struct table *it = next.at; it < next.at + next.n; it++)
		it->is_reported = !table_engine_of_namespace(it->declared.ns);
	if (wanted)
		err = holder_list(listing, wanted, &next);
	for (const struct table *it = next.at; !err && it < next.at + next.n; it++)
		if (it->renamed)
			err = former_holders_list(listing, it, &next);
	if (!wanted || !deployment_revision(wanted, wanted->stable))
		return err;
	listing->holder = wanted;
	for (const struct table *it = next.at; !err && it < next.at + next.n; it++)
		if (!it->is_reported)
			err = listing->visit(listing, NULL, it);
	return err;
}

/* ---- for other checks ---- */

struct visitor {
	struct listing listing;
	const char *ns;
	void (*visit)(const struct changed_table *change, void *userdata);
	void *userdata;
};

static int table_visit(struct listing *listing, const struct table *old,
		       const struct table *next)
{
	const struct visitor *visitor = cell_container_of(listing, struct visitor, listing);
	cell_cleanup(live_deinit) struct live live = { .command = listing->command };
	struct changed_table change = { .next = next->schema };
	int err;

	if (strcmp(next->declared.ns, visitor->ns) != 0)
		return 0;
	live.database = listing_database(listing, next);
	err = listing_find_live(&live, listing, old, next);
	if (err || !live.schema)
		return err;
	change.database = live.database;
	change.now = live.schema;
	change.keeps_columns = live.has_had && !interim_is_for(live.schema, next->schema);
	visitor->visit(&change, visitor->userdata);
	return 0;
}

int table_changes_each(struct command *command, const struct planned *cell, const char *ns,
		       void (*visit)(const struct changed_table *change, void *userdata),
		       void *userdata)
{
	struct visitor visitor = {
		.listing = { .command = command,
			     .cell = cell,
			     .visit = table_visit,
			     .visits_unchanged = true },
		.ns = ns,
		.visit = visit,
		.userdata = userdata,
	};

	return listing_run(&visitor.listing);
}
