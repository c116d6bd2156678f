/* A version that declares a table in another engine than the one with its rows. */
#include "cmd_tables.h"

#include "celldb.cell.h"
#include "database.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/release.h>
#include <cell/internal/encode.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/own.h>
#include <cell/internal/table/visible.h>
#include <cell/internal/text.h>
#include <cell/own.h>
#include <unistd.h>

#define PROVISION_MS 600000

struct move {
	const struct facts *from, *to;
	const char *path; /* STORE/NAME */
	struct macro_declared declared;
};

struct moves {
	struct command *command;
	const char *cell;
	const struct ops_declarations *declarations; /* of the new version; or NULL */
	struct program program;
	struct tables old, next;
	struct move *at;
	size_t n;
	struct move own; /* has engines if events or buckets move without a table */
	bool has_local_source, has_local_target, has_rename;
};

static void moves_deinit(struct moves *moves)
{
	tables_deinit(&moves->old);
	tables_deinit(&moves->next);
}

static const struct facts *engine_of(const struct table *table)
{
	return table_engine_of_namespace(table->declared.ns);
}

static struct cell_call *call_to(const struct moves *moves, const struct facts *engine)
{
	return cell_to(command_call(moves->command), engine->name, 0);
}

/* ---- finding ---- */

/* The one of TABLES in ENGINE that has the name of TABLE, or a former name; or NULL. */
static const struct table *namesake_find(const struct tables *tables,
					 const struct facts *engine,
					 const struct table *table)
{
	for (const struct table *it = tables->at; it < tables->at + tables->n; it++)
		if (engine_of(it) == engine && (table_has_name_of(table, it->schema->told) ||
						table_has_name_of(it, table->schema->told)))
			return it;
	return NULL;
}

static bool has_rows(const struct moves *moves, const struct facts *engine,
		     const struct table_table *table)
{
	const struct table_table_ref ref = { .store = table->store, .name = table->name };
	const struct table_scan_request first = { .table = &ref, .where = "", .limit = 1 };
	struct table_counted counted;

	return table_tables_count(call_to(moves, engine), &first, &counted) == 0 && counted.n;
}

static bool may_have_rows(const struct moves *moves, const struct facts *engine,
			  const struct table_table *table)
{
	const struct table_table_ref ref = { .store = table->store, .name = table->name };

	return has_rows(moves, engine, table) ||
	       table_check_visible(call_to(moves, engine), &ref) == CELL_FAILED_PRECONDITION;
}

/* Add TABLE if its rows are in FROM. Without an old version of it, this node's rows tell. */
static int move_find(struct moves *moves, const struct table *table, const struct facts *from)
{
	struct cell_call *call = command_call(moves->command);
	const struct table_table *told = table->schema->told;
	const struct table *old = namesake_find(&moves->old, from, table);
	struct move move = { .from = from,
			     .to = engine_of(table),
			     .declared = table->declared };

	if (!move.to || namesake_find(&moves->next, from, table) ||
	    namesake_find(&moves->old, move.to, table))
		return 0;
	if (!old && (!table_engine_runs(call, from) || !may_have_rows(moves, from, told) ||
		     has_rows(moves, move.to, told)))
		return 0;
	moves->has_local_source |= old && table_is_local(old);
	moves->has_local_target |= table_is_local(table);
	moves->has_rename |= old && strcmp(old->schema->told->name, told->name) != 0;
	move.path = command_text(moves->command, "%s/%s", told->store, told->name);
	return cell_append(call, moves->n, moves->at, move);
}

/* The revision that has written the rows of LAST, which may have ended; or NULL. */
static const struct deploy_revision *writer_of(const struct deploy_deployment *last)
{
	if (last && !last->ended)
		return deployment_revision(last, last->stable);
	for (size_t i = 0; last && i < last->n_history; i++)
		if (last->history[i].outcome == DEPLOY_OUTCOME_DONE)
			return last->history[i].revision;
	return NULL;
}

static bool has_item(const struct ops_description *all,
		     bool (*is_wanted)(const struct ops_declaration *))
{
	for (size_t i = 0; i < all->n_items; i++)
		if (is_wanted(&all->items[i]))
			return true;
	return false;
}

/* Aggregates and buckets name their engine with `database =`. */
static void own_move_find(struct moves *moves, const struct program *old_program)
{
	struct ops_description old, next;
	struct cell_error why;

	if (!old_program->may_have_tables ||
	    program_list(moves->command, old_program, &old, &why) < 0 ||
	    program_list(moves->command, &moves->program, &next, &why) < 0)
		return;
	/* The planner judges buckets that all go, or move to another cell. */
	if (!has_item(&old, declares_aggregate) &&
	    !(has_item(&old, declares_bucket) && has_item(&next, declares_bucket)))
		return;

	const struct move own = { .from = table_engine_of_cell(old.own_engine),
				  .to = table_engine_of_cell(next.own_engine) };

	if (!own.from || !own.to || own.from == own.to)
		return;
	moves->own = own;
	moves->has_local_source = old.own_place == CELL_OWN_LOCAL;
	moves->has_local_target = next.own_place == CELL_OWN_LOCAL;
}

static bool has_own_rows(const struct moves *moves, const struct facts *engine)
{
	const struct table_table blobs = { .store = moves->cell, .name = "cell_blobs" };
	const struct table_table events = { .store = moves->cell, .name = "cell_events" };

	return has_rows(moves, engine, &blobs) || has_rows(moves, engine, &events);
}

/* The same without an old version, as after `cell run`. */
static void own_move_find_by_rows(struct moves *moves)
{
	struct cell_call *call = command_call(moves->command);
	const struct own_data own = own_data_read(moves->command, &moves->program);

	if (!own.engine)
		return;
	table_engine_each(from) {
		if (from == own.engine || !table_engine_runs(call, from) ||
		    !has_own_rows(moves, from) || has_own_rows(moves, own.engine))
			continue;
		moves->own = (struct move){ .from = from, .to = own.engine };
		moves->has_local_target = own.is_local;
	}
}

static bool moves_are_none(const struct moves *moves)
{
	return !moves->n && !moves->own.from;
}

static int moves_find(struct moves *moves, const struct deploy_deployment *last,
		      const struct version *version)
{
	const struct deploy_revision *writer = writer_of(last);
	struct command *command = moves->command;
	struct program program = { 0 };
	struct version old;
	int err = program_read(command, &version->bundle, &moves->program);

	if (!err)
		err = tables_parse(command, &moves->program, &moves->next, &command->error);
	if (err || (!moves->next.n && !moves->program.may_have_tables))
		return err;
	tables_set_names(&moves->next, moves->declarations);
	/* check_tables() warns of an old version that no node has. */
	if (writer && version_fetch(command, writer, &old) == 0 &&
	    program_read(command, &old.bundle, &program) == 0)
		err = tables_parse(command, &program, &moves->old, &command->error);
	else
		command->error = (struct cell_error){ .code = 0 };
	table_engine_each(from)
		for (size_t i = 0; !err && i < moves->next.n; i++)
			err = move_find(moves, &moves->next.at[i], from);
	if (err || moves->n)
		return err;
	if (program.manifest)
		own_move_find(moves, &program);
	else
		own_move_find_by_rows(moves);
	return 0;
}

/* ---- checking ---- */

/* `cell db copy` reaches only this node. NODE has the local tables; "" if each node has. */
static int node_check(const struct moves *moves, const char *node)
{
	if (strcmp(node, moves->program.node.node) == 0)
		return 0;
	if (!node[0])
		return command_fail(
			moves->command, CELL_FAILED_PRECONDITION,
			"each node has its own rows of %s, so --copy-rows cannot copy them; see db-engines(7)",
			moves->cell);
	return command_fail(moves->command, CELL_FAILED_PRECONDITION,
			    "the local tables of %s are on %s, so run this command there",
			    moves->cell, node);
}

/* A cell of `cell run` has no deployment that counts its instances. */
static int instances_check(const struct moves *moves)
{
	const struct nucleus_query query = { .cell = moves->cell, .node = "" };
	struct nucleus_discover_cursor cursor =
		nucleus_discover(command_call(moves->command), &query);
	const struct nucleus_entry *entry;
	const char *node = NULL;
	int err;

	while ((entry = nucleus_discover_next(&cursor)))
		node = command_text(moves->command, "%s", entry->node);
	err = nucleus_discover_end(&cursor);
	if (err || !node)
		return err;
	return command_fail(moves->command, CELL_FAILED_PRECONDITION,
			    "%s could write after the copy; first run `cell forget %s` on %s",
			    moves->cell, moves->cell, node);
}

static int copy_check(const struct moves *moves, const struct autoscaler_status *status,
		      const struct deploy_order *order)
{
	const struct deploy_deployment *last = status->deployment;
	int err = 0;

	if (moves->has_rename)
		return command_fail(
			moves->command, CELL_FAILED_PRECONDITION,
			"one deploy cannot both rename a table and copy its rows");
	if (last && moves->has_local_source) {
		const struct deploy_placement *was =
			last->ended ? last->last_placement : last->placement;

		err = node_check(moves, was ? was->node : "");
	}
	if (!err && moves->has_local_target)
		err = node_check(moves, order->placement->node);
	if (err)
		return err;
	if (!last || last->ended)
		return instances_check(moves);
	if (last->count || last->scaling || status->ready || !status->settled)
		return command_fail(
			moves->command, CELL_FAILED_PRECONDITION,
			"%s could write during the copy; first run `cell scale %s 0`",
			moves->cell, moves->cell);
	return 0;
}

int check_engines(struct command *command, const struct options *o,
		  const struct autoscaler_status *status, const struct version *version,
		  struct deploy_order *order)
{
	cell_cleanup(moves_deinit) struct moves moves = { .command = command,
							  .cell = order->cell };
	const bool is_live = status->deployment && !status->deployment->ended;
	int err = 0;

	moves.declarations = declarations_in(command, order->release, version->bundle.hash);
	if (!writer_of(status->deployment))
		err = holders_check(command, o, version);
	if (!err)
		err = moves_find(&moves, status->deployment, version);
	if (err || moves_are_none(&moves))
		return err;
	if (o->copies_rows) {
		/* A rollout with instances may start the old version, or go back to it. */
		if (is_live) {
			order->has_count = true;
			order->count = 0;
		}
		return copy_check(&moves, status, order);
	}
	for (const struct move *it = moves.at; it < moves.at + moves.n; it++)
		out_print(&command->err, OUT_WARN,
			  "  the rows of %s stay in %s, but this version uses %s\n", it->path,
			  it->from->name, it->to->name);
	if (moves.own.from)
		out_print(
			&command->err, OUT_WARN,
			"  the events and buckets of %s stay in %s, but this version uses %s\n",
			order->cell, moves.own.from->name, moves.own.to->name);
	if (o->force || options_accept(o, "left-rows"))
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"nothing was changed; to take the rows along, %sadd --copy-rows; --accept left-rows leaves them behind",
		is_live ? command_text(command, "run `cell scale %s 0`, and ", order->cell)
			: "");
}

/* ---- own tables: events, jobs, the inbox ---- */

/* Add the table NAME of the program, if it is an own one. MOVE has the engines. */
static int own_add(struct moves *moves, struct move move, bool is_raft, const char *name)
{
	struct cell_call *call = call_to(moves, move.from);
	struct cell_arena *arena = cell_arena(call);
	struct table_table table = { 0 };
	struct celldb_table_description found = { .table = &table };
	struct cell_bytes body;
	int err;

	/* Health shows the entries of a former outbox. */
	if (!starts_with(name, "cell_") || strcmp(name, OUTBOX_TABLE) == 0 ||
	    strcmp(name, "cell_fence") == 0)
		return 0;
	move.path = command_text(moves->command, "%s/%s", moves->cell, name);
	for (size_t i = 0; i < moves->n; i++)
		if (strcmp(moves->at[i].path, move.path) == 0)
			return 0;
	if (move.from == table_engine_default())
		err = celldb_admin_describe_table(
			call,
			&(struct celldb_table_name){ .store = moves->cell, .name = name },
			&found);
	else
		err = database_describe(call,
					&(struct table_table_ref){ .store = moves->cell,
								   .name = name },
					&table);
	if (err)
		return err;
	table = *found.table;
	if (!table_mode_set(&table, is_raft ? TABLE_RAFT : TABLE_LOCAL, 0, NULL, arena))
		return -ENOMEM;
	if (table_engine_has(move.to, ENGINE_SCHEMAS))
		table.schema = own_schema(arena, moves->cell);
	body = message_encode(arena, &table_table_type, &table);
	if (!table.schema || !body.at)
		return -ENOMEM;
	move.declared =
		table_declare(moves->command, table_engine_namespace(move.to), name, body);
	return cell_append(call, moves->n, moves->at, move);
}

/* Add the own tables that the new version will not look for in MOVE's source: cell_own(3). */
static int owns_add(struct moves *moves, struct move move, enum cell_own_place place)
{
	struct cell_call *call = call_to(moves, move.from);
	bool is_raft = place == CELL_OWN_RAFT;
	struct database_status_report report = { 0 };
	struct celldb_table_list list = { 0 };
	int err;

	for (size_t i = 0; i < moves->next.n; i++) {
		const struct table *table = &moves->next.at[i];
		const enum table_mode mode = table_mode_of(table->schema->told);

		if (engine_of(table) == move.from)
			return 0;
		if (engine_of(table) == move.to && move.to == table_engine_default())
			is_raft |= mode == TABLE_RAFT || mode == TABLE_SHARDED;
	}
	if (move.from == table_engine_default())
		err = celldb_admin_list_tables(
			call, &(struct celldb_tables_query){ .store = moves->cell }, &list);
	else
		err = database_status(call, &(struct database_status_request){ 0 }, &report);
	if (!err && !report.n_tables && report.trouble && report.trouble[0])
		return command_fail(moves->command, CELL_UNAVAILABLE, "%s: %s",
				    move.from->name, report.trouble);
	for (size_t i = 0; !err && i < list.n_tables; i++)
		err = own_add(moves, move, is_raft, list.tables[i].name);
	for (size_t i = 0; !err && i < report.n_tables; i++)
		if (strcmp(report.tables[i].store, moves->cell) == 0)
			err = own_add(moves, move, is_raft, report.tables[i].name);
	return err;
}

/* ---- copying ---- */

/* Create the tables that move to TO. The version's other tables there may be referred to. */
static int targets_create(const struct moves *moves, const struct facts *to, size_t first_own)
{
	struct macro_declared *all =
		command_alloc(moves->command, (moves->next.n + moves->n) * sizeof *all);
	struct macro_provision_request request = { .declared = all, .program = moves->cell };
	struct macro_provisioned answer;
	bool is_target = false;
	int err;

	for (size_t i = 0; i < moves->next.n; i++)
		if (engine_of(&moves->next.at[i]) == to)
			all[request.n_declared++] = moves->next.at[i].declared;
	for (size_t i = 0; i < moves->n; i++) {
		is_target |= moves->at[i].to == to;
		if (i >= first_own && moves->at[i].to == to)
			all[request.n_declared++] = moves->at[i].declared;
	}
	if (!is_target)
		return 0;
	err = macro_provider_provision(cell_within_ms(call_to(moves, to), PROVISION_MS),
				       &request, &answer);
	if (err || !answer.status)
		return err;
	return command_fail(moves->command, cell_status_from_wire(answer.status),
			    "%s refuses the tables: %s", to->name,
			    answer.n_diagnostics ? answer.diagnostics[0].text
						 : "it gives no reason");
}

static int rows_copy(const struct moves *moves, const struct facts *from,
		     const struct facts *to)
{
	struct command *command = moves->command;
	const char *const head[] = {
		"cell-db", "copy", "--from", from->name, "--to", to->name
	};
	const char **argv =
		command_alloc(command, sizeof head + (moves->n + 1) * sizeof *argv);
	struct subprocess child =
		SUBPROCESS(command_text(command, "%s/%s", program_folder(), head[0]), argv);
	size_t n = sizeof head / sizeof *head;
	const char *paths = "";
	int status, r;

	memcpy(argv, head, sizeof head);
	for (const struct move *it = moves->at; it < moves->at + moves->n; it++)
		if (it->from == from && it->to == to) {
			argv[n++] = it->path;
			paths = command_text(command, "%s %s", paths, it->path);
		}
	if (!paths[0])
		return 0;
	child.out = STDERR_FILENO;
	r = subprocess_run(&child, &status);
	if (r < 0)
		return command_fail(command, r, "cannot run cell-db: %s", strerror(-r));
	if (status == 0)
		return 0;
	command_note(
		command,
		"if %s has outdated rows, replace them: cell db copy --force --from %s --to %s%s",
		to->name, from->name, to->name, paths);
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"the copy has failed, so %s keeps its version; remove the cause, and repeat this command",
		moves->cell);
}

int engines_copy_rows(struct command *command, const struct version *version)
{
	cell_cleanup(moves_deinit) struct moves moves = { .command = command,
							  .cell = version->bundle.cell };
	struct autoscaler_status status = { 0 };
	struct ops_description description;
	size_t first_own;
	int err = status_get(command, moves.cell, &status);

	if (!err || err == CELL_NOT_FOUND)
		err = moves_find(&moves, status.deployment, version);
	if (err || moves_are_none(&moves))
		return err;
	err = program_list(command, &moves.program, &description, &command->error);
	first_own = moves.n;
	if (!err && moves.own.from)
		err = owns_add(&moves, moves.own, (enum cell_own_place)description.own_place);
	for (size_t i = 0; !err && i < first_own; i++)
		err = owns_add(&moves, moves.at[i],
			       (enum cell_own_place)description.own_place);
	table_engine_each(to) {
		if (!err)
			err = targets_create(&moves, to, first_own);
		table_engine_each(from)
			if (!err)
				err = rows_copy(&moves, from, to);
	}
	if (!err && status.deployment && !status.deployment->ended)
		command_note(command, "%s stays stopped; `cell scale %s 1` starts it",
			     moves.cell, moves.cell);
	return err;
}
