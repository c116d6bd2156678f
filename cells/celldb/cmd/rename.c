/*
 * cell db rename: all tables of a program move to the store of its new name. Only local
 * tables can do that, so the others are local meanwhile. celldb keeps their modes until the
 * end, so a second run finishes one that was cut off.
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
#include <cell/internal/table/personal.h>
#include <sodium.h>

struct renaming {
	struct command *command;
	struct cell_call *call;
	const char *from, *to;
	struct move_order *tables; /* each gives a table the mode that it had at the start */
	size_t n;
	const char **pending; /* the names of those that are still in FROM */
	size_t n_pending;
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

static bool has_table(const struct renaming *it, const char *name)
{
	for (size_t i = 0; i < it->n; i++)
		if (strcmp(it->tables[i].name, name) == 0)
			return true;
	return false;
}

/* If another rename is unfinished, plan_store() fails. */
static int plan_load(struct renaming *it)
{
	struct move_rename plan;
	int r = move_mover_get_rename(it->call, &plan);

	if (r < 0 || strcmp(plan.from, it->from) != 0 || strcmp(plan.to, it->to) != 0)
		return r;
	for (size_t i = 0; r == 0 && i < plan.n_tables; i++)
		r = cell_append(it->call, it->n, it->tables, plan.tables[i]);
	return r;
}

static int plan_store(const struct renaming *it)
{
	const struct move_rename plan = {
		.from = it->from, .to = it->to, .tables = it->tables, .n_tables = it->n
	};

	return move_mover_set_rename(it->call, &plan);
}

static int plan_remove(const struct renaming *it)
{
	const struct move_rename none = { .from = it->from, .to = it->to };

	return move_mover_set_rename(it->call, &none);
}

/* The outbox stays: receivers know its entries by the old name. */
static int tables_find(struct renaming *it)
{
	const struct celldb_tables_query query = { .store = it->from };
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(it->call, &query, &list);

	if (r < 0)
		return r;
	it->pending = db_take(it->call, list.n_tables, sizeof *it->pending);
	for (size_t i = 0; i < list.n_tables; i++) {
		const struct move_order *order;
		struct table_table table;

		if (list.tables[i].shared || strcmp(list.tables[i].name, OUTBOX_TABLE) == 0)
			continue;
		it->pending[it->n_pending++] = list.tables[i].name;
		if (has_table(it, list.tables[i].name))
			continue;
		r = declaration_read(it, list.tables[i].name, &table);
		if (r < 0)
			return r;
		if (personal_kind_of(&table))
			command_note(it->command,
				     "the subjects of %s keep their names: give its "
				     "security::subject the argument of = \"%s\"",
				     table.name, personal_kind_of(&table));
		order = plan_order_for(&table, cell_arena(it->call));
		if (!order)
			return no_memory(cell_error_slot(it->call), "a table");
		r = cell_append(it->call, it->n, it->tables, *order);
		if (r < 0)
			return r;
	}
	if (!it->n)
		return cell_refuse(it->call, CELL_NOT_FOUND,
				   "'%s' has no table to move (see: cell db tables)",
				   it->from);
	return 0;
}

static int targets_check(const struct renaming *it)
{
	const struct celldb_tables_query query = { .store = it->to };
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(it->call, &query, &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		if (list.tables[i].rows &&
		    strings_have(it->pending, it->n_pending, list.tables[i].name))
			return cell_refuse(
				it->call, CELL_ALREADY_EXISTS,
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
		for (size_t i = 0; i < it->n_pending; i++) {
			const struct celldb_drop_request drop = { .store = it->to,
								  .name = it->pending[i],
								  .empty = true };
			struct celldb_dropped dropped;
			int r = celldb_admin_drop_table(it->call, &drop, &dropped);

			has_dropped |= r == 0;
			if (r < 0 && r != CELL_NOT_FOUND)
				failure = *cell_error(it->call);
		}
	} while (failure.code && has_dropped);
	if (failure.code)
		return cell_refuse(it->call, failure.code, "%s", failure.text);
	return 0;
}

static int mode_set(const struct renaming *it, const char *store, struct move_order order)
{
	struct move_outcome outcome;
	int r;

	order.store = store;
	r = move_mover_replicate(it->call, &order, &outcome);
	if (r < 0)
		return cell_wrap(cell_error_slot(it->call), r, "making %s/%s %s", store,
				 order.name, order.to);
	for (size_t i = 0; i < outcome.n_warnings; i++)
		command_note(it->command, "warning: %s", outcome.warnings[i]);
	if (outcome.n_tables && strcmp(outcome.tables->place, order.to) != 0)
		return cell_refuse(
			it->call, CELL_ALREADY_EXISTS,
			"%s/%s has got other rows meanwhile; to add the old ones: cell db replicate --from %s --add",
			store, order.name, outcome.tables->place);
	return 0;
}

static int modes_make_local(const struct renaming *it)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->n_pending; i++)
		r = mode_set(it, it->from,
			     (struct move_order){ .name = it->pending[i], .to = "local" });
	return r;
}

/* The owner may have dropped a table between two runs. */
static int modes_restore(const struct renaming *it, const char *store)
{
	for (size_t i = 0; i < it->n; i++) {
		int r;

		if (strcmp(it->tables[i].to, "local") == 0)
			continue;
		r = mode_set(it, store, it->tables[i]);
		if (r < 0 && (r != CELL_NOT_FOUND || store != it->to))
			return r;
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
		return no_memory(cell_error_slot(it->call), "a table");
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
	struct macro_declared *all = db_take(it->call, it->n_pending, sizeof *all);
	const struct macro_provision_request request = { .n_declared = it->n_pending,
							 .declared = all };
	struct macro_provisioned done;
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->n_pending; i++)
		r = declared_make(it, it->pending[i], &all[i]);
	if (r == 0)
		r = macro_provision(cell_to(it->call, "macro", 0), &request, &done);
	if (r < 0)
		return r;
	if (done.status)
		return cell_refuse(it->call, cell_status_from_wire(done.status), "%s",
				   done.n_diagnostics ? done.diagnostics[0].text : "refused");
	return 0;
}

static int pending_move(const struct renaming *it)
{
	int r;

	if (!it->n_pending)
		return 0;
	r = targets_check(it) ?: targets_drop(it);
	if (r < 0)
		return r;
	return modes_make_local(it) ?: tables_move(it);
}

static int fail_unfinished(const struct renaming *it, int code, const char *why)
{
	return command_fail(it->command, code, "%s; to finish: cell db rename %s %s", why,
			    it->from, it->to);
}

/* A gossip table cannot go back: the copies of other nodes are in its way. */
static bool may_undo(const struct renaming *it, int code)
{
	if (code == CELL_UNAVAILABLE || code == CELL_DEADLINE_EXCEEDED ||
	    it->n_pending < it->n)
		return false;
	for (size_t i = 0; i < it->n; i++) {
		struct table_table table;

		if (strcmp(it->tables[i].to, "gossip") == 0 &&
		    (declaration_read(it, it->tables[i].name, &table) < 0 ||
		     table_mode_of(&table) != TABLE_GOSSIP))
			return false;
	}
	return true;
}

/* Fail with CODE. Tables that are still in FROM get their modes back. */
static int undo(const struct renaming *it, int code)
{
	const struct cell_error why = *cell_error(it->call);

	if (!may_undo(it, code) || modes_restore(it, it->from) < 0 || plan_remove(it) < 0)
		return fail_unfinished(it, code, why.text);
	return command_fail(it->command, code, "%s", why.text);
}

static int finish(const struct renaming *it)
{
	int r = modes_restore(it, it->to);

	if (r < 0)
		return r;
	/* If this fails, the health of jobs names the command. */
	if (has_table(it, "cell_jobs"))
		(void)jobs_forget(command_call(it->command),
				  &(struct jobs_query){ .job = it->from });
	return plan_remove(it);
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
	r = plan_load(&it) ?: tables_find(&it) ?: plan_store(&it);
	if (r < 0)
		return r;
	r = pending_move(&it);
	if (r < 0)
		return undo(&it, r);
	r = finish(&it);
	if (r < 0)
		return fail_unfinished(&it, r, cell_error(it.call)->text);
	for (size_t i = 0; i < it.n; i++) {
		const char *name = it.tables[i].name;

		command_note(command, "%s/%s is now %s/%s", it.from, name, it.to, name);
		if (strcmp(it.tables[i].to, "gossip") == 0)
			command_note(
				command,
				"if other nodes have the old table, save what was written to it since, and run there: cell db drop --force %s/%s",
				it.from, name);
	}
	return 0;
}
