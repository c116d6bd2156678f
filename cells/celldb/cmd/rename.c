/*
 * cell db rename: all tables of a program move to the store of its new name. Only local
 * tables can do that, so the others are local meanwhile.
 */
#include "cmd.h"

#include "../move/plan.h"
#include "jobs.cell.h"
#include "macro.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/outbox.h>
#include <sodium.h>

struct renaming {
	struct command *command;
	struct cell_call *call;
	const char *from, *to;
	struct move_order *tables; /* each gives a table its present mode */
	size_t n;
};

static int declaration_read(const struct renaming *it, const char *name,
			    struct table_table *ret_table)
{
	const struct celldb_table_name table = { .store = it->from, .name = name };
	struct celldb_table_description description;
	int r = celldb_admin_describe_table(it->call, &table, &description);

	if (r == 0)
		*ret_table = *description.table;
	return r;
}

/* The outbox stays: receivers know its entries by the old name. */
static int tables_find(struct renaming *it)
{
	const struct celldb_tables_query query = { .store = it->from };
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(it->call, &query, &list);

	if (r < 0)
		return r;
	it->tables = db_take(it->call, list.n_tables, sizeof *it->tables);
	for (size_t i = 0; i < list.n_tables; i++) {
		const struct move_order *order;
		struct table_table table;

		if (list.tables[i].shared || strcmp(list.tables[i].name, OUTBOX_TABLE) == 0)
			continue;
		r = declaration_read(it, list.tables[i].name, &table);
		if (r < 0)
			return r;
		order = plan_order_for(&table, cell_arena(it->call));
		if (!order)
			return no_memory(&it->command->error, "a table");
		it->tables[it->n++] = *order;
	}
	if (!it->n)
		return command_fail(it->command, CELL_NOT_FOUND,
				    "'%s' has no table to move (see: cell db tables)",
				    it->from);
	return 0;
}

static bool is_moved(const struct renaming *it, const char *name)
{
	for (size_t i = 0; i < it->n; i++)
		if (strcmp(it->tables[i].name, name) == 0)
			return true;
	return false;
}

static int targets_check(const struct renaming *it)
{
	const struct celldb_tables_query query = { .store = it->to };
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(it->call, &query, &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		if (list.tables[i].rows && is_moved(it, list.tables[i].name))
			return command_fail(
				it->command, CELL_ALREADY_EXISTS,
				"%s/%s has rows already, so nothing was moved; to give them up: cell db drop --force %s/%s",
				it->to, list.tables[i].name, it->to, list.tables[i].name);
	return r;
}

/* A build under the new name has made empty tables. One can go only after its referrers. */
static int targets_drop(const struct renaming *it)
{
	struct cell_error failure;
	bool has_dropped;

	do {
		failure.code = 0;
		has_dropped = false;
		for (size_t i = 0; i < it->n; i++) {
			const struct celldb_drop_request drop = { .store = it->to,
								  .name = it->tables[i].name,
								  .empty = true };
			struct celldb_dropped dropped;
			int r = celldb_admin_drop_table(it->call, &drop, &dropped);

			has_dropped |= r == 0;
			if (r < 0 && r != CELL_NOT_FOUND)
				failure = *cell_error(it->call);
		}
	} while (failure.code && has_dropped);
	if (failure.code)
		return command_fail(it->command, failure.code, "%s", failure.text);
	return 0;
}

/* Make the replicated tables, which are in STORE, local; or give them their modes back. */
static int modes_set(const struct renaming *it, const char *store, bool is_local)
{
	for (size_t i = 0; i < it->n; i++) {
		struct move_order order = it->tables[i];
		struct move_outcome outcome;
		int r;

		if (strcmp(order.to, "local") == 0)
			continue;
		if (is_local)
			order = (struct move_order){ .name = order.name, .to = "local" };
		order.store = store;
		r = move_mover_replicate(it->call, &order, &outcome);
		if (r < 0)
			return command_fail(it->command, r, "making %s/%s %s: %s", store,
					    order.name, order.to, cell_error(it->call)->text);
		for (size_t k = 0; !is_local && k < outcome.n_warnings; k++)
			command_note(it->command, "warning: %s", outcome.warnings[k]);
	}
	return 0;
}

/* The table NAME as db::renamed would declare it. */
static int declared_make(const struct renaming *it, const char *name,
			 struct macro_declared *ret_declared)
{
	const char *path = cell_arena_printf(cell_arena(it->call), "%s/%s", it->from, name);
	uint8_t *digest = db_take(it->call, crypto_generichash_BYTES, 1);
	struct cell_bytes body = { 0 };
	struct table_table table;
	int r = declaration_read(it, name, &table);

	if (r < 0)
		return r;
	table.store = it->to;
	if (path && former_name_set(&table, path, cell_arena(it->call)))
		body = message_encode(cell_arena(it->call), &table_table_type, &table);
	if (!body.at)
		return no_memory(&it->command->error, "a table");
	(void)crypto_generichash(digest, crypto_generichash_BYTES, body.at, body.len, NULL,
				 0);
	*ret_declared = (struct macro_declared){ .ns = "db",
						 .name = name,
						 .n_digest = crypto_generichash_BYTES,
						 .digest = digest,
						 .n_body = body.len,
						 .body = body.at };
	return 0;
}

/* All in one transaction. */
static int tables_move(const struct renaming *it)
{
	struct macro_declared *all = db_take(it->call, it->n, sizeof *all);
	const struct macro_provision_request request = { .n_declared = it->n,
							 .declared = all };
	struct macro_provisioned done;
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->n; i++)
		r = declared_make(it, it->tables[i].name, &all[i]);
	if (r == 0)
		r = macro_provision(cell_to(it->call, "macro", 0), &request, &done);
	if (r < 0)
		return command_fail(it->command, r, "%s", cell_error(it->call)->text);
	if (done.status)
		return command_fail(it->command, cell_status_from_wire(done.status), "%s",
				    done.n_diagnostics ? done.diagnostics[0].text
						       : "refused");
	return 0;
}

int db_rename(struct command *command, const struct options *)
{
	struct renaming it = { .command = command,
			       .call = db_call(command, true),
			       .from = command_arg(command, 0),
			       .to = command_arg(command, 1) };
	int r;

	if (!cell_name_is_valid(it.from) || !cell_name_is_valid(it.to) ||
	    strcmp(it.from, it.to) == 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give the old and the new name of a program");
	r = tables_find(&it) ?: targets_check(&it) ?: targets_drop(&it);
	if (r < 0)
		return r;
	r = modes_set(&it, it.from, true) ?: tables_move(&it);
	if (r < 0)
		return modes_set(&it, it.from, false) ?: r;
	r = modes_set(&it, it.to, false);
	if (r < 0)
		return r;
	/* If this fails, the health of jobs names the command. */
	if (is_moved(&it, "cell_jobs"))
		(void)jobs_forget(command_call(command),
				  &(struct jobs_query){ .job = it.from });
	for (size_t i = 0; i < it.n; i++)
		command_note(command, "%s/%s is now %s/%s", it.from, it.tables[i].name, it.to,
			     it.tables[i].name);
	return 0;
}
